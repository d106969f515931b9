/** Writes the script of a rule on a metric that is asked for in PromQL. */

import { formatTickDuration, SECOND } from "#lib/duration.ts";
import { tickString } from "#lib/formats/tick-text.ts";
import type { Rule } from "./rule.ts";
import { numberText, PROPERTIES, tellsAs } from "./to-script.ts";

export interface PromSurroundings {
  /** Name of the [[prometheus]]; empty: the default one. */
  readonly database: string;
  readonly metric: string;
  /** Each value of this label is judged by itself; empty: all together. */
  readonly label: string;
  /** A topic, or where to send it: a web or mail address. */
  readonly tell: string;
}

/** Of a rule with one level: the threshold stands in a var, and how long it must last in `for`. */
export function writePromRule(
  { held, levels: [level] }: Pick<Rule, "held" | "levels">,
  { database, metric, label, tell }: PromSurroundings,
): string {
  const { operator, value } = held ?? level ?? { operator: ">", value: 0 };
  const isBelow = operator.startsWith("<");
  const by = label === "" ? "" : ` by (${label})`;
  const question = isCounter(metric)
    ? `sum${by} (rate(${metric}[5m]))`
    : `${isBelow ? "min" : "max"}${by} (${metric})`;
  const who = label === "" ? "" : `{{ index .Tags ${JSON.stringify(label)} }}: `;
  const what = isCounter(metric) ? `${metric} each second` : metric;
  const minutes = held === null ? 0 : (level?.value ?? 0);
  const property = PROPERTIES[level?.level ?? "CRITICAL"];
  const lines = [
    `dbrp "prometheus"."main"`,
    "",
    `// Bad ${isBelow ? "below" : "above"} this`,
    `var limit = ${numberText(value, true)}`,
    "",
    "batch",
    `    |queryProm(${tickString(question)})`,
    ...(database === "" ? [] : [`        .cluster(${tickString(database)})`]),
    "        .every(1m)",
    "    |alert()",
    `        .${property}(lambda: "value" ${operator} limit)`,
    ...(minutes > 0
      ? [`        .for(${formatTickDuration(Math.round(minutes * 60) * SECOND)})`]
      : []),
    `        .message(${tickString(`${who}${what} is {{ index .Fields "value" }}`)})`,
    "        .stateChangesOnly()",
    `        .${tellsAs(tell)}(${tickString(tell)})`,
  ];
  return `${lines.join("\n")}\n`;
}

/** By its name, as Prometheus wants them called. */
const isCounter = (metric: string): boolean => /_(total|count|sum)$/.test(metric);
