/**
 * Keeps the times at which one member last did something for all, so that the next one goes on as the first would have.
 *
 * Each time is sent to the others at once, without waiting for them; the next member asks them first. The times are not on disk:
 * the node that does the work keeps its own.
 */

import { SHARED_TIMES_MAX, shareTimes } from "../calls/share-times.ts";
import type { ClusterView, MemberId, Rpc } from "../ports.ts";
import { ask, serve } from "../rpc/typed-calls.ts";
import { READ_TIMEOUT_MS } from "./limits.ts";

export interface DutyTimesParts {
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
}

interface Noted {
  readonly duty: string;
  readonly what: string;
  readonly at: number;
}

export class DutyTimes {
  readonly #parts: DutyTimesParts;
  /** By duty and what was done; those noted last stand last. */
  readonly #noted = new Map<string, Noted>();

  constructor(parts: DutyTimesParts) {
    this.#parts = parts;
  }

  /** Starts answering. Call it before RPC accepts connections. */
  open(): void {
    serve(this.#parts.rpc, shareTimes, (_from, { duty, times }) => {
      for (const [what, at] of times) this.#note({ duty, what, at });
      return { duty, times: [...this.#of(duty)] };
    });
  }

  /** This member did it. */
  done(duty: string, what: string, at: number): void {
    this.#note({ duty, what, at });
    for (const member of this.#others()) void this.#share(member, duty, [[what, at]]);
  }

  /** The newest times that any member knows; members that do not answer within a second are left out. */
  async read(duty: string): Promise<ReadonlyMap<string, number>> {
    await Promise.all(this.#others().map((member) => this.#share(member, duty, [])));
    return this.#of(duty);
  }

  async #share(
    member: MemberId,
    duty: string,
    times: readonly (readonly [what: string, at: number])[],
  ): Promise<void> {
    const how = { payload: { duty, times }, timeoutMs: READ_TIMEOUT_MS };
    // One that is away, or of a release that has no such call, knows nothing.
    const answer = await ask(this.#parts.rpc, shareTimes, member, how).catch(() => undefined);
    for (const [what, at] of answer?.times ?? []) this.#note({ duty, what, at });
  }

  #note(noted: Noted): void {
    const key = JSON.stringify([noted.duty, noted.what]);
    const known = this.#noted.get(key);
    if (known !== undefined && known.at >= noted.at) return;
    this.#noted.delete(key);
    this.#noted.set(key, noted);
    for (const oldest of this.#noted.keys()) {
      if (this.#noted.size <= SHARED_TIMES_MAX) break;
      this.#noted.delete(oldest);
    }
  }

  #of(duty: string): ReadonlyMap<string, number> {
    const own = [...this.#noted.values()].filter((noted) => noted.duty === duty);
    return new Map(own.map(({ what, at }) => [what, at]));
  }

  #others(): readonly MemberId[] {
    const { members, localId } = this.#parts.membership.view();
    return members
      .filter(({ id, status }) => id !== localId && status !== "left" && status !== "dead")
      .map(({ id }) => id);
  }
}
