/** A health issue: a problem with alerting itself, as one member sees it. */

import type { Level } from "#alert/level.ts";
import { wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";

/** The first part of event IDs, before their first colon. */
export const ISSUE_KINDS: readonly string[] = [
  "handler",
  "task",
  "input",
  "member",
  "disk",
  "memory",
  "clock",
  "rule",
  "rota",
  "person",
];

export interface HealthIssue {
  readonly kind: string;
  /** What the issue is about. The event's ID is `kind:name`. */
  readonly name: string;
  readonly level: Level;
  readonly message: string;
  /** The member whose machine is affected. Only that member can resolve the issue. */
  readonly member?: string;
}

/** Maximum issues per report. More notifications than this would be useless. */
export const ISSUES_MAX = 1_000;

export function issueId({ kind, name }: Pick<HealthIssue, "kind" | "name">): string {
  return `${kind}:${name}`;
}

/** Throws `WireError` if the input is malformed. */
export function readHealthIssues(input: unknown): readonly HealthIssue[] {
  return wireList(input, "troubles", ISSUES_MAX).map((item) => {
    const raw = wireRecord(item, "trouble");
    const member = raw["member"];
    return {
      kind: wireText(raw["kind"], "kind"),
      name: wireText(raw["name"], "name"),
      level: Math.min(3, wireCount(raw["level"], "level")) as Level,
      message: wireText(raw["message"], "message"),
      ...(member === undefined ? {} : { member: wireText(member, "member") }),
    };
  });
}
