/** What docs/notifications.md and docs/paging.md promise, as checks of a recording. */

import { OK } from "#alert/level.ts";
import { DELIVERY_LIMITS, TIMER_TOLERANCE_MS } from "#delivery/limits.ts";
import { isInhibitedAt } from "./definitions.ts";
import { type History, historiesOf } from "./history.ts";
import { DC_OF, escalates, levelAt, TICK_MS } from "./plan.ts";
import { type Notification, SLOW_RESPONSE_MS } from "./receivers.ts";
import type { Recording } from "./simulation.ts";

export interface Violation {
  readonly promise: string;
  readonly text: string;
  /** Empty if the violation concerns the whole run. */
  readonly histories: readonly History[];
}

/** Yields a description of each violation. */
type Check = (history: History) => Iterable<string>;

/** The time in which a point reaches a running member. */
const WRITE_MS = 200;
/** The time in which a restarted member learns what it has missed. */
const CATCH_UP_MS = 5_000;

/** A member that gets a point later than this may be overtaken by the others. */
const LAG_MAX_MS = 4_000;
const NEVER = Number.POSITIVE_INFINITY;

const AWAY = ["kill", "restart", "pause"] as const;

const CHECKS: Readonly<Record<string, Check>> = {
  "last word": lastWord,
  "former receiver": formerReceivers,
  duplicate: duplicates,
  order,
  gap: gaps,
  "stray recovery": strayRecoveries,
  unwanted,
  early,
  silence: underSilence,
  inhibition: underInhibition,
  acknowledgement: afterAcknowledgement,
};

export function violationsOf(recording: Recording): readonly Violation[] {
  const histories = historiesOf(recording);
  const ofAlerts = histories.flatMap((history) =>
    Object.entries(CHECKS).flatMap(([promise, check]) =>
      [...check(history)].slice(0, 1).map((text) => ({ promise, text, histories: [history] })),
    ),
  );
  const ofRun = (["sweepRepairs", "overdue", "waiting"] as const)
    .filter((count) => recording[count] !== 0)
    .map((count) => ({
      promise: "at rest",
      text: `${count} is ${recording[count]}`,
      histories: [],
    }));
  return [...ofAlerts, ...groupLevels(histories), ...ofRun];
}

/** Must the receiver know by now that the alert is firing? */
function isFiringDue(history: History): boolean {
  const { finalLevel, handler } = history;
  const isAcknowledged = escalates(handler) && history.had(["ack"]);
  return finalLevel !== OK && history.wants(finalLevel) && !isAcknowledged;
}

function* lastWord(history: History): Iterable<string> {
  const { finalLevel, handler } = history;
  if (finalLevel === OK ? !history.wants(OK) : !isFiringDue(history)) return;
  const level = history.accepted().at(-1)?.level ?? OK;
  // An escalation does not report that an alert has become less severe.
  const isWorse = escalates(handler) && finalLevel !== OK && level > finalLevel;
  if (level !== finalLevel && !isWorse)
    yield `the receiver has ${level}, the alert is ${finalLevel}`;
}

/** A former receiver gets a recovery for each alert that it has confirmed. */
function* formerReceivers(history: History): Iterable<string> {
  if (!history.wants(OK)) return;
  for (const receiver of history.receivers.slice(0, -1)) {
    const accepted = history.accepted(receiver);
    const open = accepted.slice(accepted.findLastIndex(({ level }) => level === OK) + 1);
    const confirmed = open.findLast(({ atMs, fault }) => {
      const responseMs = fault === "slow" ? SLOW_RESPONSE_MS : WRITE_MS;
      return fault !== "mute" && !history.had(["kill"], atMs, atMs + responseMs);
    });
    if (confirmed !== undefined) yield `${receiver} is left with ${confirmed.level}`;
  }
}

