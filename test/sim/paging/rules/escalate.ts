/** The rules "Reach", "Escalate" and "Edits and restarts lose no page": the latest time of each page. */

import { isPerson, turnsOf } from "../history.ts";
import { ALL_HOSTS, isMuted, isOpen, matches, openSince } from "../states.ts";
import { GROUP_WAIT, LATE_HOST, NEXT } from "../story.ts";

/** The seconds after which a failing contact method is passed over. */
const FAILING = 10;

const orderOf = (state) => [turnsOf(state), state.broken, state.addresses];

/** While an alert is open, each turn of its round comes on time. */
export function* escalateAlert(history, limits) {
  for (const host of ALL_HOSTS) {
    const keyOf = (state, one = state.hosts[host]) =>
      isOpen(one, history.setup) && [one.round, one.firedAt, one.risenAt, orderOf(state)];
    for (const span of history.spans(keyOf)) {
      const { firedAt, restartedAt = 0, round, severityAt = 0 } = span.hosts[host];
      const since = Math.max(round, restartedAt, severityAt);
      yield* missedTurn(history, limits, span, { hosts: [host], firedAt, round, since });
    }
  }
}

/** A relapse does not delay those whom the open alert has not reached yet. */
export function* escalateAcrossRelapses(history, limits) {
  for (const host of ALL_HOSTS) {
    const keyOf = (state, one = state.hosts[host]) =>
      isOpen(one, history.setup) && [openSince(one), one.firedAt, one.risenAt, orderOf(state)];
    for (const span of history.spans(keyOf)) {
      const [{ firedAt }, round] = [span.hosts[host], openSince(span.hosts[host])];
      yield* missedTurn(history, limits, span, { hosts: [host], firedAt, round, since: span.at });
    }
  }
}

/** A grouped incident escalates from its first page on, even if its alerts change. */
export function* escalateGroup(history, limits) {
  const { setup } = history;
  const isUnanswered = (state, all = Object.values(state.hosts)) =>
    // A pager's warning can be acknowledged beside its open critical.
    !state.step.acks?.length &&
    all.some((one) => isOpen(one, setup)) &&
    all.every((one) => !one.ack && (one.level === 0 || isOpen(one, setup))) &&
    orderOf(state);
  for (const span of setup.group ? history.spans(isUnanswered) : []) {
    const [first] = history.pages(span.line[0], ALL_HOSTS, span.at, span.until, "pages");
    const incident = { hosts: ALL_HOSTS, round: 0, since: first?.at };
    if (first) yield* missedTurn(history, limits, { ...span, at: first.at }, incident);
  }
}

/**
 * A story's first alert pages when its `group_wait` is over, whatever restarts or edits come between.
 * The other rules allow for a takeover, which would hide a wait that begins again.
 */
export function* pageAfterFirstWait(history) {
  const { setup, steps } = history;
  const [span] = history.spans((state) => isOpen(state.hosts[steps[0].host] ?? {}, setup));
  if (!setup.group || setup.members > 1 || span?.at !== steps[0].at) return;
  // A server is back within a second, and its first flush takes up to another.
  const stoppedAt = history.stepsIn(["kill", "restart"], 0, span.at + GROUP_WAIT + 1).at(-1)?.at;
  const at = Math.max(span.at + GROUP_WAIT, (stoppedAt ?? 0) + 1) + 1;
  const [to] = span.line;
  const isSteady = history
    .statesIn(span.at, at)
    .every(({ addresses, broken, line }) => line[0] === to && !broken[to] && !addresses[to]);
  if (at < span.until && isSteady && !history.wasPaged(to, [steps[0].host], 0, at))
    yield { to, hosts: [steps[0].host], from: span.at, at, problem: "lacks" };
}

/** Somebody is paged within one wait after an acknowledgement was removed. */
export function* reachAfterUnack(history, { deadline }) {
  for (const host of ALL_HOSTS) {
    const keyOf = (state, one = state.hosts[host]) => isOpen(one, history.setup) && orderOf(state);
    for (const span of history.spans(keyOf)) {
      if (span.hosts[host].givenBackAt !== span.at) continue;
      const turns = turnsOf(span);
      const at = Math.max(...turns.map((to) => deadline(to, span.at + NEXT)));
      if (at < span.until && !turns.some((to) => history.wasPaged(to, [host], span.at, at)))
        yield { hosts: [host], from: span.at, at, problem: "nobody got" };
    }
  }
}

