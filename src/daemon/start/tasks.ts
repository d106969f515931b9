/** Opens the services for tasks and templates, both of this member and of the cluster. */

import type { HandlerDefinitions } from "#alert/ports.ts";
import { sideloadSources } from "#engine/nodes/sideload.ts";
import { ReceivedAlerts } from "#ingest/alertmanager.ts";
import type { Closers } from "#lib/closers.ts";
import { ClusterTasks } from "#tasks/cluster/cluster-tasks.ts";
import { SharedTasks } from "#tasks/cluster/shared-tasks.ts";
import { DeletedRules } from "#tasks/orphans/deleted-rules.ts";
import { DeletedTasks } from "#tasks/orphans/deleted-tasks.ts";
import { OpenAlerts } from "#tasks/orphans/open-alerts.ts";
import { StuckAlerts } from "#tasks/orphans/orphaned-alerts.ts";
import { withFarewells } from "#tasks/orphans/resolve-on-handler-delete.ts";
import type { TaskServices } from "#tasks/ports.ts";
import { TaskService } from "#tasks/task-service.ts";
import { TemplateService } from "#tasks/template-service.ts";
import { tickLanguage } from "#tasks/tick-language.ts";
import type { OpenCluster } from "../cluster/open-cluster.ts";
import type { Alerting } from "./alerting.ts";
import type { Base } from "./base.ts";
import type { Engine } from "./engine.ts";

export interface Tasks {
  readonly services: TaskServices;
  readonly tasks: TaskService;
  readonly templates: TemplateService;
  readonly clusterTasks: ClusterTasks;
  readonly shared: SharedTasks;
  readonly openAlerts: OpenAlerts;
  /** Not opened yet. */
  readonly goneRules: DeletedRules;
  readonly deletedTasks: DeletedTasks;
  readonly stuck: StuckAlerts;
  readonly receivedAlerts: ReceivedAlerts;
  /** For edits by people and files. */
  readonly handlers: HandlerDefinitions;
}

/** No task runs yet: tasks start when the other members have sent the states of the topics. */
export function openTasks(
  { run, store }: Base,
  { alerts }: Alerting,
  { engine, options, outside, snapshots, services: { log } }: Engine,
  cluster: OpenCluster,
  closers: Closers,
): Tasks {
  const { clock, random } = run;
  const language = tickLanguage(options.environment);
  const shared = new SharedTasks({ ...cluster.tasks, language, log });
  const ending = new AbortController();
  closers.push(() => ending.abort());
  const services: TaskServices = {
    store,
    engine,
    topics: cluster.topics,
    snapshots,
    gone: {
      expect: (task) => {
        stuck.deleted(task);
        return goneRules.expect(task);
      },
    },
    deleted: {
      record: (task) => deletedTasks.record(task),
      retire: (task) => deletedTasks.retire(task),
    },
    refreshStates: () => cluster.refreshStates(),
    holdSources: async ({ nodes }) => {
      const held: (() => void)[] = [];
      const release = (): void => held.forEach((close) => close());
      try {
        for (const source of sideloadSources(nodes))
          held.push(await outside.sideloads.hold(source));
        return release;
      } catch (error) {
        release();
        throw error;
      }
    },
    leniently: (start) => alerts.handlers.leniently(start),
    shared,
    language,
    clock,
    random,
    log,
    ending: ending.signal,
  };
  const tasks = new TaskService(services);
  const templates = new TemplateService(services, tasks);
  const clusterTasks = new ClusterTasks({
    ...services,
    shared,
    tasks,
    templates,
    engine,
    isDivided: (task) => engine.isDivided(task),
    resolvedOf: (task) => deletedTasks.resolvedOf(task),
  });
  closers.push(() => clusterTasks.close());
  const openAlerts = new OpenAlerts({
    clock,
    reads: cluster.topicReads,
    local: cluster.topics,
    settled: () => alerts.settled(),
    isDeleted: (task) => tasks.get(task) === undefined,
    publish: (event, scope) => alerts.publish(event, scope),
  });
  const goneRules = new DeletedRules({
    store,
    tasks,
    shared,
    language,
    clock,
    log,
    engine,
    clusterTasks,
    alerts: openAlerts,
  });
  closers.push(() => goneRules.close());
  const deletedTasks: DeletedTasks = new DeletedTasks({
    store,
    tasks,
    engine,
    alerts,
    language,
    clock,
    log,
    runners: shared.runners,
    topics: cluster.topics,
    pending: (topic) => cluster.ownership.pending(topic) + alerts.deferredIn(topic),
  });
  closers.push(() => deletedTasks.close());
  const receivedAlerts = new ReceivedAlerts({
    clock,
    reads: cluster.topicReads,
    settled: () => alerts.settled(),
    publish: (event, scope) => alerts.publish(event, scope),
  });
  const stuck = new StuckAlerts({
    tasks,
    gone: goneRules,
    received: receivedAlerts,
    runners: shared.runners,
    language,
    clock,
    handlers: cluster.handlers,
  });
  alerts.setInhibition(engine.inhibitors);
  alerts.setEnded((task, id) => engine.forgetAlert(task, id));
  alerts.setStuck((topic, state) => stuck.why({ topic, state }));
  const handlers = withFarewells({
    handlers: cluster.handlers,
    reads: cluster.topicReads,
    story: (topic, id) => alerts.reports.story(topic, id),
    openAlerts,
    stuck,

    clock,
  });
  return {
    services,
    tasks,
    templates,
    clusterTasks,
    shared,
    openAlerts,
    goneRules,
    deletedTasks,
    stuck,
    receivedAlerts,
    handlers,
  };
}