function* duplicates(history: History): Iterable<string> {
  const { handler, series } = history;
  const sendsChanges = series.task === "changes" || handler.match.includes("changed()");
  for (const [before, one] of pairs(history)) {
    if (before.level !== one.level || isInDoubt(history, before, one)) continue;
    if (before.tick === undefined || one.tick === undefined) continue;
    if (isRestartedInFlight(history, before, one)) continue;
    // Queued events are matched when they are raised, so a kill between those times counts too.
    const raisedMs = [before.tick * TICK_MS, one.tick * TICK_MS] as const;
    if (handler.keep === "all" && history.had(["kill"], ...raisedMs)) continue;
    // The only way to correct the level of a group is to send one of its alerts again.
    if (one.group !== undefined && one.group.level !== lastGroupLevel(history, one)) continue;
    if (handler.repeatMs !== undefined && one.level !== OK) continue;
    // A member that has missed points cannot know that the others have reported the level.
    if (before.tick !== one.tick && !haveSamePoints(history, before.tick, one.tick)) continue;
    const isSameLevel = nextChange(history, before.tick) > one.tick;
    const isNews = !isSameLevel || !(sendsChanges || escalates(handler));
    if (before.tick === one.tick || !isNews) yield `${describe(one)} repeats ${describe(before)}`;
  }
}

function* order(history: History): Iterable<string> {
  for (const [before, one] of pairs(history)) {
    if (before.tick === undefined || one.tick === undefined || one.tick >= before.tick) continue;
    // A request that got an error does not count as delivered.
    if (
      before.fault !== "mute" &&
      !history.had(["kill", "pause"], before.atMs - CATCH_UP_MS, one.atMs)
    ) {
      yield `${describe(one)} follows ${describe(before)}`;
    }
  }
}

/** `keep: all` gets every change, and so does a plain handler that nothing holds back. */
function* gaps(history: History): Iterable<string> {
  const { handler, recording, series } = history;
  if (handler.group || escalates(handler) || history.had(["inhibit", "move", "redefine"])) return;
  const accepted = history.accepted();
  for (const [tick, level] of series.levels.entries()) {
    const isChange = level !== (series.levels[tick - 1] ?? OK);
    if (!isChange || !history.wants(level)) continue;
    const next = nextChange(history, tick);
    if (accepted.some((one) => one.tick !== undefined && one.tick >= tick && one.tick < next))
      continue;
    const fromMs = accepted.findLast((one) => (one.tick ?? tick) < tick)?.atMs ?? 0;
    const toMs = accepted.find((one) => (one.tick ?? tick) > tick)?.atMs;
    const heldMs = [Math.min(fromMs, tick * TICK_MS) - CATCH_UP_MS, toMs] as const;
    if (handler.keep !== "all" && history.had(["silence", "receiver"], ...heldMs)) continue;
    // A member has seen the change if it got this point and the one before it.
    const witnesses = recording.writes.flatMap((writes, member) => {
      const isInTime = (writes.get(tick) ?? NEVER) < tick * TICK_MS + LAG_MAX_MS;
      return (isInTime || recording.plan.members === 1) && writes.has(tick) && writes.has(tick - 1)
        ? [member]
        : [];
    });
    const survives = (member: number): boolean => !history.wasAway(member, tick * TICK_MS, toMs);
    const isSafe = witnesses.length === recording.plan.members || witnesses.some(survives);
    if (isSafe) yield `tick ${tick} is missing`;
  }
}

/** With `group`, `after` or `repeat`, only a receiver that may know an alert gets its recovery. */
function* strayRecoveries(history: History): Iterable<string> {
  const { handler } = history;
  if (handler.group === undefined && !escalates(handler)) return;
  // A recovery that ends a level which `match` rejects is an event like any other.
  if (!escalates(handler) && handler.match.includes("level()")) return;
  for (const receiver of history.receivers) {
    const attempts = history.attempts.filter((one) => one.receiver === receiver);
    for (const [index, one] of attempts.entries()) {
      const before = attempts[index - 1];
      if (one.level !== OK || (before !== undefined && before.level !== OK)) continue;
      if (one.group !== undefined && one.group.level !== lastGroupLevel(history, one)) continue;
      if (before === undefined && wasResolvedAroundMove(history, one)) continue;
      if (!isInDoubt(history, before, one)) yield `${describe(one)} resolves nothing`;
    }
  }
}

