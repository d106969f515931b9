/**
 * Flushes files to the disk on a thread of its own.
 *
 * The runtime has one pool of threads for name lookups, opened files and flushes. A name server that does not answer, or a
 * pipe without a reader, can occupy all of it; every alert waits for a flush, so the flush stands behind none of them.
 */

import { fdatasync } from "node:fs";
import { promisify } from "node:util";

/**
 * The program of the thread. It is a text because a compiled program has no files beside it. The thread sleeps until the
 * first number of the shared memory changes, which costs less than a message; the second number is the file.
 */
const PROGRAM = `
const { fdatasyncSync } = require("node:fs");
const { parentPort, workerData } = require("node:worker_threads");
for (let ticket = 0; ; ) {
  Atomics.wait(workerData, 0, ticket);
  ticket = Atomics.load(workerData, 0);
  let failure;
  try {
    fdatasyncSync(workerData[1]);
  } catch ({ message, code }) {
    failure = { message, code };
  }
  parentPort.postMessage(failure);
}
`;

interface Failure {
  readonly message: string;
  readonly code: string;
}

interface Waiting {
  readonly file: number;
  resolve(): void;
  reject(error: Error): void;
}

const flushInPool = promisify(fdatasync);

class FlushThread {
  readonly #shared = new Int32Array(new SharedArrayBuffer(8));
  /** The first is under way. */
  readonly #waiting: Waiting[] = [];
  #state: "absent" | "starting" | "ready" | "broken" = "absent";

  /** Rejects with the system's error. */
  async flush(file: number): Promise<void> {
    if (this.#state === "absent") this.#start();
    if (this.#state === "broken") return flushInPool(file);
    const flushed = this.#ask(file);
    // A start of the thread takes some 20 ms, which the first alert need not wait for.
    return this.#state === "ready" ? flushed : Promise.race([flushed, flushInPool(file)]);
  }

  #ask(file: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    // The other half of a race may have ended; then nobody handles a failure of this one.
    promise.catch(() => {});
    this.#waiting.push({ file, resolve, reject });
    if (this.#waiting.length === 1) this.#wake(file);
    return promise;
  }

  #wake(file: number): void {
    this.#shared[1] = file;
    Atomics.add(this.#shared, 0, 1);
    Atomics.notify(this.#shared, 0);
  }

  #start(): void {
    this.#state = "starting";
    const { Worker } = process.getBuiltinModule("node:worker_threads");
    const worker = new Worker(PROGRAM, { eval: true, env: {}, workerData: this.#shared });
    worker.on("message", (failure?: Failure) => this.#answered(failure));
    worker.on("error", () => this.#breakDown());
    worker.on("exit", () => this.#breakDown());
    worker.unref();
  }

  #answered(failure: Failure | undefined): void {
    this.#state = "ready";
    const waiting = this.#waiting.shift();
    const [next] = this.#waiting;
    if (next !== undefined) this.#wake(next.file);
    if (failure === undefined) waiting?.resolve();
    else waiting?.reject(Object.assign(new Error(failure.message), { code: failure.code }));
  }

  /** Without its thread a flush takes its place in the pool. */
  #breakDown(): void {
    this.#state = "broken";
    for (const { file, resolve, reject } of this.#waiting.splice(0)) {
      flushInPool(file).then(resolve, reject);
    }
  }
}

const thread = new FlushThread();

/** Resolves when what was written to this open file is on the disk. */
export function flushFile(file: number): Promise<void> {
  return thread.flush(file);
}
