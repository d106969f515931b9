/**
 * Keeps a page with the address that got it. The handler of a contact method is named by its
 * position, so an edit of a person, rota, route or handler can give its ID to another address.
 *
 * A handler that goes away leaves its open alerts with a former receiver, which sends each recovery
 * when the alert resolves. A handler that reaches no other address takes them back. Every member
 * does this with its own records.
 *
 * This implements the rule "Edits and restarts cost nothing" of `docs/paging.md` for people.
 */

import { BEFORE_ALL, eventOf } from "#alert/events/event.ts";
import { isLater } from "#alert/events/incident.ts";
import { OK } from "#alert/level.ts";
import type { DeliveryContext } from "../../context.ts";
import type { HandlerLog } from "../../log/handler-log.ts";
import { type LogRecord, MOVED } from "../../log/record.ts";
import type { ActiveHandler } from "../../receivers/active-handler.ts";
import type { Reconciler } from "../reconciler.ts";
import type { FormerReceivers } from "./former-receivers.ts";
import type { StrandedIncidents } from "./stranded-incidents.ts";

interface Deps {
  readonly formers: FormerReceivers;
  readonly reconciler: Reconciler;
  readonly stranded: StrandedIncidents;
}

export class ChangedContacts {
  readonly #context: DeliveryContext;
  readonly #deps: Deps;

  constructor(context: DeliveryContext, deps: Deps) {
    this.#context = context;
    this.#deps = deps;
  }

  /** Moves a contact method's open alerts to its former receiver. Ignores the logs of other handlers. */
  release(log: HandlerLog): void {
    const { definition, topic } = log;
    if (definition?.person === undefined) return;
    // A member that was down can learn of the new address's page before the edit.
    const isOwn = ({ sent }: LogRecord): boolean =>
      sent === undefined ||
      sent.level === OK ||
      [definition.key, MOVED, ""].includes(sent.receiver);
    const open = [...log.records.values()].filter(({ displaced, isOpen }) => isOpen || displaced);
    const former = open.length === 0 ? undefined : this.#deps.formers.open(topic, definition);
    if (former === undefined) return;
    this.#deps.stranded.released(log);
    for (const record of open) {
      const page = record.displaced?.find(({ receiver }) => receiver === definition.key);
      const state = this.#context.topics.event(topic, record.id);
      if (record.isOpen && isOwn(record)) this.move(record, former.handler);
      else if (page && state) this.#deps.formers.resolve(former, eventOf(topic, state), page.atMs);
    }
  }

  /** Call when a person's handler is attached, before its definition is stored. */
  claim(handler: ActiveHandler, person: string): void {
    const { records, topics } = this.#context;
    const { log, receiverKey } = handler;
    if (log.definition?.key !== receiverKey) this.release(log);
    if (!this.#context.formers.has(log.topic)) return;
    for (const other of [...records.of(log.topic)]) {
      const { definition, isFormer, topic } = other;
      if (!isFormer || definition?.person === undefined) continue;
      const former = this.#deps.formers.open(topic, definition);
      const isSameAddress = ({ id }: LogRecord): boolean => {
        if (definition.key === receiverKey) return true;
        const state = topics.event(topic, id);
        if (state === undefined || definition.person !== person) return false;
        return former?.hasReachedAllOf(handler, eventOf(topic, state)) === true;
      };
      for (const record of other.records.values()) {
        if (record.isUnsure && isSameAddress(record)) this.move(record, handler);
      }
    }
  }

  /** Moves what a receiver knows of an alert. See `LogRecord` for `groupId`. */
  move(from: LogRecord, { log }: ActiveHandler, groupId?: string): void {
    const { records } = this.#context;
    const to = records.openRecord(log, from.id, from.decided.level);
    const { sent } = from;
    if (sent !== undefined && sent.level !== OK) {
      // The newer key keeps an earlier completion of this handler ID from replacing the entry.
      const known = to.sent?.key ?? BEFORE_ALL;
      to.accept({ ...sent, key: isLater(known, sent.key) ? known : sent.key, receiver: MOVED });
    }
    to.groupId = groupId;
    to.ownRequest = from.ownRequest;
    from.ownRequest = undefined;
    to.isDeleted = from.isDeleted;
    to.isUnsure = log.isFormer || to.sentLevel === OK;
    from.sent = sent && { ...sent, receiver: MOVED };
    from.forgetSent();
    for (const record of [from, to]) {
      records.save(record, "now");
      this.#deps.reconciler.wake(record);
    }
  }
}
