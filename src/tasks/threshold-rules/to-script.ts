/** Writes the script of a rule: its numbers are vars, so that people find them, and charts can move them. */

import { formatTickDuration, MILLISECOND } from "#lib/duration.ts";
import { tickReference, tickString } from "#lib/formats/tick-text.ts";
import { type Held, type LevelThreshold, OPERATOR_WORDS, type Rule } from "./rule.ts";

/** The parts of a script that a rule does not contain: its data and the receiver of its alerts. */
export interface RuleSurroundings {
  readonly db: string;
  readonly rp: string;
  readonly measurement: string;
  /** Each value of this tag is judged by itself; empty: all together. */
  readonly tag: string;
  /** A topic, or where to send it: a web or mail address. */
  readonly tell: string;
}

/** As properties of an alert node, and so are their vars called. */
export const PROPERTIES = { INFO: "info", WARNING: "warn", CRITICAL: "crit" } as const;
const LEVEL_WORDS = { INFO: "Information", WARNING: "Warning", CRITICAL: "Critical" } as const;

/** All digits that a float has behind the dot when it is written out and still means something. */
const DIGITS = { useGrouping: false, maximumFractionDigits: 20 } as const;

/** A number as TICKscript reads it: without exponents, and floats with a dot. */
export function numberText(value: number, isFloat: boolean): string {
  const text = value.toLocaleString("en", DIGITS);
  return isFloat && !text.includes(".") ? `${text}.0` : text;
}

/** Text of a message that means itself, and a name in one: the language of messages has escapes of its own. */
const plain = (text: string): string => text.replaceAll("{{", '{{"{{"}}');
const named = (text: string): string => JSON.stringify(text);
const duration = (ms: number): string => formatTickDuration(ms * MILLISECOND);

export function tellsAs(address: string): "post" | "email" | "topic" {
  if (/^https?:\/\/\S+$/.test(address)) return "post";
  return /^[^\s@]+@[^\s@]+\.[^\s@]+$/.test(address) ? "email" : "topic";
}

/** A number of the rule as a var, and what the comment above it says. */
interface Var {
  readonly comment: string;
  readonly name: string;
  readonly value: number;
}

const UNIT_WORDS = new Map([
  [1000, "seconds"],
  [60_000, "minutes"],
  [3_600_000, "hours"],
]);

const unitWord = ({ counts, "unit-ms": ms }: Held): string =>
  counts === "points" ? "points" : (UNIT_WORDS.get(ms) ?? `times ${duration(ms)}`);

function varsOf({ held, levels }: Rule): readonly Var[] {
  const varOf = ({ level, value }: LevelThreshold, when: string): Var => ({
    comment: `${LEVEL_WORDS[level]} ${when}`,
    name: PROPERTIES[level],
    value,
  });
  if (held === null) {
    return levels.map((one) => varOf(one, `${OPERATOR_WORDS[one.operator]} this`));
  }
  const { operator, value } = held;
  return [
    { comment: `Bad ${OPERATOR_WORDS[operator]} this`, name: "limit", value },
    ...levels.map((one) => varOf(one, `after so many ${unitWord(held)}`)),
  ];
}

/** The node that holds a threshold, and the field that the levels are compared with. */
function stateOf({ field, held }: Rule): readonly [lines: readonly string[], judged: string] {
  if (held === null) return [[], field];
  const bad = `lambda: ${tickReference(field)} ${held.operator} limit`;
  return held.counts === "points"
    ? [[`    |stateCount(${bad})`], "state_count"]
    : [
        [`    |stateDuration(${bad})`, `        .unit(${duration(held["unit-ms"])})`],
        "state_duration",
      ];
}

function repeatsOf({ "changes-only": changesOnly, "repeats-ms": ms }: Rule): readonly string[] {
  return changesOnly ? [`        .stateChangesOnly(${ms === null ? "" : duration(ms)})`] : [];
}

/** Each level at most once. */
export function writeRule(rule: Rule, surroundings: RuleSurroundings): string {
  const { field, levels } = rule;
  const { db, rp, measurement, tag, tell } = surroundings;
  const [state, judged] = stateOf(rule);
  const who = tag === "" ? "{{ .Name }}" : `{{ index .Tags ${named(tag)} }}`;
  const lines = [
    `dbrp ${tickReference(db)}.${tickReference(rp)}`,
    "",
    ...varsOf(rule).flatMap(({ comment, name, value }) => [
      `// ${comment}`,
      `var ${name} = ${numberText(value, true)}`,
    ]),
    "",
    "stream",
    "    |from()",
    `        .measurement(${tickString(measurement)})`,
    ...(tag === "" ? [] : [`        .groupBy(${tickString(tag)})`]),
    ...state,
    "    |alert()",
    ...levels.map(({ level, operator }) => {
      const name = PROPERTIES[level];
      return `        .${name}(lambda: ${tickReference(judged)} ${operator} ${name})`;
    }),
    `        .message(${tickString(`${who}: ${plain(field)} is {{ index .Fields ${named(field)} }}`)})`,
    ...repeatsOf(rule),
    `        .${tellsAs(tell)}(${tickString(tell)})`,
  ];
  return `${lines.join("\n")}\n`;
}
