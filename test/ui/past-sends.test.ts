/** Tests how the Handlers page finds handlers that sent notifications before a restart. */

import { expect, test } from "bun:test";
import type { HandlerHealth } from "#api/handlers.ts";
import type { HandlerOutcome } from "#api/topics.ts";
import { findPastSenders, withPastSends } from "../../src/ui/handlers/past-sends.ts";

const unused = (topic: string, handler: string): HandlerHealth => ({
  topic,
  handler,
  health: "unused",
  waiting: 0,
  reason: "",
});

const event = (topic: string, handler: string, outcome: HandlerOutcome["outcome"]) => ({
  topic,
  handlers: [{ handler, outcome, reason: "", at: "", member: "" }],
});

test("a noisy topic does not hide an older notification, and only sent ones count", async () => {
  const handlers = [unused("noisy", "ops"), unused("quiet", "ops"), unused("quiet", "pager")];
  const senders = await findPastSenders(handlers, async ({ topic }) =>
    topic.includes("noisy")
      ? { events: [event("noisy", "ops", "told")], next: "more" }
      : { events: [event("quiet", "ops", "told"), event("quiet", "pager", "silenced")], next: "" },
  );
  const failing: HandlerHealth = { ...unused("noisy", "ops"), health: "failing" };
  const shown = withPastSends([...handlers, failing], senders);
  expect(shown.map(({ health }) => health)).toEqual(["ok", "ok", "unused", "failing"]);
});
