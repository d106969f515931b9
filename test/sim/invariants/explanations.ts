/**
 * Finds the faults that may explain why an event was sent once more.
 *
 * A duplicate is allowed where no member can know better: after a sender that died or stopped before it could report its send,
 * between two sides of a cut that outlasts the wait, and after an endpoint's answer was lost. Any other duplicate is a fault of
 * the product.
 */

import { HOLDS_PER_DELAY } from "#ownership/limits.ts";
import { DATA_TIME } from "../faults/alert-plan.ts";
import type { Fault, FaultKind } from "../faults/plan.ts";
import type { Send } from "../world/endpoints.ts";
import type { SimMember } from "../world/sim-member.ts";
import type { AlertFrame, Published } from "./alert-checker.ts";

interface Happened extends Fault {
  readonly from: number;
  to: number;
}

/** A call that was refused for now. */
interface Refusal {
  readonly from: number;
  readonly to: number;
  readonly at: number;
}

/** The process ends and what it knew of its last moments goes with it. */
const DEATHS: ReadonlySet<FaultKind> = new Set([
  ...(["crash", "host-down", "move", "foreign", "leave", "empty-disk", "old-disk"] as const),
]);
/** Messages to or from a member do not arrive, or not in time. */
const SILENCES: ReadonlySet<FaultKind> = new Set([
  ...(["pause", "slow", "partition", "isolate", "one-way", "bridge", "tcp-blocked"] as const),
  ...(["send-error", "weather", "disk-slow", "disk-fails"] as const),
]);
const ENDPOINTS: ReadonlySet<FaultKind> = new Set([
  ...(["endpoint-slow", "endpoint-hangs", "endpoint-mute"] as const),
]);
/** Identities and tables change. */
const UPHEAVALS: ReadonlySet<FaultKind> = new Set([
  ...(["remove", "remove-self", "clone", "rotate", "empty-disk", "old-disk", "foreign"] as const),
]);
/** Faults after which a member has lost its memory. */
const LOST_DISKS: ReadonlySet<FaultKind> = new Set(["empty-disk", "old-disk"]);
const HANDOVERS: ReadonlySet<FaultKind> = new Set(["leave", "remove", "remove-self"]);
/** From a send's end until its notice is everywhere, or on disk, ms. */
const NOTICE_MS = 500;
/** From a process's start until its connections are up and it has received what it missed, ms. */
const RETURN_MS = 2_000;
/** Detection and one round of waits, ms; added to the length of a silence. */
const DETECTION_MS = 8_000;

export class Explanations {
  readonly #frame: AlertFrame;
  readonly #happened: Happened[] = [];
  readonly #refusals: Refusal[] = [];
  #settledAt = Number.POSITIVE_INFINITY;
  #core: ReadonlySet<number> = new Set();

  constructor(frame: AlertFrame) {
    this.#frame = frame;
  }

  add(fault: Fault, now: number): void {
    this.#happened.push({ ...fault, from: now, to: now + fault.lengthMs });
  }

  refused(from: number, to: number, at: number): void {
    this.#refusals.push({ from, to, at });
  }

  /** From now on the core is well; the faults of others last until all is healed. */
  settled(now: number, core: readonly SimMember[]): void {
    this.#settledAt = now;
    this.#core = new Set(core.map((member) => member.index));
  }

