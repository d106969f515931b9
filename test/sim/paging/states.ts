/** Derives the state of each alert from a story, by the manual. Times are in seconds. */

import { ACK_DURATION, edited, GROUP_INTERVAL, GROUP_WAIT, HOSTS, LATE_HOST } from "./story.ts";

const [RETURN, REASSIGNMENT, BUTTON_SILENCE, LONG_SILENCE] = [300, 900, 7_200, 300];
const LONG_AGO = -1e9;
export const ALL_HOSTS = [...HOSTS, LATE_HOST];

/**
 * `round` is when the alert's escalation last began, and `firedAt` when the alert last fired.
 * `reasons` counts the events for which a person may be paged once in each of their turns.
 * A rota's `after` counts from `delayFrom` or later, and from `delayBy` at the latest.
 */
const healthy = () => ({ level: 0, okAt: LONG_AGO, round: 0, reasons: 0, buttons: [] });

/** Returns one state for each action, and one for each acknowledgement or silence that expires. */
export function statesOf(setup, steps) {
  const hosts = Object.fromEntries(ALL_HOSTS.map((host) => [host, healthy()]));
  const now = { setup, hosts, line: steps[0].line, broken: {}, addresses: {}, editedAt: LONG_AGO };
  const all = Object.values(hosts);
  const states = [];
  const endsOf = ({ ack, buttons }) => [ack ?? [], buttons].flat().map(({ until }) => until);
  for (const step of steps) {
    for (const at of new Set(all.flatMap(endsOf).sort((a, b) => a - b))) {
      if (at > step.at) break;
      for (const one of all) expire(one, at);
      followSilences(now, states.at(-1), at);
      states.push({ ...structuredClone(now), at, step: {} });
    }
    apply(now, step);
    followSilences(now, states.at(-1), step.at);
    states.push({ ...structuredClone(now), at: step.at, step });
  }
  // The last action ends all muting a little after the alerts.
  for (const one of all) Object.assign(one, { buttons: [], isInhibited: false, isSilenced: false });
  const unmutedAt = steps.at(-1).at + GROUP_INTERVAL + GROUP_WAIT;
  followSilences(now, states.at(-1), unmutedAt);
  states.push({ ...now, at: unmutedAt, step: {} });
  return states;
}

export const matches = ({ level }, { route }) => level >= (route === "all" ? 1 : 2);
export const isMuted = ({ buttons, isInhibited, isSilenced, level }) =>
  isInhibited ||
  isSilenced ||
  buttons.some((button) => level <= button.level && !(level === 1 && button.isOnlyCritical));
export const isOpen = (one, setup) => matches(one, setup) && !one.ack && !isMuted(one);
/** An alert with a late point is still sent once it is over. If acknowledged, only to its assignee. */
export const isOwedLate = (one, setup, to) =>
  one.wasLate && !matches(one, setup) && (!one.ack || one.ack.who === to);
/** A relapse begins a round, but those whom an open alert has not reached keep their times. */
export const openSince = ({ relapse, round }) =>
  relapse?.at === round ? relapse.openSince : round;

function expire(one, at) {
  one.buttons = one.buttons.filter(({ until }) => until > at);
  if (!(one.ack?.until <= at)) return;
  restart(one, at);
  restartDelay(one, at);
}

function restartDelay(one, at) {
  Object.assign(one, { delayFrom: at, delayBy: at });
}

/** The end of a long silence begins a round, unless the incident has another open alert. */
function followSilences({ hosts, setup }, before, at) {
  for (const [host, one] of Object.entries(hosts)) {
    const { silencedAt } = one;
    one.silencedAt = one.isSilenced || one.buttons.length > 0 ? (silencedAt ?? at) : undefined;
    // Any silence restarts the delay of a rota that has not been paged.
    if (one.silencedAt === undefined && silencedAt !== undefined) one.delayBy = at;
    if (one.silencedAt !== undefined || !(at - silencedAt >= LONG_SILENCE)) continue;
    const wasSilenced = isMuted({ ...before.hosts[host], isInhibited: false });
    const isEscalating =
      setup.group && Object.values(before.hosts).some((other) => isOpen(other, setup));
    if (!wasSilenced || isEscalating || one.ack || !matches(one, setup)) continue;
    Object.assign(one, { round: at, unsilencedAt: at, reasons: one.reasons + 1 });
    restartDelay(one, at);
  }
}

/** An event may resolve once it has been both over and acknowledged for five minutes. */
function resolveAnswered(one, at) {
  const isLasting = one.ack?.until === Number.POSITIVE_INFINITY;
  if (isLasting && at - Math.max(one.ack.at, one.okAt) >= RETURN) one.level = 0;
}

/** A page that somebody got during the acknowledgement can count for the new round, unless it was a reassignment. */
function restart(one, at) {
  if (!(one.ack?.at - one.restartedAt < 60)) one.earlierRound = one.round;
  one.restartedAt = at;
  const round = one.ack?.asked ? at : Math.max(one.ack?.at ?? at, at - 60);
  Object.assign(one, { round, ack: undefined });
  one.reasons++;
}

