/** `/cluster/tasks`: the state of tasks on each member. An extension. */

import type { MemberRuns, TaskRun } from "#tasks/cluster/task-runs.ts";
import { badRequest } from "../errors.ts";
import { TASK_RUNS_MAX } from "../limits.ts";
import { scriptFor } from "../middleware/redact.ts";
import { NOT_MODIFIED } from "../middleware/response-cache.ts";
import { compactJsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const taskRuns = defineResource({
  name: "task-runs",
  doc: "Tasks across the cluster.",
  routes: [
    {
      method: "GET",
      path: "/cluster/tasks",
      summary: "Shows the state of tasks on each member, and which members did not respond.",
      query: {
        task: `A task ID. Repeatable, up to ${TASK_RUNS_MAX} times. Default: all tasks that are not cluster tasks.`,
      },
      responses: {
        200:
          '{"members": [{"id", "api-address", "answered", "tasks": [{"id", "cluster", "status", ' +
          '"executing", "error", "points", "alerts", "errors", "partitioned"}]}]}, with this member first. ' +
          "partitioned is present only if the members share a Kafka topic. " +
          "Counters start when the task starts on that member",
        ...NOT_MODIFIED,
        400: "error",
      },
      isCacheable: true,
      handler: showRuns,
    },
  ],
});

async function showRuns(call: RouteRequest, { clusterTasks }: HttpServices): Promise<Response> {
  const ids = call.query.getAll("task");
  if (ids.length > TASK_RUNS_MAX)
    throw badRequest(
      `too many tasks: ${ids.length} were requested, and the limit is ${TASK_RUNS_MAX}`,
    );
  const members = await clusterTasks.runsEverywhere(ids);
  return compactJsonResponse({
    members: members.map((one) => memberJson(one, call, clusterTasks)),
  });
}

function memberJson(
  { member, runs }: MemberRuns,
  call: RouteRequest,
  clusterTasks: HttpServices["clusterTasks"],
): unknown {
  return {
    id: member.id,
    "api-address": member.address,
    answered: runs !== undefined,
    tasks: (runs ?? []).map((run) => runJson(run, call, clusterTasks.isDivided(run.id))),
  };
}

function runJson(run: TaskRun, { user }: RouteRequest, isPartitioned: boolean): unknown {
  const { id, isShared, status, isExecuting, error, points, alerts, errors } = run;
  return {
    id,
    cluster: isShared,
    status,
    executing: isExecuting,
    error: scriptFor(user, error),
    points,
    alerts,
    errors,
    ...(isPartitioned ? { partitioned: true } : {}),
  };
}
