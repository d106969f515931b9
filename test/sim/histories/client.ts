/** A client of the API: it makes one request at a time, and repeats it if the member dies. */

import type { SimMember } from "../world/sim-member.ts";
import type { Server } from "./server.ts";
import { type SimCluster, serverOf } from "./sim-cluster.ts";

const POLL_MS = 100;

/** Resolves with false if the request has to be repeated. */
export type Request = (server: Server) => Promise<boolean>;

export class Client {
  readonly #cluster: SimCluster;
  readonly #target: () => SimMember | undefined;
  readonly #queue: Request[] = [];
  #inFlightAt: Server | undefined;
  #isPolling = false;

  /** `target` returns the member for the next request, or nothing if the client has to wait. */
  constructor(cluster: SimCluster, target: () => SimMember | undefined) {
    this.#cluster = cluster;
    this.#target = target;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  enqueue(request: Request): void {
    this.#queue.push(request);
    this.#next();
  }

  clear(): void {
    this.#queue.length = 0;
  }

  #next(): void {
    const [request] = this.#queue;
    if (request === undefined) return;
    this.#pollLater();
    if (this.#inFlightAt?.isReady === true) return;
    const member = this.#target();
    const server = member && serverOf(member);
    if (server?.isReady !== true) return;
    this.#inFlightAt = server;
    const finish = (isDone: boolean): void => {
      if (!server.isReady) return;
      this.#inFlightAt = undefined;
      if (!isDone) return;
      this.#queue.shift();
      this.#cluster.clock.after(1, () => this.#next());
    };
    member?.run(() => void request(server).then(finish));
  }

  #pollLater(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#cluster.clock.after(POLL_MS, () => {
      this.#isPolling = false;
      this.#next();
    });
  }
}
