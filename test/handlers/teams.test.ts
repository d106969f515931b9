import { expect, test } from "bun:test";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { teams } from "#handlers/kinds/teams.ts";
import { VirtualClock } from "#lib/clock.ts";
import { HttpReceiver, open, send, services } from "./support.ts";

test("a workflow gets 25 cards in five minutes from all its handlers, and other URLs do not wait", async () => {
  const [receiver, clock] = [new HttpReceiver(), new VirtualClock({ ms: 1.6e12, ns: 0 })];
  const using = services({ teams: { enabled: true } }, clock);
  const handler = (path) => open("teams", { "channel-url": receiver.url + path }, using);
  const config = { webhook_url: `${receiver.url}/workflows/1` };
  const route = open("alertmanager-receiver", { type: "msteamsv2", config }, using);
  const accepted = async (one) =>
    (await Promise.all(Array.from({ length: 30 }, () => send(one)))).filter(
      ({ kind }) => kind === "sent",
    ).length;
  receiver.answer = () => new Response("", { status: 502 });
  expect(await accepted(route)).toBe(0);
  receiver.answer = () => new Response("", { status: 202 });
  expect(await accepted(route)).toBe(25);
  clock.advance(100_000);
  expect(await send(handler("/workflows/1"))).toMatchObject({ kind: "slower", afterMs: 200_000 });
  expect([await accepted(handler("/workflows/2")), await accepted(handler("/hook"))]).toEqual([
    25, 30,
  ]);
  clock.advance(200_000);
  expect(await accepted(route)).toBe(25);
  receiver.close();
});

test.each([
  ["https://acme.webhook.office.com/webhookb2/secret", 1],
  ["https://outlook.office.com/webhook/secret", 1],
  ["https://a.environment.api.powerplatform.com/workflows/secret", 0],
])("%s gets %d advisories about retired connectors", (url, count) => {
  const found = [
    ...teams.advisories({ "channel-url": url }, services()),
    ...teams.advisories({}, services({ teams: { enabled: true, "channel-url": url } })),
    ...alertmanagerReceiver.advisories(
      { type: "msteams", config: { webhook_url: url } },
      services(),
    ),
  ];
  expect(found).toHaveLength(3 * count);
  expect(found.join()).not.toContain("secret");
});
