/** The rule "Finish": recoveries. An event with `.noRecoveries()` has none. */

import { TOLERANCE } from "../history.ts";
import { ALL_HOSTS, isMuted } from "../states.ts";

const hostsOf = ({ setup }) => (setup.source === "event" ? [] : ALL_HOSTS);

/** Each address that has an alert gets its recovery on time, or when the muting ends. */
export function* sendRecovery(history, { deadline }) {
  for (const host of hostsOf(history)) {
    const isOver = ({ hosts: { [host]: one } }) =>
      one.level === 0 && !isMuted(one) && [one.reasons];
    for (const { at: from, until } of history.spans(isOver)) {
      for (const thread of history.threads) {
        const { to } = thread[0];
        const at = deadline(to, from, { behind: "acknowledge" });
        const message = thread.findLast((one) => one.at <= at);
        if (at < until && message?.shown.includes(host))
          yield { to, hosts: [host], from, at, message, problem: "lacks the recovery of" };
      }
    }
  }
}

/** At the end of a story, no address has anything left firing. */
export function* leaveNothingFiring(history) {
  for (const thread of history.threads) {
    const { action, at, isFiring, to } = thread.at(-1);
    for (const host of hostsOf(history)) {
      const last = thread.findLast((one) => [...one.news, ...one.recoveries].includes(host));
      if (action ? action !== "resolve" : isFiring || last?.news.includes(host))
        yield { to, hosts: [host], at, problem: "still has" };
    }
  }
}

export function* sendNoFalseRecovery(history) {
  for (const { at, recoveries, resolvedText: text, to } of history.messages) {
    for (const host of hostsOf(history).filter((one) => recoveries.includes(one))) {
      // Each severity of a pager's alert is an alert of its own, with its own recovery.
      const isOfWarning =
        history.setup.source === "pager" &&
        text.includes(`${host} is 88`) &&
        !text.includes(`${host} is 97`);
      const isCritical = history
        .statesIn(at - TOLERANCE, at)
        .every(({ hosts }) => hosts[host].level === 2);
      if (isCritical && !isOfWarning)
        yield { to, hosts: [host], at, problem: "got a false recovery of" };
    }
  }
}
