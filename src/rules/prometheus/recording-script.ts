/** Converts the recording rules of a group to one script, so that they run in order, and back. */

import type { RuleSettings } from "#api/prometheus.ts";
import { logStoreOf } from "#domain/languages/log-queries.ts";
import { hasRecordingRules, recordingGroupsOf } from "#engine/prometheus/recording-group.ts";
import type { RecordingRule } from "./rule-file.ts";
import { duration, property, SCRIPT_HEAD, sourceProperties, timesOf } from "./rule-script.ts";
import { groupKeysOf, type RuleContext, type WrittenRule } from "./written-rule.ts";

/** A group has at least one rule, and each has the settings of the group. */
export type RecordingRules = readonly [RecordingRule, ...RecordingRule[]];

/** Returns why the server would not run the group. */
export function skipReason([rule]: RecordingRules, settings: RuleSettings): string | undefined {
  if (!settings["record-rules"]?.includes(rule.store ?? logStoreOf(rule.expr) ?? "prometheus"))
    return "recording rules stay in Prometheus, unless you set record-rules = true in [[prometheus]]";
  if (settings.upgrading) return "recording rules are skipped until every member is upgraded";
  return rule.tenant === undefined
    ? undefined
    : "the recording rules of a group with a tenant are skipped, because remote-write-url has no tenant";
}

export function scriptOfRecordings(
  rules: RecordingRules,
  file: string,
  settings: RuleSettings,
): string {
  const [first] = rules;
  const { every, offset } = timesOf(first, settings);
  const lines = [
    ...SCRIPT_HEAD,
    "    |recordProm()",
    ...(first.store === undefined ? [] : [property("cluster", first.store)]),
    property("group", first.group, file),
    ...duration("every", every),
    ...sourceProperties(first, offset),
    ...(first.limit === 0 ? [] : [`        .limit(${first.limit})`]),
    ...rules.flatMap(({ name, expr, labels }) => [
      property("record", name, expr.trimEnd()),
      ...[...labels].map(([label, value]) => property("label", label, value)),
    ]),
  ];
  return `${lines.join("\n")}\n`;
}

export interface WrittenRecordings extends Pick<WrittenRule, "file" | "group"> {
  readonly rules: readonly Readonly<Record<string, unknown>>[];
}

/** Like `writtenRuleOf`, for the script of a group's recording rules. */
export function writtenRecordingsOf(
  script: string,
  context: RuleContext,
): WrittenRecordings | undefined {
  if (!hasRecordingRules({ script })) return undefined;
  try {
    const nodes = context.nodesOf(script);
    const [recording] = recordingGroupsOf(nodes);
    const node = nodes.find(({ name }) => name === recording?.node);
    if (recording === undefined || node === undefined) return undefined;
    const rules = recording.rules.map(({ name, text, labels }) => ({
      record: name,
      expr: text,
      ...(labels.length > 0 && { labels: Object.fromEntries(labels) }),
    }));
    return { file: recording.file, group: groupKeysOf(recording, node), rules };
  } catch {
    return undefined;
  }
}
