/**
 * `/task-errors/*`: the error count and last error of each node of a task, across all members. An
 * extension.
 */

import type { NodeErrors } from "#engine/ports.ts";
import { badRequest, unknown } from "../errors.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const taskErrors = defineResource({
  name: "task-errors",
  doc: "Errors of running tasks.",
  routes: [
    {
      method: "GET",
      path: "/task-errors/*",
      summary: "Shows the nodes of a task that have had errors, each with its last error.",
      responses: {
        200: '{"id", "nodes": [{"node", "errors", "message"}]}. nodes is empty if the task is not running. "empty" explains why the task has received no points on this member',
        400: "error",
        404: "error",
      },
      handler: showErrors,
    },
  ],
});

async function showErrors(call: RouteRequest, services: HttpServices): Promise<Response> {
  const { tasks, clusterTasks, engine } = services;
  const id = call.params["*"] ?? "";
  if (id === "") throw badRequest("must specify task id on path");
  if (tasks.get(id) === undefined) throw unknown("no task exists");
  const members = await clusterTasks.runsEverywhere([id]);
  const all = members.flatMap(({ runs = [] }) => runs.flatMap(({ nodes }) => nodes));
  const empty = engine.noDataReason(id);
  return jsonResponse({ id, nodes: joined(all), ...(empty === "" ? {} : { empty }) });
}

function joined(all: readonly NodeErrors[]): readonly NodeErrors[] {
  const nodes = new Map<string, NodeErrors>();
  for (const one of all) {
    const known = nodes.get(one.node);
    const errors = one.errors + (known?.errors ?? 0);
    nodes.set(one.node, { ...one, ...known, errors });
  }
  return [...nodes.values()];
}
