/**
 * Self-monitoring: raises health alerts on the topic `kapacitor`, which takes handlers like any
 * other topic.
 *
 * This file collects issues and publishes events. `health-reporter.ts` ensures that only one member
 * publishes them.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { INFO, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import type { DeliveryReports } from "#alert/ports.ts";
import { TROUBLE_TOPIC } from "#alert/topic-table.ts";
import type { Clock } from "#lib/clock.ts";
import { timeToNanos } from "#lib/time.ts";
import { Lasting } from "./debounce.ts";
import type { BoardChange, RaisedTrouble } from "./health-aggregator.ts";
import type { Trouble } from "./health-issue.ts";
import { TROUBLE_KINDS, troubleId } from "./health-issue.ts";
import type { TroubleWatch } from "./health-reporter.ts";

export interface SelfAlertSettings {
  /** A notification that is pending for longer than this is a health issue, in ms. */
  readonly lateMs: number;
  /** How long a debounced issue must persist before it is reported, in ms. */
  readonly lastingMs: number;
}

/** The part of the alert core that is watched and used. */
export interface WatchedAlerts {
  readonly reports: Pick<DeliveryReports, "handlerTroubles">;
  events(topic: string, minLevel: Level): readonly EventState[] | undefined;
  event(topic: string, id: string): EventState | undefined;
  publish(event: AlertEvent, scope: "cluster"): void;
}

export interface SelfAlertParts {
  readonly clock: Clock;
  readonly alerts: WatchedAlerts;
  readonly settings: SelfAlertSettings;
  /** Checks whose issues are reported only after they have persisted for `lastingMs`. */
  readonly lasting: readonly ((nowMs: number) => Iterable<Trouble>)[];
  /** Checks whose issues are reported immediately. */
  readonly immediate: readonly ((nowMs: number) => Iterable<Trouble>)[];
}

export class SelfAlerts implements TroubleWatch {
  readonly #parts: SelfAlertParts;
  readonly #lasting = new Lasting();

  constructor(parts: SelfAlertParts) {
    this.#parts = parts;
  }

  look(): readonly Trouble[] {
    const { clock, settings, lasting, immediate } = this.#parts;
    const nowMs = clock.monoMs();
    const some = [...this.#handlers(), ...lasting.flatMap((source) => [...source(nowMs)])];
    const long = this.#lasting.of(some.map(troubleId), settings.lastingMs, nowMs);
    return [
      ...some.filter((trouble) => long.has(troubleId(trouble))),
      ...immediate.flatMap((source) => [...source(nowMs)]),
    ];
  }

  raised(): readonly RaisedTrouble[] {
    const events = this.#parts.alerts.events(TROUBLE_TOPIC, INFO) ?? [];
    return events
      .filter(({ id, tags }) => TROUBLE_KINDS.includes(tags?.["kind"] ?? "") && id.includes(":"))
      .map(({ id, level, tags }) => ({ id, level, member: tags?.["member"] }));
  }

  raise({ id, level, trouble }: BoardChange): void {
    const { alerts, clock } = this.#parts;
    const before = alerts.event(TROUBLE_TOPIC, id);
    const time = clock.now();
    const message = trouble?.message ?? `Over: ${before?.message ?? id}`;
    const kind = trouble?.kind ?? before?.tags?.["kind"] ?? "";
    const member = trouble?.member ?? before?.tags?.["member"];
    const lasted =
      before === undefined || before.level === OK
        ? 0n
        : timeToNanos(time.ms, time.ns) - timeToNanos(before.time.ms, before.time.ns);
    alerts.publish(
      {
        topic: TROUBLE_TOPIC,
        id,
        time,
        level,
        message,
        details: `<p>${Bun.escapeHTML(message)}</p>`,
        duration: Number(lasted),
        name: "kapacitor",
        taskName: "kapacitor",
        category: "",
        group: "nil",
        tags: { kind, ...(member === undefined ? {} : { member }) },
        fields: { level: levelName(level) },
        recoverable: true,
        series: null,
        hops: 0,
      },
      "cluster",
    );
  }

  *#handlers(): Generator<Trouble> {
    const { alerts, settings } = this.#parts;
    for (const { topic, id, reason, waitedMs } of alerts.reports.handlerTroubles(settings.lateMs)) {
      const why =
        reason === ""
          ? `has not sent an alert that has waited for ${Math.floor(waitedMs / 60_000)} minutes`
          : `cannot send alerts: ${reason}`;
      const message = `The handler ${id} of the topic ${topic} ${why}`;
      yield { kind: "handler", name: `${topic}:${id}`, level: WARNING, message };
    }
  }
}
