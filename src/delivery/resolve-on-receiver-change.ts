/**
 * Receivers that get nothing more of an open alert, because their handler notifies another one now. They get its end, and then
 * the new receiver gets the alert, in this order: both may keep the same incident.
 *
 * The end goes to the receiver alone, past the topic, where the alert goes on. One member does this, once.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import type { CheckedHandler } from "#alert/handler-kinds.ts";
import { INFO, type Level, OK } from "#alert/level.ts";
import {
  FAREWELL_AT_ONCE,
  FAREWELL_NAMED_MAX,
  FORMER_RECEIVER_RETRY_MS,
  FORMER_RECEIVER_WAIT_MS,
} from "#alert/limits.ts";
import type { Outcome } from "#alert/outcome.ts";
import type { Ownership } from "#alert/ports.ts";
import type { Silences } from "#alert/silences/silence.ts";
import { SET_ASIDE } from "#alert/silences/silence.ts";
import { recoveryOf } from "#alert/synthetic-recovery.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { STAMPS_PER_MS } from "#lib/hybrid-clock.ts";
import type { Log } from "#lib/log.ts";
import { NS_PER_MS, type Time } from "#lib/time.ts";
import type { ActiveHandler } from "./active-handler.ts";
import { eventOf } from "./escalation/escalator.ts";
import type { Former, HandlerRegistry } from "./handler-registry.ts";
import type { Placed } from "./inline-handler-ids.ts";
import { notificationOf } from "./notification.ts";

export interface FormerReceiversHost {
  readonly clock: Clock;
  readonly log: Log;
  readonly attachments: Pick<HandlerRegistry, "find" | "of" | "openAlone">;
  readonly topics: Pick<TopicTable, "event" | "events">;
  readonly silences: Pick<Silences, "covering">;
  /** Does somebody have the alert? */
  isTaken(topic: string, id: string): boolean;
  /** Has the handler notified of an alert that is open? */
  hasHeard(topic: string, id: string, handlerId: string): boolean;
  /** Does something of the alert wait for the handler? It goes to the new receiver. */
  isOwed(event: AlertEvent, handlerId: string): boolean;
  /** The handler is owed an event from now on. */
  missed(event: AlertEvent, handlerId: string): void;
  ownership(): Pick<Ownership, "isFirst" | "isOwner" | "resend"> | undefined;
}

/** A change of a handler. */
export interface Replaced {
  readonly former: Former;
  /** The ID of the handler in its place; `undefined`: there is none. */
  readonly successor: string | undefined;
  /** Alerts that the handler notified of before the change, as its topic knows them now. */
  readonly heard: readonly EventState[];
  /** A sentence for the details of their ends. */
  readonly why: string;
}

export class FormerReceivers {
  readonly #host: FormerReceiversHost;

  constructor(host: FormerReceiversHost) {
    this.#host = host;
  }

  /** The handler as it is now, for `replaced`; `undefined`: there is none that can run here. */
  of(topic: string, id: string): Former | undefined {
    const { identity, checked } = this.#host.attachments.find(topic, id) ?? {};
    return identity === undefined || checked === undefined ? undefined : { identity, checked };
  }

