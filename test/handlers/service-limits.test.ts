/** Requests follow the limits and error formats that the services document. */

import { afterAll, beforeEach, expect, test } from "bun:test";
import { HttpReceiver, open, send, services } from "./support.ts";

const receiver = new HttpReceiver();
afterAll(() => receiver.close());
beforeEach(() => {
  receiver.received.length = 0;
  receiver.answer = () => new Response("");
});

const bodies = () => receiver.received.map(({ body }) => JSON.parse(body));

test("VictorOps gets at most 20,480 characters of the message", async () => {
  const victorops = { enabled: true, url: receiver.url, "api-key": "k", "routing-key": "r" };
  await send(open("victorops", {}, services({ victorops })), { message: "x".repeat(30_000) });
  expect(bodies()[0].state_message).toHaveLength(20_480);
});

test.each([
  ["before version 8", { username: ["not allowed"] }],
  ["since version 8", { code: 50_035, errors: { username: { _errors: [{ code: "X" }] } } }],
])("Discord gets the alert without a username that it rejects %s", async (_, error) => {
  receiver.answer = ({ body }) =>
    "username" in JSON.parse(body) ? Response.json(error, { status: 400 }) : new Response("");
  const discord = [{ enabled: true, default: true, url: receiver.url, username: "discord" }];
  expect(await send(open("discord", {}, services({ discord })))).toEqual({ kind: "sent" });
  expect(bodies().map(({ username }) => username)).toEqual(["discord", undefined]);
});
