/**
 * Every open alert has had a page accepted since it last became open, once the documented delays
 * have passed and a recipient can be reached. No exception excuses a violation.
 */

import { INSTANT, turnsOf } from "../history.ts";
import { ALL_HOSTS, isOpen } from "../states.ts";
import { NEXT } from "../story.ts";

/** The seconds after which a failing contact method is passed over. */
const FAILING = 10;

/** The end of an inhibition, or of a silence under five minutes, keeps the earlier page. */
const openedAt = ({ beganAt = 0, restartedAt = 0, unsilencedAt = 0 }) =>
  Math.max(beganAt, restartedAt, unsilencedAt);

export function* hearOpenAlert(history, { deadline }) {
  for (const host of ALL_HOSTS) {
    // After a handoff, the page for the new person on call waits for `group_wait` again.
    const keyOf = (state, one = state.hosts[host]) =>
      isOpen(one, history.setup) &&
      turnsOf(state).some((to) => !state.broken[to]) && [
        openedAt(one),
        one.firedAt,
        state.broken,
        turnsOf(state)[0],
      ];
    for (const span of history.spans(keyOf)) {
      const [one, turns] = [span.hosts[host], turnsOf(span)];
      // After an unacknowledgement, whoever was paged last still has their time to respond.
      let at = span.at + (one.givenBackAt === one.restartedAt ? NEXT : 0);
      for (const to of turns) {
        at = deadline(to, at);
        if (!span.broken[to]) break;
        at += FAILING + NEXT;
      }
      const since = openedAt(one) - INSTANT;
      const isHeard = (to) =>
        history.wasPaged(to, [host], Math.max(since, lastRecovery(history, to, host, at)), at);
      if (at < span.until && !history.recipients.some(isHeard))
        yield { hosts: [host], from: span.at, at, problem: "nobody has heard of" };
    }
  }
}

/** A page that its recovery has followed no longer counts. */
function lastRecovery(history, to, host, until) {
  const [before] = history.pages(to, [host], 0, until, "recoveries").slice(-1);
  const { firedAt } = history.stateAt(until).hosts[host];
  return before?.at < firedAt ? before.at + INSTANT : 0;
}
