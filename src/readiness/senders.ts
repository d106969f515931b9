/** Collects what delivery knows about the receivers and contact methods that cannot send now. */

import { contactOf } from "#alert/handlers/receiver-name.ts";
import type { Sender } from "#alert/handlers/recipient.ts";
import { RULES_TOPIC } from "#alert/topics/topic-table.ts";
import { isOfRoute } from "#domain/service-names.ts";
import { contactMethodId, PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import type { ReadinessDeps } from "./ports.ts";

export interface Senders {
  /** `sender` is given for a handler in a script, which need not run on this member. */
  errorOf(topic: string, handler: string, sender?: Sender): string | undefined;
  errorOfMethod(person: PersonDefinition, index: number): string | undefined;
  /** Returns 0 if the method has sent no page. */
  lastPageMs(person: string, index: number): number;
}

/** The handlers of a route serve all routed topics. */
export const keyOf = (topic: string, handler: string): string =>
  isOfRoute(handler) ? handler : `${topic} ${handler}`;

export async function readSenders({
  delivery,
  handlerStates,
  oncall,
}: ReadinessDeps): Promise<Senders> {
  const [{ states }, unconfigured] = await Promise.all([
    handlerStates.read(),
    delivery.unconfiguredHandlers(),
  ]);
  const failures = new Map<string, string>();
  for (const [key, same] of Map.groupBy(states, ({ receiverKey }) => receiverKey)) {
    const failing = same.find(({ health }) => health === "failing");
    const sentMs = same.reduce((ms, one) => Math.max(ms, one.sentMs), 0);
    const hasFailed = same.some(({ failedMs }) => failedMs > sentMs);
    if (key !== "" && (failing || hasFailed))
      failures.set(key, failing?.reason || "the last attempt before the restart failed");
  }
  const sent = new Map<string, number>();
  for (const { id, sentMs, source } of states) {
    const contact = source === "configuration" ? undefined : contactOf(id);
    const key = contact && contactMethodId(contact.who, contact.way);
    if (key) sent.set(key, Math.max(sentMs, sent.get(key) ?? 0));
  }
  // A contact method has a handler in each rota. These also have the requests that hang.
  const issues = new Map<string, string>();
  for (const { id, reason, topic } of [...delivery.stuckHandlers(), ...unconfigured]) {
    const contact = topic === PEOPLE_TOPIC ? undefined : contactOf(id);
    issues.set(keyOf(topic, id), reason);
    if (contact) issues.set(keyOf(PEOPLE_TOPIC, contactMethodId(contact.who, contact.way)), reason);
  }
  const errorOf: Senders["errorOf"] = (topic, id, given) => {
    const sender = given ?? delivery.sender(isOfRoute(id) ? RULES_TOPIC : topic, id);
    return issues.get(keyOf(topic, id)) ?? sender?.error ?? failures.get(sender?.receiverKey ?? "");
  };
  const ofMethods = new Map<string, string | undefined>();
  return {
    errorOf,
    errorOfMethod: (person, index) =>
      ofMethods.getOrInsertComputed(contactMethodId(person.id, index), (handler) => {
        const method = person.ways[index];
        const hasFailed = oncall.tests.failedMs(person, index) > (sent.get(handler) ?? 0);
        const error = (method && oncall.whyUnusable(method)) ?? errorOf(PEOPLE_TOPIC, handler);
        return error ?? (hasFailed ? "its last test failed" : undefined);
      }),
    lastPageMs: (person, index) => sent.get(contactMethodId(person, index)) ?? 0,
  };
}