/** An incident that was over when its points arrived still reaches somebody. */
export function* reachWithBacklog(history, { deadline }) {
  for (const { at: from, broken, hosts, line, step } of history.states) {
    if (step.kind !== "backlog" || isMuted(hosts[LATE_HOST])) continue;
    const reached = line.findIndex((who) => !broken[who]);
    if (reached < 0) continue;
    const skippedAt = line
      .slice(0, reached)
      .reduce((due, who) => deadline(who, due) + FAILING, from);
    const at = deadline(line[reached], skippedAt);
    const isPage = (one) => one.to !== "direct" && one.at <= at && one.pages.includes(LATE_HOST);
    if (!history.messages.some(isPage))
      yield { to: line[0], hosts: [LATE_HOST], from, at, problem: "lacks" };
  }
}

/** If an acknowledged alert returns, its assignee is notified, or else the person on call. */
export function* announceReturn(history, { deadline }) {
  for (const host of ALL_HOSTS) {
    const keyOf = ({ broken, hosts: { [host]: one } }) =>
      one.ack?.at < one.firedAt &&
      !one.ack.asked &&
      matches(one, history.setup) &&
      !isMuted(one) && [one.firedAt, broken];
    for (const { at: from, broken, hosts, line, until } of history.spans(keyOf)) {
      const { ack, firedAt, okAt } = hosts[host];
      const people = [ack.who, ...line].filter(isPerson);
      const to = people.find((who) => !broken[who]);
      const skipped = people.slice(0, people.indexOf(to));
      const at = deadline(
        to,
        skipped.reduce((due, who) => deadline(who, due) + FAILING, from),
      );
      const knows = (who) => history.messagesTo(who, 0, at).at(-1)?.shown.includes(host);
      const hadRecovery = (who) => history.pages(who, [host], okAt, at, "recoveries").length > 0;
      // No notice is needed if the alert has returned before anybody got its recovery.
      const isUnnoticed = people.some(knows) && !people.some(hadRecovery);
      const onCall = history.statesIn(firedAt, at).map((state) => state.line[0]);
      const isKnown = [to, ...skipped, ...(to === ack.who ? [] : onCall)].some(knows);
      if (to && at < until && !isUnnoticed && !isKnown)
        yield { to, hosts: [host], from, at, problem: "lacks the return of" };
    }
  }
}

/**
 * Yields the first turn of the span that is late. Pages from `round` on count as a turn, and a person's
 * first page from `since` on starts their wait.
 */
function* missedTurn(history, limits, span, { firedAt, hosts, round, since }) {
  const turns = turnsOf(span);
  let due = span.at;
  for (const [i, to] of turns.entries()) {
    const at = limits.deadline(to, due);
    if (at >= span.until) return;
    if (span.broken[to]) {
      // Whoever was paged before their provider failed still has their wait.
      const earlier = history.pages(to, ALL_HOSTS, 0, due).at(-1);
      due = Math.max(at + FAILING, (earlier?.at ?? -NEXT) + NEXT);
      continue;
    }
    const isAgain = turns.indexOf(to) < i;
    const all = history.pages(to, hosts, round, at);
    const last = all.findLast(({ address }) => address === (span.addresses[to] ?? 0));
    if (!last || isRecovered(history, last, hosts, firedAt) || (isAgain && all.length < 2))
      return yield { to, hosts, from: span.at, at, problem: "lacks" };
    const from = isAgain ? due - 1 : limits.waitsFrom({ to, hosts, until: at }, since);
    // Each severity of a pager's alert is an alert of its own.
    const hasRisen = hosts.length === 1 && span.hosts[hosts[0]].risenAt >= firedAt;
    const first = history
      .pages(to, hosts, from, at, "news")
      .find(({ text }) => !hasRisen || text.includes(`${hosts} is 97`));
    due = Math.max(due, (first?.at ?? at) + NEXT);
  }
}

function isRecovered(history, page, hosts, firedAt = 0) {
  return history
    .pages(page.to, hosts, page.at, firedAt, "recoveries")
    .some(
      (one) => one.at > page.at && one.incident === page.incident && one.address === page.address,
    );
}
