/**
 * One running UDF for one node: it gets its options and its old state first, then the points that came meanwhile.
 *
 * A program that failed before is started after a pause. Points that come meanwhile are kept up to `BEHIND_BYTES`: more would
 * make all writers wait for it.
 */

import type { OpenUdf, UdfReceiver, UdfSpec } from "#engine/io-ports.ts";
import type { BatchBegin } from "#engine/receiver.ts";
import type { Cancel } from "#lib/clock.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { Address } from "./channel.ts";
import { BEHIND_BYTES, WAITING_BYTES_MAX } from "./limits.ts";
import { Link, type LinkOptions, type Output } from "./link.ts";
import {
  batchRequests,
  initRequest,
  pointRequest,
  restoreRequest,
  snapshotRequest,
} from "./requests.ts";

export interface RunningEvents {
  readonly receiver: UdfReceiver;
  /** Less waits than before. */
  moved(): void;
  /** Nothing waits any more, nor will. */
  gone(): void;
}

/** The program answered that it does not take the options. */
class RefusedOptions extends Error {
  override name = "RefusedOptions";
}

export class RunningUdf implements OpenUdf {
  readonly #events: RunningEvents;
  readonly #earlyMax: number;
  readonly #open: () => Link;
  readonly #spec: UdfSpec;
  readonly #cancelStart: Cancel;
  /** Absent while it is not started. */
  #link: Link | undefined;
  /** Messages from before the program was ready; `undefined` when it is ready. */
  #early: Uint8Array[] | undefined = [];
  #earlyBytes = 0;
  readonly #ready = Promise.withResolvers<void>();
  #isOver = false;

  constructor(address: Address, options: LinkOptions, spec: UdfSpec, events: RunningEvents) {
    this.#events = events;
    this.#spec = spec;
    this.#earlyMax = spec.delayMs > 0 ? BEHIND_BYTES : WAITING_BYTES_MAX;
    this.#ready.promise.catch((error: Error) => this.#failed(error));
    this.#open = () =>
      new Link(address, options, {
        output: (output) => this.#pass(output),
        ended: () => {
          events.gone();
          events.receiver.ended();
        },
        failed: (error) => this.#failed(error),
        drained: () => events.moved(),
      });
    this.#cancelStart =
      spec.delayMs > 0 ? options.clock.after(spec.delayMs, () => this.#start()) : () => {};
    if (spec.delayMs === 0) this.#start();
  }

  get waiting(): number {
    return this.#earlyBytes + (this.#link?.waiting ?? 0);
  }

  /** Writers are to wait for it. One that is not started would make them wait for its whole pause. */
  get isBehind(): boolean {
    return this.#link !== undefined && this.waiting > BEHIND_BYTES;
  }

  point(group: Group, point: Point): boolean {
    if (this.#isFull()) return false;
    this.#send(pointRequest(group, point));
    return true;
  }

  batch(group: Group, begin: BatchBegin, points: readonly Point[]): boolean {
    if (this.#isFull()) return false;
    for (const bytes of batchRequests(group, begin, points)) this.#send(bytes);
    return true;
  }

  async state(): Promise<Uint8Array> {
    await this.#ready.promise;
    if (this.#link === undefined) throw new Error("the program is not started");
    const { state } = await this.#link.ask("snapshot", snapshotRequest());
    return state;
  }

  finish(): void {
    // Messages that wait for the program must still go through it.
    if (this.#link === undefined) this.#start();
    this.#ready.promise.then(
      () => this.#link?.end(),
      () => {},
    );
  }

  async close(): Promise<void> {
    this.#cancelStart();
    if (this.#link === undefined) this.#isOver = true;
    await this.#link?.close();
  }

  #start(): void {
    this.#cancelStart();
    if (this.#isOver || this.#link !== undefined) return;
    const link = this.#open();
    this.#link = link;
    this.#begin(link).then(this.#ready.resolve, this.#ready.reject);
  }

  async #begin(link: Link): Promise<void> {
    const { state } = this.#spec;
    const init = await link.ask("init", initRequest(this.#spec));
    if (init.error !== undefined)
      throw new RefusedOptions(`failed to initialize processes ${init.error}`);
    if (state.length > 0) {
      const restore = await link.ask("restore", restoreRequest(state));
      if (restore.error !== undefined)
        throw new Error(`error restoring snapshot: ${restore.error}`);
    }
    const early = this.#early ?? [];
    this.#early = undefined;
    this.#earlyBytes = 0;
    for (const bytes of early) link.write(bytes);
    this.#events.receiver.ready();
  }

  /** Its link may have failed, or its beginning, which then ends the link. */
  #failed(error: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#earlyBytes = 0;
    this.#events.gone();
    this.#link?.fail(error);
    this.#events.receiver.failed(error, error instanceof RefusedOptions ? "refused" : "broken");
  }

  #isFull(): boolean {
    return this.waiting >= (this.#early === undefined ? WAITING_BYTES_MAX : this.#earlyMax);
  }

  #send(bytes: Uint8Array): void {
    if (this.#early === undefined) {
      this.#link?.write(bytes);
      return;
    }
    this.#early.push(bytes);
    this.#earlyBytes += bytes.length;
  }

  #pass(output: Output): void {
    const { receiver } = this.#events;
    if (output.kind === "point") receiver.point(output.point, output.dimensions);
    else receiver.batch(output.batch);
  }
}
