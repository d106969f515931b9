/**
 * The exceptions to the rules of paging. Each is limited to the receiver, the alert and the time that
 * it concerns, and works in one of three ways:
 *
 * - `delays` returns until when a message that is due at `at` may wait. These apply in order.
 * - `restartsWait` returns a time before which pages do not start their person's wait.
 * - `excuses` accepts a violation of one of its `rules`. The violation covers `from` to `at`.
 */

import { INSTANT, isPerson, TOLERANCE, turnsOf } from "./history.ts";
import { isMuted } from "./states.ts";
import { GROUP_INTERVAL, GROUP_WAIT, NEXT } from "./story.ts";

const [MINUTE, TAKEOVER, NOTICED, PROBE] = [60, 15, 30, 5];
const ESCALATE = ["escalateAlert", "escalateAcrossRelapses", "escalateGroup"];
const UNWANTED = [
  "giveTime",
  "pageOnlyOpenAlerts",
  "pageOnce",
  "recoverOnce",
  "acknowledgeOnce",
  "reportNothingHealthy",
];
const STOPS = ["kill", "restart"];

const lastStep = (history, ...query) => history.stepsIn(...query).at(-1);
const alertAt = (history, host, at) => history.stateAt(at).hosts[host];
const wasBroken = (history, who, from, until) =>
  history.statesIn(from, until).some(({ broken }) => broken[who]);

