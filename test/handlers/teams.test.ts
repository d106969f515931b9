import { expect, test } from "bun:test";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { teams } from "#handlers/kinds/teams.ts";
import { HttpReceiver, open, send, services } from "./support.ts";

test("a burst of cards does not delay the next card for a workflow", async () => {
  const receiver = new HttpReceiver();
  receiver.answer = () => new Response("", { status: 202 });
  const options = { "channel-url": `${receiver.url}/workflows/1` };
  const handler = open("teams", options, services({ teams: { enabled: true } }));
  for (let card = 0; card < 30; card++) await send(handler);
  expect(receiver.received).toHaveLength(30);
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
