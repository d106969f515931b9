/**
 * Finds the handlers that want an event: asks the stages of `deliver.ts` for each handler of its topic, and gives the event to
 * those inside the process.
 */

import { type AlertEvent, wordlessFields } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { type Level, OK } from "#alert/level.ts";
import { MATCHES_ALL } from "#alert/match.ts";
import type { Silences } from "#alert/silences/silence.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Trace } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import type { ActiveHandler } from "./active-handler.ts";
import { type Candidate, decide, type StopReason } from "./deliver.ts";
import type { Steps, StepVerdict } from "./escalation/escalator.ts";
import type { HandlerRegistry } from "./handler-registry.ts";
import { BEHIND } from "./in-flight.ts";
import type { OwedDelivery } from "./retry/retry-service.ts";

export interface WantedHost {
  readonly clock: Clock;
  readonly trace: Trace;
  readonly topics: TopicTable;
  readonly silences: Silences;
  readonly attachments: HandlerRegistry;
  readonly owed: OwedDelivery;
  readonly steps: Steps;
  /** The reason why a handler with `after` or `repeat` does not send an event now. */
  whyNot(verdict: StepVerdict, event: AlertEvent): string;
  /** Gives an event to a handler that runs on every owner. */
  sendInside(handler: ActiveHandler, delivery: Delivery): void;
}

export class Wanted {
  readonly #host: WantedHost;

  constructor(host: WantedHost) {
    this.#host = host;
  }

  /**
   * The IDs of the handlers outside the process that are to send the event. `only`: the others are not asked; see
   * `EventReceiver`.
   */
  by(event: AlertEvent, previousLevel: Level, only?: readonly string[]): readonly string[] {
    const { attachments, clock, silences, topics } = this.#host;
    const wanted: string[] = [];
    const inside: ActiveHandler[] = [];
    const now = clock.now();
    this.#traceWordless(event, now);
    let silence: { readonly id: string | undefined } | undefined;
    const silencedBy = (): string | undefined => {
      silence ??= { id: silences.covering(event, now) };
      return silence.id;
    };
    for (const handler of attachments.of(event.topic)) {
      const { match } = handler;
      // An event that the handler is owed would count as under way.
      if (handler.external && only?.includes(handler.identity.id) === false) continue;
      const wants = this.#wants(handler, { event, previousLevel, match, silencedBy }, now);
      if (wants === "no") continue;
      if (handler.external) {
        const { groups, identity } = handler;
        const { id } = identity;
        wanted.push(id);
        const known =
          groups === undefined
            ? previousLevel
            : this.#host.owed.levelBefore(event, id, previousLevel);
        const isNewest = topics.isNewest(event);
        handler.wants({ event, previousLevel: known }, isNewest);
        if (wants === "with others" && isNewest) groups?.known.unwanted(event);
      } else inside.push(handler);
    }
    for (const handler of inside) {
      const { owedTo: _, ...plain } = event;
      const given = event.owedTo === undefined ? event : plain;
      this.#host.sendInside(handler, { event: given, previousLevel });
    }
    return wanted;
  }

  /**
   * `with others`: the handler does not want the event, and an earlier one of its ID waits in its group. Both end together, so
   * that a restart does not send what was overtaken.
   */
  #wants(handler: ActiveHandler, candidate: Candidate, now: Time): "yes" | "no" | "with others" {
    const { event, previousLevel } = candidate;
    const { id } = handler.identity;
    if (event.owedTo !== undefined && event.owedTo !== id) return "no";
    const { owed, steps, topics } = this.#host;
    const { groups } = handler;
    owed.asked(event, id);
    // An event that waits in a group is news as long as nobody was notified.
    const known = groups?.known.levelOf(event) ?? owed.levelBefore(event, id, previousLevel);
    const asked = event.level === OK && steps.hasAnswered(event, id);
    const match = asked ? MATCHES_ALL : candidate.match;
    const stop = this.#stopOf(handler, { ...candidate, match, previousLevel: known }, now);
    if (!this.#isItsTime(handler, event, stop, now)) return "no";
    const goes = owed.decided(event, handler, { stop, previousLevel });
    if (stop === "matchFalse") {
      if (groups?.known.isWaiting(event) === true) return "with others";
      if (topics.isNewest(event)) groups?.known.unwanted(event);
    }
    if (stop === undefined && !goes) {
      const step = { stage: "order", handler: id, verdict: "passed", at: now } as const;
      const reason = handler.keepsAll ? BEHIND : "waits until the receiver can be reached again";
      this.#host.trace.step(event, { ...step, reason });
    }
    return goes ? "yes" : "no";
  }

  /** Does the handler send the event now? One with steps notifies of an alert while nobody has it, and not of each event. */
  #isItsTime(
    handler: ActiveHandler,
    event: AlertEvent,
    stop: StopReason | undefined,
    at: Time,
  ): boolean {
    const { identity } = handler;
    const { owed, steps, trace } = this.#host;
    const isWanted = stop === undefined || stop === "silenced";
    if (!isWanted || (handler.escalation === undefined && steps.isNone)) return true;
    if (event.owedTo !== undefined) {
      steps.begun(event, identity.id);
      return true;
    }
    const verdict = steps.took(event, handler, stop === "silenced");
    // An owed event makes way for a newer one.
    if (owed.isOwed(event, identity.id)) return true;
    // A handler with steps notifies when the silence is over; another one is owed the event.
    if (verdict === "now") {
      return stop === undefined || event.level === OK || handler.escalation === undefined;
    }
    const reason = this.#host.whyNot(verdict, event);
    const isLater = verdict === "later";
    const step = { stage: "answer", handler: identity.id, reason, at } as const;
    trace.step(event, { ...step, verdict: isLater ? "passed" : "stopped" });
    return false;
  }

  /** The reason why a stage stops the event for the handler; `undefined` when all let it pass. */
  #stopOf(handler: ActiveHandler, candidate: Candidate, now: Time): StopReason | undefined {
    const { attachments, trace } = this.#host;
    const { event } = candidate;
    // An owed event passed the stages when it was let go.
    const stop = event.owedTo === undefined ? decide(candidate) : undefined;
    const { id } = handler.identity;
    if (stop === undefined) {
      const reason = event.owedTo === undefined ? "wanted" : "owed, sent late";
      trace.step(event, { stage: "own", handler: id, verdict: "passed", reason, at: now });
      return undefined;
    }
    handler.stopped[stop.reason]++;
    if (stop.reason === "matchError") {
      const log = attachments.log(handler.identity);
      log.error("failed to evaluate match expression", { event: event.id, err: stop.detail });
    }
    const { stage, detail } = stop;
    trace.step(event, { stage, handler: id, verdict: "stopped", reason: detail, at: now });
    return stop.reason;
  }

  #traceWordless(event: AlertEvent, at: Time): void {
    const fields = wordlessFields(event.fields);
    if (fields === undefined) return;
    const values = Object.entries(fields).map(
      ([name, value]) => `${JSON.stringify(name)} is ${value}`,
    );
    const reason = `sent with null for values that JSON cannot hold: ${values.join(", ")}`;
    const step = { stage: "send", handler: "", verdict: "passed", reason, at } as const;
    this.#host.trace.step(event, step);
  }
}
