/**
 * Keeps an incident with the fallback that has opened it. A fallback's handler is named after its
 * rota's receiver, and the key of a group's incident contains that name.
 *
 * As in `changed-contacts.ts`, a fallback that goes away leaves its open alerts with a former
 * receiver. A fallback with the same target and the same incident keys takes them back.
 *
 * This implements the rule "Edits and restarts cost nothing" of `docs/paging.md` for fallbacks.
 */

import { RULES_TOPIC } from "#alert/topics/topic-table.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { hash52 } from "#lib/hash.ts";
import type { DeliveryContext } from "../../context.ts";
import { LogRecord } from "../../log/record.ts";
import type { ActiveHandler } from "../../receivers/active-handler.ts";
import type { ChangedContacts } from "./changed-contacts.ts";
import type { FormerReceivers } from "./former-receivers.ts";

interface Deps {
  readonly contacts: ChangedContacts;
  readonly formers: FormerReceivers;
}

export function releaseFallback(
  { records }: DeliveryContext,
  deps: Deps,
  fallback: ActiveHandler,
): void {
  const { checked, groups, log, routed } = fallback;
  const open = [...log.records.values()].filter(({ isOpen }) => isOpen);
  // The same edit may have removed the target already.
  const [target] = [log.topic, RULES_TOPIC].flatMap((topic) => {
    const { handler, previous } = records.logOf(topic, targetIdOf(fallback)) ?? {};
    return handler ?? previous ?? [];
  });
  if (open.length === 0 || !target?.external || target.identity.spec === undefined) return;
  const { kind, options } = target.identity.spec;
  const former = deps.formers.open(log.topic, {
    key:
      keyPrefixOf(fallback) + hashOf(target.receiverKey, log.id, routed?.pages, checked?.group?.by),
    spec: encodeJson({
      id: log.id,
      topic: log.topic,
      kind,
      match: "",
      options,
      ...(groups && { group: {} }),
    }),
    sharesIncidents: true,
  });
  if (former === undefined) return;
  for (const record of open) deps.contacts.move(record, former.handler, groups?.idOf(record));
}

export function claimFallback(
  { formers }: DeliveryContext,
  deps: Deps,
  fallback: ActiveHandler,
): void {
  const { groups, log } = fallback;
  for (const [key, former] of formers.get(log.topic) ?? []) {
    if (!key.startsWith(keyPrefixOf(fallback))) continue;
    for (const record of former.handler.log.records.values()) {
      const { decided, groupId, id, isUnsure, tags } = record;
      const ownId = groups?.idOf(Object.assign(new LogRecord(log, id), { decided, tags }));
      if (isUnsure && ownId === groupId) deps.contacts.move(record, fallback);
    }
  }
}

/** A fallback's ID is that of its on-call handler, a colon, and the ID of its target. */
function targetIdOf({ escalation, log }: ActiveHandler): string {
  return log.id.slice(`${escalation?.onCall?.id}:`.length);
}

const keyPrefixOf = (fallback: ActiveHandler): string =>
  `fallback-${hashOf(targetIdOf(fallback))}-`;

const hashOf = (...parts: readonly unknown[]): string => hash52(JSON.stringify(parts)).toString(36);
