/** Who is paged when a push service responds with 429, or asks for a pause. */

import { describe, expect, test } from "bun:test";
import { serverOf } from "../histories/sim-cluster.ts";
import { Site } from "./site.ts";
import { TUTORIAL } from "./story.ts";

/** Anna and Ben share the push service. The fallback is a webhook. */
async function siteWith({ group, members }, bensWay?) {
  const site = new Site({ ...TUTORIAL, members, owners: members });
  const people = ["anna", "ben"];
  for (const id of people) {
    const ways = [(id === "ben" && bensWay) || { kind: "ntfy", options: { topic: id } }];
    site.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "UTC", ways }));
  }
  const rota = { id: "ops", zone: "UTC", people, turn: "weekly" };
  site.call(({ cluster }) => cluster.oncall.saveRota(rota));
  const text = `route: {receiver: pager, group_by: [host], group_wait: 1s}
receivers:
  - {name: pager, rota_configs: [{rota: ops, next: 15m, group: ${group}, otherwise: hook}]}
  - {name: hook, webhook_configs: [{url: "http://127.0.0.2/hook"}]}`;
  const source = { file: "alertmanager.yml", text, templates: [] };
  site.call(({ cluster }) => cluster.routes.save(source, true));
  await site.begin();
  return site;
}

const post = (site, host) =>
  site.request("alerts/webhook", {
    name: "disk",
    summary: `${host} is 97% full`,
    labels: { host },
  });

const paged = (site) => site.messages.filter(({ pages }) => pages.length > 0).map(({ to }) => to);

describe.each([
  { members: 1, group: true },
  { members: 1, group: false },
  { members: 3, group: true },
])("with $members members and group: $group", (setup) => {
  test.each([0, 3_000])(
    "escalation skips a person whose push service reports an exhausted quota (Retry-After: %i)",
    async (retryAfter) => {
      using site = await siteWith(setup);
      for (const who of ["anna", "ben"]) site.overQuota.set(who, retryAfter);
      await post(site, "alpha");
      await site.until(55);
      expect(paged(site)).toEqual([]);
      await site.until(75);
      const [{ id, topic }] = (await site.get("alerts/events?min-level=WARNING")).events;
      const path = `alerts/topics/${topic}/events/${encodeURIComponent(id)}/trace`;
      if (setup.members === 1)
        expect((await site.get(path)).explanation).toContain("limit reached");
      const stuck = site.sim.members.flatMap((one) => serverOf(one).alerts.reports.stuckHandlers());
      expect(stuck).toContainEqual(
        expect.objectContaining({ reason: expect.stringContaining("limit reached") }),
      );
      // Ben gets a minute too.
      await site.until(135);
      expect(paged(site)).toEqual(["hook"]);
    },
  );

  test("a server error keeps its pause, and its person is skipped after ten seconds", async () => {
    using site = await siteWith(setup, { kind: "twilio", options: { text: "+12025550101" } });
    site.paused.add("anna");
    await post(site, "alpha");
    const count = (text) =>
      site.requests.filter(({ body, url }) => (url + body).includes(text)).length;
    await site.until(9);
    expect(count("twilio")).toBe(0);
    await site.until(20);
    expect([count('"topic":"anna"'), count("twilio")]).toEqual([1, 1]);
    site.paused.clear();
    await site.until(40);
    expect(paged(site)).toContain("anna");
  });

  test("a person who waits behind the pause of a shared account is skipped too", async () => {
    using site = await siteWith(setup);
    site.paused.add("anna");
    await post(site, "alpha");
    await site.until(28);
    expect(paged(site)).toEqual(["hook"]);
  });

  const remarksTo = (site, who) =>
    site.requests
      .filter(({ body, url }) => (url + body).includes(`"topic":"${who}"`))
      .map(({ body }) => /Escalated because [\w ]+/i.exec(body)?.[0].toLowerCase());

  test("the next person is told that the person on call could not be reached", async () => {
    using site = await siteWith(setup, { kind: "twilio", options: { text: "+12025550101" } });
    site.overQuota.set("anna", 0);
    await post(site, "alpha");
    await site.until(100);
    const texts = site.requests.filter(({ url }) => url.includes("twilio"));
    expect(texts.map(({ body }) => new URLSearchParams(body).get("Body"))).toEqual([
      expect.stringContaining("anna could not be reached"),
    ]);
  });

  test("a person whose page was blocked by an exhausted quota is not reported as unresponsive", async () => {
    using site = await siteWith(setup);
    for (const who of ["anna", "ben"]) site.overQuota.set(who, 0);
    await post(site, "alpha");
    await site.until(110);
    site.overQuota.clear();
    await site.until(400);
    expect(paged(site)).toContain("anna");
    expect(remarksTo(site, "ben")).not.toContain("escalated because anna did not respond");
  });

  test("a person who ignores a page is reported as unresponsive, even if a 429 delayed the page", async () => {
    using site = await siteWith(setup);
    site.overQuota.set("anna", 20);
    await post(site, "alpha");
    await site.until(35);
    site.overQuota.clear();
    await site.until(1_000);
    expect(remarksTo(site, "ben")).toEqual(["escalated because anna did not respond"]);
  });

  test("a page that is rate-limited for under a minute does not escalate to the next person", async () => {
    using site = await siteWith(setup);
    site.overQuota.set("anna", 20);
    await post(site, "alpha");
    await site.until(35);
    site.overQuota.clear();
    await site.until(300);
    expect(paged(site)).toEqual(["anna"]);
  });

  test("pages that trickle through a receiver's rate limit do not escalate to the next person", async () => {
    using site = await siteWith(setup);
    for (let second = 0; second < 240; second += 40) {
      site.overQuota.set("anna", 5);
      for (const host of ["alpha", "bravo", "delta"]) await post(site, `${host}-${second}`);
      await site.until(second + 34);
      site.overQuota.clear();
      await site.until(second + 40);
    }
    await site.until(400);
    const recipients = site.requests.map(({ body, url }) => /anna|ben|hook/.exec(url + body)?.[0]);
    expect([...new Set(recipients)]).toEqual(["anna"]);
  });
});