  healed(now: number): void {
    for (const fault of this.#happened) {
      const outlasts = fault.to > this.#settledAt && !this.#core.has(fault.target);
      const isCut =
        fault.kind === "partition" || fault.kind === "isolate" || fault.kind === "bridge";
      if (outlasts || (isCut && fault.to > this.#settledAt)) fault.to = now;
    }
  }

  /** May `send` have happened although the event was sent by `earlier` before? */
  explains(earlier: readonly Send[], send: Send, published: Published): boolean {
    if (this.#wasDrownedOut(earlier, send) || this.#corrects(earlier, send)) return true;
    return this.#happened.some((fault) => this.#explainsBy(fault, earlier, send, published));
  }

  /**
   * The topic's only owner kept what the receiver refused, and its disk is lost. The producers had
   * learned that it was settled, because only owners keep what waits for a receiver.
   */
  wentWithDisk(event: Published, handler: string): boolean {
    if (this.#frame.alerts.redundancy !== 1) return false;
    const refused = this.#frame.endpoints.sends.filter(
      (send) =>
        send.handler === handler &&
        send.acceptedAt === undefined &&
        send.topic === event.topic &&
        send.id === event.id &&
        send.time === event.time,
    );
    return this.#happened.some(
      ({ from, kind, target }) =>
        LOST_DISKS.has(kind) &&
        refused.some(({ member, startedAt }) => member === target && startedAt < from),
    );
  }

  /** Its only owner left and handed it over; who had it then, and all that had raised it, lost their disks. */
  wentWithProducers({ producers }: Published, holder: number): boolean {
    if (this.#frame.alerts.redundancy !== 1) return false;
    const left = this.#happened.find(
      ({ kind, target }) => HANDOVERS.has(kind) && target === holder,
    );
    const isLost = (member: number): boolean =>
      this.#happened.some(
        ({ from, kind, target }) =>
          LOST_DISKS.has(kind) && target === member && from > (left?.from ?? Number.NaN),
      );
    return [...producers].every(isLost);
  }

  /**
   * An event is repeated once if another level of an older event has reached the endpoint after it.
   * The same applies if a fault hid the older request from the newer one's sender. Its own sender
   * then knows only that it ended after the newer event's data time.
   */
  #corrects(earlier: readonly Send[], send: Send): boolean {
    const older = this.#frame.endpoints.sends.filter(
      ({ handler, id, level, time, topic }) =>
        handler === send.handler &&
        topic === send.topic &&
        id === send.id &&
        time < send.time &&
        level !== send.level,
    );
    const lastAt = Math.max(...earlier.map(({ acceptedAt = 0 }) => acceptedAt));
    if (older.some(({ acceptedAt = 0 }) => acceptedAt > lastAt)) return true;
    const [first, ...others] = earlier;
    if (first === undefined || others.length > 0) return false;
    if (older.some((one) => this.#seemsCrossed(one, first))) return true;
    return older.some(
      ({ answeredAt = Number.POSITIVE_INFINITY, member, startedAt }) =>
        member !== first.member &&
        DATA_TIME + answeredAt >= send.time &&
        this.#happened.some(({ from, to }) => from <= first.startedAt && to >= startedAt),
    );
  }

  /**
   * A request began on one member just after an older one had ended on another, but earlier by their
   * drifting clocks. The members cannot tell this from crossed requests.
   */
  #seemsCrossed({ answeredAt, member }: Send, next: Send): boolean {
    if (answeredAt === undefined || answeredAt > next.startedAt) return false;
    const drifted = (at: number, index: number): number =>
      at * (1 + (this.#frame.members[index]?.driftPpm ?? 0) / 1e6);
    return drifted(answeredAt, member) > drifted(next.startedAt, next.member);
  }

  /**
   * An owner that sends an event announces it with HOLD three times per delay. A waiting owner that refused at least as many of
   * its calls for now may have received none of these, and does not know of the send.
   */
  #wasDrownedOut(earlier: readonly Send[], send: Send): boolean {
    const since = send.startedAt - this.#frame.alerts.delayMs;
    const isOne = ({ from, to, at }: Refusal, sender: number): boolean =>
      from === sender && to === send.member && at >= since && at <= send.startedAt;
    return earlier.some(({ member, answeredAt = Number.POSITIVE_INFINITY }) => {
      if (answeredAt < since) return false;
      return this.#refusals.filter((one) => isOne(one, member)).length >= HOLDS_PER_DELAY;
    });
  }

  #explainsBy(fault: Happened, earlier: readonly Send[], send: Send, event: Published): boolean {
    const { delayMs } = this.#frame.alerts;
    if (DEATHS.has(fault.kind) && earlier.some((one) => diedWith(one, fault))) return true;
    if (this.#tookItAlong(fault, earlier, send, event)) return true;
    if (this.#wasAway(fault, earlier, send, event)) return true;
    if (ENDPOINTS.has(fault.kind)) {
      return this.#isLong(fault) && earlier.some((one) => overlaps(one, fault));
    }
    const first = earlier[0] ?? send;
    const aftermath = DETECTION_MS + this.#frame.members.length * delayMs;
    const isNear = fault.from <= send.startedAt && fault.to + aftermath >= first.startedAt;
    if (!isNear) return false;
    if (UPHEAVALS.has(fault.kind)) return true;
    if (!SILENCES.has(fault.kind)) return false;
    return this.#lasted(fault, send.startedAt) && this.#touches(fault, [...earlier, send], event);
  }

  /**
   * With one owner per topic, nobody answers producers between its death and the moment it counts as gone: each member that
   * raises the event then sends it once by itself, and cannot know what the owner or the other producers sent. Fewer sends are
   * not possible, because no event waits longer than the owners' time, and the only member that could choose one of the
   * producers is dead. Where the process is gone that time is as short as two refused dials; a host that is silent counts as
   * gone when it has been dead for the delay.
   */
  #tookItAlong(fault: Happened, earlier: readonly Send[], send: Send, event: Published): boolean {
    const { redundancy, delayMs } = this.#frame.alerts;
    if (redundancy !== 1 || !DEATHS.has(fault.kind) || fault.kind === "leave") return false;
    const { target } = fault;
    const isOwner =
      this.#ownersOf(event).includes(target) || earlier.some(({ member }) => member === target);
    const mayAct = (member: number): boolean => event.producers.has(member) || member === target;
    const isItself = earlier.some((one) => one.member === send.member && one.boot === send.boot);
    if (!isOwner || isItself || ![...earlier, send].every(({ member }) => mayAct(member)))
      return false;
    const died = diedAt(fault);
    const isSilent = fault.kind === "host-down" || fault.kind === "empty-disk";
    const until = died + DETECTION_MS + (isSilent ? delayMs : 0);
    // An event that was raised just before the death may have had no answer.
    const isNear = died - NOTICE_MS <= event.lastAt && event.lastAt <= until;
    return isNear && died <= send.startedAt;
  }

  /**
   * A member that dies and comes back is silent as well, until it is connected again. If that takes the delay, the owner that
   * waited for it sends just when the member is back, and the member gets the event and sends it, too.
   */
  #wasAway(fault: Happened, earlier: readonly Send[], send: Send, event: Published): boolean {
    if (!DEATHS.has(fault.kind) || fault.kind === "leave") return false;
    const [from, to] = [diedAt(fault), fault.to + RETURN_MS];
    const first = earlier[0] ?? send;
    if (send.startedAt < from || first.startedAt > to || event.firstAt > to) return false;
    const isItsOwn = [...earlier, send].some(
      ({ member, startedAt }) => member === fault.target && startedAt >= fault.to,
    );
    return isItsOwn && this.#lasted({ ...fault, from, to }, send.startedAt);
  }