function* unwanted(history: History): Iterable<string> {
  for (const one of history.attempts) {
    const isFarewell = one.level === OK && one.receiver !== history.receivers.at(-1);
    if (isFarewell) continue;
    if (!history.wants(one.level)) yield `match rejects ${describe(one)}`;
    if (one.tick !== undefined && levelAt(history.series, one.tick) !== one.level) {
      yield `no point had the level of ${describe(one)}`;
    }
  }
}

function* early({ attempts: [first], handler, series }: History): Iterable<string> {
  if (first === undefined || first.level === OK || handler.afterMs === undefined) return;
  const dueMs = series.levels.findIndex((level) => level !== OK) * TICK_MS + handler.afterMs;
  if (first.atMs < dueMs - TIMER_TOLERANCE_MS) yield `${describe(first)} is due at ${dueMs} ms`;
}

function* underSilence(history: History): Iterable<string> {
  const isAlone = history.recording.plan.members === 1;
  for (const { kind, atMs, forMs } of history.episodes) {
    if (kind !== "silence") continue;
    // A member that was down has not been told.
    if (!isAlone && history.had(AWAY, atMs - CATCH_UP_MS, atMs)) continue;
    const one = history.attempts.find((it) => it.atMs > atMs && it.atMs < atMs + forMs);
    if (one !== undefined) yield `${describe(one)} was silenced`;
  }
}

/** An event of the stream is checked when it is raised, and any other one when it is sent. */
function* underInhibition(history: History): Iterable<string> {
  const { handler, recording, series } = history;
  const isInhibited = (tick: number): boolean => isInhibitedAt(recording.plan, series.host, tick);
  const isStream = handler.group === undefined && !escalates(handler);
  for (const one of history.attempts) {
    if (one.level === OK || history.had([...AWAY, "late"], one.atMs - CATCH_UP_MS, one.atMs))
      continue;
    const times = [one.atMs - WRITE_MS, one.atMs].map((ms) => Math.floor(ms / TICK_MS));
    const ticks = isStream ? [...times, one.tick ?? 0] : times;
    if (ticks.every(isInhibited)) yield `${describe(one)} was inhibited`;
  }
}

/** An acknowledgement lasts at least until the level changes. */
function* afterAcknowledgement(history: History): Iterable<string> {
  if (!escalates(history.handler)) return;
  for (const { atMs, seenTick } of history.episodes) {
    if (seenTick === undefined) continue;
    const untilMs = nextChange(history, seenTick) * TICK_MS;
    const one = history.attempts.find(
      (it) => it.atMs > atMs && it.atMs < untilMs && it.level !== OK,
    );
    if (one !== undefined) yield `${describe(one)} was acknowledged`;
  }
}

/** The last message of a group is OK exactly when all of its alerts are resolved. */
function* groupLevels(all: readonly History[]): Iterable<Violation> {
  const groups = Map.groupBy(
    all.filter(({ handler }) => handler.group !== undefined),
    ({ handler, series }) =>
      `${handler.id} ${handler.group?.by === "topic" ? "" : DC_OF[series.host]}`,
  );
  for (const histories of groups.values()) {
    const messages = histories.flatMap((history) => history.accepted());
    const level = messages.sort((a, b) => a.atMs - b.atMs).at(-1)?.group?.level ?? OK;
    const isResolved = histories.every((one) => one.finalLevel === OK && one.wants(OK));
    if (level === OK ? histories.some(isFiringDue) : isResolved) {
      yield { promise: "group level", text: `the last message has ${level}`, histories };
    }
  }
}

