/**
 * Alertmanager's `/api/v2/alerts`, so that Prometheus, vmalert, Loki and Grafana can send their
 * alerts here.
 */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { PostedAlert } from "#ingest/alertmanager.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { parseTime, type Time, ZERO_TIME } from "#lib/time.ts";
import { badRequest, overloaded } from "../errors.ts";
import { authorizeWrite } from "../middleware/authenticate.ts";
import { readJson } from "../middleware/body.ts";
import { defineResource, type RouteRequest, V2_ALERTS } from "../route.ts";
import type { HttpServices } from "../services.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));
const texts = Type.Record(Type.String(), Type.String());

const AlertBody = Type.Object({
  labels: texts,
  annotations: Type.Optional(Type.Union([texts, Type.Null()])),
  startsAt: maybeText,
  endsAt: maybeText,
  generatorURL: maybeText,
});
const AlertsBody = Type.Array(AlertBody);

export const alertmanager = defineResource({
  name: "alertmanager",
  doc: "Alerts from Prometheus and other Alertmanager clients.",
  routes: [
    {
      method: "POST",
      path: V2_ALERTS,
      summary:
        "Receives alerts in Alertmanager's format and publishes them to the topic `prometheus`.",
      body: AlertsBody,
      responses: {
        200: "nothing",
        400: "error: some alerts are invalid; the others were accepted",
        401: "error: the user may not write to the database `prometheus`",
        503: "text: too many alerts are queued; nothing was accepted",
      },
      handler: receiveAlerts,
    },
  ],
});

async function receiveAlerts(
  call: RouteRequest,
  { receivedAlerts }: HttpServices,
): Promise<Response> {
  authorizeWrite(call.user, "prometheus");
  if (!receivedAlerts.hasCapacity()) throw overloaded("too many alerts are queued");
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid alerts json: ${body.error}`);
  if (!Value.Check(AlertsBody, body.value)) {
    throw badRequest(`invalid alerts json: ${schemaError(AlertsBody, body.value)}`);
  }
  const read = body.value.map(alertOf);
  await receivedAlerts.take(read.filter((alert) => typeof alert !== "string"));
  const errors = read.flatMap((alert, i) =>
    typeof alert === "string" ? [`alert ${i + 1}: ${alert}`] : [],
  );
  if (errors.length > 0) throw badRequest(errors.join("; "));
  return new Response();
}

/** Returns the alert, or an error message. */
function alertOf(given: Static<typeof AlertBody>): PostedAlert | string {
  // As in Prometheus, an empty label is the same as a missing one.
  const labels = Object.entries(given.labels).filter(([, text]) => text !== "");
  if (labels.length === 0) return "it has no labels";
  const starts = timeOf(given.startsAt);
  if (starts === "wrong") return "startsAt must be a time such as 2026-01-31T12:00:00Z";
  const ends = timeOf(given.endsAt);
  if (ends === "wrong") return "endsAt must be a time such as 2026-01-31T12:00:00Z";
  if (starts !== undefined && ends !== undefined && ends.ms < starts.ms) {
    return "endsAt is before startsAt";
  }
  return {
    labels: Object.fromEntries(labels),
    annotations: given.annotations ?? {},
    starts,
    ends,
    generatorUrl: given.generatorURL ?? "",
  };
}

/** Go clients send the year 1 for an unset time. */
function timeOf(text: string | null | undefined): Time | undefined | "wrong" {
  if (text === undefined || text === null || text === "") return undefined;
  const time = parseTime(text);
  if (time === undefined) return "wrong";
  return time.ms === ZERO_TIME.ms ? undefined : time;
}
