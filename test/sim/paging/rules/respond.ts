/** The rule "Act on what was shown", and what follows from a response. */

import { PEOPLE } from "../messages.ts";
import { ALL_HOSTS } from "../states.ts";

/** A link or a key press covers only the alerts that it has shown or announced. */
export function* actOnWhatWasShown(history) {
  for (const { at, hosts, step } of history.states) {
    const call = history.messagesTo(step.who).find((one) => one.at === step.message?.at);
    for (const host of ALL_HOSTS.filter((name) => hosts[name].ack?.at === at)) {
      const { level, round } = hosts[host];
      const wasShown = call
        ? level <= call.level && (call.covers.includes(host) || round < call.at)
        : (step.page ?? step.host).includes(host);
      if (!wasShown) yield { to: step.who, hosts: [host], at, problem: "has acknowledged unseen" };
    }
  }
}

/** A link skips a muted alert whose level was never sent, so that it pages when the muting ends. */
export function* skipMutedUnsent(history) {
  for (const [i, { at, hosts, step }] of history.states.entries()) {
    for (const host of step.kind === "ack" ? ALL_HOSTS : []) {
      const before = history.states[i - 1].hosts[host];
      const isSent = (one) =>
        one.at <= at && one.covers.includes(host) && !(one.level < before.level);
      const wasSent = [...history.messages, ...history.alarms].some(isSent);
      if (
        hosts[host].ack?.at === at &&
        !before.ack &&
        (before.isSilenced || before.isInhibited) &&
        !wasSent
      )
        yield { to: step.who, hosts: [host], at, problem: "has acknowledged the muted" };
    }
  }
}

/** A reassignment pages at once, with its note. */
export function* pageReassignment(history, { deadline }) {
  for (const host of ALL_HOSTS) {
    const askedOf = ({ broken, hosts: { [host]: one } }) =>
      one.level > 0 && !broken[one.ack?.asked?.to] && one.ack?.asked;
    for (const span of history.spans(askedOf)) {
      const { at: from, to } = askedOf(span);
      const at = deadline(to, from, { isUrgent: true });
      const isAsked = history
        .messagesTo(to, from, at)
        .some(({ text }) => text.includes("take care"));
      if (from === span.at && at < span.until && !isAsked)
        yield { to, hosts: [host], from, at, problem: "was not asked to take" };
    }
  }
}

/** Everyone else who was paged learns who has acknowledged the alert. */
export function* announceAcknowledgement(history, { deadline }) {
  for (const host of ALL_HOSTS) {
    const keyOf = ({ hosts: { [host]: one } }) => one.level > 0 && !one.ack?.asked && one.ack?.at;
    for (const { at: from, hosts, until } of history.spans(keyOf)) {
      const { ack } = hosts[host];
      const knows = (to) => history.messagesTo(to, 0, from).at(-1)?.shown.includes(host);
      const others = PEOPLE.filter((to) => to !== ack.who && knows(to));
      for (const to of ack.at === from ? others : []) {
        const at = deadline(to, from);
        const isTold = history
          .messagesTo(to, from, at)
          .some(({ text }) => /acknowledged|snoozed/i.test(text));
        if (at < until && !isTold)
          yield { to, hosts: [host], from, at, problem: "lacks the acknowledgement of" };
      }
    }
  }
}