export const EXCEPTIONS = [
  {
    name: "A contact method that works again waits for its next retry",
    delays(history, { at, to }) {
      const last = history.spans(({ broken }) => broken[to]).findLast(({ until }) => until <= at);
      return last?.until + MINUTE + GROUP_WAIT;
    },
  },
  {
    name: "A message waits for group_interval after the one before it",
    delays: (history, { at, isUrgent, to }) =>
      history.setup.group &&
      !isUrgent &&
      history.messagesTo(to, 0, at - GROUP_WAIT + 1).at(-1)?.at + GROUP_INTERVAL,
  },
  {
    name: "A route's group is flushed once per group_interval",
    delays(history, { at, to }) {
      const due = at - GROUP_WAIT;
      const exists = history.states.some(
        (state, i, all) =>
          state.at < due &&
          all[i + 1]?.at >= due - 2 * GROUP_INTERVAL &&
          Object.values(state.hosts).some((one) => one.level > 0 || one.wasLate || isMuted(one)),
      );
      return to === "direct" && exists && due + GROUP_INTERVAL;
    },
  },
  {
    name: "A flush sends either an acknowledgement or the alerts, and the other waits for the next one",
    delays: (history, { at, behind, to }) =>
      to === "direct" &&
      history
        .messagesTo(to, at - GROUP_INTERVAL + 0.5, at + 1)
        .findLast(({ action }) => action === behind)?.at + GROUP_INTERVAL,
  },
  {
    name: "Without grouping, a phone gets one call or text message per minute",
    delays: (history, { at, to }) =>
      !history.setup.group &&
      to === history.setup.caller &&
      history.messagesTo(to, 0, at + 1).at(-1)?.at + MINUTE,
  },
  {
    name: "A message waits while the only server is down",
    delays: (history, { at }) =>
      history
        .stepsIn(["down"], 0, Infinity)
        .reduce(
          (due, { at: from, upAt }) =>
            from < due + TOLERANCE ? Math.max(due, upAt + TAKEOVER + GROUP_INTERVAL) : due,
          at,
        ),
  },
  {
    name: "A message waits for a restart or a takeover",
    delays: (history, { at }) =>
      history
        .stepsIn(STOPS, at - TAKEOVER, Infinity)
        .reduce((due, stop) => (stop.at < due + TOLERANCE ? stop.at + TAKEOVER : due), at),
  },
  {
    name: "A message waits while the others notice that a member is impaired, and while it syncs",
    delays({ outage }, { at }) {
      const isNear = (time) => at + TOLERANCE > time && at < time + NOTICED;
      if (outage === undefined || outage.kind === "fill") return at;
      if (at + TOLERANCE > outage.lostAt && at < outage.until + NOTICED)
        return outage.until + NOTICED;
      return isNear(outage.at) || isNear(outage.until) ? at + TAKEOVER : at;
    },
  },
  {
    name: "The first request to a blocked receiver hangs until a probe has failed",
    delays: ({ messages, outage }, { at }) =>
      outage?.kind === "block" &&
      at > outage.at &&
      at < outage.until + TAKEOVER &&
      !messages.some((one) => one.at > outage.at && one.at < at && one.to !== "direct") &&
      at + PROBE,
  },
  {
    name: "A member that reaches receivers but no other member acts on what it last knew",
    rules: UNWANTED,
    excuses: ({ outage }, { at }) =>
      outage?.kind === "split"
        ? at > outage.at && at < outage.until + MINUTE
        : at > outage?.lostAt && at < outage.until + MINUTE,
  },
  {
    name: "A member may have sent a page just as it became impaired, so the page is repeated or resolved",
    rules: ["pageOnce", "recoverOnce", "acknowledgeOnce"],
    excuses: (history, { from, hosts }, began = history.outage?.at) =>
      Math.abs(from - began) < 1 ||
      hosts.some(
        (host) => Math.abs(alertAt(history, host, began + TAKEOVER).firedAt - began) < TAKEOVER,
      ),
  },
  {
    name: "A page that only dead members knew of is repeated, which restarts its wait",
    rules: [...ESCALATE, "ringWhileOpen"],
    excuses: ({ messages, outage }, { at, hosts, to }) =>
      at > outage?.lostAt &&
      messages.some(
        (one) =>
          one.to !== to &&
          isPerson(one.to) &&
          one.at > outage.at &&
          one.at < outage.lostAt &&
          hosts.some((host) => one.pages.includes(host)),
      ) &&
      messages.some(
        (one) => one.to === to && one.at > at && one.at < at + NOTICED + outage.until - outage.at,
      ),
  },
  {
    name: "Members that have died are reported",
    rules: ["reportNothingHealthy"],
    excuses: ({ outage }, { at, problem }) => at > outage?.lostAt && problem.startsWith("member:"),
  },
  {
    name: "A person's last recovery in a group names the alerts that go on",
    rules: ["giveTime"],
    excuses: ({ setup }, { message: { recoveries, shownBefore } }) =>
      setup.group &&
      recoveries.length > 0 &&
      shownBefore.every((host) => recoveries.includes(host)),
  },
  {
    name: "Later people can be paged before a failed contact method works again",
    rules: ["giveTime", "alarmOrder"],
    excuses: (history, { at, to }) =>
      history
        .stateAt(at)
        .line.some((who) => who !== to && wasBroken(history, who, at - NEXT - MINUTE, at)),
  },
  {
    name: "A contact method that fails or recovers during a loop changes whom the loop pages",
    rules: [...ESCALATE, "giveTime", "pageOnce"],
    excuses: (history, { at, hosts, to }) =>
      history.setup.policy === "loop" &&
      (to !== history.stateAt(at).line[0] || history.wasPaged(to, hosts, 0, at - INSTANT)) &&
      hosts.some((host) =>
        history
          .stateAt(at)
          .line.some((who) => wasBroken(history, who, alertAt(history, host, at).round, at)),
      ),
  },
  {
    name: "A failing contact method gets nothing",
    rules: ["sendRecovery", "announceAcknowledgement"],
    excuses: (history, { at, from, to }) => wasBroken(history, to, from, at),
  },
  {
    name: "After a handoff or an earlier acknowledgement, only those paged since are told of an acknowledgement",
    rules: ["announceAcknowledgement"],
    excuses(history, { from, hosts, to }) {
      const { firedAt, restartedAt = 0, round } = alertAt(history, hosts[0], from);
      const isTurn = ({ at }) => !alertAt(history, hosts[0], at).ack;
      // An event is over at once, so each recurrence has its own pages.
      const beganAt = history.setup.source === "event" ? firedAt : 0;
      const page = history.pages(to, hosts, beganAt, from, "news").findLast(isTurn);
      if (page === undefined) return true;
      const onCall = new Set(history.statesIn(page.at, from).map(({ line }) => line[0]));
      const wasTold = history.messagesTo(to, page.at, from).some((one) => !isTurn(one));
      const hasHandoff = onCall.size > 1 && !history.isDelayed(to);
      return page.at < Math.max(round, restartedAt) && (wasTold || hasHandoff);
    },
  },
  {
    name: "A person whom an edit has removed is not told of an acknowledgement",
    rules: ["announceAcknowledgement"],
    excuses: (history, { from, to }) =>
      history.stateAt(from).editedAt > 0 && !turnsOf(history.stateAt(from)).includes(to),
  },
  {
    name: "An alert that a group's page has only listed is resolved with the group",
    rules: ["sendRecovery"],
    excuses(history, { at, hosts, message, to }) {
      const page = history.pages(to, hosts, 0, at, "pages").at(-1);
      const goesOn = (host) =>
        history
          .statesIn(at - MINUTE, at)
          .some(
            ({ hosts: { [host]: one } }) =>
              isMuted(one) || (one.level > 0 && alertAt(history, host, at).level > 0),
          );
      return (
        to !== "direct" &&
        page.news.length === 0 &&
        (!message.isFiring || message.shown.some(goesOn))
      );
    },
  },
  {
    name: "A failed request may have arrived, so its recovery is sent",
    rules: ["recoverOnce", "pageOnce"],
    excuses: (history, { at, from, to }) =>
      wasBroken(history, to, Math.min(from, at - 2 * MINUTE), at),
  },
  {
    name: "A fallback gets its group again at the turn of an alert that it had only listed",
    rules: ["pageOnce"],
    excuses(history, { at, from, hosts, to }) {
      const wait = turnsOf(history.stateAt(at)).indexOf(to) * NEXT;
      const turnOf = (host) => alertAt(history, host, at).round + wait;
      return (
        !isPerson(to) &&
        history.messagesTo(to, from, from).some((one) => one.hosts.length > 1) &&
        hosts.some((host) => from < turnOf(host) + MINUTE && at < turnOf(host) + MINUTE)
      );
    },
  },
  {
    name: "An alert that the reassignment of another alert has only listed still gets its turn",
    rules: ["pageOnce"],
    excuses: (history, { from, hosts, message }) =>
      message.news.length > 0 &&
      history
        .stepsIn(["reassign"], from - GROUP_WAIT, from)
        .some(({ host }) => !hosts.includes(host)),
  },
  {
    name: "In a group, each alert also has loops of its own",
    rules: ["pageOnce"],
    excuses: (history, { at, to }) =>
      history.setup.group &&
      history.setup.policy === "loop" &&
      history
        .messagesTo(to, at - 3 * NEXT, at)
        .some((one) => one.count > 1 || one.hosts.length > 1),
  },
  {
    name: "A pager's warning and critical are two alerts, each with its own messages",
    rules: ["pageOnce", "recoverOnce", "acknowledgeOnce"],
    excuses: (history, { at, from, hosts }) =>
      history.setup.source === "pager" &&
      history
        .statesIn(from - MINUTE, at)
        .some((state) =>
          hosts.some((host) => state.hosts[host].isWarning && state.hosts[host].risenAt >= 0),
        ),
  },
  {
    name: "After an edit of the fallback, the fallback can get a second incident",
    rules: ["pageOnce", "recoverOnce"],
    excuses: (history, { at, hosts, to }) =>
      ["hook", "pagerduty"].includes(to) &&
      lastStep(history, ["fallback"], history.pages(to, hosts, 0, at)[0]?.at, at),
  },
  {
    name: "The recovery of a finished incident follows its page",
    rules: ["sendRecovery"],
    excuses: (history, { at, from, hosts, to }) =>
      alertAt(history, hosts[0], from).wasLate &&
      history.pages(to, hosts, from, at, "pages").length > 0,
  },
  {
    name: "A crash can repeat the last message",
    rules: ["pageOnce", "recoverOnce", "acknowledgeOnce"],
    excuses: (history, { from }) => lastStep(history, ["kill"], from - INSTANT, from + 1),
  },
  {
    name: "A page that a restart has delayed is sent even if its alert has resolved",
    rules: ["pageOnlyFiringAlerts"],
    excuses: (history, { at }) => lastStep(history, STOPS, at - TAKEOVER - GROUP_INTERVAL, at),
  },
  {
    name: "If the assignee is in no rota, a fallback gets the return and rings",
    rules: ["stopRingingWhenAcknowledged"],
    excuses(history, { at, hosts, to }) {
      const { ack, firedAt } = alertAt(history, hosts[0], at);
      return to === "pagerduty" && ack.at < firedAt && !isPerson(ack.who);
    },
  },
  {
    name: "A fallback's incident from before an edit is not acknowledged",
    rules: ["stopRingingWhenAcknowledged"],
    excuses: (history, { at, from, to }) =>
      to === "pagerduty" && lastStep(history, ["fallback"], from, at),
  },
];
