/** What has happened in a story, in the form that the rules read. Times are in seconds. */

import { PEOPLE } from "./messages.ts";
import { ALL_HOSTS, statesOf } from "./states.ts";
import { MANAGER, OUTAGES } from "./story.ts";

/** How long the server may take for anything that is due. */
export const TOLERANCE = 3;
/** Subtracted from a message's time to leave the message itself out of a period. */
export const INSTANT = 0.01;

export const isPerson = (to) => PEOPLE.includes(to);

/** Everybody's turns, in order. In a loop, the step ends after two people who can be reached. */
export function turnsOf({ broken, line, setup: { fallback, policy } }) {
  const step = line.filter((_, i) => line.slice(0, i).filter((who) => !broken[who]).length < 2);
  const people = { loop: [...step, ...step], longer: [...line, "emil"] }[policy] ?? line;
  return [...people, ...({ none: [], rota: ["dana"] }[fallback] ?? [fallback])];
}

export class History {
  constructor({ setup }, run) {
    Object.assign(this, run, { setup, states: statesOf(setup, run.steps) });
    this.messages = withContext(setup, run.messages);
    this.alarms = withContext(setup, run.alarms);
    const [begin] = this.stepsIn(Object.keys(OUTAGES), 0, Infinity);
    const timeOf = (kind) => this.stepsIn([kind], 0, Infinity)[0]?.at ?? Infinity;
    /** A story impairs at most one member. `lostAt` is when all others have died. */
    this.outage = begin && { ...begin, until: timeOf("heal"), lostAt: timeOf("lose") };
  }

  /** The people and fallbacks that have got any message. `direct` belongs to no rota. */
  get recipients() {
    const all = new Set([...this.messages, ...this.alarms].map(({ to }) => to));
    return [...all].filter((to) => to !== "direct");
  }

  /** True for the person of the rota with `after`, who has no turn in the first rota's escalation. */
  isDelayed(to) {
    return this.setup.after > 0 && to === MANAGER;
  }

  stateAt(at) {
    return this.states.findLast((state) => state.at <= at) ?? this.states[0];
  }

  /** Returns the states that hold at some time within the period. */
  statesIn(from, until) {
    return [this.stateAt(from), ...this.states.filter(({ at }) => from < at && at <= until)];
  }

  /** Returns the actions of these kinds within the period. */
  stepsIn(kinds, from, until) {
    return this.steps.filter(({ at, kind }) => kinds.includes(kind) && from <= at && at <= until);
  }

  /** Returns the periods in which `keyOf` has the same truthy value, each with its first state. */
  spans(keyOf) {
    const keys = this.states.map((state) => JSON.stringify(keyOf(state) || false));
    const starts = [...keys.keys()].filter((i) => keys[i] !== keys[i - 1]);
    return starts.flatMap((i, n) => {
      const until = this.states[starts[n + 1]]?.at ?? this.states.at(-1).at + 100;
      return keys[i] === "false" ? [] : { ...this.states[i], until };
    });
  }

  messagesTo(to, from = 0, until = Infinity) {
    return this.messages.filter((one) => one.to === to && from <= one.at && one.at <= until);
  }

  /** Returns the messages that have one of the hosts in their `list`. */
  pages(to, hosts, from, until, list = "covers") {
    return this.messagesTo(to, from, until).filter((one) => names(one, list, hosts));
  }

  /** Like `pages`, including the contact methods for critical alerts. */
  wasPaged(to, hosts, from, until) {
    const isPage = (one) => one.to === to && from <= one.at && one.at <= until;
    return [...this.messages, ...this.alarms].some(
      (one) => isPage(one) && names(one, "covers", hosts),
    );
  }

  /** Returns the messages of each address, or of each incident at a pager. */
  get threads() {
    return [...Map.groupBy(this.messages, threadOf).values()];
  }

  /** Returns the hosts whose alerts share messages with this one's. */
  groupOf(host, to) {
    return this.setup.group || to === "direct" ? ALL_HOSTS : [host];
  }
}

const names = (message, list, hosts) => hosts.some((host) => message[list].includes(host));
const threadOf = ({ address, key, to }) => `${to} ${address} ${key}`;

/**
 * Adds what a reader makes of each message. `covers` includes the alerts that it only counts, and
 * `news` leaves out those that it lists as context. `shown` are the hosts that its thread has as
 * firing afterwards, and `shownBefore` those before.
 */
function withContext(setup, messages) {
  const [known, shownIn] = [{}, {}];
  return messages.map((one) => {
    const after = (hosts = []) => [
      ...new Set([...hosts.filter((host) => !one.recoveries.includes(host)), ...one.pages]),
    ];
    const shownBefore = shownIn[threadOf(one)] ?? [];
    const shown = one.action === "resolve" ? [] : after(shownBefore);
    shownIn[threadOf(one)] = shown;
    known[one.to] = after(known[one.to]);
    const isPartial = one.isFiring && (setup.group || one.count > one.pages.length);
    const isList = setup.group && one.pages.length > 1 && !/^(New|Escalated)/m.test(one.text);
    return {
      ...one,
      covers: isPartial ? known[one.to] : one.pages,
      news: isList ? [] : one.pages,
      isAck: /^(Acknowledged|Snoozed)\b/m.test(one.text),
      shown,
      shownBefore,
    };
  });
}
