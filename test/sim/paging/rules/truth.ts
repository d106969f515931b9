/** The rule "Tell the truth": messages and the API agree with what has happened. */

import { isPerson } from "../history.ts";
import { ALL_HOSTS, isMuted, isOpen, matches } from "../states.ts";

export function* blameOnlyThosePaged(history) {
  for (const { at, text } of history.messages) {
    for (const to of /because ([\w ]+) did not respond/.exec(text)?.[1].split(" and ") ?? [])
      if (!history.wasPaged(to, ALL_HOSTS, 0, at))
        yield { to, at, problem: "is blamed without a page" };
  }
}

/** A group's page counts every open alert that the person on call has got. */
export function* countAllAlerts(history) {
  for (const { at, count, pages, to } of history.setup.group ? history.messages : []) {
    // A second rota has an escalation of its own.
    if (history.isDelayed(to)) continue;
    const { hosts, line } = history.stateAt(at);
    const known = ALL_HOSTS.filter(
      (host) =>
        isOpen(hosts[host], history.setup) &&
        history.pages(line[0], [host], hosts[host].firedAt, at - 1, "pages").length > 0,
    );
    if (isPerson(to) && pages.length > 0 && count < known.length)
      yield { to, hosts: known, at, problem: `was told of only ${count} of` };
  }
}

export function* showNewestExitCode({ steps }) {
  for (const { alerts, at, exitCode, host } of steps.filter((step) => step.exitCode)) {
    if (!alerts.some((one) => one.host === host && one.message.endsWith(`code ${exitCode}`)))
      yield { hosts: [host], at, problem: `exit code ${exitCode} is missing from` };
  }
}

/** The first sentence of a trace is true, and says why the person on call has no page. */
export function* explain(history, { deadline }) {
  for (const { at, host, text } of history.explanations) {
    const { at: since, hosts, line } = history.stateAt(at);
    if (line.some((to) => at < deadline(to, since))) continue;
    const one = hosts[host];
    const causes = Object.entries({
      "is silenced": isMuted({ ...one, isInhibited: false }),
      "is inhibited": one.isInhibited,
      "has acknowledged": one.ack,
      "has snoozed": one.ack,
      "route needs severity": !matches(one, history.setup),
      "request failed": history.stepsIn(["break"], 0, at).length > 0,
      "nobody is on call": false,
      "does not match": false,
    }).filter(([words]) => text.includes(words));
    const named = (clause) => line.filter((who) => clause.exec(text)?.[1].includes(who));
    const got = (who, from, list) => history.pages(who, [host], from, at + 1, list).length > 0;
    const isFalse =
      causes.some(([, isTrue]) => !isTrue) ||
      named(/^(.*?) (?:was|were) notified/).some(
        (who) => !history.wasPaged(who, [host], 0, at + 1),
      ) ||
      named(/(?:.*, but )?(.*) not notified,/).some(
        (who) => got(who, Math.max(since, one.firedAt), "news") && !got(who, at - 1),
      );
    if (isFalse || (!got(line[0], 0) && causes.length === 0))
      yield { hosts: [host], from: since, at, problem: `"${text}" is wrong for` };
  }
}
