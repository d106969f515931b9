/** The work for an acknowledgement does not depend on how many alerts are acknowledged already. */

import { expect, spyOn, test } from "bun:test";
import { CRITICAL } from "#alert/level.ts";
import { Reconciler } from "#delivery/reconcile/reconciler.ts";
import { ChatSite, TOPIC } from "./chat-site.ts";

const ROUTES = `route: {receiver: ops, group_by: [alertname], group_wait: 5s}
receivers: [{name: ops, rota_configs: [{rota: ops, next: 30m, group: true}]}]`;

/** Counts the checks of records while the alerts are acknowledged, two in each second. */
async function checksFor(count: number): Promise<number> {
  using site = new ChatSite(1, 1, ROUTES);
  const hosts = Array.from({ length: count }, (_, i) => `db${i}`);
  site.raise("disk", CRITICAL, ...hosts);
  await site.pass(10_000);
  using check = spyOn(Reconciler.prototype, "check");
  for (const host of hosts) {
    const draft = { who: "anna", isVerified: true, comment: "" };
    site.call(({ cluster }) => cluster.acks.take({ topic: TOPIC, id: `disk-${host}` }, draft));
    await site.pass(500);
  }
  return check.mock.calls.length;
}

test("acknowledging five times as many alerts checks at most six times as many records", async () => {
  const few = await checksFor(10);
  expect(few).toBeGreaterThan(0);
  expect(await checksFor(50)).toBeLessThanOrEqual(6 * few);
});
