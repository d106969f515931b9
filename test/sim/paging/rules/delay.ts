/** The key `after`: the earliest and the latest time at which a second rota is paged. */

import { TOLERANCE } from "../history.ts";
import { ALL_HOSTS, isOpen } from "../states.ts";
import { MANAGER } from "../story.ts";

/** The delay counts from when the alert fired, and anew from the end of a long silence or a snooze. */
export function* keepDelay(history) {
  const { after } = history.setup;
  for (const { at, news, pages, to } of after ? history.messagesTo(MANAGER) : []) {
    // The return of an acknowledged alert is announced to its assignee at once.
    const isDue = (host) =>
      history
        .statesIn(at - TOLERANCE, at)
        .some(({ hosts: { [host]: one } }) => one.ack || at >= one.delayFrom + after - 1);
    for (const hosts of news.length > 0 || !pages[0] ? news.map((host) => [host]) : [pages])
      if (!hosts.some(isDue)) yield { to, hosts, at, problem: "was paged within the delay for" };
  }
}

/** Once the delay is over, the rota has a page from after the escalation's last restart. */
export function* pageAfterDelay(history, { deadline }) {
  const { after } = history.setup;
  for (const host of after ? ALL_HOSTS : []) {
    const keyOf = ({ hosts: { [host]: one } }) => isOpen(one, history.setup) && [one.delayBy];
    for (const { at: from, hosts, until } of history.spans(keyOf)) {
      const { delayBy, delayFrom } = hosts[host];
      const at = deadline(MANAGER, Math.max(from, delayBy + after));
      if (at < until && !history.wasPaged(MANAGER, [host], delayFrom, at))
        yield { to: MANAGER, hosts: [host], from, at, problem: "lacks" };
    }
  }
}
