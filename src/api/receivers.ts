/** The receivers of the cluster, with their health. */

import type { Static } from "@sinclair/typebox";
import { integer, oneOf, string, time } from "./scalars.ts";
import { list, named, object, optional } from "./schema.ts";

const status = {
  health: oneOf(
    ["unused", "ok", "unknown", "slow", "broken", "failing"],
    "unknown: a member did not respond, or the last attempt before a restart failed.",
  ),
  reason: string("Empty if nothing is wrong."),
  waiting: integer("The number of queued notifications."),
  "last-sent": optional(time("Absent if the history has no notification.")),
};
const address = { topic: string(), handler: string() };

export const ReceiverStatus = named("ReceiverStatus", {
  name: string(),
  source: oneOf(["route", "configuration", "script", "handler"], "Where it is defined."),
  team: optional(string("The team whose routes have it.")),
  integrations: list(string(), "Such as Slack #ops. Empty if it discards its alerts."),
  "used-by": list(string(), "The tasks and topics that name it. Empty for a receiver of routes."),
  test: optional(
    object(address, { description: "The body for POST /alerts/tests. Absent for routes." }),
  ),
  ...status,
});
export type ReceiverStatus = Static<typeof ReceiverStatus>;

export const HandlerStatus = named("HandlerStatus", { ...address, ...status });
export type HandlerStatus = Static<typeof HandlerStatus>;

export const ReceiverList = named("ReceiverList", {
  receivers: list(ReceiverStatus, "With the worst health first."),
  handlers: list(HandlerStatus, "The topic handlers, with the worst health first."),
  unreachable: list(string(), "The API addresses of the members that did not respond."),
});
export type ReceiverList = Static<typeof ReceiverList>;
