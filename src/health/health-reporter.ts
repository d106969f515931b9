/**
 * Alerts about alerting itself, raised once in a cluster.
 *
 * Each member looks for troubles every few seconds, and reports them to the first owner of the topic that takes reports. This
 * owner compares them with what the topic knows, and raises what is new or over. A quiet cluster sends nothing.
 */

import type { ClusterView, MemberId, MemberStatus, Rpc } from "#cluster/ports.ts";
import { isUnknownCall } from "#cluster/rpc/rpc-error.ts";
import { callPeer, serve } from "#cluster/rpc/typed-calls.ts";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import { reportTroubles } from "./calls/report-troubles.ts";
import { type BoardChange, type RaisedTrouble, TroubleBoard } from "./health-aggregator.ts";
import { TROUBLES_MAX, type Trouble } from "./health-issue.ts";

/** The time between two searches of a member for troubles, ms. */
export const LOOK_MS = 5_000;
const REPORT_TIMEOUT_MS = 2_000;
/**
 * A member of an earlier release is asked again after so long, ms. Less than `QUIET_MS`: once it is upgraded it raises the alerts,
 * and must have reports of all members before it takes one for over.
 */
const DEAF_MS = 10_000;
/** A member that others report to raises alerts for so long after a report, ms; shorter than `QUIET_MS`, too. */
const HEARD_MS = 12_000;
/** After its last trouble a member says so many times that nothing is wrong: longer than `QUIET_MS`. */
const LAST_WORDS = 5;

export interface ClusterTroublesParts {
  readonly clock: Clock;
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
  /** Members by their rank for the topic of these alerts, the first owner first. */
  readonly ranking: () => readonly MemberId[];
}

/** The troubles that this member sees and raises; given when the rest of the daemon is open. */
export interface TroubleWatch {
  look(): readonly Trouble[];
  /** Alerts of the topic that are not over. */
  raised(): readonly RaisedTrouble[];
  raise(change: BoardChange): void;
}

export class ClusterTroubles {
  readonly #parts: ClusterTroublesParts;
  readonly #board = new TroubleBoard();
  /** Members of an earlier release, which take no reports, and when they are asked again, monotonic ms. */
  readonly #deaf = new Map<MemberId, number>();
  /** When another member last reported here. */
  #heardMs = Number.NEGATIVE_INFINITY;
  /** So many reports are left that say that nothing is wrong. */
  #lastWords = 0;
  #isKeeper = false;
  #cancel: Cancel = () => {};

  constructor(parts: ClusterTroublesParts) {
    this.#parts = parts;
  }

  /** Starts answering. Call it before RPC accepts connections. */
  open(): void {
    const { rpc, clock } = this.#parts;
    serve(rpc, reportTroubles, (from, troubles) => {
      this.#heardMs = clock.monoMs();
      this.#board.report(from, troubles, this.#heardMs);
      return null;
    });
  }

  start(watch: TroubleWatch): void {
    this.#cancel = everyAligned(this.#parts.clock, LOOK_MS, () => this.#beat(watch));
  }

  close(): void {
    this.#cancel();
  }

  #beat(watch: TroubleWatch): void {
    const nowMs = this.#parts.clock.monoMs();
    const { members, localId } = this.#parts.membership.view();
    const all = members.map(({ id, status }) => ({ id, isThere: isThere(status) }));
    const there = new Set(all.filter((one) => one.isThere).map(({ id }) => id));
    for (const [id, nextMs] of this.#deaf) if (nowMs >= nextMs) void this.#report(id, []);
    const first = this.#parts.ranking().find((id) => there.has(id) && !this.#deaf.has(id));
    const troubles = watch.look().slice(0, TROUBLES_MAX);
    if (troubles.length > 0) this.#lastWords = LAST_WORDS;
    const isFirst = first === undefined || first === localId;
    if (!isFirst && this.#lastWords > 0) {
      this.#lastWords--;
      void this.#report(first, troubles);
    }
    this.#keep(isFirst || nowMs - this.#heardMs < HEARD_MS);
    if (!this.#isKeeper) return;
    if (isFirst) this.#board.report(localId, troubles, nowMs);
    for (const change of this.#board.changes(watch.raised(), all, nowMs)) watch.raise(change);
  }

  /** The other members may know better that those before this one take no reports: then they report here. */
  #keep(isKeeper: boolean): void {
    if (this.#isKeeper && !isKeeper) this.#board.clear();
    this.#isKeeper = isKeeper;
  }

  async #report(to: MemberId, troubles: readonly Trouble[]): Promise<void> {
    const { clock, rpc } = this.#parts;
    if (this.#deaf.has(to)) this.#deaf.set(to, clock.monoMs() + DEAF_MS);
    try {
      await callPeer(rpc, reportTroubles, to, { payload: troubles, timeoutMs: REPORT_TIMEOUT_MS });
      this.#deaf.delete(to);
    } catch (error) {
      // The next report says the same; a member that has no such call is passed over.
      if (isUnknownCall(error)) this.#deaf.set(to, clock.monoMs() + DEAF_MS);
    }
  }
}

/** A suspect one may be well. */
function isThere(status: MemberStatus): boolean {
  return status === "alive" || status === "suspect" || status === "leaving";
}