  /** Resolves when receivers that are left have the ends, or have not accepted them for a while, and their successors know. */
  async replaced({ former, successor, heard, why }: Replaced): Promise<void> {
    const { attachments, clock, log, silences } = this.#host;
    const { topic, id } = former.identity;
    if (heard.length === 0 || !former.checked.kind.external) return;
    const others = attachments.of(topic).filter(({ identity }) => identity.id !== successor);
    const now = attachments.find(topic, successor ?? "");
    const like = attachments.openAlone(withKeysOf(now, former));
    const handler = attachments.openAlone(former);
    const accepted = { at: clock.monoMs() };
    const missed: string[] = [];
    const tell = async (state: EventState): Promise<void> => {
      const standing = eventOf(topic, state);
      if (silences.covering(standing, clock.now()) === SET_ASIDE) return;
      if (now !== undefined && isReached(like, [now], standing)) return;
      const isOver = state.level === OK;
      const end = isOver ? standing : recoveryOf(topic, state, { at: clock.now(), why });
      const knows = state.noRecoveries === true || isReached(like, others, standing);
      if (!knows && !(await this.#end(handler, end, standing, accepted))) missed.push(state.id);
      if (now !== undefined && !isOver && !isReached(now, others, standing)) {
        this.#begin(now, state);
      }
    };
    const work: Promise<void>[] = [];
    for (const state of heard) {
      work.push(tell(state));
      // The pause lets other work run in between.
      if (work.length % FAREWELL_AT_ONCE === 0) await this.#pause(0);
    }
    await Promise.all(work);
    await Promise.allSettled([like.close(), handler.close()]);
    if (missed.length === 0) return;
    const events = missed.slice(0, FAREWELL_NAMED_MAX);
    const what =
      "a receiver may show alerts for ever: its handler was changed, and it did not accept their end";
    log.warn(what, { topic, handler: id, events, count: missed.length });
  }

  /** The same for handlers of a script, each with the ID of the one in its place. One of the members that run the task acts. */
  async replacedInline(
    topic: string,
    handlers: ReadonlyMap<Placed, string | undefined>,
  ): Promise<void> {
    const { attachments, hasHeard, ownership, topics } = this.#host;
    const open = topics.events(topic, INFO) ?? [];
    if (open.length === 0) return;
    const why = "The script of this alert does not notify this receiver any more.";
    const replaced = [...handlers].flatMap(([{ identity, checked }, successor]) => {
      if (identity === undefined || checked === undefined) return [];
      const now = attachments.find(topic, successor ?? "")?.checked;
      const isSame = now?.kind === checked.kind && areEqual(now.options, checked.options);
      if (isSame) return [];
      // A member that does not send for the topic does not know which alerts were sent: it takes all for sent.
      const isTold = checked.escalation === undefined && ownership()?.isOwner(topic) === false;
      const heard = open.filter(({ id }) => isTold || hasHeard(topic, id, identity.id));
      return heard.length === 0 ? [] : [{ former: { identity, checked }, successor, heard, why }];
    });
    if (replaced.length === 0 || (await ownership()?.isFirst?.(topic)) === false) return;
    await Promise.all(replaced.map((one) => this.replaced(one)));
  }

  /** True when the receiver has it. `accepted`: when it last took an end, or could have begun to. */
  async #end(
    handler: ActiveHandler,
    event: AlertEvent,
    standing: AlertEvent,
    accepted: { at: number },
  ): Promise<boolean> {
    const { clock } = this.#host;
    const previousLevel: Level = standing.level === OK ? INFO : standing.level;
    const delivery = { event, previousLevel, ...(standing === event ? {} : { standing }) };
    const leftMs = (): number => accepted.at + FORMER_RECEIVER_WAIT_MS - clock.monoMs();
    while (leftMs() > 0) {
      const outcome = await new Promise<Outcome | undefined>((done) => {
        let cancelLook: Cancel = () => {};
        const notification = notificationOf(delivery, (ended) => {
          cancelLook();
          done(ended);
        });
        // An end that is sent later could close the incident of the new receiver.
        const look = (): void => {
          if (leftMs() > 0) {
            cancelLook = clock.after(leftMs(), look);
            return;
          }
          handler.cancel(notification);
          done(undefined);
        };
        look();
        handler.enqueue(notification, "alone");
      });
      if (outcome?.kind === "sent") accepted.at = clock.monoMs();
      if (outcome?.kind !== "retry") return outcome?.kind === "sent";
      await this.#pause(FORMER_RECEIVER_RETRY_MS);
    }
    return false;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#host.clock.after(ms, resolve));
  }

  /** Makes the new handler notify of an alert that goes on. */
  #begin(handler: ActiveHandler, known: EventState): void {
    const { clock, isOwed, isTaken, missed, ownership, silences, topics } = this.#host;
    const { topic, id } = handler.identity;
    const state = topics.event(topic, known.id) ?? known;
    const event = eventOf(topic, state);
    if (state.level === OK || handler.match(event, OK).kind !== "matches") return;
    if (isOwed(event, id)) return;
    const since = laterThanTold(state, clock.now().ms);
    if (handler.escalation !== undefined && isTaken(topic, state.id)) return;
    if (silences.covering(event, clock.now()) === undefined) {
      ownership()?.resend(event, id, since);
    } else {
      missed({ ...event, time: since, toldTime: event.toldTime ?? event.time }, id);
    }
  }
}

/** Options that say who asks, not who is notified: a new key is for the same receiver. */
const KEYS = ["token", "username", "password"] as const;

function withKeysOf(now: ActiveHandler | undefined, { identity, checked }: Former): Former {
  const { kind, options = {} } = now?.checked ?? {};
  if (kind !== checked.kind) return { identity, checked };
  const keys = Object.fromEntries(KEYS.map((key) => [key, options[key]]));
  return { identity, checked: { ...checked, options: { ...checked.options, ...keys } } };
}

/**
 * Do the others notify anybody whom a handler notifies of an event? A list of mail addresses of which one stays is the same receiver.
 * So are all programs and files of a kind.
 */
function isReached(
  handler: ActiveHandler,
  others: readonly ActiveHandler[],
  event: AlertEvent,
): boolean {
  const delivery = { event, previousLevel: OK };
  const namesOf = (one: ActiveHandler): readonly string[] => {
    const names = one.receivers(delivery);
    return names.length === 0 ? [one.identity.kind] : names;
  };
  const reached = new Set(others.flatMap(namesOf));
  return namesOf(handler).some((name) => reached.has(name));
}

/**
 * Later than all events of this alert that the handler has sent, and earlier than the next one of its task. A member that does
 * not own the topic knows both times only by how long ago the alert was raised; a member that is alone knows them.
 */
function laterThanTold({ time, raisedAt }: EventState, nowMs: number): Time {
  const ageMs = raisedAt === undefined ? 0 : Math.max(0, nowMs - raisedAt / STAMPS_PER_MS);
  const ns = time.ns + NS_PER_MS + Math.round((ageMs * NS_PER_MS) / 100);
  return { ms: time.ms + Math.floor(ns / NS_PER_MS), ns: ns % NS_PER_MS };
}

function areEqual(a: CheckedHandler["options"], b: CheckedHandler["options"]): boolean {
  return encodeJson(a) === encodeJson(b);
}
