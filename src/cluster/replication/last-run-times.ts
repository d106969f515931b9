/**
 * Shares the last run times of actions that one member performs for the whole cluster, such as
 * autoscaling, so that cooldowns survive a failover.
 *
 * A new time is sent to all peers without waiting for a response, and a member that takes over
 * queries its peers first. Times are kept only in memory, because the task's node persists its own.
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
  /** Keyed by duty and action, in order of last update. */
  readonly #noted = new Map<string, Noted>();

  constructor(parts: DutyTimesParts) {
    this.#parts = parts;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    serve(this.#parts.rpc, shareTimes, (_from, { duty, times }) => {
      for (const [what, at] of times) this.#note({ duty, what, at });
      return { duty, times: [...this.#of(duty)] };
    });
  }

  /** Records that this member has performed an action, and informs the peers. */
  done(duty: string, what: string, at: number): void {
    this.#note({ duty, what, at });
    for (const member of this.#others()) void this.#share(member, duty, [[what, at]]);
  }

  /**
   * Returns the latest times known to any member. Members that do not respond within a second are
   * skipped.
   */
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
    // Ignore members that are down or too old to have this call.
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
