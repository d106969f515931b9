/** The rule "Stay quiet": every message has a reason. */

import { INSTANT, isPerson, TOLERANCE, turnsOf } from "../history.ts";
import { ALL_HOSTS, isMuted, isOpen, isOwedLate, matches } from "../states.ts";
import { NEXT } from "../story.ts";

/** Nobody is paged for an alert that is not open, unless it has returned or was reassigned to them. */
export function* pageOnlyOpenAlerts(history) {
  for (const message of history.messages.filter(({ to }) => isPerson(to))) {
    const { at, news, pages, to } = message;
    const recent = history.statesIn(at - TOLERANCE, at);
    for (const hosts of news.length > 0 || !pages[0] ? news.map((host) => [host]) : [pages]) {
      if (!recent.some((state) => hosts.some((host) => mayPage(state, to, host))))
        yield { to, hosts, at, message, problem: "got" };
    }
  }
}

/** Only late data or an event pages for an alert that is already resolved. */
export function* pageOnlyFiringAlerts(history) {
  for (const { at, pages, text, to } of history.setup.source === "event" ? [] : history.messages) {
    const isLate = pages.some((host) => history.stateAt(at).hosts[host].wasLate);
    if (/already resolved/i.test(text) && !isLate)
      yield { to, hosts: pages, at, problem: "was paged after the end of" };
  }
}

/** A page is repeated only if something has happened to its alert since, or once by a loop. */
export function* pageOnce(history) {
  for (const thread of history.threads) {
    const looped = new Set();
    for (const [i, message] of thread.entries()) {
      const { at, pages, recoveries, shownBefore, to } = message;
      if (!pages[0] || recoveries[0] || pages.some((host) => !shownBefore.includes(host))) continue;
      const lastOf = (host) => thread.slice(0, i).findLast((one) => one.pages.includes(host));
      if (pages.some((host) => hasNewReason(history, host, lastOf(host), message))) continue;
      const state = history.stateAt(at);
      const from = Math.min(...pages.map((host) => lastOf(host).at));
      const round = pages
        .flatMap((host) => [host, history.groupOf(host).map((one) => state.hosts[one].reasons)])
        .join();
      const hasTwoTurns = turnsOf(state).filter((who) => who === to).length > 1;
      const mayLoop =
        hasTwoTurns && history.wasPaged(to, history.groupOf(pages[0]), 0, at - NEXT + 1);
      if (mayLoop && !looped.has(round)) looped.add(round);
      else yield { to, hosts: pages, from, at, message, problem: "was paged again for" };
    }
  }
}

/** Only those who know of an alert get its recovery, and only once. */
export function* recoverOnce(history) {
  for (const thread of history.threads) {
    for (const [i, message] of thread.entries()) {
      const { action, at, pages, recoveries, shownBefore, to } = message;
      // An incident is reopened by resolving and triggering it.
      const reopens = thread[i + 1]?.action === "trigger" && thread[i + 1].at - at < 0.6;
      if (pages[0] || reopens || (!recoveries[0] && action !== "resolve")) continue;
      const knows = (host) =>
        thread
          .slice(0, i)
          .findLast((one) => [...one.pages, ...one.recoveries].includes(host))
          ?.pages.includes(host);
      if (!recoveries.some(knows) && !(action && shownBefore[0]))
        yield {
          to,
          hosts: recoveries,
          from: thread[i - 1]?.at ?? 0,
          at,
          problem: "needs no recovery of",
        };
    }
  }
}

/** Only those who know of an alert are told of its acknowledgement, and only once. */
export function* acknowledgeOnce(history) {
  for (const thread of history.threads) {
    for (const [i, message] of thread.entries()) {
      const { action, at, isAck, shownBefore, to } = message;
      if (!isAck && action !== "acknowledge") continue;
      const isNews = (host) => {
        const last = thread.slice(0, i).findLast((one) => one.isAck && one.hosts.includes(host));
        return history.statesIn(at - TOLERANCE, at).some(
          ({
            hosts: {
              [host]: { ack },
            },
          }) =>
            action
              ? ack && (thread[i - 1].action !== action || ack.at > thread[i - 1].at)
              : ack?.at > (last?.at ?? 0) - INSTANT && ack.who !== to,
        );
      };
      if (!shownBefore.some(isNews))
        yield {
          to,
          hosts: shownBefore,
          from: thread[i - 1]?.at,
          at,
          message,
          problem: "needs no acknowledgement of",
        };
    }
  }
}

function mayPage({ broken, hosts, setup }, to, host) {
  const one = hosts[host];
  if (isOpen(one, setup) || isOwedLate(one, setup, to)) return true;
  const { asked, at, who } = one.ack ?? {};
  const isFor = (person) => person === to || !isPerson(person) || broken[person];
  if (asked && one.level > 0 && isFor(asked.to)) return true;
  return at < one.firedAt && matches(one, setup) && !isMuted(one) && isFor(who);
}

function hasNewReason(history, host, last, { at, level, to }) {
  const states = history.statesIn(last.at - INSTANT, at);
  const changes = (read) => new Set(states.map((state) => `${read(state)}`)).size > 1;
  // A webhook or a pager gets the whole group whenever any part of it changes.
  const partOf = ({ hosts }) => ALL_HOSTS.map((one) => [hosts[one].level, !isMuted(hosts[one])]);
  return (
    level > last.level ||
    changes(({ hosts }) => hosts[host].reasons) ||
    changes((state) => turnsOf(state).includes(to)) ||
    (!isPerson(to) && changes(partOf))
  );
}
