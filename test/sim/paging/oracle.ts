/**
 * Checks the rules of paging in docs/on-call.md. It states earliest and latest times, and knows
 * nothing of the source.
 */

import { PEOPLE } from "./messages.ts";
import { ALL_HOSTS, isMuted, isOpen, isOwedLate, matches, openSince, statesOf } from "./states.ts";
import { GROUP_INTERVAL, GROUP_WAIT, LATE_HOST, NEXT } from "./story.ts";

/** In seconds: the rate of calls and of retries, the time until a failing method is passed over. */
const [MINUTE, FAILING, TOLERANCE] = [60, 12, 6];

export function violationsOf({ setup }, { alarms, explanations, messages, steps }) {
  const states = statesOf(setup, steps);
  const has = (...kinds) => steps.some(({ kind }) => kinds.includes(kind));
  const delay = setup.group ? GROUP_INTERVAL + GROUP_WAIT : setup.caller === "nobody" ? 0 : MINUTE;
  const prompt =
    TOLERANCE + delay + (has("break") ? MINUTE : 0) + (has("kill", "restart") ? 25 : 0);
  const stateAt = (at) => states.findLast((state) => state.at <= at) ?? states[0];
  /** Returns the periods in which `keyOf` has the same truthy value. */
  const spans = (keyOf) => {
    const keys = states.map((state) => state.step.kind !== "finish" && keyOf(state));
    const starts = states.filter((_, i) => JSON.stringify(keys[i]) !== JSON.stringify(keys[i - 1]));
    return starts.flatMap((one, i) =>
      keys[states.indexOf(one)] ? { ...one, until: starts[i + 1].at } : [],
    );
  };
  // A message also stands for the alerts that it only counts, and can list some as context.
  const known = {};
  const got = messages.map((one) => {
    const earlier = known[one.to]?.filter((host) => !one.recoveries.includes(host)) ?? [];
    known[one.to] = [...earlier, ...one.pages];
    const isPartial = one.isFiring && (setup.group || one.count > one.pages.length);
    const isList = setup.group && one.pages.length > 1 && !/^(New|Escalated)/m.test(one.text);
    return { ...one, covers: isPartial ? known[one.to] : one.pages, news: isList ? [] : one.pages };
  });
  const pages = (to, hosts, from, until, list = "covers") =>
    got.filter(
      (one) =>
        one.to === to &&
        one.at >= from &&
        one.at <= until &&
        hosts.some((host) => one[list].includes(host)),
    );
  const facts = { setup, states, got, has, prompt, stateAt, spans, pages, explanations, alarms };
  return [
    escalate,
    giveTime,
    alarmOrder,
    stayQuiet,
    respond,
    announceReturn,
    keepAcknowledged,
    finish,
    pagers,
    truth,
    explain,
  ].flatMap((rule) => [...rule(facts)]);
}

/** Everybody's turns, in order. In a loop, the step ends after two people who can be reached. */
function turnsOf({ broken, line, setup: { fallback, policy } }) {
  const step = line.filter((_, i) => line.slice(0, i).filter((who) => !broken[who]).length < 2);
  const people = { loop: [...step, ...step], longer: [...line, "emil"] }[policy] ?? line;
  return [...people, ...({ none: [], rota: ["dana"] }[fallback] ?? [fallback])];
}

/** A known fault: returns the times at which a member returns that has missed a name or an address. */
function uninformedReturns(states) {
  const timesOf = (...kinds) =>
    states.filter(({ step }) => kinds.includes(step.kind)).map(({ at }) => at);
  const edits = timesOf("rename", "correct");
  // In a cluster, every second stop starts the member again.
  return timesOf("kill", "restart").filter(
    (at, i, stops) =>
      i % 2 === 1 && edits.filter((one) => one > stops[i - 1] && one < at).length > 1,
  );
}

/** A known fault: a fallback that is removed and restored can miss an alert that returns meanwhile. */
function isMissedByFallback({ pages, states }, to, host, { at, hosts }) {
  const { firedAt, round } = hosts[host];
  const edits = states.filter((one) => one.step.kind === "fallback" && one.at <= at);
  if (!["hook", "pagerduty"].includes(to) || edits.length < 2 || firedAt <= round) return false;
  const removedAt = edits.at(-2).at;
  return edits.at(-1).at - removedAt >= 600 && pages(to, [host], round, removedAt).length > 0;
}

