/** Something that is wrong with alerting itself, as one member sees it. */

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
  /** The subject that is in trouble; the event's ID is `kind:name`. */
  readonly name: string;
  readonly level: Level;
  readonly message: string;
  /** The member whose machine it is about: only that one can say that it is over. */
  readonly member?: string;
}

/** A member reports no more than these: whoever gets a thousand messages reads none. */
export const TROUBLES_MAX = 1_000;

export function troubleId({ kind, name }: Pick<Trouble, "kind" | "name">): string {
  return `${kind}:${name}`;
}

/** Throws `WireError` for anything that is none. */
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
