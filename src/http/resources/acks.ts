/** `/alerts/acks`: acknowledgements. An extension. */

import { type Static, Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import type { AckDefinitions, AckDraft, AckEdit, AlertName } from "#alert/acks/ack-service.ts";
import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { levelName } from "#alert/level.ts";
import { parseInfluxDuration } from "#lib/duration.ts";
import { schemaError } from "#lib/formats/schema-error.ts";
import { addDuration, formatTime, type Time } from "#lib/time.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { readJson } from "../middleware/body.ts";
import { findFiringAlerts } from "../middleware/named-alerts.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

const maybeText = Type.Optional(Type.Union([Type.String(), Type.Null()]));

const AckBody = Type.Object({
  alerts: Type.Array(
    Type.Object({
      topic: Type.String({ description: "An ID or a glob pattern." }),
      event: Type.String({ description: "An ID or a glob pattern." }),
    }),
  ),
  action: Type.Optional(
    Type.Union([
      Type.Literal("take"),
      Type.Literal("give back"),
      Type.Literal("hand"),
      Type.Literal("note"),
    ]),
  ),
  handler: maybeText,
  duration: maybeText,
  comment: maybeText,
  user: maybeText,
});

export const acks = defineResource({
  name: "acks",
  doc: "Alert acknowledgements.",
  routes: [
    {
      method: "GET",
      path: "/alerts/acks",
      summary: "Lists acknowledged alerts, most recently acknowledged first.",
      query: {
        topic:
          "Together with event: returns only the last acknowledgement of that alert, even if it has ended.",
        event: "Event ID.",
      },
      responses: { 200: '{"acks": […]}' },
      handler: listAcks,
    },
    {
      method: "POST",
      path: "/alerts/acks",
      summary:
        "Acknowledges (action `take`), unacknowledges (`give back`) or reassigns (`hand`) firing alerts, or adds a note (`note`). Handlers with `after` or `repeat` send nothing for an acknowledged alert. With authentication, the user is the authenticated user.",
      body: AckBody,
      responses: {
        200:
          '{"acks": […], "unreached": […]}. unreached lists the topic owners that did not confirm ' +
          "the change and may still send notifications",
        400: "error",
        404: "no such alert is firing",
        503: "the limit has been reached",
      },
      handler: changeAcks,
    },
  ],
});

function listAcks({ query }: RouteRequest, services: HttpServices): Response {
  const [topic, id] = [query.get("topic"), query.get("event")];
  if (topic !== null && id !== null) {
    const last = services.acks.last({ topic, id });
    return jsonResponse({ acks: last === undefined ? [] : [ackJson(last)] });
  }
  return jsonResponse({ acks: services.acks.list().map(ackJson) });
}

async function changeAcks(call: RouteRequest, services: HttpServices): Promise<Response> {
  const body = await readJson(call.request);
  if (!body.ok) throw badRequest(`invalid acknowledgement json: ${body.error}`);
  if (!Value.Check(AckBody, body.value)) {
    throw badRequest(`invalid acknowledgement json: ${schemaError(AckBody, body.value)}`);
  }
  const draft = draftOf(body.value, call, services);
  const named = await findFiringAlerts(body.value.alerts, services);
  const change = changeOf(body.value, services.acks, draft);
  const made: Acknowledgement[] = [];
  const unreached = new Set<string>();
  for (const edit of await Promise.all(named.map(change))) {
    const done = edited(edit);
    made.push(done.ack);
    for (const address of done.unreached) unreached.add(address);
  }
  return jsonResponse({ acks: made.map(ackJson), unreached: [...unreached] });
}

function changeOf(
  { action = "take", handler }: Static<typeof AckBody>,
  acks: AckDefinitions,
  draft: AckDraft,
): (alert: AlertName) => Promise<AckEdit> {
  if (action === "give back") return (alert) => acks.unacknowledge(alert);
  if (action === "note") return (alert) => acks.note(alert, draft);
  if (action === "take") return (alert) => acks.take(alert, draft);
  if (!handler)
    throw badRequest("invalid acknowledgement: a handler is required to reassign an alert");
  return (alert) => acks.reassign(alert, handler, draft);
}

function draftOf(
  body: Static<typeof AckBody>,
  call: RouteRequest,
  services: HttpServices,
): AckDraft {
  const { clock, settings } = services;
  const until = untilOf(body.duration ?? "", clock.now());
  return {
    who: settings.authEnabled ? call.user.name : (body.user ?? ""),
    isVerified: settings.authEnabled,
    comment: body.comment ?? "",
    ...(until === undefined ? {} : { until }),
  };
}

function untilOf(duration: string, now: Time): Time | undefined {
  if (duration === "") return undefined;
  const length = parseInfluxDuration(duration);
  if (length !== undefined && Number(length) > 0) return addDuration(now.ms, now.ns, length);
  const given = JSON.stringify(duration);
  throw badRequest(
    `invalid acknowledgement: invalid duration ${given}; expected a value such as 4h`,
  );
}

function edited(edit: AckEdit): AckEdit & { readonly kind: "done" } {
  if (edit.kind === "done") return edit;
  switch (edit.reason) {
    case "invalid":
      throw badRequest(`invalid acknowledgement: ${edit.error}`);
    case "not open":
      throw unknown(edit.error);
    case "full":
      throw new ApiError(503, edit.error);
  }
}

/** Missing values become `null`. */
export function ackJson(ack: Acknowledgement): object {
  const { topic, id, who: user, isVerified, at, until, comment, level, asked, ended } = ack;
  const shown = (time: Time | undefined): string | null =>
    time === undefined ? null : formatTime(time.ms, time.ns);
  return {
    topic,
    event: id,
    level: levelName(level),
    user,
    verified: isVerified,
    since: shown(at),
    until: shown(until),
    comment,
    asked: asked === undefined ? null : { handler: asked.handler, since: shown(asked.at) },
    ...(ended === undefined ? {} : { ended }),
  };
}