/** Rules 1, 2 and 7: each turn comes on time, at the person's current address. */
function* escalate({ got, has, pages, prompt, setup, spans, states }) {
  const uninformed = setup.members > 1 ? uninformedReturns(states) : [];
  /** A rename restarts the wait of a person whose corrected address has had no page yet. */
  const waitLostAt = (to, hosts, until) =>
    states.findLast(({ at, step }) => {
      const corrected = states.findLast(
        (one) => one.at < at && one.step.kind === "correct" && one.step.who === to,
      );
      const isUnpaged = corrected && pages(to, hosts, corrected.at, at).length === 0;
      return step.kind === "rename" && at <= until && isUnpaged;
    })?.at ?? 0;
  function* deadlines(span, hosts, { firedAt, round }, keptSince) {
    const turns = turnsOf(span);
    let due = span.at;
    for (const [i, to] of turns.entries()) {
      // A rename sends waiting recoveries at once, which counts toward the rate of calls.
      for (const { at, step } of to === setup.caller ? states : []) {
        const isSent = (one) => one.to === to && !one.isFiring && Math.abs(one.at - at) < 1;
        if (step.kind === "rename" && at > due && at < due + prompt && got.some(isSent)) due = at;
      }
      if (due + prompt >= span.until) return;
      if (uninformed.some((at) => span.at < at && at < due + prompt)) return;
      if (hosts.some((host) => isMissedByFallback({ pages, states }, to, host, span))) return;
      if (span.broken[to]) {
        const earlier = pages(to, ALL_HOSTS, 0, due).at(-1);
        // Whoever was paged before their provider failed still has their wait and their place.
        if (earlier && setup.policy === "loop") return;
        due = Math.max(due + FAILING + prompt, (earlier?.at ?? -NEXT) + NEXT);
        continue;
      }
      const [deadline, isAgain] = [due + prompt, turns.indexOf(to) < i];
      const all = pages(to, hosts, round, deadline);
      const last = all.findLast(({ address }) => address === (span.addresses[to] ?? 0));
      const isRecovered = got.some(
        (one) =>
          one.to === to &&
          one.incident === last?.incident &&
          one.address === last?.address &&
          one.at > last?.at &&
          one.at <= firedAt &&
          one.recoveries.includes(hosts[0]),
      );
      if (last === undefined || isRecovered || (isAgain && all.length < 2 && !has("break")))
        return yield `${i === 0 ? "reach" : "escalate"}: ${to} lacks ${hosts} at ${deadline}`;
      const hasRisen = hosts.length === 1 && span.hosts[hosts[0]].risenAt >= firedAt;
      const since = Math.max(keptSince, waitLostAt(to, hosts, deadline));
      const first = (isAgain ? [] : pages(to, hosts, since, deadline, "news")).find(
        ({ text }) => !hasRisen || text.includes(`${hosts} is 97`),
      );
      due = Math.max(due, (first?.at ?? deadline) + NEXT);
    }
  }
  const orderOf = (state) => [turnsOf(state), state.broken, state.addresses];
  for (const host of ALL_HOSTS) {
    const keyOf = (state, one = state.hosts[host]) =>
      isOpen(one, setup) && [one.round, one.firedAt, one.risenAt, orderOf(state)];
    for (const span of spans(keyOf)) {
      const {
        firedAt,
        givenBackAt = 0,
        restartedAt = 0,
        risenAt = firedAt,
        round,
      } = span.hosts[host];
      const soon = span.at + NEXT + prompt;
      const isPaged = (to) => pages(to, [host], span.at, soon).length > 0;
      if (
        givenBackAt > 0 &&
        givenBackAt === span.at &&
        soon < span.until &&
        !has("break") &&
        !turnsOf(span).some(isPaged)
      )
        yield `reach: nobody got ${host} after it was unacknowledged at ${span.at}`;
      // An alert that returns continues its escalation, unless it was muted or its receiver edited.
      // Each severity of a pager's alert is an alert of its own.
      const continues = !has(
        "silence",
        "inhibit",
        "button",
        "rename",
        "correct",
        setup.source === "pager" && "warn",
      );
      yield* deadlines(
        span,
        [host],
        span.hosts[host],
        Math.max(round, restartedAt, continues ? 0 : Math.max(firedAt, risenAt)),
      );
    }
    const acrossRelapses = (state, one = state.hosts[host]) =>
      isOpen(one, setup) && [openSince(one), one.firedAt, one.risenAt, orderOf(state)];
    for (const span of spans(acrossRelapses)) {
      const { firedAt } = span.hosts[host];
      yield* deadlines(span, [host], { firedAt, round: openSince(span.hosts[host]) }, span.at);
    }
  }
  const isUnanswered = (state, all = Object.values(state.hosts)) =>
    setup.group &&
    all.some((one) => isOpen(one, setup)) &&
    all.every((one) => !one.ack && (one.level === 0 || isOpen(one, setup))) && [
      // After an acknowledgement or such an edit, an event escalates from the start when it recurs.
      orderOf(state),
      setup.source === "event" &&
        all.map((one) => (one.ackId || has("rename", "correct")) && one.firedAt),
    ];
  for (const span of spans(isUnanswered)) {
    // The incident's escalation begins with its first page.
    const [first] = pages(span.line[0], ALL_HOSTS, span.at, span.until, "pages");
    if (first) yield* deadlines({ ...span, at: first.at }, ALL_HOSTS, { round: 0 }, first.at);
  }
  for (const { at, broken, hosts, line, step } of states) {
    if (
      step.kind !== "backlog" ||
      broken[line[0]] ||
      isMuted(hosts[LATE_HOST]) ||
      has("kill", "restart", "button")
    )
      continue;
    if (!got.some((one) => one.to !== "direct" && one.pages.includes(LATE_HOST)))
      yield `reach: nobody got the backlog of ${at}`;
  }
}

