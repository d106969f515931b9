/** Who is notified of an alert, and why not. `notification-text.ts` turns it into sentences. */

import type { Static } from "@sinclair/typebox";
import { boolean, oneOf, string, time } from "./scalars.ts";
import { list, named, object, optional } from "./schema.ts";

/** Most important first. An alert has the first state that applies to it or to a recipient. */
export const NOTIFICATION_STATES = [
  "failed",
  "retrying",
  "acknowledged",
  "silenced",
  "inhibited",
  "muted",
  "grouping",
  "sending",
  "sent",
  "scheduled",
  "nobody-on-call",
  "resolved-unsent",
  "discarded",
  "not-sent",
  "not-matched",
  "no-route",
  "unknown",
] as const;
export type NotificationState = (typeof NOTIFICATION_STATES)[number];

const state = oneOf(
  NOTIFICATION_STATES,
  "muted: by a time interval. grouping: waits for its group. scheduled: waits for its step of the escalation. discarded: the receiver has no integrations. Only a whole alert has no-route or unknown.",
);

export const RecipientStatus = named("RecipientStatus", {
  name: string("The name of the person or the receiver."),
  person: optional(string("The person's ID.")),
  method: string("The service or contact method, such as Slack or SMS. May be empty."),
  state,
  cause: optional(string("Such as the receiver's error, or the inhibiting alert.")),
  sent: optional(
    time(
      "When the receiver last accepted the alert as firing. After the recovery, it may be the first time.",
    ),
  ),
  recovered: optional(time("When the receiver accepted the recovery.")),
  next: optional(
    time(
      "The next notification if nothing changes. Unless the state is grouping, other alerts of its group can move it.",
    ),
  ),
  topic: string(),
  handler: string(),
});
export type RecipientStatus = Static<typeof RecipientStatus>;

export const AlertNotifications = named("AlertNotifications", {
  state,
  resolved: optional(boolean()),
  assignee: optional(
    object({
      name: string(),
      since: time(),
      until: optional(time()),
      "reassigned-to": optional(string("The name of a person or a receiver.")),
    }),
  ),
  recipients: list(RecipientStatus, "One for each integration, handler and contact method."),
});
export type AlertNotifications = Static<typeof AlertNotifications>;
