/** The rule "Finish" at PagerDuty: it rings while an alert is open, and only then. */

import { turnsOf } from "../history.ts";
import { ALL_HOSTS, isMuted, isOpen } from "../states.ts";
import { NEXT } from "../story.ts";

const hostsOf = ({ setup }) => (setup.source === "event" ? [] : ALL_HOSTS);

export function* ringWhileOpen(history, { deadline }) {
  for (const host of hostsOf(history)) {
    const keyOf = (state, one = state.hosts[host]) =>
      isOpen(one, history.setup) && [one.round, state.editedAt, turnsOf(state)];
    for (const span of history.spans(keyOf)) {
      const turns = turnsOf(span);
      const dues = { direct: span.at };
      if (turns.at(-1) === "pagerduty")
        dues.pagerduty = turns.slice(0, -1).reduce((due, to) => deadline(to, due) + NEXT, span.at);
      for (const [to, due] of Object.entries(dues)) {
        const at = firstTime(deadline(to, due), span, (time) => !ringing(history, to, host, time));
        if (at) yield { to, hosts: [host], from: span.at, at, problem: "is quiet about" };
      }
    }
  }
}

export function* stopRingingWhenAcknowledged(history, { deadline }) {
  const isAnswered = (one) =>
    (one.level === 0 || one.ack) && !isMuted(one) && !one.hasSnoozedWarning;
  const keyOf = ({ hosts }, all = Object.values(hosts)) =>
    all.every(isAnswered) && all.map((one) => [one.firedAt, one.wasLate]);
  for (const span of history.spans(keyOf)) {
    for (const to of ["direct", "pagerduty"]) {
      for (const host of hostsOf(history).filter((one) => span.hosts[one].level > 0)) {
        const at = firstTime(deadline(to, span.at, { behind: "trigger" }), span, (time) =>
          ringing(history, to, host, time),
        );
        const from = at && ringing(history, to, host, at)[0].at;
        if (at) yield { to, hosts: [host], from, at, problem: "rings for" };
      }
    }
  }
}

/** An incident is not replaced by a new one while all of its alerts are acknowledged. */
export function* keepAcknowledged(history) {
  for (const thread of history.threads) {
    for (const [i, { action, at, pages, to }] of thread.entries()) {
      const reopens =
        action === "trigger" && thread[i - 1]?.action === "resolve" && at - thread[i - 1].at < 0.6;
      if (reopens && pages.every((host) => history.stateAt(at).hosts[host].ack))
        yield { to, hosts: pages, at, problem: "rang again for" };
    }
  }
}

/** Tests the deadline and the end of the span, if the span lasts that long. */
function firstTime(deadline, { until }, isWrong) {
  return deadline < until - 1 ? [deadline, until - 1].find(isWrong) : undefined;
}

/** Returns the messages of an incident that rings. An update of an acknowledged one pages nobody. */
function ringing(history, to, host, at) {
  const next = (state, { action }) =>
    action === "trigger" && state === "acknowledge" ? state : action;
  return Map.groupBy(history.messagesTo(to, 0, at), ({ key }) => key)
    .values()
    .find((all) => all.at(-1).shown.includes(host) && all.reduce(next, "") === "trigger");
}