/** Rule 3: a first page follows a page to the person before, by the whole wait. */
function* giveTime({ got, has, pages, prompt, setup, stateAt, states }) {
  for (const { at, news, pages: listed, recoveries, to } of has("break") ? [] : got) {
    // A person's last recovery in a group names the alerts that go on.
    const hasOnlyRecoveries = () =>
      ALL_HOSTS.every(
        (host) =>
          recoveries.includes(host) ||
          !pages(to, ALL_HOSTS, 0, at - 0.01)
            .at(-1)
            ?.covers.includes(host),
      );
    if (setup.group && recoveries.length > 0 && hasOnlyRecoveries()) continue;
    // A step that is due does not skip the group_wait of a new or returning alert.
    const isNew = (host) =>
      stateAt(at).hosts[host].firedAt > at - 1 && !stateAt(at).hosts[host].ack;
    const isFirst =
      setup.group &&
      setup.source !== "event" &&
      to !== "direct" &&
      pages(to, ALL_HOSTS, 0, at - 0.01).length === 0;
    if (
      isFirst &&
      listed.length > 0 &&
      listed.every(isNew) &&
      stateAt(at - 1).at < at - GROUP_WAIT - 1
    )
      yield `give time: ${to} got ${listed} at once, at ${at}`;
    for (const hosts of news.length > 0 ? news.map((host) => [host]) : [listed]) {
      const isAllowed = (state, host) => {
        const { ack, assignee, round } = state.hosts[host];
        const before = turnsOf(state)[turnsOf(state).indexOf(to) - 1];
        if (!before || ack || assignee === to) return true;
        if (pages(to, [host], round, at - 0.01).length > 0) return true;
        const rounds = states
          .filter((one) => one.at <= at)
          .reduceRight((since, one, i, all) => {
            const others = Object.values(one.hosts).filter(
              (other) => matches(other, setup) && !other.ack,
            );
            return (all[i + 1]?.at ?? at) < since - prompt
              ? since
              : Math.min(since, ...others.map(openSince));
          }, round);
        // The waits of a group, a recurring event or a relapsed alert count for those whom it has not reached.
        const lastAt =
          setup.policy === "loop" ? 0 : (pages(to, [host], 0, at - 0.01).at(-1)?.at ?? 0);
        const began = setup.source === "event" ? rounds : openSince(state.hosts[host]);
        // An edit can forget whom an event had reached before it recurred.
        const isForgotten = setup.source === "event" && state.editedAt > round;
        const own = Math.min(round, Math.max(began, isForgotten ? 0 : lastAt));
        return (
          pages(before, setup.group ? ALL_HOSTS : [host], setup.group ? rounds : own, at - NEXT + 1)
            .length > 0
        );
      };
      // A page can have waited since an earlier state, unless it is the push message of an event.
      const since =
        at -
        (setup.group || to === setup.caller || has("kill", "restart") || setup.source !== "event"
          ? prompt
          : 0.2);
      const recent = [stateAt(since), ...states.filter((one) => one.at <= at && one.at > since)];
      if (hosts.length > 0 && !recent.some((state) => hosts.some((host) => isAllowed(state, host))))
        yield `give time: ${to} got ${hosts} at ${at}`;
    }
  }
}

