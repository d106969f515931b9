/**
 * The two ways to a UDF's program: its standard input and output, or a Unix socket it listens on.
 *
 * Small messages are handed over together, so that a point does not cost a system call.
 */

import type { ChildProcess } from "node:child_process";
import { connect } from "node:net";
import type { Readable, Writable } from "node:stream";
import { errorMessage } from "#lib/errors.ts";
import { ERROR_LINE_MAX, WRITE_BYTES } from "./limits.ts";

/** The events of a channel. */
export interface ChannelEvents {
  data(piece: Uint8Array): void;
  /** It is over; `error` says why when the program did not just end. Called once. */
  closed(error: Error | undefined): void;
  /** The program has read some of what waited. */
  drained(): void;
}

/** The way to reach a program: it is started, or listens on a socket. */
export type Address =
  | {
      readonly kind: "program";
      readonly command: readonly [prog: string, ...args: string[]];
      readonly env: Readonly<Record<string, string | undefined>>;
      /** Takes a line that it wrote to its standard error. */
      readonly said: (line: string) => void;
    }
  | { readonly kind: "socket"; readonly path: string };

export class Channel {
  readonly #input: Writable;
  readonly #kill: () => void;
  #pieces: Uint8Array[] = [];
  #bytes = 0;

  /** Never throws: an error closes the channel. */
  constructor(address: Address, events: ChannelEvents) {
    const { input, kill } =
      address.kind === "socket" ? openSocket(address.path, events) : startProgram(address, events);
    this.#input = input;
    this.#kill = kill;
    input.on("drain", () => events.drained());
  }

  /** Bytes that the other side has not taken. */
  get waiting(): number {
    return this.#bytes + this.#input.writableLength;
  }

  write(bytes: Uint8Array): void {
    if (this.#pieces.length === 0) queueMicrotask(() => this.#flush());
    this.#pieces.push(bytes);
    this.#bytes += bytes.length;
    if (this.#bytes >= WRITE_BYTES) this.#flush();
  }

  /** Says that nothing will follow. */
  end(): void {
    this.#flush();
    this.#input.end();
  }

  /** Ends it at once. */
  kill(): void {
    this.#kill();
  }

  #flush(): void {
    if (this.#pieces.length === 0) return;
    const all = Buffer.concat(this.#pieces);
    this.#pieces = [];
    this.#bytes = 0;
    if (this.#input.writable) this.#input.write(all);
  }
}

interface Opened {
  readonly input: Writable;
  kill(): void;
}

function openSocket(path: string, events: ChannelEvents): Opened {
  const socket = connect({ path, allowHalfOpen: true });
  let failure: Error | undefined;
  socket.on("error", (error) => {
    failure = new Error(`socket ${path}: ${errorMessage(error)}`, { cause: error });
  });
  socket.on("data", (piece: Uint8Array) => events.data(piece));
  // It has said everything; our half may still be open.
  socket.on("end", () => socket.end());
  socket.on("close", () => events.closed(failure));
  return { input: socket, kill: () => socket.destroy() };
}

function startProgram(
  { command: [prog, ...args], env, said }: Extract<Address, { readonly kind: "program" }>,
  events: ChannelEvents,
): Opened {
  const { spawn } = process.getBuiltinModule("node:child_process");
  const child = spawn(prog, args, { env, stdio: "pipe" });
  const { stdin, stdout, stderr } = child;
  // A failed write needs no report: the way in which the program ended says more.
  stdin.on("error", () => {});
  stdout.on("data", (piece: Uint8Array) => events.data(piece));
  readLines(stderr, said);
  whenEnded(child, (error) => events.closed(error));
  return { input: stdin, kill: () => child.kill("SIGKILL") };
}

function whenEnded(child: ChildProcess, ended: (error: Error | undefined) => void): void {
  let failure: Error | undefined;
  let isOver = false;
  const end = (error: Error | undefined): void => {
    if (!isOver) ended(error);
    isOver = true;
  };
  child.on("error", (error) => {
    failure = error;
    // One that did not start never closes.
    if (child.pid === undefined) end(error);
  });
  child.on("close", (code, signal) => {
    const how = signal === null ? `exit status ${code}` : `signal ${signal}`;
    end(code === 0 ? failure : (failure ?? new Error(`process exited unexpectedly: ${how}`)));
  });
}

function readLines(from: Readable, take: (line: string) => void): void {
  let begun = "";
  from.setEncoding("utf8");
  from.on("data", (piece: string) => {
    const lines = (begun + piece).split("\n");
    begun = (lines.pop() ?? "").slice(0, ERROR_LINE_MAX);
    for (const line of lines) take(line.slice(0, ERROR_LINE_MAX));
  });
  from.on("end", () => {
    if (begun !== "") take(begun);
  });
}
