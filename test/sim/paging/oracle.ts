/**
 * Checks the rules of paging in docs/paging.md, and knows nothing of the source. Each function in
 * `rules/` states one rule and yields its violations. Only `exceptions.ts` excuses any.
 */

import { EXCEPTIONS } from "./exceptions.ts";
import { History, TOLERANCE } from "./history.ts";
import * as delay from "./rules/delay.ts";
import * as escalate from "./rules/escalate.ts";
import * as finish from "./rules/finish.ts";
import * as giveTime from "./rules/give-time.ts";
import * as health from "./rules/health.ts";
import * as hear from "./rules/hear.ts";
import * as pagers from "./rules/pagers.ts";
import * as respond from "./rules/respond.ts";
import * as stayQuiet from "./rules/stay-quiet.ts";
import * as truth from "./rules/truth.ts";
import { GROUP_WAIT } from "./story.ts";

const RULES = [
  hear,
  escalate,
  giveTime,
  delay,
  stayQuiet,
  respond,
  finish,
  pagers,
  truth,
  health,
].flatMap(Object.values);

export function violationsOf(story, run) {
  return check(new History(story, run), EXCEPTIONS).violations;
}

/** Counts the stories that would fail without each exception. */
export class ExceptionCounts {
  readonly #counts = new Map(EXCEPTIONS.map((one) => [one, 0]));
  #stories = 0;

  /** Returns the story's violations. */
  check(story, run) {
    const history = new History(story, run);
    const { applied, violations } = check(history, EXCEPTIONS);
    for (const exception of applied) {
      const others = EXCEPTIONS.filter((one) => one !== exception);
      if (check(history, others).violations.length > violations.length)
        this.#counts.set(exception, this.#counts.get(exception) + 1);
    }
    this.#stories++;
    return violations;
  }

  print() {
    console.log(`Of ${this.#stories} stories, so many needed each exception:`);
    for (const [{ name }, count] of this.#counts) console.log(`${count}`.padStart(6), name);
  }
}

function check(history, exceptions) {
  const applied = new Set();
  /** Lets each exception in turn move a time to a later one. */
  const moved = (hook, about, time) =>
    exceptions.reduce((at, exception) => {
      const later = exception[hook]?.(history, { ...about, at });
      if (later > at) applied.add(exception);
      return later > at ? later : at;
    }, time);
  const limits = {
    /** Returns by when `to` must have a message that is due at `at`. */
    deadline(to, at, how) {
      const wait = history.setup.group || to === "direct" ? GROUP_WAIT : 0;
      return moved("delays", { to, ...how }, at + wait) + TOLERANCE;
    },
    /** Returns from when on a page starts its person's wait. */
    waitsFrom: (about, at) => moved("restartsWait", about, at),
  };
  const isExcused = (rule, violation) => {
    const exception = exceptions.find(
      ({ excuses, rules }) => rules?.includes(rule) && excuses(history, violation),
    );
    return exception !== undefined && applied.add(exception);
  };
  // The other rules know neither an escalation of one person nor a long downtime.
  const rules = history.setup.policy === "alone" ? Object.values(hear) : RULES;
  const violations = rules.flatMap((rule) =>
    [...rule(history, limits)]
      .filter((violation) => !isExcused(rule.name, violation))
      .map(({ at, hosts = [], problem, to = "" }) =>
        `${rule.name}: ${to} ${problem} ${hosts} at ${at.toFixed(1)}`.replace(/ +/g, " "),
      ),
  );
  return { applied, violations };
}
