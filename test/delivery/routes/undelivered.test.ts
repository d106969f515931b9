/** A route's message that its service reports as failed was not sent. */

import { expect, test } from "bun:test";
import { serverOf } from "#test/sim/histories/sim-cluster.ts";
import { Site } from "#test/sim/paging/site.ts";
import { TUTORIAL } from "#test/sim/paging/story.ts";

const ROUTES = `route: {receiver: phone, group_by: [alertname], group_wait: 1s, group_interval: 1m}
receivers: [{name: phone, service_configs: [{kind: twilio, options: {call: "+12025550102"}}]}]`;

test.each([
  ["is made once more", 1, false, 2],
  ["is made once more by a cluster", 3, false, 2],
  ["is not repeated after an acknowledgement", 1, true, 1],
])("a failed call %s", async (_, members, isAcknowledged, count) => {
  using site = new Site({ ...TUTORIAL, source: "posted", members, owners: members });
  site.call(({ cluster }) =>
    cluster.routes.save({ file: "a.yml", text: ROUTES, templates: [] }, true),
  );
  await site.begin();
  await site.request("alerts/webhook", { name: "ShopDown" });
  await site.until(10);
  const calls = () => site.requests.filter(({ url }) => url.includes("Calls"));
  const callback = new URL(new URLSearchParams(calls()[0].body).get("StatusCallback"));
  const [{ id, topic }] = (await site.get("alerts/events?min-level=WARNING")).events;
  const path = `alerts/topics/${topic}/events/${encodeURIComponent(id)}`;
  const [{ id: handler }] = serverOf(site.entrance).alerts.reports.handlerReports();
  const sentAtMs = Number(callback.searchParams.get("at"));
  const failure = { key: "CA1", topic, id, handler, sentAtMs, reason: "the call failed" };
  site.call(({ alerts }) => alerts.failures.report(failure));
  if (members === 1) expect(await site.request(`${path}/trace`)).toContain("the call failed");
  if (isAcknowledged)
    await site.request("alerts/acks", { alerts: [{ topic, event: id }], user: "anna" });
  await site.until(600);
  expect(calls()).toHaveLength(count);
});
