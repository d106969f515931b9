/** `alert ack`, `alert unack`, `alert hand` and `alert note`: who has an alert, and what there is to say of it. */

import { record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { type CommandContext, UsageError } from "../command.ts";
import { report } from "../output/output.ts";
import { userName } from "../user-name.ts";

export const NOTE_FLAGS = { user: "text" } as const;
export const HAND_FLAGS = { comment: "text", ...NOTE_FLAGS } as const;
export const ACK_FLAGS = { for: "text", ...HAND_FLAGS } as const;

export async function takeAlerts(flags: Flags, context: CommandContext): Promise<void> {
  const body = { ...saidBy(flags, context), duration: flags.text("for") };
  await change(flags.rest, body, context, (who) => `${who} has it`);
}

export async function giveAlertsBack({ rest }: Flags, context: CommandContext): Promise<void> {
  await change(rest, { action: "give back" }, context, () => "nobody has it");
}

export async function handAlertOver(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, event, handler, ...more] = flags.rest;
  if (topic === undefined || event === undefined || handler === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID, an event ID and a handler ID.");
  }
  const body = { ...saidBy(flags, context), action: "hand", handler };
  const said = (who: string) => `${handler} notifies; ${who} has it until somebody takes it`;
  await change([topic, event], body, context, said);
}

export async function noteOnAlert(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, event, comment, ...more] = flags.rest;
  if (topic === undefined || event === undefined || comment === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID, an event ID and a text.");
  }
  const body = {
    action: "note",
    comment,
    user: flags.text("user") ?? userName(context.environment),
  };
  await change([topic, event], body, context, (who) => `${who} has it, and sees the note`);
}

function saidBy(flags: Flags, { environment }: CommandContext) {
  return { user: flags.text("user") ?? userName(environment), comment: flags.text("comment") };
}

async function change(
  names: readonly string[],
  body: object,
  context: CommandContext,
  said: (who: string) => string,
): Promise<void> {
  const [topic, event, ...more] = names;
  if (topic === undefined || event === undefined || more.length > 0) {
    throw new UsageError("Must provide a topic ID and an event ID.");
  }
  const alerts = [{ topic, event }];
  const answer = record(await context.api.post("/alerts/acks", { alerts, ...body }));
  const lines = records(answer, "acks").map(
    (ack) => `${text(ack, "event")}: ${said(text(ack, "user"))}`,
  );
  const unreached = Array.isArray(answer["unreached"]) ? answer["unreached"] : [];
  const warning = `Not reached, may still notify: ${unreached.join(", ")}`;
  report(context, answer, unreached.length === 0 ? lines : [...lines, warning]);
}
