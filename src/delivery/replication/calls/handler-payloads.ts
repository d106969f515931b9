/**
 * Wire and disk format of a replicated handler: `[topic, id, spec or null, counter, member, edit
 * time]`.
 *
 * Unknown fields of a spec are preserved, so a cluster with mixed versions loses none. An empty ID
 * with a null spec is the tombstone of a deleted topic.
 */

import type { HandlerSpec } from "#alert/handler.ts";
import { encodeEdit, readEdit } from "#cluster/calls/payloads/definition-payloads.ts";
import { WireError } from "#cluster/ports.ts";
import type { Definition } from "#cluster/replication/definitions/definition-table.ts";
import { wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";

export type HandlerDefinition = Definition<HandlerSpec>;

/** Returns the key of a handler in the definition table. */
export function handlerKey(topic: string, id: string): string {
  return JSON.stringify([topic, id]);
}

/** The inverse of `handlerKey`. */
export function handlerOfKey(key: string): { readonly topic: string; readonly id: string } {
  const [topic, id] = JSON.parse(key) as readonly [string, string];
  return { topic, id };
}

export function encodeHandler(definition: HandlerDefinition): unknown {
  const { topic, id } = handlerOfKey(definition.key);
  return [topic, id, definition.value, ...encodeEdit(definition)];
}

export function readHandler(input: unknown): HandlerDefinition {
  const [topic, id, spec, counter, member, at] = wireList(input, "definition", 6);
  const where = { topic: wireText(topic, "topic"), id: wireText(id, "id") };
  return {
    key: handlerKey(where.topic, where.id),
    value: spec === null ? null : readSpec(spec, where),
    ...readEdit(counter, member, at),
  };
}

function readSpec(
  input: unknown,
  where: { readonly topic: string; readonly id: string },
): HandlerSpec {
  const raw = wireRecord(input, "handler");
  const options = raw["options"];
  if (raw["topic"] !== where.topic || raw["id"] !== where.id) {
    throw new WireError("handler under another one's name");
  }
  return {
    ...raw,
    ...where,
    kind: wireText(raw["kind"], "handler kind"),
    match: wireText(raw["match"], "handler match"),
    options: options === null ? null : wireRecord(options, "handler options"),
  };
}
