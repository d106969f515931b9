/**
 * Self-monitoring: raises health alerts on the topic `kapacitor`, which takes handlers like any
 * other topic.
 *
 * This file collects issues and publishes events. `health-reporter.ts` ensures that only one member
 * publishes them.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { INFO, type Level, levelName, OK, WARNING } from "#alert/level.ts";
import { isListedOnly, LISTED_ONLY_TAG } from "#alert/listed-only.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { DeliveryReports } from "#delivery/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { timeToNanos } from "#lib/time.ts";
import { Debouncer } from "./debounce.ts";
import type { FiringIssue, HealthChange } from "./health-aggregator.ts";
import type { HealthIssue } from "./health-issue.ts";
import { issueId, issueKindOf } from "./health-issue.ts";
import type { HealthSource } from "./health-reporter.ts";

export interface SelfMonitoringSettings {
  /** A notification that is pending for longer than this is a health issue, in ms. */
  readonly lateMs: number;
  /** How long a debounced issue must persist before it is reported, in ms. */
  readonly lastingMs: number;
  /** `[alert] notify-all-health-alerts`. */
  readonly notifiesAll: boolean;
}

/** The part of the alert core that is watched and used. */
export interface WatchedAlerts {
  readonly reports: Pick<DeliveryReports, "handlerIssues">;
  events(topic: string, minLevel: Level): readonly EventState[] | undefined;
  event(topic: string, id: string): EventState | undefined;
  publish(event: AlertEvent, scope: "cluster"): void;
}

export interface SelfMonitoringDeps {
  readonly clock: Clock;
  readonly alerts: WatchedAlerts;
  readonly settings: SelfMonitoringSettings;
  /** Checks whose issues are reported only after they have persisted for `lastingMs`. */
  readonly lasting: readonly HealthCheck[];
  /** Checks whose issues are reported immediately. */
  readonly immediate: readonly HealthCheck[];
  /**
   * Like `lasting`, but the alerts are sent only with `notifiesAll`. A new check belongs here, so
   * that an upgrade pages nobody about an old condition.
   */
  readonly optIn: readonly HealthCheck[];
  /** False while a member runs a release that would send an alert that is only listed. */
  canListOnly(): boolean;
}

type HealthCheck = (nowMs: number) => Iterable<HealthIssue>;

export class SelfMonitoring implements HealthSource {
  readonly #deps: SelfMonitoringDeps;
  readonly #debouncer = new Debouncer();

  constructor(deps: SelfMonitoringDeps) {
    this.#deps = deps;
  }

  check(): readonly HealthIssue[] {
    const { clock, settings, lasting, immediate } = this.#deps;
    const nowMs = clock.monoMs();
    const some = [
      ...this.#handlers(),
      ...lasting.flatMap((source) => [...source(nowMs)]),
      ...this.#optInIssues(nowMs),
    ];
    const long = this.#debouncer.of(some.map(issueId), settings.lastingMs, nowMs);
    return [
      ...some.filter((issue) => long.has(issueId(issue))),
      ...immediate.flatMap((source) => [...source(nowMs)]),
    ];
  }

  raised(): readonly FiringIssue[] {
    const events = this.#deps.alerts.events(HEALTH_TOPIC, INFO) ?? [];
    return events
      .filter((event) => issueKindOf(event) !== undefined)
      .map(({ id, level, tags }) => ({ id, level, member: tags?.["member"] }));
  }

  raise({ id, level, issue }: HealthChange): void {
    const { alerts, clock } = this.#deps;
    const before = alerts.event(HEALTH_TOPIC, id);
    const time = clock.now();
    const message = issue?.message ?? `Over: ${before?.message ?? id}`;
    const kind = issue?.kind ?? before?.tags?.["kind"] ?? "";
    const member = issue?.member ?? before?.tags?.["member"];
    const isListed = issue === undefined ? isListedOnly(before?.tags) : issue.isListedOnly;
    const lasted =
      before === undefined || before.level === OK
        ? 0n
        : timeToNanos(time.ms, time.ns) - timeToNanos(before.time.ms, before.time.ns);
    alerts.publish(
      {
        topic: HEALTH_TOPIC,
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
        tags: {
          kind,
          ...(member === undefined ? {} : { member }),
          ...(isListed ? { [LISTED_ONLY_TAG]: "true" } : {}),
        },
        fields: { level: levelName(level) },
        recoverable: true,
        series: null,
        hops: 0,
      },
      "cluster",
    );
  }

  /** A listed alert has the level INFO, so setting the key changes its level, which sends it. */
  #optInIssues(nowMs: number): readonly HealthIssue[] {
    const { canListOnly, optIn, settings } = this.#deps;
    const issues = optIn.flatMap((source) => [...source(nowMs)]);
    if (settings.notifiesAll || issues.length === 0) return issues;
    return canListOnly() ? issues.map((one) => ({ ...one, level: INFO, isListedOnly: true })) : [];
  }

  *#handlers(): Generator<HealthIssue> {
    const { alerts, settings } = this.#deps;
    for (const { topic, id, reason, waitedMs } of alerts.reports.handlerIssues(settings.lateMs)) {
      const why =
        reason === ""
          ? `has had a notification pending for ${Math.floor(waitedMs / 60_000)} minutes`
          : `cannot send alerts: ${reason}`;
      const message = `The handler ${id} of the topic ${topic} ${why}`;
      yield { kind: "handler", name: `${topic}:${id}`, level: WARNING, message };
    }
  }
}
