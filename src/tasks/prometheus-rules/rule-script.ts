/**
 * Generates the TICKscript for an alerting rule: a `queryProm` with the rule's labels and
 * annotations, followed by an alert.
 *
 * All strings from the file are quoted, so they cannot inject TICKscript.
 */

import { formatTickDuration } from "#lib/duration.ts";
import { tickString } from "#lib/formats/tick-text.ts";
import type { DurationNs } from "#lib/int64.ts";
import type { AlertingRule } from "./rule-file.ts";
import {
  CRITICAL_WORDS,
  DESCRIPTIVE_ANNOTATIONS,
  INFO_WORDS,
  levelOfSeverity,
} from "./severity.ts";

/** The topic for the events of all rules. Handlers select events by their labels. */
export const RULES_TOPIC = "prometheus";

const PROPERTIES = ["", "info", "warn", "crit"] as const;

export function scriptOfRule(rule: AlertingRule, file: string): string {
  const { name, group, labels, annotations, offset, limit, keepFiringFor } = rule;
  const lines = [
    `dbrp "prometheus"."main"`,
    "",
    "batch",
    `    |queryProm(${tickString(rule.expr.trimEnd())})`,
    property("group", group, file),
    `        .every(${formatTickDuration(rule.interval)})`,
    "        .align()",
    ...duration("offset", offset),
    ...[...labels]
      .filter(([label]) => label !== "alertname")
      .map(([label, text]) => property("label", label, text)),
    property("label", "alertname", plainTemplate(name)),
    ...[...annotations].map(([annotation, text]) => property("annotation", annotation, text)),
    "    |alert()",
    `        .id('{{ .Group }}')`,
    property("message", messageOf(annotations)),
    ...levelsOf(labels.get("severity") ?? ""),
    ...duration("for", rule.for),
    ...duration("keepFiringFor", keepFiringFor),
    ...(limit === 0 ? [] : [`        .limit(${limit})`]),
    "        .stateChangesOnly()",
    property("topic", RULES_TOPIC),
  ];
  return `${lines.join("\n")}\n`;
}

function property(name: string, ...texts: readonly string[]): string {
  return `        .${name}(${texts.map(tickString).join(", ")})`;
}

function duration(name: string, value: DurationNs): readonly string[] {
  return value === 0 ? [] : [`        .${name}(${formatTickDuration(value)})`];
}

/** Escapes a string so that it is not interpreted as a template. */
const plainTemplate = (text: string): string => text.replaceAll("{{", '{{"{{"}}');

/**
 * Builds the message from the summary, and adds the description if the summary is the same for all
 * series.
 */
function messageOf(annotations: ReadonlyMap<string, string>): string {
  const named = DESCRIPTIVE_ANNOTATIONS.filter((name) => annotations.has(name));
  const [first = ""] = named;
  const isEnough = annotations.get(first)?.includes("{{") === true;
  const parts = named.slice(0, isEnough ? 1 : 2).map((name) => `{{ index .Fields "${name}" }}`);
  return `{{ .Level }}: ${parts.length === 0 ? "{{ .ID }}" : parts.join(" ")}`;
}

function levelsOf(severity: string): readonly string[] {
  if (!severity.includes("{{")) {
    return [`        .${PROPERTIES[levelOfSeverity(severity)]}(lambda: TRUE)`];
  }
  return [
    "        .info(lambda: TRUE)",
    `        .warn(lambda: "severity" !~ /${INFO_WORDS}/)`,
    `        .crit(lambda: "severity" =~ /${CRITICAL_WORDS}/)`,
  ];
}
