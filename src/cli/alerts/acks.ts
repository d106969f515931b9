/** `alert ack`, `alert unack`, `alert hand` (reassign) and `alert note`. */

import { record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { report } from "../output/output.ts";
import { userName } from "../user-name.ts";

export const NOTE_FLAGS = { user: "text" } as const;
export const HAND_FLAGS = { comment: "text", ...NOTE_FLAGS } as const;
export const ACK_FLAGS = { for: "text", ...HAND_FLAGS } as const;

export async function acknowledgeAlerts(flags: Flags, context: CommandContext): Promise<void> {
  const body = { ...userAndComment(flags, context), duration: flags.text("for") };
  await postAck(flags.rest, body, context, (user) => `acknowledged by ${user}`);
}

export async function unacknowledgeAlerts({ rest }: Flags, context: CommandContext): Promise<void> {
  await postAck(rest, { action: "give back" }, context, () => "unacknowledged");
}

export async function reassignAlert(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, event, handler, ...more] = flags.rest;
  if (topic === undefined || event === undefined || handler === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID, an event ID and a handler ID.");
  }
  const body = { ...userAndComment(flags, context), action: "hand", handler };
  const formatResult = (user: string) =>
    `reassigned to ${handler}; acknowledged by ${user} until someone else acknowledges it`;
  await postAck([topic, event], body, context, formatResult);
}

export async function addNote(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, event, comment, ...more] = flags.rest;
  if (topic === undefined || event === undefined || comment === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID, an event ID and a note.");
  }
  const body = {
    action: "note",
    comment,
    user: flags.text("user") ?? userName(context.environment),
  };
  await postAck([topic, event], body, context, (user) => `note added; acknowledged by ${user}`);
}

function userAndComment(flags: Flags, { environment }: CommandContext) {
  return { user: flags.text("user") ?? userName(environment), comment: flags.text("comment") };
}

async function postAck(
  names: readonly string[],
  body: object,
  context: CommandContext,
  formatResult: (user: string) => string,
): Promise<void> {
  const [topic, event, ...more] = names;
  if (topic === undefined || event === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID and an event ID.");
  }
  const alerts = [{ topic, event }];
  const response = record(await context.api.post("/alerts/acks", { alerts, ...body }));
  const lines = records(response, "acks").map(
    (ack) => `${text(ack, "event")}: ${formatResult(text(ack, "user"))}`,
  );
  const unreached = Array.isArray(response["unreached"]) ? response["unreached"] : [];
  const warning = `These members were not reached and may still send notifications: ${unreached.join(", ")}`;
  report(context, response, unreached.length === 0 ? lines : [...lines, warning]);
}