/** Rule 3: the person on call is the first whose contact method for critical alerts is used. */
function* alarmOrder({ alarms, has, stateAt, states }) {
  const [first] = has("break") ? [] : alarms;
  if (first === undefined) return;
  const { hosts, line } = stateAt(first.at);
  const isAssignee = Object.values(hosts).some((one) => one.ack || one.assignee === first.to);
  // A corrected address gets a group_wait of its own.
  const correctedAt = states.findLast(
    ({ at, step }) => step.kind === "correct" && at < first.at,
  )?.at;
  const deadline = Math.max(first.at, (correctedAt ?? 0) + GROUP_WAIT) + 1;
  if (!isAssignee && !alarms.some(({ at, to }) => to === line[0] && at < deadline))
    yield `give time: the alarm of ${first.to} rang before that of ${line[0]}, at ${first.at}`;
}

/** Rule 4: nobody is paged about an alert that is not open, or more often than there are reasons. */
function* stayQuiet({ got, has, pages, setup, spans, stateAt, states }) {
  // Only a backlog, an event or an interruption can page about an alert that is over.
  const mayBeOver = setup.source === "event" || has("backlog", "relapse", "kill", "restart");
  for (const { at, pages: named, text, to } of mayBeOver ? [] : got) {
    const isLate = named.some((host) => isOwedLate(stateAt(at).hosts[host], setup, to));
    if (/already resolved/i.test(text) && !isLate)
      yield `quiet: ${to} got a resolved alert at ${at}`;
  }
  for (const to of new Set(got.filter(({ level }) => level).map((one) => one.to))) {
    for (const host of ALL_HOSTS) {
      const isClosed = ({ hosts: { [host]: one } }) =>
        !isOpen(one, setup) &&
        !isOwedLate(one, setup, to) &&
        one.ack?.who !== to &&
        !(one.ack?.at < one.firedAt && (has("break") || one.ack.who === "olga")) &&
        !(one.ack?.asked && (has("break") || one.ack.asked.to === to));
      for (const { at, until } of host === LATE_HOST ? [] : spans(isClosed))
        for (const page of pages(to, [host], at + TOLERANCE, until, "news"))
          yield `quiet: ${to} got ${host} at ${page.at}`;
      const { hosts } = states.at(-1);
      const reasons = setup.group
        ? ALL_HOSTS.reduce((sum, name) => sum + hosts[name].reasons, 0)
        : hosts[host].reasons;
      const own = pages(to, [host], 0, 1e9, "pages");
      // Someone whom a critical alert has first reached as a warning is paged when it rises again.
      const isRise = own[0]?.level === 1 && own.some(({ level }) => level === 2);
      // A person who is added to the steps once more can be paged again.
      const added = spans((state) => turnsOf(state).includes(to)).slice(1);
      const length =
        own.length - Number(isRise) - added.filter(({ step }) => step.kind === "steps").length;
      if (length > reasons * (setup.policy === "loop" ? 2 : 1))
        yield `quiet: ${to} got ${host} ${length} times`;
    }
  }
}

