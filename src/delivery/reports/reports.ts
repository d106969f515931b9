/** Reports on delivery: handlers with their counters, why events wait, and what became of an alert. */

import type { Acknowledgements } from "#alert/acks/acknowledgement.ts";
import type { SwitchedOff } from "#alert/disabled-services.ts";
import type { AlertEvent } from "#alert/event.ts";
import type { HandlerSpec } from "#alert/handler.ts";
import type { HandlerKinds } from "#alert/handler-kinds.ts";
import { type AlertStory, type HandlerEnd, storyOf } from "#alert/history/timeline.ts";
import { OK } from "#alert/level.ts";
import type {
  DeliveryReports,
  EventPosition,
  HandlerHealth,
  HandlerTrouble,
} from "#alert/ports.ts";
import type { Silences } from "#alert/silences/silence.ts";
import type { TopicTable } from "#alert/topic-table.ts";
import type { Trace, TraceEvaluation } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import { compareTime } from "#lib/time.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import type { HandlerReport } from "../active-handler.ts";
import type { Steps } from "../escalation/escalator.ts";
import type { HandlerRegistry } from "../handler-registry.ts";
import { TOLD_ELSEWHERE } from "../in-flight.ts";
import { handlerKey } from "../retry/receiver-backoff.ts";
import type { OwedDelivery } from "../retry/retry-service.ts";
import { testHandler } from "./handler-tests.ts";
import type { KindCounts } from "./kind-counts.ts";
import { countWaits, type Wait } from "./waits.ts";

/** Counters in the shape of `debug/vars`. */
export interface AlertStatistic {
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly values: Readonly<Record<string, number>>;
}

export interface ReportedParts {
  readonly clock: Clock;
  readonly kinds: HandlerKinds;
  readonly counts: KindCounts;
  readonly handlers: HandlerRegistry;
  readonly owed: OwedDelivery;
  readonly steps: Steps;
  readonly acks: Acknowledgements;
  readonly silences: Silences;
  readonly switchedOff: SwitchedOff;
  readonly topics: TopicTable;
  readonly trace: Trace;
  /** The newest event of an ID that a handler has sent, on whatever member. */
  lastTold(event: Pick<AlertEvent, "topic" | "id">, handlerId: string): EventPosition | undefined;
  /** Events that came before anybody could take them, beyond the bound. */
  earlyDropped(): number;
}

export class Reports implements DeliveryReports {
  readonly #parts: ReportedParts;

  constructor(parts: ReportedParts) {
    this.#parts = parts;
  }

  /** All attached handlers, or those of one topic, with their counters. */
  handlerReports(topic?: string): readonly HandlerReport[] {
    const handlers =
      topic === undefined ? this.#parts.handlers.all() : this.#parts.handlers.of(topic);
    const retried = this.#parts.owed.retried();
    if (retried.size === 0) return handlers.map((handler) => handler.report());
    return handlers.map((handler) => {
      const report = handler.report();
      const { topic: of, id } = handler.identity;
      return { ...report, waiting: report.waiting + (retried.get(handlerKey(of, id)) ?? 0) };
    });
  }

