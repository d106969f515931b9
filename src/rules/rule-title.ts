/** Names a rule of a rule file as its author knows it, because the ID of its task is hard to read. */

import type { RuleTitle } from "#api/rule-files.ts";
import { Calls } from "#engine/calls.ts";
import { recordingGroupOf } from "#engine/prometheus/recording-group.ts";
import type { NodeDefinition } from "#tick/environment.ts";

/** Returns `undefined` unless the node is, or follows, the query of such a rule. */
export function ruleTitleOf(node: NodeDefinition | undefined): RuleTitle | undefined {
  if (node === undefined) return undefined;
  if (node.type.method === "recordProm") {
    const { group, file } = recordingGroupOf(node);
    return file === "" ? undefined : { name: `${group} (recording rules)`, file, severity: "" };
  }
  if (node.type.method !== "queryProm") return ruleTitleOf(node.parents[0]);
  const calls = new Calls(node.calls);
  const [, file] = calls.pairs("group").at(-1) ?? [];
  const { alertname: name, severity = "" } = Object.fromEntries(calls.pairs("label"));
  if (file === undefined || name === undefined) return undefined;
  return { name, file, severity: severity.includes("{{") ? "" : severity };
}