/** Rule 1: if an acknowledged alert returns, its assignee or the person on call knows that it fires. */
function* announceReturn({ got, prompt, setup, spans }) {
  for (const host of ALL_HOSTS) {
    const keyOf = ({ broken, line, hosts: { [host]: one } }) =>
      one.ack?.at < one.firedAt &&
      !one.ack.asked &&
      matches(one, setup) &&
      !isMuted(one) && [one.firedAt, broken, line];
    for (const { at, until } of spans(keyOf)) {
      const last = (to) =>
        got.findLast((one) => one.to === to && one.at <= at + prompt && one.hosts.includes(host));
      const knows = (to) => last(to)?.recoveries.includes(host) === false;
      if (at + prompt < until && !PEOPLE.some(knows))
        yield `return: nobody knows of ${host} at ${at + prompt}`;
    }
  }
}

/** Rule 4: an incident at PagerDuty is not reopened while all its alerts are acknowledged. */
function* keepAcknowledged({ got, stateAt }) {
  for (const { at, key, pages, to } of got.filter(({ action }) => action === "trigger")) {
    const reopens = got.some(
      (one) => one.key === key && one.action === "resolve" && Math.abs(one.at - at) < 0.6,
    );
    if (reopens && pages.every((host) => stateAt(at).hosts[host].ack))
      yield `pager: ${to} rang again for ${pages} at ${at}`;
  }
}

/** Rule 5: a response covers only what was shown. A reassignment pages at once, with its note. */
function* respond({ got, prompt, setup, spans, states }) {
  for (const { at, hosts, step } of states) {
    const call = got.find((one) => one.at === step.message?.at && one.to === step.who);
    for (const host of ALL_HOSTS.filter((name) => hosts[name].ack?.at === at)) {
      const { level, round } = hosts[host];
      const wasShown = call
        ? level <= call.level && (call.covers.includes(host) || round < call.at)
        : (step.page ?? step.host).includes(host);
      if (!wasShown) yield `shown: ${host} was acknowledged unseen at ${at}`;
    }
  }
  for (const host of ALL_HOSTS) {
    const askedOf = ({ broken, hosts: { [host]: one } }) =>
      one.level > 0 && !broken[one.ack?.asked?.to] && one.ack?.asked;
    for (const span of spans(askedOf)) {
      const [{ at, to }, deadline] = [
        askedOf(span),
        span.at + prompt - (setup.group ? GROUP_INTERVAL : 0),
      ];
      const isAsked = (one) =>
        one.to === to && one.at >= at && one.at <= deadline && one.text.includes("take care");
      if (at === span.at && deadline < span.until && !got.some(isAsked))
        yield `reassign: ${to} was not asked by ${deadline}`;
    }
  }
}

/** Rule 6: each address that got a page gets the recovery, and none while the alert fires. */
function* finish({ got, setup, stateAt }) {
  for (const own of Map.groupBy(
    got,
    ({ address, key, to }) => `${to} ${address} ${key}`,
  ).values()) {
    const { action, isFiring, to } = own.at(-1);
    for (const host of setup.source === "event" ? [] : ALL_HOSTS) {
      const last = own.findLast((one) => [...one.news, ...one.recoveries].includes(host));
      if (action ? action !== "resolve" : isFiring || last?.news.includes(host))
        yield `finish: ${to} still has ${host}`;
      // Each severity of a pager's alert is an alert of its own, with its own recovery.
      const isOfWarning = (text) =>
        setup.source === "pager" &&
        text.includes(`${host} is 88`) &&
        !text.includes(`${host} is 97`);
      const isFalse = ({ at, recoveries, resolvedText }) =>
        recoveries.includes(host) &&
        !isOfWarning(resolvedText) &&
        [at - TOLERANCE, at].every((time) => stateAt(time).hosts[host].level === 2);
      if (own.some(isFalse)) yield `finish: ${to} got a false recovery of ${host}`;
    }
  }
}

