/**
 * Passes a failed send to the next owner. Once all owners have failed, each of them defers the
 * notification and retries it later (`delivery/retry/`).
 *
 * A *passed* send stays pending here until another owner completes it, or no owner is left to try.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { NOBODY, type Work } from "../pending/pending-event.ts";
import type { PassNotice } from "../protocol/peer-messages.ts";

type FailuresHost = Host<"dispatch" | "outbox">;

export class Failures {
  readonly #host: FailuresHost;

  constructor(host: FailuresHost) {
    this.#host = host;
  }

  /**
   * Handles a local failure by passing the send to the next owner. With `deferred`, no owner tries
   * it now.
   */
  failedHere(work: Work, how: "failed" | "refused" | "deferred"): void {
    const { counts, outbox, rankings } = this.#host;
    const { handler, held, lane } = work;
    counts.add(how === "deferred" ? "kept_behind" : "send_failed");
    this.markPassed(work, how === "refused" ? "for good" : "for now");
    if (how === "deferred") work.failed = withAll(work.failed, rankings.of(lane.topic).acting);
    else work.isAttempted = true;
    if (!held.solo) {
      const [failed, never] = [[...work.failed], [...work.never]];
      const pass = { kind: "pass", event: held.event, handlers: [handler], failed, never } as const;
      outbox.tellOwners(held, pass);
    }
    this.#endIfAllFailed(work);
  }

  /** Other members could not send the event for this handler. */
  failedElsewhere(work: Work, { failed, never = failed }: PassNotice): void {
    // An owner that defers an event names all owners as failed.
    if (!failed.includes(this.#host.self)) work.isAttempted = true;
    work.never = withAll(work.never, never);
    work.failed = withAll(work.failed, failed);
    const { lane } = work;
    if (lane.holder !== undefined && failed.includes(lane.holder)) lane.holder = undefined;
    this.#endIfAllFailed(work);
  }

  /** Marks the send as passed. `for good` means that this member must not be asked to try again. */
  markPassed(work: Work, how: "for now" | "for good"): void {
    const { now, self } = this.#host;
    work.state = "passed";
    work.passedAt = now();
    work.failed = withAll(work.failed, [self]);
    if (how === "for good") work.never = withAll(work.never, [self]);
  }

  /** Handles a passed send for which no owner has responded. */
  unanswered(work: Work): void {
    if (this.#host.isLeaving()) work.passedAt = this.#host.now();
    else this.#host.dispatch.settle(work, "passed_unanswered");
  }

  /** Retries the send locally if every member that it was passed to is gone. */
  retryIfLast(work: Work): void {
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(work.lane.topic);
    if (acting.length !== 1 || acting[0] !== self) return;
    work.failed = NOBODY;
    work.never = NOBODY;
    work.state = "waiting";
  }

  /** Makes a member a candidate again after it has returned or canceled its departure. */
  cameBack(work: Work, member: MemberId): void {
    work.failed = without(work.failed, member);
    work.never = without(work.never, member);
    if (member === this.#host.self && work.state === "passed") work.state = "waiting";
  }

  /**
   * Ends the send once every owner has failed. A leaving owner does not count, because it did not
   * try. Later events of the alert are deferred too, unless the receiver rejected only this one.
   */
  #endIfAllFailed(work: Work): void {
    const { dispatch, isLeaving, rankings, self } = this.#host;
    const { held, lane } = work;
    const isOver = work.state !== "sending" && work.failed.has(self) && !isLeaving();
    if (!held.solo && !(isOver && dispatch.turns.candidates(work).length === 0)) return;
    const { acting } = rankings.of(lane.topic);
    const wasRefused = held.solo ? work.never.size > 0 : acting.every((one) => work.never.has(one));
    if (wasRefused) {
      dispatch.settle(work, "all_refused");
      return;
    }
    for (const one of [...lane.works]) {
      const isBehind = one.state === "waiting" && one.held.solo === held.solo;
      if (one === work || isBehind) dispatch.settle(one, "all_failed");
    }
  }
}

function withAll(set: ReadonlySet<MemberId>, members: readonly MemberId[]): ReadonlySet<MemberId> {
  if (members.every((member) => set.has(member))) return set;
  return new Set([...set, ...members]);
}

function without(set: ReadonlySet<MemberId>, member: MemberId): ReadonlySet<MemberId> {
  if (!set.has(member)) return set;
  const left = [...set].filter((one) => one !== member);
  return left.length === 0 ? NOBODY : new Set(left);
}
