/** `/alerts/ends`: manually resolves orphaned alerts. An extension. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { schemaError } from "#lib/formats/schema-error.ts";
import type { OpenAlert } from "#tasks/orphans/open-alerts.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { findFiringAlerts } from "../middleware/named-alerts.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const ResolveBody = Type.Object({
  alerts: Type.Optional(
    Type.Array(
      Type.Object({
        topic: Type.String({ description: "An ID or a glob pattern." }),
        event: Type.String({ description: "An ID or a glob pattern." }),
      }),
    ),
  ),
  task: Type.Optional(
    Type.String({ description: "Selects all alerts whose last event came from this task." }),
  ),
  force: Type.Optional(
    Type.Boolean({ description: "Also resolves alerts whose task is still running." }),
  ),
  user: Type.Optional(Type.String()),
});

export const resolutions = defineResource({
  name: "ends",
  doc: "Manual resolution of orphaned alerts.",
  routes: [
    {
      method: "POST",
      path: "/alerts/ends",
      summary:
        "Resolves firing alerts whose task was deleted, disabled or changed. Handlers that sent the alert also send the recovery.",
      body: ResolveBody,
      responses: {
        200: '{"ended": [{"topic", "event"}]}',
        400: "error",
        404: "no such alert is firing",
        409: "the task of one of the alerts is still running",
      },
      handler: resolveAlerts,
    },
  ],
});

async function resolveAlerts(call: RouteRequest, services: HttpServices): Promise<Response> {
  const { openAlerts, settings, orphans } = services;
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid end json: ${body.error}`);
  if (!Value.Check(ResolveBody, body.value)) {
    throw badRequest(`invalid end json: ${schemaError(ResolveBody, body.value)}`);
  }
  const { force = false, user = "" } = body.value;
  const wanted = await selectAlerts(body.value, services);
  await orphans.learn(wanted);
  const canResolve = (alert: OpenAlert): boolean => force || orphans.why(alert) !== "";
  // A changed task may also have newer alerts. Leave those for the task to resolve.
  const resolvable = body.value.task === undefined ? [] : wanted.filter(canResolve);
  const alerts = resolvable.length > 0 ? resolvable : wanted;
  for (const alert of alerts) rejectIfTaskRuns(alert, force, services);
  const who = settings.authEnabled ? call.user.name : user;
  await openAlerts.end(alerts, `${who || "Someone"} resolved this alert manually.`);
  const ended = alerts.map(({ topic, state }) => ({ topic, event: state.id }));
  return jsonResponse({ ended });
}

async function selectAlerts(
  { alerts = [], task }: Static<typeof ResolveBody>,
  services: HttpServices,
): Promise<readonly OpenAlert[]> {
  const { openAlerts, topicReads } = services;
  if (task !== undefined) {
    const found = await openAlerts.of(new Set([task]));
    if (found.length === 0) throw unknown(`task ${JSON.stringify(task)} has no firing alerts`);
    return found;
  }
  if (alerts.length === 0) throw badRequest("invalid request: specify alerts or a task");
  const named = await findFiringAlerts(alerts, services);
  return Promise.all(
    named.map(async ({ topic, id }) => {
      const state = await topicReads.event(topic, id);
      if (state !== undefined && state.level !== 0) return openAlerts.whole({ topic, state });
      const what = `event ${JSON.stringify(id)} in topic ${JSON.stringify(topic)}`;
      throw unknown(`${what}: no such alert is firing`, "alert-not-firing");
    }),
  );
}

function rejectIfTaskRuns(alert: OpenAlert, force: boolean, { orphans }: HttpServices): void {
  const { id, task = "" } = alert.state;
  if (force || task === "" || orphans.why(alert) !== "") return;
  const why = `task ${task} is running and will resolve event ${JSON.stringify(id)} itself`;
  const how = "use force to resolve it now, but it fires again if its condition still holds";
  throw new ApiError(409, `${why}; ${how}`);
}
