/** Changes of a handler that lead to another receiver: the former one gets the end of an open alert, the new one its begin. */

import { expect, test } from "bun:test";
import type { HandlerKind, HandlerSpec } from "#alert/handler.ts";
import { levelName } from "#alert/level.ts";
import { SENT } from "#alert/outcome.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { bench, event, quiet, spec } from "../alert/support.ts";

const ON = { enabled: true, url: "https://service.example" };
const sections = {
  alerta: { ...ON, token: "a" },
  opsgenie2: { ...ON, "api-key": "k", teams: [], recipients: [] },
  pagerduty2: { ...ON, "routing-key": "r" },
  slack: { ...ON, token: "t", channel: "#all" },
  smtp: { enabled: true, host: "mail.example", to: [] },
};

/** Changes a handler while an alert is open. Gives the notifications that follow: the level, and the options of the handler. */
async function changed(
  before: Partial<HandlerSpec>,
  now: Partial<HandlerSpec>,
  others: readonly Partial<HandlerSpec>[] = [],
): Promise<readonly string[]> {
  const sent: string[] = [];
  const recorded = HANDLER_KINDS.map(
    (kind): HandlerKind => ({
      ...kind,
      open: (options, services) => {
        const opened = kind.open(options, services);
        const { receivers } = opened;
        const send = async (delivery: Parameters<NonNullable<typeof receivers>>[0]) => {
          sent.push(`${levelName(delivery.event.level)} ${JSON.stringify(options)}`);
          return SENT;
        };
        return { send, ...(receivers === undefined ? {} : { receivers: receivers.bind(opened) }) };
      },
    }),
  );
  const { ownership, service } = bench(recorded, { sections });
  service.handlers.set(spec(before));
  service.recovered();
  ownership.publish(event(), "cluster");
  await quiet();
  for (const other of others) service.handlers.set(spec({ ...other, id: "other" }));
  sent.length = 0;
  service.handlers.set(spec(now));
  await quiet();
  return sent;
}

const post = (url: string): Partial<HandlerSpec> => ({ kind: "post", options: { url } });
const mail = (...to: string[]): Partial<HandlerSpec> => ({ kind: "smtp", options: { to } });
const A = post("https://a.example");
const B = post("https://b.example");

test.each<[string, Partial<HandlerSpec>, Partial<HandlerSpec>]>([
  ["another address", A, B],
  ["another service", { kind: "opsgenie2" }, { kind: "pagerduty2" }],
  [
    "the key of another PagerDuty service",
    { kind: "pagerduty2" },
    { kind: "pagerduty2", options: { "routing-key": "other" } },
  ],
  ["another team", { kind: "opsgenie2" }, { kind: "opsgenie2", options: { "teams-list": ["db"] } }],
  ["another channel", { kind: "slack" }, { kind: "slack", options: { channel: "#db" } }],
  ["other people", mail("a@example.com"), mail("b@example.com")],
])("%s is another receiver", async (_, before, now) => {
  expect(await changed(before, now)).toEqual([
    `OK ${JSON.stringify(before.options ?? {})}`,
    `CRITICAL ${JSON.stringify(now.options ?? {})}`,
  ]);
});

test.each<[string, Partial<HandlerSpec>, Partial<HandlerSpec>]>([
  ["another token", { kind: "alerta" }, { kind: "alerta", options: { token: "new" } }],
  ["another text", { kind: "alerta" }, { kind: "alerta", options: { event: "{{ .Name }}" } }],
  ["one more person", mail("a@example.com"), mail("a@example.com", "b@example.com")],
  [
    "another program",
    { kind: "exec", options: { prog: "a" } },
    { kind: "exec", options: { prog: "b" } },
  ],
])("%s leaves the receiver as it is", async (_, before, now) => {
  expect(await changed(before, now)).toEqual([]);
});

test("a receiver that another handler notifies gets neither an end nor a second begin", async () => {
  expect(await changed(A, B, [A])).toEqual(['CRITICAL {"url":"https://b.example"}']);
  expect(await changed(A, B, [B])).toEqual(['OK {"url":"https://a.example"}']);
});
