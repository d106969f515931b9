/** A health issue: a problem with alerting itself, as one member sees it. */

import type { Level } from "#alert/level.ts";
import { wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";

/** The first part of event IDs, before their first colon. */
export const TROUBLE_KINDS: readonly string[] = [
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

export interface Trouble {
  readonly kind: string;
  /** What the issue is about. The event's ID is `kind:name`. */
  readonly name: string;
  readonly level: Level;
  readonly message: string;
  /** The member whose machine is affected. Only that member can resolve the issue. */
  readonly member?: string;
}

/** Maximum issues per report. More notifications than this would be useless. */
export const TROUBLES_MAX = 1_000;

export function troubleId({ kind, name }: Pick<Trouble, "kind" | "name">): string {
  return `${kind}:${name}`;
}

/** Throws `WireError` if the input is malformed. */
export function readTroubles(input: unknown): readonly Trouble[] {
  return wireList(input, "troubles", TROUBLES_MAX).map((item) => {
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
