/**
 * Translates the keys of pages for 1.10.0, which stores and replicates them under the handler's ID,
 * such as `storage:anna:2`. That ID stays the key until every member is upgraded.
 */

import { addressOf, encodeContactKey } from "#alert/handlers/contact-key.ts";
import type { HandlerSpec } from "#alert/handlers/handler.ts";
import type { Checked, CheckedHandler } from "#alert/handlers/handler-kinds.ts";
import { parseJson } from "#lib/formats/json.ts";
import type { HandlerLog } from "../log/handler-log.ts";
import type { NotificationLog } from "../log/notification-log.ts";

interface Deps {
  readonly records: Pick<NotificationLog, "addRecords" | "byKey" | "open" | "takeRecords">;
  check(spec: HandlerSpec): Checked;
  isUpgraded(): boolean;
}

/** Returns the key that all members know, and moves the records of the other form there. */
export function sharedKeyOf(deps: Deps, { id, topic }: HandlerSpec, own: CheckedHandler): string {
  const { records } = deps;
  const key = own.contact === undefined ? id : encodeContactKey(own.contact.key);
  const positional = records.byKey(topic, id);
  // After an edit, the ID's records and completions are about another address.
  if (positional !== undefined && hasOtherAddress(deps, positional, own)) return key;
  const [used, unused] = deps.isUpgraded() ? [key, id] : [id, key];
  const from = records.byKey(topic, unused);
  if (from !== undefined && from.handler === undefined)
    records.addRecords(records.open(topic, used), records.takeRecords(from), from);
  return used;
}

function hasOtherAddress(
  { check }: Deps,
  { definition }: HandlerLog,
  own: CheckedHandler,
): boolean {
  const stored = definition?.person === undefined ? undefined : parseJson(definition.spec);
  const found = stored?.ok ? check(Object(stored.value)) : undefined;
  return found?.ok === true && addressOf(found.handler) !== addressOf(own);
}
