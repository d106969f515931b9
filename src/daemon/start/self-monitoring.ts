/** Opens self-monitoring: health alerts on the topic `kapacitor`, and the heartbeat. */

import { dirname } from "node:path";
import { OK } from "#alert/level.ts";
import { HEALTH_TOPIC } from "#alert/topic-table.ts";
import { serviceEntryOf } from "#alertmanager/integration.ts";
import type { LoadStatus } from "#apply/load/load-directory.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import { byteSize } from "#config/sections/shared.ts";
import type { ExceededLimit } from "#engine/status/rule-status.ts";
import type { ClickListeners } from "#handlers/chat/click-listeners.ts";
import { noisyTasks } from "#health/alert-rates.ts";
import { inBackground } from "#health/background-check.ts";
import { chatButtonIssues } from "#health/checks/chat-buttons.ts";
import { evictionIssues, idleGroupIssues } from "#health/checks/evictions.ts";
import { exceededLimitIssues } from "#health/checks/exceeded-limits.ts";
import { failingSeriesIssues } from "#health/checks/failing-series.ts";
import { fileIssues } from "#health/checks/files.ts";
import { futurePointIssues } from "#health/checks/future-points.ts";
import { InputCheck } from "#health/checks/inputs.ts";
import { LimitCheck } from "#health/checks/limits.ts";
import { MachineCheck } from "#health/checks/machine.ts";
import { memberIssues, peerIssues } from "#health/checks/members.ts";
import { OverloadCheck } from "#health/checks/overload.ts";
import { combiningIssues, partitionIssues, splitIssues } from "#health/checks/partitions.ts";
import { omissionIssues, receiverIssues } from "#health/checks/receivers.ts";
import type { RejectedWrites } from "#health/checks/rejected-writes.ts";
import type { RotaCheckDeps } from "#health/checks/rotas.ts";
import { RotaCheck } from "#health/checks/rotas.ts";
import { silentMemberIssues } from "#health/checks/silent-member.ts";
import { skippedWorkIssues } from "#health/checks/skipped-work.ts";
import { SourceCheck } from "#health/checks/sources.ts";
import { TaskCheck } from "#health/checks/tasks.ts";
import { type HandlerSubject, handlerSubject } from "#health/handler-subject.ts";
import { ISSUES_MAX } from "#health/health-issue.ts";
import { CHECK_INTERVAL_MS } from "#health/health-reporter.ts";
import { Heartbeat, type HeartbeatDeps } from "#health/heartbeat.ts";
import { idleSubjects } from "#health/idle-subjects.ts";
import type { InputWatch } from "#health/inputs/input-watch.ts";
import { RecoveredSubjects } from "#health/recovered-subjects.ts";
import { redetectsIn, SelfMonitoring, type SelfMonitoringDeps } from "#health/self-monitoring.ts";
import { countUnreachable } from "#health/unreachable-alerts.ts";
import type { PointInputs } from "#ingest/inputs/point-inputs.ts";
import type { Closers } from "#lib/closers.ts";
import { HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";
import { TimeSlice } from "#lib/yield.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import { CombiningTasks } from "#tasks/combining-tasks.ts";
import type { OpenCluster } from "../cluster/open-cluster.ts";
import type { Features } from "../features.ts";
import { unsupported } from "../member.ts";
import { sourcePortOf } from "./alerting.ts";
import type { Base } from "./base.ts";
import type { Subscribing } from "./subscriptions.ts";
import { unreachedCheck } from "./unreached-check.ts";

export interface MonitoredComponents extends Features {
  readonly base: Base;
  readonly cluster: Pick<OpenCluster, "membership" | "suspension">;
  /** Replaces the checks of the real disk and memory. */
  readonly machine?: Pick<MachineCheck, "check"> & Pick<HeartbeatDeps, "isDiskWritable">;
  readonly load: LoadStatus | undefined;
  readonly subscribing: Subscribing;
  readonly inputs: PointInputs;
  readonly udp: Pick<PointInputs, "statistics">;
  readonly rejectedWrites: RejectedWrites;
  readonly rejectedAlerts: RejectedWrites;
  readonly clicks: Pick<ClickListeners, "problems">;
}

export function openSelfMonitoring(parts: MonitoredComponents, closers: Closers): void {
  const { base, alerting, cluster } = parts;
  const { config, run } = base;
  const { alert } = config;
  const tasks = taskCheck(parts);
  const inputs = inputCheck(parts);
  const ruleInputs = startInputWatch(parts, tasks);
  const sources = sourceCheck(parts);
  const machine =
    parts.machine ??
    new MachineCheck(
      dirname(config.storage.boltdb),
      {
        diskFreeMin: byteSize(alert["disk-free-min"]) ?? 0,
        memoryFreeMin: byteSize(alert["memory-free-min"]) ?? 0,
      },
      () => localMember(cluster),
    );
  const rotas = new RotaCheck(rotaSources(parts), () => run.clock.now().ms);
  const limits = limitCheck(parts);
  const lateMs = milliseconds(alert["late-after"]);
  const members = { watch: parts.health.watch, view: () => cluster.membership.view() };
  const lastingMs = milliseconds(alert["trouble-after"]);
  const subjectOf = handlerSubject({
    people: () => parts.oncall.people(),
    serviceEntry: (id) =>
      serviceEntryOf(
        parts.routes.config?.handlers.find(({ spec }) => spec.id === id)?.spec.options ?? {},
      ),
  });
  const watch = new SelfMonitoring({
    subjectOf,
    clock: run.clock,
    alerts: sourcePortOf(alerting.alerts),
    settings: {
      lateMs,
      lastingMs,
      notifiesAll: alert["notify-all-health-alerts"],
      reportsUnreached: alert["report-unreached"],
      reportsLostInput: alert["report-lost-input"],
    },
    restarts: restartSettings(parts),
    canListOnly: () => unsupported(cluster, ["listed health alerts"]) === undefined,
    lasting: [
      (nowMs) => tasks.check(nowMs),
      // Not opt-in, because it stands in for the alerts that the work limit suppresses.
      redetectsIn(HOUR_MS, () => skippedWorkIssues(parts.engine.engine.skippedWork())),
      (nowMs) => {
        const symptoms = [...inputs.check(nowMs), ...ruleInputs().silent];
        const cause = silentMemberIssues(parts.tasks.catchUp.silentInputs(), localMember(cluster));
        return cause.length > 0 ? cause : symptoms;
      },
      redetectsIn(lastingMs, receiverCheck(parts, subjectOf)),
      () => omissionIssues(alerting.alerts.reports, "recipient", run.clock.now().ms, subjectOf),
      (nowMs) => sources.check(nowMs),
      redetectsIn(lastingMs, () =>
        memberIssues(members, milliseconds(alert["clock-difference-max"])),
      ),
      () =>
        peerIssues(
          (run.alertmanager && cluster.membership.autoJoin?.lastPoll.unjoined) ?? [],
          members.view(),
        ),
      redetectsIn(lastingMs, () => partitionIssues(members.view())),
      redetectsIn(lastingMs, combiningCheck(parts)),
      redetectsIn(0, () => fileIssues(parts.load, localMember(cluster).name)),
    ],
    immediate: [
      // It stands in for the alerts that a rule's limit suppresses, so it must not wait.
      redetectsIn(HOUR_MS, () => exceededLimitIssues(reportedLimits(parts))),
      redetectsIn(lastingMs, () => machine.check()),
      redetectsIn(HOUR_MS, () =>
        evictionIssues(parts.engine.engine.evictions(), localMember(cluster)),
      ),
      redetectsIn(HOUR_MS, (nowMs) => limits.check(nowMs)),
      redetectsIn(lastingMs, (nowMs) => rotas.check(nowMs)),
      redetectsIn(HOUR_MS, () => noisyTasks(alerting.rates, alert["alerts-per-hour-max"])),
    ],
    optIn: [
      () => omissionIssues(alerting.alerts.reports, "detail", run.clock.now().ms, subjectOf),
      redetectsIn(HOUR_MS, (nowMs) => futurePointIssues(parts.engine.engine.futurePoint(), nowMs)),
      () => idleGroupIssues(parts.engine.engine.keptIdleGroups(), localMember(cluster)),
      rejectedWriteCheck(parts),
      () => sources.optInIssues,
      () => chatButtonIssues(parts.clicks.problems(), localMember(cluster).name),
      failingSeriesCheck(parts, tasks),
      redetectsIn(lastingMs, overloadCheck(parts)),
    ],
    unreached: [(nowMs) => parts.rejectedAlerts.check(nowMs), summaryCheck(parts)],
    lostInput: [redetectsIn(2 * MINUTE_MS, () => ruleInputs().lost), splitCheck(parts)],
  });
  parts.health.reporter.start(watch);
  closers.push(() => parts.health.reporter.close());
  openHeartbeat(parts, { inputs, sources }, lateMs, closers);
}

function restartSettings({
  alerting,
  base,
  engine,
  tasks,
}: MonitoredComponents): SelfMonitoringDeps["restarts"] {
  const { alert } = base.config;
  const subjects = {
    works: () => engine.engine.works(),
    ingress: () => engine.engine.ingress(),
    unqueriedSources: () =>
      [...engine.engine.queryProblems()].flatMap(({ source }) =>
        source === undefined || engine.outside.runner.hasQueried(source.id) ? [] : source.id,
      ),
    handlers: () => alerting.alerts.reports.handlerReports(),
  };
  const recovered = new RecoveredSubjects({
    ...subjects,
    isEnabled: (task) => tasks.tasks.get(task)?.status === "enabled",
    hasAnswered: (source) => engine.outside.runner.hasAnswered(source),
    handler: (topic, id) => alerting.alerts.reports.activity(topic, id),
  });
  return {
    recoveredSubjects: () => recovered.test(),
    store: base.store,
    // Tasks are visited once a minute, and an error rate needs two visits.
    redetectMs: 2 * MINUTE_MS + 3 * milliseconds(alert["trouble-after"]),
    awaitMs: milliseconds(alert["silent-after"]),
    idleSubjects: (issues) => idleSubjects(subjects, issues),
  };
}

function summaryCheck(parts: MonitoredComponents) {
  const unreached = unreachedCheck(parts, parts.base.run.clock);
  const intervalMs = 10 * backgroundIntervalMs(parts.base);
  return redetectsIn(
    3 * intervalMs,
    inBackground(intervalMs, () => unreached.check()),
  );
}

/** Each member reports the contact methods for which its own sends fail. */
function rotaSources({ alerting, oncall }: MonitoredComponents): RotaCheckDeps {
  return {
    rotas: () => oncall.rotas(),
    onChange(listener) {
      oncall.directory.onChange(listener);
      alerting.alerts.handlers.onCall.onChange(listener);
    },
    comingProblems: () => oncall.upcomingGaps(alerting.alerts.reports.handlerHealth(PEOPLE_TOPIC)),
  };
}

function localMember({ membership }: MonitoredComponents["cluster"]): {
  readonly id: string;
  readonly name: string;
} {
  const { members, localId } = membership.view();
  const name = members.find(({ id }) => id === localId)?.apiAddress ?? localId;
  return { id: localId, name };
}

function limitCheck({ alerting, cluster, delivery }: MonitoredComponents): LimitCheck {
  return new LimitCheck({
    dropped: () => ({
      events:
        (delivery.ownership.counters()["held_full"] ?? 0) +
        alerting.alerts.reports.earlyEventsDropped(),
      "keep-all": alerting.alerts.reports.orderedOverflows(),
      history: alerting.history.overflows,
    }),
    member: () => localMember(cluster),
  });
}

/** An older member would raise the alert, but never resolve it. */
function overloadCheck({ cluster, engine: { engine } }: MonitoredComponents) {
  const check = new OverloadCheck({
    isOverloaded: () =>
      engine.overloadedMs() !== undefined &&
      unsupported(cluster, ["overload alerts"]) === undefined,
    refused: () => engine.overload.refused,
    backlogAgeMs: () => engine.backlogAgeMs(),
    costs: () => engine.costs(),
    member: () => localMember(cluster),
  });
  return (nowMs: number) => check.check(nowMs);
}

function inputCheck({ base, engine, subscribing, inputs }: MonitoredComponents): InputCheck {
  const { config } = base;
  const sources = {
    ownDatabase: config.stats.database,
    ingress: () => engine.engine.ingress(),
    broken: () => [
      ...subscribing.subscriptions.silent.map((name) => ({
        name,
        problem: "cannot send its writes to this member",
      })),
      ...(inputs.problems?.() ?? []),
      ...(inputs.behind?.() ?? []).map((name) => ({ name, problem: "is lagging" })),
    ],
  };
  return new InputCheck(sources);
}

function rejectedWriteCheck({ inputs, rejectedWrites, udp }: MonitoredComponents) {
  return (nowMs: number) => {
    rejectedWrites.recordListeners([...udp.statistics(), ...inputs.statistics()], nowMs);
    return rejectedWrites.check(nowMs);
  };
}

function sourceCheck({ base, cluster, engine, tasks }: MonitoredComponents): SourceCheck {
  const sources = {
    entries: () => base.overrides.current().prometheus.filter(({ enabled }) => enabled),
    down: () => engine.outside.runner.checkSources(),
    busy: () => engine.outside.runner.busySources(),
    problems: () => engine.engine.queryProblems(),
    silentSenders: () => tasks.receivedAlerts.silentSenders(),
    member: () =>
      cluster.membership.view().members.length > 1 ? localMember(cluster).name : undefined,
  };
  const { "source-alerts": hasSourceAlerts, "trouble-after": lasting } = base.config.alert;
  return new SourceCheck(sources, { hasSourceAlerts, lastingMs: milliseconds(lasting) });
}

/** Without `report-exceeded-limits`, such a rule is reported like any other that fails. */
function reportedLimits(
  { base, engine }: Pick<MonitoredComponents, "base" | "engine">,
  task?: string,
): readonly ExceededLimit[] {
  const isReported = base.config.alert["report-exceeded-limits"];
  return isReported ? [...engine.engine.rules.exceededLimits(task)] : [];
}

function taskCheck({ base, engine, tasks }: MonitoredComponents): TaskCheck {
  const host = engine.engine;
  return new TaskCheck(
    {
      works: () => host.works(),
      failure(task) {
        // A source that is down has one alert of its own, instead of one per rule.
        const source = host.failedSource(task);
        const isExplained = source !== undefined && engine.outside.runner.isSuspect(source);
        const failure = isExplained ? "" : host.nodeFailure(task);
        if (failure === "") return "";
        // So has an exceeded limit.
        const limits = reportedLimits({ base, engine }, task);
        return limits.some(({ node }) => failure.startsWith(`${node}:`)) ? "" : failure;
      },
      failing: () => tasks.tasks.failing(ISSUES_MAX),
    },
    milliseconds(base.config.alert["silent-after"]),
  );
}

/** Checks with I/O run twice within `trouble-after`, so that a single result raises no alert. */
function backgroundIntervalMs({ config }: Base): number {
  return milliseconds(config.alert["trouble-after"]) / 2;
}

function startInputWatch(
  { cluster, engine: { engine }, subscribing, tasks }: MonitoredComponents,
  check: TaskCheck,
): () => InputWatch["issues"] {
  tasks.inputWatch.start({
    problemOf: (task) =>
      engine.skippedWork().includes(task) ? engine.failure(task) : check.pointErrorsOf(task),
    subscription: (dbrp) => subscribing.subscriptions.explainSilence(dbrp),
    async fedTasks(ids) {
      const all = (await tasks.clusterTasks.runsEverywhere(ids)).flatMap(({ runs }) => runs ?? []);
      return new Set(all.filter(({ points }) => points > 0).map(({ id }) => id));
    },
  });
  return () =>
    cluster.suspension.isSuspended ? { silent: [], lost: [] } : tasks.inputWatch.issues;
}

function combiningCheck({ base, tasks }: MonitoredComponents) {
  const combining = new CombiningTasks(tasks.tasks, tasks.services);
  return inBackground(backgroundIntervalMs(base), async () =>
    combiningIssues(await combining.find()),
  );
}

function splitCheck({ base, cluster, tasks }: MonitoredComponents) {
  const intervalMs = backgroundIntervalMs(base);
  // Rounds are at least one health check apart, and a sample should cover most of that time.
  const periodMs = Math.max(intervalMs, 0.8 * CHECK_INTERVAL_MS);
  return inBackground(intervalMs, async () =>
    splitIssues(
      await tasks.catchUp.splits.check(periodMs, base.config.stats.database),
      localMember(cluster).name,
    ),
  );
}

function failingSeriesCheck({ alerting, base, engine }: MonitoredComponents, tasks: TaskCheck) {
  return inBackground(backgroundIntervalMs(base), () =>
    failingSeriesIssues(
      engine.engine.rules.lastingFaults(),
      (task) => tasks.problemOf(task) !== "",
      new TimeSlice(base.run.clock),
      (id) => (alerting.alerts.topics.event(HEALTH_TOPIC, id)?.level ?? OK) !== OK,
    ),
  );
}

function receiverCheck(
  { base, alerting, cluster }: MonitoredComponents,
  subjectOf: HandlerSubject,
) {
  return inBackground(backgroundIntervalMs(base), () =>
    receiverIssues(alerting.alerts.reports, localMember(cluster).name, subjectOf),
  );
}

function openHeartbeat(
  { base, alerting, engine, tasks, load, machine, silencing }: MonitoredComponents,
  { inputs, sources }: { readonly inputs: InputCheck; readonly sources: SourceCheck },
  lateMs: number,
  closers: Closers,
): void {
  const { config, run, log } = base;
  const { url, interval, "fail-url": failUrl, "points-within": within } = config.heartbeat;
  if (url === "") return;
  const { clock } = run;
  const startMs = clock.monoMs();
  const heartbeat = new Heartbeat({
    clock,
    log: log.with({ service: "heartbeat" }),
    settings: {
      url,
      failUrl,
      intervalMs: milliseconds(interval),
      pointsWithinMs: milliseconds(within),
    },
    directory: dirname(config.storage.boltdb),
    isDiskWritable: machine?.isDiskWritable,
    pointsAgeMs: () => {
      const { lastResultMs } = engine.outside.prometheus;
      const times = [inputs.lastPointMs, lastResultMs, tasks.receivedAlerts.lastPostMs];
      return clock.monoMs() - Math.max(...times.map((ms) => ms ?? startMs));
    },
    lacksRoutes: () => load?.missingRoutesFile !== undefined,
    unreachableAlerts: () =>
      config.alert["report-unreached"]
        ? countUnreachable({
            alerts: alerting.alerts.topics,
            reach: alerting.alerts.reports.reach(),
            matchersOf: (id) => silencing.silences.get(id)?.matchers ?? [],
          })
        : 0,
    isOverloaded: () =>
      config.alert["notify-all-health-alerts"] &&
      (engine.engine.overloadedMs() ?? -1) >= milliseconds(config.alert["trouble-after"]),
    sourcesDown: () => sources.downCount,
    lateAlerts: () =>
      [...alerting.alerts.reports.handlerIssues(lateMs)].filter(({ waitedMs }) => waitedMs > lateMs)
        .length,
  });
  heartbeat.open();
  closers.push(() => heartbeat.close());
}
