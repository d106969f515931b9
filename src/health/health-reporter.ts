/**
 * Coordinates health alerts, so that each is raised once per cluster.
 *
 * Every few seconds, each member runs its checks and reports the issues to the aggregator, which is
 * the first owner of the health topic that supports reports. The aggregator raises and resolves the
 * alerts. A healthy cluster sends nothing.
 */

import type { ClusterView, MemberId, MemberStatus, Rpc } from "#cluster/ports.ts";
import { isUnknownCall } from "#cluster/rpc/rpc-error.ts";
import { callPeer, serve } from "#cluster/rpc/typed-calls.ts";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import { reportTroubles } from "./calls/report-troubles.ts";
import { type BoardChange, type RaisedTrouble, TroubleBoard } from "./health-aggregator.ts";
import { TROUBLES_MAX, type Trouble } from "./health-issue.ts";

/** The interval between health checks, in ms. */
export const LOOK_MS = 5_000;
const REPORT_TIMEOUT_MS = 2_000;
/**
 * Interval for probing whether a member on an older release was upgraded, in ms. It must be less
 * than `QUIET_MS`, so that the upgraded member gets all reports before it resolves any alert.
 */
const DEAF_MS = 10_000;
/**
 * A member acts as the aggregator for this long after it receives a report, in ms. It must be less
 * than `QUIET_MS`.
 */
const HEARD_MS = 12_000;
/**
 * Number of empty reports sent after the last issue. Together they must span more than `QUIET_MS`.
 */
const LAST_WORDS = 5;

export interface ClusterTroublesParts {
  readonly clock: Clock;
  readonly rpc: Rpc;
  readonly membership: { view(): ClusterView };
  /** The members in ownership order for the health topic. */
  readonly ranking: () => readonly MemberId[];
}

/** This member's health checks and alerts. Provided once the rest of the daemon has started. */
export interface TroubleWatch {
  look(): readonly Trouble[];
  /** The firing health alerts. */
  raised(): readonly RaisedTrouble[];
  raise(change: BoardChange): void;
}

export class ClusterTroubles {
  readonly #parts: ClusterTroublesParts;
  readonly #board = new TroubleBoard();
  /**
   * Members on an older release that do not support reports, and when to probe them again, in
   * monotonic ms.
   */
  readonly #deaf = new Map<MemberId, number>();
  /** When another member last reported here. */
  #heardMs = Number.NEGATIVE_INFINITY;
  /** Number of empty reports still to send. */
  #lastWords = 0;
  #isKeeper = false;
  #cancel: Cancel = () => {};

  constructor(parts: ClusterTroublesParts) {
    this.#parts = parts;
  }

  /** Registers the RPC handler. Call it before RPC accepts connections. */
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

  /**
   * A member also aggregates when others report to it, because they may know that higher-ranked
   * members do not support reports.
   */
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
      // The next report repeats the issues, so there is no retry. A member that lacks the call is
      // skipped.
      if (isUnknownCall(error)) this.#deaf.set(to, clock.monoMs() + DEAF_MS);
    }
  }
}

/** A suspect member may still be alive. */
function isThere(status: MemberStatus): boolean {
  return status === "alive" || status === "suspect" || status === "leaving";
}
