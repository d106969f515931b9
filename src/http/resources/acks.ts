/** `/alerts/acks`: acknowledgements. An extension. */

import type { AckDefinitions, AckDraft, AckEdit, AlertName } from "#alert/acks/ack-service.ts";
import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { INFO, levelName } from "#alert/level.ts";
import type { Ack, AckBody } from "#api/acks.ts";
import { authorOf } from "#auth/author.ts";
import { mutedUnsent } from "#incidents/links/muted-unsent.ts";
import { parseInfluxDuration } from "#lib/duration.ts";
import { addDuration, formatTime, parseTime, type Time } from "#lib/time.ts";
import { ApiError, badRequest, unknown } from "../errors.ts";
import { findFiringAlerts } from "../middleware/named-alerts.ts";
import { bodyOf } from "../middleware/validate.ts";
import type { Sent } from "../response.ts";
import { type RouteRequest, routesUsing } from "../route.ts";
import type { Services } from "../services.ts";

type Uses = Services<"alerts" | "history" | "oncall" | "routes" | "silences">;
const route = routesUsing<Uses>();

export const acks = [
  route("GET /alerts/acks", ({ query }, services) => {
    const { topic, event: id } = query;
    if (topic !== undefined && id !== undefined) {
      const last = services.acks.last({ topic, id });
      return { acks: last === undefined ? [] : [ackJson(last)] };
    }
    return { acks: services.acks.list().map(ackJson) };
  }),
  route(
    "POST /alerts/acks",
    async (call, services) => {
      const draft = draftOf(call.body, call, services);
      const named = await findFiringAlerts(call.body.alerts, services);
      const change = changeOf(call.body, services.acks, draft);
      const skipped = call.body["skip-unsent"] ? await unsentAmong(named, services) : undefined;
      const made: Acknowledgement[] = [];
      const unreached = new Set<string>();
      for (const edit of await Promise.all(named.filter((one) => !skipped?.has(one)).map(change))) {
        const done = edited(edit);
        made.push(done.ack);
        for (const address of done.unreached) unreached.add(address);
      }
      if (call.body.action === "note" && !services.actions.isEnabled)
        call.warn(
          "the history is turned off, so the note is only in the acknowledgement's comment",
        );
      return {
        acks: made.map(ackJson),
        unreached: [...unreached],
        skipped: skipped && [...skipped].map(({ id, topic }) => ({ topic, event: id })),
      };
    },
    bodyOf("acknowledgement"),
  ),
];

async function unsentAmong(
  names: readonly AlertName[],
  services: Uses,
): Promise<ReadonlySet<AlertName>> {
  const located = [...Map.groupBy(names, ({ topic }) => topic)].map(async ([topic, ofTopic]) => {
    const firing = (await services.topicReads.events(topic, INFO)) ?? [];
    const states = new Map(firing.map((state) => [state.id, state]));
    return ofTopic.flatMap((name) => {
      const state = states.get(name.id);
      return state ? { name, topic, state } : [];
    });
  });
  const unsent = await mutedUnsent((await Promise.all(located)).flat(), services);
  return new Set([...unsent].map(({ name }) => name));
}

function changeOf(
  { action = "ack", handler }: AckBody,
  acks: AckDefinitions,
  draft: AckDraft,
): (alert: AlertName) => Promise<AckEdit> {
  if (action === "unack" || action === "give back")
    return (alert) => acks.unacknowledge(alert, draft.who);
  if (action === "note") return (alert) => acks.note(alert, draft);
  if (action === "ack" || action === "take") return (alert) => acks.take(alert, draft);
  if (!handler)
    throw badRequest("invalid acknowledgement: a handler is required to reassign an alert");
  return (alert) => acks.reassign(alert, handler, draft);
}

function draftOf(body: AckBody, call: RouteRequest, services: Uses): AckDraft {
  const { clock, settings } = services;
  const until = untilOf(body, clock.now());
  return {
    who: settings.authEnabled ? authorOf(call.user, services) : (body.user ?? ""),
    isVerified: settings.authEnabled,
    comment: body.comment ?? "",
    ...(until === undefined ? {} : { until }),
  };
}

function untilOf({ duration, until }: AckBody, now: Time): Time | undefined {
  if (until) {
    if (duration)
      throw badRequest("invalid acknowledgement: set either until or duration, not both");
    const end = parseTime(until);
    if (end !== undefined && end.ms > now.ms) return end;
    throw badRequest(
      `invalid acknowledgement: until ${JSON.stringify(until)} is not a future time in RFC 3339`,
    );
  }
  if (!duration) return undefined;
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

export function ackJson(ack: Acknowledgement): Sent<Ack> {
  const { topic, id, who: user, isVerified, at, until, comment, level, asked, ended } = ack;
  const shown = (time: Time): string => formatTime(time.ms, time.ns);
  return {
    topic,
    event: id,
    level: levelName(level),
    user,
    verified: isVerified,
    since: shown(at),
    until: until === undefined ? null : shown(until),
    comment,
    asked: asked === undefined ? null : { handler: asked.handler, since: shown(asked.at) },
    ended,
  };
}