  /** A slow endpoint explains only what the waiting owners need not sit out. */
  #isLong(fault: Happened): boolean {
    if (fault.kind !== "endpoint-slow") return true;
    return 10 ** (2 + (fault.salt % 300) / 100) >= 2 * this.#frame.alerts.delayMs;
  }

  /**
   * A silence shorter than the wait explains nothing, unless others come together with it. The
   * wait starts again at each HOLD; counted like that, a cut of two thirds of the delay that begins just before a HOLD would
   * look like a whole one. The owners therefore count a holder's silence from the HOLD that it
   * should have sent next, a third of the delay later, and this rule need not know of HOLDs.
   */
  #lasted(fault: Happened, until: number): boolean {
    const { delayMs } = this.#frame.alerts;
    let [from, to] = [fault.from, Math.min(fault.to, until)];
    for (let grew = true; grew;) {
      grew = false;
      for (const other of this.#happened) {
        if (!SILENCES.has(other.kind) && !DEATHS.has(other.kind)) continue;
        if (other.from > to + DETECTION_MS || other.to < from - DETECTION_MS) continue;
        if (other.from >= from && other.to <= to) continue;
        from = Math.min(from, other.from);
        to = Math.max(to, other.to);
        grew = true;
      }
    }
    return to - from + this.#reconnectMs >= 0.9 * delayMs;
  }

  /** Three round trips until messages of a member arrive again: the connection, the greeting, and the message. */
  get #reconnectMs(): number {
    const { delayMin, delayMean } = this.#frame.plan.weather;
    return 6 * (delayMin + delayMean);
  }

  /** Home owners when it was raised, and since. */
  #ownersOf({ owners, topic }: Published): readonly number[] {
    return [...owners, ...this.#frame.ownersOf(topic)];
  }

  #touches(fault: Happened, sends: readonly Send[], event: Published): boolean {
    const isWide =
      fault.kind === "partition" || fault.kind === "bridge" || fault.kind === "isolate";
    if (isWide || fault.kind === "weather") return true;
    const near = (member: number): boolean =>
      sends.some((send) => send.member === member) ||
      event.producers.has(member) ||
      this.#ownersOf(event).includes(member);
    return near(fault.target) || (fault.kind === "one-way" && near(fault.other));
  }
}

/** Messages to or from a member do not arrive, or not in time, or the member comes back only after the fault. */
export function isSilence({ kind }: Fault): boolean {
  return SILENCES.has(kind) || DEATHS.has(kind);
}

/** The sender died before it could inform the others of the send. */
function diedWith(send: Send, fault: Happened): boolean {
  if (send.member !== fault.target) return false;
  const end = (send.answeredAt ?? Number.POSITIVE_INFINITY) + NOTICE_MS;
  const died = diedAt(fault);
  return send.startedAt <= died + 1 && died <= end;
}

/** A member that gets an old disk goes on until it is there. */
function diedAt({ kind, from, to }: Happened): number {
  return kind === "old-disk" ? to : from;
}

function overlaps(send: Send, fault: Happened): boolean {
  return send.startedAt <= fault.to && (send.answeredAt ?? Number.POSITIVE_INFINITY) >= fault.from;
}