  waits(topic: string, id: string): readonly Wait[] {
    const queued = this.#parts.handlers.find(topic, id)?.waits() ?? [];
    const later = this.#parts.steps.waits(topic, id);
    return countWaits([...queued, ...this.#parts.owed.waits(topic, id), ...later]);
  }

  handlerHealth(): readonly HandlerHealth[] {
    const all = this.#parts.handlers.all();
    return this.handlerReports().flatMap(({ topic, id, health, waiting }, i) => {
      const { reason = "", identity } = all[i] ?? {};
      // Thousands of people have ways; only those that do not work matter.
      if (topic === PEOPLE_TOPIC && reason === "") return [];
      const twin = identity?.shownIn === undefined ? {} : { shownIn: identity.shownIn };
      return { topic, id, health, waiting, reason, ...twin };
    });
  }

  receivers(topic: string): number {
    return new Set(this.#parts.handlers.of(topic).map(({ receiver }) => receiver)).size;
  }

  *handlerTroubles(waitedMs: number): Generator<HandlerTrouble> {
    for (const { identity, reason, waitedMs: waited } of this.#parts.handlers.all()) {
      if (reason === "" && waited <= waitedMs) continue;
      yield { topic: identity.topic, id: identity.id, reason, waitedMs: waited };
    }
  }

  switchedOff(of: { readonly task: string } | { readonly spec: HandlerSpec }): readonly string[] {
    if ("task" in of) return this.#parts.switchedOff.ofTask(of.task);
    const checked = this.#parts.kinds.check(of.spec);
    return checked.ok ? this.#parts.switchedOff.of([checked.handler.kind]) : [];
  }

  flaws(spec: HandlerSpec): readonly string[] {
    const checked = this.#parts.kinds.check(spec);
    return checked.ok ? this.#parts.kinds.flaws(checked.handler) : [];
  }

  async test(topic: string, id: string): Promise<string | undefined> {
    const handler = this.#parts.handlers.find(topic, id);
    return handler && testHandler(handler, this.#parts.clock);
  }

  /** The stories of the topic's alerts that are remembered, or of one of them, by event ID. */
  stories(topic: string, only?: string): ReadonlyMap<string, AlertStory> {
    const stories = new Map<string, AlertStory>();
    if (only !== undefined) {
      const story = this.story(topic, only);
      return story === undefined ? stories : stories.set(only, story);
    }
    for (const { id } of this.#parts.topics.events(topic, OK) ?? []) {
      const story = this.story(topic, id);
      if (story !== undefined) stories.set(id, story);
    }
    return stories;
  }

  story(topic: string, id: string): AlertStory | undefined {
    const story = this.#withOthers(topic, id, storyOf(this.#parts.trace.of(topic, id)));
    const planned = this.#parts.steps.planned(topic, id);
    if (planned.length === 0) return story;
    const isTaken = this.#parts.acks.of(topic, id) !== undefined;
    const steps = isTaken ? { spared: planned } : { next: planned };
    return { ...(story ?? { changes: [], handlers: [] }), ...steps };
  }

  /** While this member was away, handlers on other members may have sent an alert that goes on. */
  #withOthers(topic: string, id: string, story: AlertStory | undefined): AlertStory | undefined {
    const { handlers, lastTold, topics } = this.#parts;
    const state = topics.event(topic, id);
    if (state === undefined || state.level === OK) return story;
    const { since } = state.incident ?? { since: state.time };
    // A handler that wants no repeat may have notified before.
    const known = (story?.handlers ?? []).filter(({ outcome }) => outcome !== "unwanted");
    const names = new Set(known.map(({ handler }) => handler));
    const ends = handlers.of(topic).flatMap(({ identity: { id: handler } }): HandlerEnd[] => {
      const told = names.has(handler) ? undefined : lastTold({ topic, id }, handler);
      if (told === undefined || told.level === OK) return [];
      if (compareTime(told.time.ms, told.time.ns, since.ms, since.ns) < 0) return [];
      return [{ handler, outcome: "told", reason: TOLD_ELSEWHERE, at: told.time }];
    });
    if (ends.length === 0) return story;
    const told = new Set(ends.map(({ handler }) => handler));
    const others = (story?.handlers ?? []).filter(({ handler }) => !told.has(handler));
    return { changes: [], ...story, handlers: [...others, ...ends] };
  }

  /** The last evaluations of an event ID, oldest first: they say why handlers sent it or not. */
  trace(topic: string, id: string): readonly TraceEvaluation[] {
    return this.#parts.trace.of(topic, id);
  }

  /** One entry per handler, and one about the whole, for `debug/vars`. */
  statistics(): readonly AlertStatistic[] {
    const { earlyEventsDropped, topicStoreFailures } = this.counters();
    const values = {
      early_events_dropped: earlyEventsDropped,
      topic_store_failures: topicStoreFailures,
      silences: this.#parts.silences.size,
      owed: this.#parts.owed.size,
      owed_given_up: this.#parts.owed.givenUp,
    };
    const whole = { name: "alert_delivery", tags: {}, values };
    const off = new Set(this.#parts.switchedOff.kinds(this.#parts.kinds.kinds()));
    const handlers = this.handlerReports().map((report) =>
      handlerStatistic(report, off.has(report.kind)),
    );
    return [whole, ...handlers, ...this.#parts.counts.all()];
  }

  counters(): { readonly earlyEventsDropped: number; readonly topicStoreFailures: number } {
    return {
      earlyEventsDropped: this.#parts.earlyDropped(),
      topicStoreFailures: this.#parts.topics.storeFailures(),
    };
  }
}

function handlerStatistic(report: HandlerReport, isOff: boolean): AlertStatistic {
  const { topic, id, kind, stopped } = report;
  const { sent, failed, retried, dropped, waiting, inFlight, slowed } = report;
  return {
    name: "alert_handlers",
    tags: { topic, handler: id, kind },
    values: {
      sent,
      failed,
      retried,
      dropped,
      waiting,
      in_flight: inFlight,
      slowed,
      // Dashboards ask for them.
      superseded: 0,
      expired: 0,
      passed_on: 0,
      stopped_match_false: stopped.matchFalse,
      stopped_match_error: stopped.matchError,
      stopped_silenced: stopped.silenced,
      broken: report.broken === "" && !isOff ? 0 : 1,
    },
  };
}
