/** Acknowledging with one tap, on pushes that have passed through a real ntfy server. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { freePort } from "#scripts/lab/lab.ts";
import { missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { found } from "#test/support/until.ts";
import { api, apply, daemonWith } from "./chat-lab.ts";

const PUBLIC_URL = "http://127.0.0.1:9092";
const ROUTES = `route: {receiver: pager, group_by: [site], group_wait: 1s, group_interval: 1s, routes: [{matchers: [site = lab], receiver: team}]}
receivers:
- {name: pager, rota_configs: [{rota: main, group: true}]}
- {name: team, service_configs: [{kind: ntfy, options: {topic: team}}]}`;

describe.skipIf(missingProgram("ntfy") !== undefined)("ntfy", () => {
  let [ntfy, server] = [];

  beforeAll(async () => {
    const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
    ntfy = `http://${address}`;
    server = await startServer(
      "ntfy",
      () => ["serve", "--visitor-request-limit-burst", "100000", "--listen-http", address],
      () =>
        fetch(`${ntfy}/v1/health`).then(
          ({ ok }) => ok,
          () => false,
        ),
    );
  });
  afterAll(() => server?.close());

  async function open(topic, setting) {
    const daemon = await daemonWith(
      `[ntfy]\nenabled = true\nurl = "${ntfy}"\n${setting}`,
      `public-url = "${PUBLIC_URL}"`,
    );
    const { url } = daemon;
    await apply(
      url,
      ["person", { id: "anna", zone: "UTC", ways: [{ kind: "ntfy", options: { topic } }] }],
      ["rota", { id: "main", zone: "UTC", people: ["anna"], turn: DISTANT_HANDOFF }],
      ["alertmanager", { file: "alertmanager.yml", text: ROUTES, templates: [] }],
    );
    return {
      ...daemon,
      post: (host, site = "fra", more = {}) =>
        api(url, "/api/v2/alerts", [
          {
            labels: { alertname: "HostDown", severity: "critical", host, site },
            annotations: { summary: `${host} is down` },
            ...more,
          },
        ]),
      // What the apps do for an `http` action.
      tap: ({ actions: [action] }) =>
        fetch(action.url.replace(PUBLIC_URL, url), { method: action.method ?? "POST" }),
      acks: async () =>
        (await api(url, "/alerts/acks")).acks
          .map(({ event, user }) => `${/host=(\w+)/.exec(event)[1]} ${user}`)
          .sort(),
    };
  }

  const pushOf = (topic, text) =>
    found(`a push about ${text}`, async () => {
      const lines = (await (await fetch(`${ntfy}/${topic}/json?poll=1`)).text()).split("\n");
      const line = lines.find((one) => one.includes(text));
      return line && JSON.parse(line);
    });

  test("one tap acknowledges only the alerts of its push, and a refusal is an error", async () => {
    await using site = await open("anna", "one-tap = true");
    await site.post("web1");
    const first = await pushOf("anna", "web1");
    await site.post("web2");
    const second = await pushOf("anna", "web2");
    expect(first.actions.slice(0, 2)).toMatchObject([
      { action: "http", label: "Acknowledge", clear: true },
      { action: "view", label: "Open" },
    ]);

    const preview = await fetch(first.actions[0].url.replace(PUBLIC_URL, site.url));
    expect([preview.status, await site.acks()]).toEqual([404, []]);
    for (const _ of ["tap", "repeat"]) {
      const { headers, status } = await site.tap(first);
      expect([status, headers.get("Access-Control-Allow-Origin")]).toEqual([200, "*"]);
      expect(await site.acks()).toEqual(["web1 anna"]);
    }
    const page = await fetch(first.actions[1].url.replace(PUBLIC_URL, site.url));
    expect(await page.text()).toContain("Acknowledge 1 more");

    await site.post("web1", "fra", { endsAt: new Date() });
    expect((await site.tap(first)).status).toBe(409);
    const damaged = { actions: [{ url: second.actions[0].url.replace("/ack/", "/ack/x") }] };
    expect((await site.tap(damaged)).status).toBe(404);
    expect(await site.acks()).toEqual([]);
    expect((await site.tap(second)).status).toBe(200);
    expect(await site.acks()).toEqual(["web2 anna"]);

    await site.post("lab1", "lab");
    expect((await site.tap(await pushOf("team", "lab1"))).status).toBe(200);
    expect(await site.acks()).toEqual(["lab1 somebody", "web2 anna"]);
  });

  test("without one-tap, every button opens a page", async () => {
    await using site = await open("plain", "");
    await site.post("web1");
    const { actions } = await pushOf("plain", "web1");
    expect(actions[0].label).toBe("Acknowledge");
    expect(actions.filter(({ action }) => action !== "view")).toEqual([]);
  });
});