/** Consecutive notifications that one receiver accepted. */
function* pairs(history: History): Iterable<readonly [Notification, Notification]> {
  for (const receiver of history.receivers) {
    const accepted = history.accepted(receiver);
    for (const [index, one] of accepted.slice(1).entries()) {
      yield [accepted[index] as Notification, one];
    }
  }
}

/**
 * An edit of the script restarts the task on one member after another, and a request that is in flight
 * meanwhile can be repeated by another member. See "Delivery is at least once" in docs/known-limits.md.
 */
function isRestartedInFlight(history: History, before: Notification, one: Notification): boolean {
  const responseMs = before.fault === "slow" ? SLOW_RESPONSE_MS : 0;
  return (
    history.handler.isInline === true &&
    before.member !== one.member &&
    history.had(["edit", "move"], before.atMs - WRITE_MS, before.atMs + responseMs + WRITE_MS)
  );
}

/**
 * After a change of receiver in a cluster, the new one can get the recovery that was waiting for its
 * group, or that of the next incident. The same entry of docs/known-limits.md allows that.
 */
function wasResolvedAroundMove(history: History, recovery: Notification): boolean {
  const { episodes, handler, recording, series } = history;
  if (recording.plan.members === 1 || handler.group === undefined) return false;
  const beganTick =
    series.levels.findLastIndex((level, i) => i < (recovery.tick ?? 0) - 1 && level === OK) + 1;
  return episodes.some(
    ({ atMs, kind }) =>
      kind === "move" && atMs <= recovery.atMs && atMs >= (beganTick - 1) * TICK_MS,
  );
}

/** After a failed request or a kill, the sender cannot know what the receiver has. */
function isInDoubt(history: History, before: Notification | undefined, one: Notification): boolean {
  const sinceMs = before?.atMs ?? 0;
  const hasFailed = history.attempts.some(
    ({ atMs, fault }) =>
      atMs >= sinceMs && atMs < one.atMs && fault !== undefined && fault !== "slow",
  );
  if (hasFailed || history.had(["kill", "pause"], sinceMs - CATCH_UP_MS, one.atMs)) return true;
  return before !== undefined && followsKilledRequest(history, before);
}

/**
 * True for the first delivery after a member was killed during a request for another level. The
 * member cannot know which arrived last, however long the receiver hangs. See `crossed-requests.ts`.
 */
function followsKilledRequest(history: History, delivery: Notification): boolean {
  const earlier = history.attempts.slice(0, history.attempts.indexOf(delivery));
  const failed = earlier.slice(earlier.findLastIndex((one) => one.isAccepted) + 1);
  return failed.some(({ atMs, fault, level, member }) => {
    if (fault !== "hangs" || level === delivery.level || member === delivery.member) return false;
    const timeoutAtMs = atMs + DELIVERY_LIMITS.attemptTimeoutMs;
    return history.episodes.some(
      (one) =>
        one.kind === "kill" && one.member === member && one.atMs >= atMs && one.atMs < timeoutAtMs,
    );
  });
}

function haveSamePoints({ recording }: History, first: number, last: number): boolean {
  const ticks = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  return (
    recording.plan.members === 1 ||
    recording.writes.every((writes) => ticks.every((tick) => writes.has(tick)))
  );
}

/** The level of the message that the receiver accepted last from the same group. */
function lastGroupLevel({ recording }: History, { atMs, group, receiver }: Notification): number {
  const last = recording.notifications.findLast(
    (one) =>
      one.isAccepted && one.atMs < atMs && one.receiver === receiver && one.group?.id === group?.id,
  );
  return last?.group?.level ?? OK;
}

/** The first later tick with another level. */
function nextChange({ series }: History, tick: number): number {
  const next = series.levels.findIndex((level, i) => i > tick && level !== levelAt(series, tick));
  return next === -1 ? Number.POSITIVE_INFINITY : next;
}

function describe({ atMs, level, tick }: Notification): string {
  return `level ${level} of tick ${tick ?? "?"} at ${Math.round(atMs)} ms`;
}
