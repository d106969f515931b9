/**
 * Shares the last run times of actions that one member performs for the whole cluster, such as
 * autoscaling, so that cooldowns survive a failover.
 *
 * A new time is sent to all peers without waiting for a response, and a member that takes over
 * queries its peers first. Times are kept only in memory, because the task's node persists its own.
 */

import { SHARED_TIMES_MAX, shareTimes } from "../calls/share-times.ts";
import type { ClusterView, MemberId, Rpc } from "../ports.ts";
import { callPeer, serve } from "../rpc/typed-calls.ts";
import { READ_TIMEOUT_MS } from "./limits.ts";

export interface LastRunTimesDeps {
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
}

interface LastRun {
  readonly duty: string;
  readonly what: string;
  readonly at: number;
}

export class LastRunTimes {
  readonly #deps: LastRunTimesDeps;
  /** Keyed by duty and action, in order of last update. */
  readonly #runs = new Map<string, LastRun>();

  constructor(deps: LastRunTimesDeps) {
    this.#deps = deps;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
  open(): void {
    serve(this.#deps.rpc, shareTimes, (_from, { duty, times }) => {
      for (const [what, at] of times) this.#record({ duty, what, at });
      return { duty, times: [...this.#of(duty)] };
    });
  }

  /** Records that this member has performed an action, and informs the peers. */
  done(duty: string, what: string, at: number): void {
    this.#record({ duty, what, at });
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
    const options = { payload: { duty, times }, timeoutMs: READ_TIMEOUT_MS };
    // Ignore members that are down or too old to have this call.
    const response = await callPeer(this.#deps.rpc, shareTimes, member, options).catch(
      () => undefined,
    );
    for (const [what, at] of response?.times ?? []) this.#record({ duty, what, at });
  }

  #record(run: LastRun): void {
    const key = JSON.stringify([run.duty, run.what]);
    const known = this.#runs.get(key);
    if (known !== undefined && known.at >= run.at) return;
    this.#runs.delete(key);
    this.#runs.set(key, run);
    for (const oldest of this.#runs.keys()) {
      if (this.#runs.size <= SHARED_TIMES_MAX) break;
      this.#runs.delete(oldest);
    }
  }

  #of(duty: string): ReadonlyMap<string, number> {
    const own = [...this.#runs.values()].filter((run) => run.duty === duty);
    return new Map(own.map(({ what, at }) => [what, at]));
  }

  #others(): readonly MemberId[] {
    const { members, localId } = this.#deps.membership.view();
    return members
      .filter(({ id, status }) => id !== localId && status !== "left" && status !== "dead")
      .map(({ id }) => id);
  }
}
