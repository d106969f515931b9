/** A row of the task list, with the task's status, members and counters. */

import type { RuleStatus } from "#api/rule-status.ts";
import { pluralize } from "../components/format.ts";
import { StatusIcon } from "../components/level-icon.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import type { ClusterSummary } from "./runs.ts";
import { RuleCost, RuleReason, SeriesCounts } from "./series-status.tsx";
import { clusterStateOf, type Task } from "./task.ts";

interface TaskLineProps {
  readonly task: Task;
  readonly all: ClusterSummary;
  readonly rule: RuleStatus | undefined;
}

export function TaskLine({ task, all, rule }: TaskLineProps) {
  const { icon, statusText } = clusterStateOf(task, all, rule);
  const errorText = task.error || all.failed[0]?.error || "";
  return (
    <li>
      <span class={`status-label ${icon}`}>
        <StatusIcon name={icon} />
        {statusText}
      </span>
      <div>
        <a class="plain" href={linkTo("task", { id: task.id })}>
          <Name>{task.id}</Name>
        </a>
        {errorText === "" ? (
          <small>
            <Source task={task} />
            {task.team && `, team ${task.team}`}
          </small>
        ) : (
          <small class="failure">{escapeHidden(errorText)}</small>
        )}
        {errorText === "" && <RuleReason rule={rule} />}
        <Where all={all} />
      </div>
      <span class="counts">
        {all.on.length > 0 && pluralize(all.points, "point")}
        {all.alerts > 0 && `, ${pluralize(all.alerts, "event")}`}
        {rule !== undefined && (
          <small>
            <SeriesCounts rule={rule} />
          </small>
        )}
        <RuleCost rule={rule} />
        {all.errors > 0 && <small class="failure">{pluralize(all.errors, "error")}</small>}
      </span>
    </li>
  );
}

export function Source({ task: { dbrps, type } }: { task: Pick<Task, "dbrps" | "type"> }) {
  const sources = (dbrps ?? []).map(({ db, rp }) => `${db}.${rp}`).join(", ");
  const verb = type === "stream" ? "Streams from" : "Queries";
  return <Name>{sources === "" ? "Runs a query" : `${verb} ${sources}`}</Name>;
}

/**
 * Names the members only if there are several, if one did not respond, or if there is no failover.
 */
export function Where({ all: { on, onlyOn, unresponsive } }: { all: ClusterSummary }) {
  const unknown = unresponsive.length === 0 ? "" : `no response from ${unresponsive.join(", ")}`;
  if (onlyOn !== undefined)
    return <small class="failure">Runs only on {onlyOn}, without failover</small>;
  if (on.length < 2 && unknown === "") return null;
  return (
    <small>
      {[on.length > 0 && `Runs on ${on.join(", ")}`, unknown].filter(Boolean).join("; ")}
    </small>
  );
}