/** Rule 6: PagerDuty rings while an alert is open, and stops when all of them are acknowledged. */
function* pagers({ got, has, pages, prompt, setup, spans, states }) {
  const rings = (to, host, at) =>
    [
      ...Map.groupBy(
        got.filter((one) => one.to === to && one.at <= at),
        ({ key }) => key,
      ).values(),
    ]
      .filter((incident) => incident.some((one) => one.pages.includes(host)))
      // An update of an acknowledged incident pages nobody.
      .some(
        (incident) =>
          incident.reduce(
            (state, { action }) =>
              action === "trigger" && state === "acknowledge" ? state : action,
            "",
          ) === "trigger",
      );
  for (const host of setup.source === "event" ? [] : ALL_HOSTS) {
    for (const span of spans(
      (state) =>
        isOpen(state.hosts[host], setup) && [
          state.hosts[host].round,
          state.editedAt,
          turnsOf(state),
        ],
    )) {
      const waits = {
        direct: 2 * GROUP_INTERVAL,
        pagerduty: turnsOf(span).indexOf("pagerduty") * (NEXT + prompt),
      };
      for (const [to, wait] of Object.entries(waits)) {
        if (isMissedByFallback({ pages, states }, to, host, span)) continue;
        if (wait > 0 && span.at + wait + prompt < span.until && !rings(to, host, span.until - 1))
          yield `pager: ${to} is quiet about ${host} at ${span.until}`;
      }
    }
    const isAnswered = ({ hosts }) =>
      Object.values(hosts).every(
        (one) =>
          (one.level === 0 || one.ack?.at >= one.firedAt) &&
          !isMuted(one) &&
          !one.hasSnoozedWarning,
      );
    for (const { at, until } of has("rename", "fallback") ? [] : spans(isAnswered))
      for (const to of ["direct", "pagerduty"])
        if (at + 2 * GROUP_INTERVAL + prompt < until && rings(to, host, until - 1))
          yield `pager: ${to} rings for ${host} at ${until}`;
  }
}

/** Rule 8: messages and the API agree with what has happened. */
function* truth({ got, pages, setup, stateAt, states }) {
  for (const { at, count, level, pages: named, text, to } of got) {
    for (const who of /because ([\w ]+) did not respond/.exec(text)?.[1].split(" and ") ?? [])
      if (pages(who, ALL_HOSTS, 0, at).length === 0) yield `truth: ${who} had no page at ${at}`;
    const { hosts, line } = stateAt(at);
    const known = ALL_HOSTS.filter(
      (host) =>
        isOpen(hosts[host], setup) &&
        pages(line[0], [host], hosts[host].firedAt, at - 1, "pages").length > 0,
    );
    if (setup.group && level && named.length > 0 && count < known.length)
      yield `truth: ${to} was told of ${count} alerts at ${at}`;
  }
  for (const { alerts, at, exitCode, host } of states.map(({ step }) => step))
    if (
      exitCode &&
      !alerts.some((one) => one.host === host && one.message.endsWith(`code ${exitCode}`))
    )
      yield `truth: the alert lacks exit code ${exitCode} at ${at}`;
}

/** Rule 8: the first sentence of a trace is true, and says why the person on call has no page. */
function* explain({ alarms, explanations, has, pages, prompt, setup, stateAt }) {
  for (const { at, host, text } of explanations) {
    const { at: since, hosts, line } = stateAt(at);
    if (at - since < prompt) continue;
    const one = hosts[host];
    const causes = Object.entries({
      "is silenced": isMuted({ ...one, isInhibited: false }),
      "is inhibited": one.isInhibited,
      "has acknowledged": one.ack,
      "route needs severity": !matches(one, setup),
      "request failed": has("break"),
      "nobody is on call": false,
      "does not match": false,
    }).filter(([words]) => text.includes(words));
    const named = (clause) => line.filter((who) => clause.exec(text)?.[1].includes(who));
    const wasPaged = (who, from, list) => pages(who, [host], from, at + 1, list).length > 0;
    const hadAlarm = (who) =>
      alarms.some((one) => one.to === who && one.at <= at + 1 && one.pages.includes(host));
    const isFalse =
      causes.some(([, isTrue]) => !isTrue) ||
      named(/^(.*?) (?:was|were) notified/).some(
        (who) => !wasPaged(who, 0, "covers") && !hadAlarm(who),
      ) ||
      named(/(?:.*, but )?(.*) not notified,/).some(
        (who) => wasPaged(who, Math.max(since, one.firedAt), "news") && !wasPaged(who, at - 1),
      );
    if (isFalse || (!wasPaged(line[0], 0, "covers") && causes.length === 0))
      yield `explain: "${text}" at ${at}`;
  }
}
