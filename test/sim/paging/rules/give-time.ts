/** The rule "Give time": the earliest time of each page. */

import { INSTANT, TOLERANCE, turnsOf } from "../history.ts";
import { ALL_HOSTS, matches, openSince } from "../states.ts";
import { GROUP_INTERVAL, GROUP_WAIT, NEXT } from "../story.ts";

/** A person's first page follows a page to the person before them, by the whole wait. */
export function* giveTime(history, { deadline }) {
  for (const message of history.messages.filter(({ pages, to }) => pages[0] && to !== "direct")) {
    const { at, news, pages, to } = message;
    // See `delay.ts`.
    if (history.isDelayed(to)) continue;
    // The page may have been queued in an earlier state.
    const recent = history.states.filter(
      (state, i, all) =>
        state.at <= at && !(all[i + 1] && deadline(to, all[i + 1].at) - TOLERANCE + 0.2 < at),
    );
    for (const hosts of news.length > 0 ? news.map((host) => [host]) : [pages]) {
      if (!recent.some((state) => hosts.some((host) => isTurn(history, state, message, host))))
        yield { to, hosts, at, message, problem: "was paged early for" };
    }
  }
}

/** A step that is due does not skip the `group_wait` of a new or returning alert. */
export function* keepGroupWait(history) {
  const { group, source } = history.setup;
  for (const { at, pages, to } of group && source !== "event" ? history.messages : []) {
    const { hosts } = history.stateAt(at);
    const isNew = (host) => hosts[host].firedAt > at - 1 && !hosts[host].ack;
    const isFirst = to !== "direct" && !history.wasPaged(to, ALL_HOSTS, 0, at - INSTANT);
    const wasCalm = history.stateAt(at - 1).at < at - GROUP_WAIT - 1;
    if (isFirst && wasCalm && pages.length > 0 && pages.every(isNew))
      yield { to, hosts: pages, at, problem: "had no group_wait for" };
  }
}

/** The person on call is the first whose contact method for critical alerts is used. */
export function* alarmOrder(history) {
  const [first] = history.alarms;
  if (first === undefined) return;
  const { at, pages, to } = first;
  const { hosts, line } = history.stateAt(at);
  const isAssignee = Object.values(hosts).some((one) => one.ack || one.assignee === to);
  if (!isAssignee && !history.alarms.some((one) => one.to === line[0] && one.at < at + 1))
    yield { to, hosts: pages, at, problem: `had an alarm before ${line[0]} for` };
}

function isTurn(history, state, { at, to }, host) {
  const { ack, assignee, round } = state.hosts[host];
  const turns = turnsOf(state);
  // The rule "Stay quiet" covers acknowledged alerts and repeated pages.
  if (ack || assignee === to || history.pages(to, [host], round, at - INSTANT)[0]) return true;
  if (!turns.includes(to)) return false;
  const before = turns.slice(0, turns.indexOf(to)).findLast((who) => !state.broken[who]);
  const since = escalatingSince(history, state.hosts[host], { at, host, to });
  return !before || history.wasPaged(before, history.groupOf(host), since, at - NEXT + 1);
}

/** The waits of a group, a recurring event or a relapsed alert count for those whom it has not reached. */
function escalatingSince(history, alert, { at, host, to }) {
  const { group, policy, source } = history.setup;
  const incident = Math.max(incidentSince(history, alert.round, at), alert.unsilencedAt ?? 0);
  if (group) return incident;
  const last = policy === "loop" ? undefined : history.pages(to, [host], 0, at - INSTANT).at(-1);
  const began = source === "event" ? incident : openSince(alert);
  return Math.min(alert.round, Math.max(began, last?.at ?? 0));
}

/** An incident reaches back through overlapping alerts. Each lasts until its recovery is sent. */
function incidentSince({ setup, states }, round, at) {
  const lag = GROUP_INTERVAL + GROUP_WAIT;
  return states
    .filter((state) => state.at <= at)
    .reduceRight((since, { hosts }, i, all) => {
      if ((all[i + 1]?.at ?? at) < since - lag) return since;
      const unanswered = Object.values(hosts).filter((one) => matches(one, setup) && !one.ack);
      return Math.min(since, ...unanswered.map(openSince));
    }, round);
}
