/**
 * Self-monitoring: raises health alerts on the topic `kapacitor`, which takes handlers like any
 * other topic.
 *
 * This file collects issues and publishes events. `health-reporter.ts` ensures that only one member
 * publishes them.
 */

import type { EventState, RaisedEvent } from "#alert/event.ts";
import { healthEvent } from "#alert/health-alerts.ts";
import { INFO, type Level, OK, WARNING } from "#alert/level.ts";
import { isListedOnly, LISTED_ONLY_TAG } from "#alert/listed-only.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import type { DeliveryReports } from "#delivery/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { timeToNanos } from "#lib/time.ts";
import { Debouncer } from "./debounce.ts";
import { type HandlerSubject, topicHandlerSubject } from "./handler-subject.ts";
import type { FiringIssue, HealthChange } from "./health-aggregator.ts";
import type { FoundIssue, HealthIssue } from "./health-issue.ts";
import { ISSUES_MAX, issueId, issueKindOf, issueText } from "./health-issue.ts";
import type { HealthSource } from "./health-reporter.ts";
import { InheritedIssues, type InheritedIssuesDeps } from "./inherited-issues.ts";

export interface SelfMonitoringSettings {
  /** A notification that is pending for longer than this is a health issue, in ms. */
  readonly lateMs: number;
  /** How long a debounced issue must persist before it is reported, in ms. */
  readonly lastingMs: number;
  /** `[alert] notify-all-health-alerts`. */
  readonly notifiesAll: boolean;
  /** `[alert] report-unreached`. */
  readonly reportsUnreached: boolean;
  /** `[alert] report-lost-input`. */
  readonly reportsLostInput?: boolean;
}

/** The part of the alert core that is watched and used. */
export interface WatchedAlerts {
  readonly reports: Pick<DeliveryReports, "handlerIssues">;
  events(topic: string, minLevel: Level): readonly EventState[] | undefined;
  event(topic: string, id: string): EventState | undefined;
  publish(event: RaisedEvent, scope: "cluster"): void;
}

export interface SelfMonitoringDeps {
  readonly clock: Clock;
  readonly alerts: WatchedAlerts;
  readonly settings: SelfMonitoringSettings;
  readonly subjectOf?: HandlerSubject;
  /** Checks whose issues are reported only after they have persisted for `lastingMs`. */
  readonly lasting: readonly HealthCheck[];
  /** Checks whose issues are reported immediately. */
  readonly immediate: readonly HealthCheck[];
  /**
   * Like `lasting`, but the alerts are sent only with `notifiesAll`. A new check belongs here, so
   * that an upgrade pages nobody about an old condition.
   */
  readonly optIn: readonly HealthCheck[];
  /** Like `optIn`, for `reportsUnreached`. */
  readonly unreached: readonly HealthCheck[];
  /** Like `optIn`, for `reportsLostInput`. */
  readonly lostInput?: readonly HealthCheck[];
  readonly restarts: Omit<InheritedIssuesDeps, "isResolved">;
  /** False while a member runs a release that would send an alert that is only listed. */
  canListOnly(): boolean;
}

type HealthCheck = (nowMs: number) => Iterable<FoundIssue>;

/** Declares how long after a restart a check finds its issues again, whether or not data arrives. */
export function redetectsIn(redetectMs: number, check: HealthCheck): HealthCheck {
  return (nowMs) => [...check(nowMs)].map((issue) => ({ redetectMs, ...issue }));
}

export class SelfMonitoring implements HealthSource {
  readonly #deps: SelfMonitoringDeps;
  readonly #debouncer = new Debouncer();
  readonly #inherited: InheritedIssues;

  constructor(deps: SelfMonitoringDeps) {
    this.#deps = deps;
    const isResolved = (id: string): boolean => deps.alerts.event(HEALTH_TOPIC, id)?.level === OK;
    this.#inherited = new InheritedIssues({ ...deps.restarts, isResolved }, deps.clock.monoMs());
  }

  check(): readonly HealthIssue[] {
    const { clock, settings, lasting, immediate, optIn, unreached, lostInput = [] } = this.#deps;
    const nowMs = clock.monoMs();
    const some = [
      ...this.#handlers(),
      ...lasting.flatMap((source) => [...source(nowMs)]),
      ...this.#listedUnless(settings.notifiesAll, optIn, nowMs),
      ...this.#listedUnless(settings.reportsUnreached, unreached, nowMs),
      ...this.#listedUnless(settings.reportsLostInput === true, lostInput, nowMs),
    ];
    const ids = some.map(issueId);
    const long = this.#debouncer.of(ids, settings.lastingMs, nowMs, (id) =>
      this.#inherited.has(id),
    );
    const found = [
      ...some.filter((issue) => long.has(issueId(issue))),
      ...immediate.flatMap((source) => [...source(nowMs)]),
    ];
    return this.#inherited.addTo(found.slice(0, ISSUES_MAX), nowMs);
  }

  raised(): readonly FiringIssue[] {
    const events = this.#deps.alerts.events(HEALTH_TOPIC, INFO) ?? [];
    const nowMs = this.#deps.clock.now().ms;
    return events
      .filter((event) => issueKindOf(event) !== undefined)
      .map(({ id, level, tags, time }) => ({
        id,
        level,
        member: tags?.["member"],
        ageMs: nowMs - time.ms,
      }));
  }

  raise({ id, level, issue }: HealthChange): void {
    const { alerts, clock } = this.#deps;
    const before = alerts.event(HEALTH_TOPIC, id);
    const time = clock.now();
    const message = issue ? issueText(issue) : `Over: ${before?.message ?? id}`;
    const kind = issue?.kind ?? before?.tags?.["kind"] ?? "";
    const member = issue?.member ?? before?.tags?.["member"];
    const isListed = issue === undefined ? isListedOnly(before?.tags) : issue.isListedOnly;
    const lasted =
      before === undefined || before.level === OK
        ? 0n
        : timeToNanos(time.ms, time.ns) - timeToNanos(before.time.ms, before.time.ns);
    const tags = {
      kind,
      ...(member === undefined ? {} : { member }),
      ...(isListed ? { [LISTED_ONLY_TAG]: "true" } : {}),
    };
    alerts.publish(
      healthEvent(
        { id, time, level, message, tags, duration: Number(lasted) },
        `<p>${Bun.escapeHTML(message)}</p>`,
      ),
      "cluster",
    );
  }

  /** A listed alert has the level INFO, so setting the key changes its level, which sends it. */
  #listedUnless(
    isSent: boolean,
    checks: readonly HealthCheck[],
    nowMs: number,
  ): readonly FoundIssue[] {
    const issues = checks.flatMap((source) => [...source(nowMs)]);
    if (isSent || issues.length === 0) return issues;
    if (!this.#deps.canListOnly()) return [];
    return issues.map((one) => ({ ...one, level: INFO, isListedOnly: true }));
  }

  *#handlers(): Generator<FoundIssue> {
    const { alerts, clock, settings, subjectOf = topicHandlerSubject } = this.#deps;
    const seenMs = clock.now().ms;
    for (const { topic, id, reason, waitedMs } of alerts.reports.handlerIssues(settings.lateMs)) {
      const why =
        reason === ""
          ? `has had a notification pending for ${Math.floor(waitedMs / 60_000)} minutes`
          : `cannot send alerts: ${reason}`;
      const message = `${subjectOf({ topic, id })} ${why}`;
      const recovery = { by: "send", owner: topic, part: id } as const;
      yield { kind: "handler", name: `${topic}:${id}`, level: WARNING, message, recovery, seenMs };
    }
  }
}