function apply(now, step) {
  const { at, host, kind, line, page, who } = step;
  const [one, all] = [now.hosts[host], Object.values(now.hosts)];
  const level = { ok: 0, end: 0, warn: 1, crit: 2, late: 2, replace: 2, relapse: 2 }[kind];
  for (const name of now.setup.source === "event" ? HOSTS : [])
    if (!step.alerts.some((alert) => alert.host === name)) resolveAnswered(now.hosts[name], at);
  if (level !== undefined) setLevel(now, one, level, at);
  for (const other of { replace: HOSTS, finish: ALL_HOSTS }[kind] ?? [])
    if (other !== host) setLevel(now, now.hosts[other], 0, at);
  if (kind === "backlog") one.reasons++;
  if (["late", "backlog", "relapse"].includes(kind)) one.wasLate = true;
  if (kind === "silence") one.isSilenced = !one.isSilenced;
  if (kind === "inhibit") one.isInhibited = !one.isInhibited;
  if (kind === "break") now.broken[who] = !now.broken[who];
  if (kind === "finish") now.broken = {};
  if (kind === "correct") now.addresses[who] = (now.addresses[who] ?? 0) + 1;
  if (kind === "button") {
    const shown = ALL_HOSTS.filter((name) => page.includes(name)).map((name) => now.hosts[name]);
    const later = /later alerts.* severity (critical|warning)/.exec(page)?.[1];
    for (const other of later ? all : shown.filter(({ level }) => level > 0)) {
      // A pager's critical is another alert than its warning.
      const own = now.setup.source === "pager" ? other.level : 2;
      const covered = { warning: 1, critical: 2 }[later] ?? own;
      const isOnlyCritical =
        !later && own === 2 && now.setup.source === "pager" && !other.isWarning;
      other.buttons.push({ until: at + BUTTON_SILENCE, level: covered, isOnlyCritical });
    }
  }
  if (kind === "unack") {
    // A round counts only if it has paged somebody before the acknowledgement.
    const isBrief = one.ack?.at - one.restartedAt < 60;
    const before = { round: isBrief ? one.earlierRound : one.round, givenBackAt: at };
    const continues = one.ack?.who === line[0] && !one.ack.asked;
    restart(one, at);
    if (continues) Object.assign(one, before);
    // Whoever gives an alert back needs help, so only the alert's first delay has to be over.
    one.delayFrom = one.beganAt;
  }
  for (const other of all) {
    if (kind === "away" && other.ack?.who === who) restart(other, at);
    if (line[0] !== now.line[0]) Object.assign(other, { round: at, reasons: other.reasons + 1 });
  }
  if (["rename", "steps", "fallback"].includes(kind)) now.editedAt = at;
  Object.assign(now, { line, setup: edited(now.setup, step) });
  if (["ack", "key", "snooze", "reassign", "volunteer", "outsider"].includes(kind))
    acknowledge(now, step);
}

/** The API says which alerts an action has covered. The oracle checks that they were shown. */
function acknowledge(now, { acks, at, host, kind, to }) {
  for (const { host: name, since, user, level } of acks) {
    const one = now.hosts[name];
    if (one.ackId === since || (level === "WARNING" && one.level === 2)) continue;
    const until = at + (kind === "snooze" ? ACK_DURATION : Number.POSITIVE_INFINITY);
    const worst = Math.max(one.level, one.ack?.level ?? 0);
    one.ack = { who: user, at, until, level: worst, wasOnCall: user === now.line[0] };
    one.ackId = since;
  }
  const one = now.hosts[host];
  if (kind !== "reassign" || !one.ack) return;
  const own = one.ack.asked && one.ack.until === one.ack.asked.at + REASSIGNMENT;
  if (matches(one, now.setup))
    one.ack.until = Math.min(own ? 1e9 : one.ack.until, at + REASSIGNMENT);
  one.ack.asked = { to, at };
  one.reasons++;
}

function setLevel({ broken, line, setup }, one, level, at) {
  const isEvent = setup.source === "event";
  const before = isEvent ? 0 : one.level;
  if (level === before) return;
  if (level < before && before === 2) one.droppedAt = at;
  if (level === 0) one.okAt = at;
  // An incident that ends while its page fails is sent as a finished one.
  if (level < before && broken[line[0]] && isOpen(one, setup)) one.wasLate = true;
  if (level > before && before === 0) {
    const isNew = at - one.okAt >= RETURN;
    if (isNew) Object.assign(one, { ack: undefined, round: at, droppedAt: undefined });
    else one.droppedAt ??= one.okAt;
    if (isNew) one.beganAt = at;
    Object.assign(one, { delayFrom: one.beganAt, delayBy: at });
    // Each severity of a pager's alert is an alert of its own, with its own acknowledgement.
    if (setup.source === "pager" && level === 1 && !one.hasWarned) one.ack = undefined;
    if (one.ack?.wasOnCall && one.ack.who !== line[0]) restart(one, at);
    Object.assign(one, { firedAt: at, reasons: one.reasons + 1 });
  }
  const isLateRise = level > before && before > 0 && at - one.ack?.at >= RETURN;
  if (level > one.ack?.level || isLateRise) {
    one.assignee = one.ack.who;
    // A pager's warning keeps its own acknowledgement, which can expire before the critical's.
    one.hasSnoozedWarning = setup.source === "pager" && Number.isFinite(one.ack.until);
    restart(one, at);
  }
  // A pager's critical is an alert of its own, with its own waits.
  if (setup.source === "pager" && level === 2) one.risenAt = at;
  if (setup.source === "pager" && level > 0 && (level === 1 || one.hasWarned)) one.severityAt = at;
  if (level === 2) {
    if (at - one.droppedAt >= RETURN && isOpen(one, setup) && !isEvent)
      one.relapse = { at, openSince: openSince(one) };
    if (at - one.droppedAt >= RETURN) Object.assign(one, { round: at, reasons: one.reasons + 1 });
    else if (before === 1 && !(one.worstAt >= one.firedAt && one.worstAt >= one.round))
      one.reasons++;
    Object.assign(one, { droppedAt: undefined, worstAt: at });
  }
  one.level = level;
  one.hasWarned ||= level === 1;
  // A pager's warning keeps firing beside its critical.
  if (level < 2) one.isWarning = level === 1;
  // An event is over at once, but escalates unless it was muted.
  if (isEvent) Object.assign(one, { okAt: at, level: isMuted(one) ? 0 : level });
}
