/** Opens the recording rules, and keeps them from a cluster that has members of the previous release. */

import type { RuleSettings } from "#api/prometheus.ts";
import { isUpgraded } from "#cluster/protocol.ts";
import { hasRecordingRules } from "#engine/prometheus/recording-group.ts";
import type { Closers } from "#lib/closers.ts";
import type { Log } from "#lib/log.ts";
import type { PrometheusQueries } from "#sources/prometheus-queries.ts";
import { groupStatuses } from "#sources/recording/group-statuses.ts";
import { RecordingRules } from "#sources/recording/recording-rules.ts";
import type { TaskService } from "#tasks/task-service.ts";
import type { EngineAdapters } from "../adapters/engine-adapters.ts";
import type { Member } from "../member.ts";
import type { SharedDuties } from "./task-placement.ts";

export interface Recording {
  readonly rules: RecordingRules;
  /** Call it before any task starts. */
  connect(tasks: Pick<TaskService, "get">): void;
}

interface RecordingDeps {
  readonly duties: SharedDuties;
  readonly log: Log;
  readonly outside: EngineAdapters;
}

export function openRecording(
  { clock, shared }: Member,
  { duties, log, outside: { prometheus, runner } }: RecordingDeps,
  closers: Closers,
): Recording {
  let tasks: Pick<TaskService, "get"> | undefined;
  const rules = new RecordingRules({
    clock,
    log,
    duties,
    prometheus,
    table: shared.of(groupStatuses),
    isSuspect: (source) => runner.isSuspect(source),
    isRecording(id) {
      const task = tasks?.get(id);
      return task?.status === "enabled" && hasRecordingRules(task);
    },
  });
  closers.push(() => rules.close());
  return {
    rules,
    connect(opened) {
      tasks = opened;
    },
  };
}

export function recordingSettings(
  prometheus: PrometheusQueries,
  membership: Member["membership"],
): Pick<RuleSettings, "record-rules" | "upgrading"> {
  const types = [...prometheus.recordingTypes()];
  if (types.length === 0) return {};
  return { "record-rules": types, ...(!isUpgraded(membership.view()) && { upgrading: true }) };
}

/** The load directory skips recording rules until the last member is upgraded. */
export function reloadAfterUpgrade(
  membership: Member["membership"],
  settings: () => RuleSettings,
  reload: () => void,
): void {
  let wasUpgrading = settings().upgrading;
  membership.onChange(() => {
    const { upgrading } = settings();
    if (wasUpgrading && !upgrading) reload();
    wasUpgrading = upgrading;
  });
}
