/** What the editor says about a rule before it is saved equals what the receivers get afterwards. */

import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ScriptAlert } from "#api/scripts.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { until } from "#test/support/until.ts";

const RULES = `groups:
  - name: g
    interval: 1s
    rules: [{alert: rule-yaml, expr: load > 1, labels: {severity: critical}, annotations: {summary: rule-yaml}}]
`;

const scriptOf = (id: string, more: string): string =>
  `dbrp "db"."rp"\nstream|from()|alert().id('${id}').message('${id}').crit(lambda: "v" > 1)${more}`;

const routesTo = (url: string): string => `route:
  receiver: chat
  group_by: ["..."]
  group_wait: 0s
  routes: [{matchers: [alertname=~"rule-(yaml|bare)"], receiver: pager}]
receivers:
  - {name: chat, webhook_configs: [{url: "${url}route"}]}
  - {name: pager, rota_configs: [{rota: ops}]}
`;

/** The path at which each kind of recipient gets its notifications. */
function pathOf({ handler, kind }: ScriptAlert["recipients"][number]): string {
  if (kind === "oncall") return "anna";
  if (handler.includes("/")) return "route";
  if (handler === "hook") return "handler";
  return kind === "slack" ? "slack" : "inline";
}

const INIT = '[alert]\nroute-topics = ["*"]\n';

test.each([
  {
    server: "the settings of init",
    settings: INIT,
    expected: {
      bare: "slack",
      named: "handler slack",
      same: "handler",
      inline: "inline slack",
      yaml: "slack",
    },
  },
  {
    server: "routes and a rota",
    settings: INIT,
    hasRoutes: true,
    expected: {
      bare: "anna slack",
      named: "handler route slack",
      same: "handler route",
      inline: "inline slack",
      yaml: "anna slack",
    },
  },
  {
    server: "the built-in defaults",
    settings: "",
    expected: {
      bare: "slack",
      named: "handler slack",
      same: "handler",
      inline: "inline slack",
      yaml: "slack",
    },
  },
  {
    server: "no global receiver",
    settings: "",
    isGlobal: false,
    expected: { bare: "", named: "handler", same: "handler", inline: "inline", yaml: "" },
    nobody: ["no-receiver", "no-receiver"],
  },
])("with $server, the editor names the receivers that a rule notifies", async (world) => {
  const got: { path: string; text: string }[] = [];
  await using receiver = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    async fetch(request) {
      const path = new URL(request.url).pathname.slice(1);
      const result = [{ metric: { instance: "a" }, value: [Date.now() / 1000, "5"] }];
      if (path.startsWith("api/"))
        return Response.json({ status: "success", data: { resultType: "vector", result } });
      const text = await request.text();
      // The handler of the topic `same` shares the URL of the global receiver.
      got.push({ path: text.includes("#handler") ? "handler" : path, text });
      return new Response("ok");
    },
  });
  const url = receiver.url.href;
  const directory = mkdtempSync(join(tmpdir(), "kapacitor-editor-recipients-"));
  const slack = `[[slack]]\nenabled = true\ndefault = true\nglobal = ${world.isGlobal ?? true}\nurl = "${url}slack"\n`;
  const prometheus = `[[prometheus]]\nenabled = true\nname = "main"\nurl = "${url}"\n`;
  const daemon = await startLone({ directory, sections: world.settings + slack + prometheus });
  const post = async (path: string, body: unknown) => {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const response = await fetch(`${daemon.url}/kapacitor/v1${path}`, {
      method: "POST",
      body: text,
    });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.status === 204 ? undefined : response.json();
  };
  const define = (kind: string, body: object) =>
    post("/definitions/apply", { definitions: [{ kind, path: kind, body }] });
  try {
    await post("/alerts/topics/named/handlers", {
      id: "hook",
      kind: "post",
      options: { url: `${url}handler` },
    });
    await post("/alerts/topics/same/handlers", {
      id: "hook",
      kind: "slack",
      options: { username: "#handler" },
    });
    if (world.hasRoutes) {
      await define("person", {
        id: "anna",
        zone: "UTC",
        ways: [{ kind: "post", options: { url: `${url}anna` } }],
      });
      await define("rota", { id: "ops", zone: "UTC", people: ["anna"], turn: "daily 09:00" });
      await define("alertmanager", { file: "routes", text: routesTo(url) });
    }
    const { rules } = await post("/rule-files/vet", { name: "rules", text: RULES });
    const scripts = {
      bare: scriptOf("rule-bare", ""),
      named: scriptOf("rule-named", ".topic('named')"),
      same: scriptOf("rule-same", ".topic('same')"),
      inline: scriptOf("rule-inline", `.post('${url}inline')`),
      yaml: rules[0].script,
    };
    const nobody: string[] = [];
    const said: Record<string, string> = {};
    for (const [name, script] of Object.entries(scripts)) {
      const id = `rule-${name}`;
      const [alert]: ScriptAlert[] = (await post("/scripts/recipients", { id, script })).alerts;
      const notified = alert?.recipients.filter((one) => one.notified) ?? [];
      said[name] = notified.map(pathOf).sort().join(" ");
      if (alert?.nobody) nobody.push(alert.nobody);
      await define("task", { id, script });
    }
    expect(said).toEqual(world.expected);
    expect(nobody).toEqual(world.nobody ?? []);

    await post("/write?db=db&rp=rp", "m v=5");
    const received = () =>
      Object.fromEntries(
        Object.keys(scripts).map((name) => {
          const own = got.filter(({ text }) => text.includes(`rule-${name}`));
          return [name, [...new Set(own.map(({ path }) => path))].sort().join(" ")];
        }),
      );
    await until("the notifications", () => Bun.deepEquals(received(), said));
  } finally {
    await daemon.close();
    rmSync(directory, { recursive: true, force: true });
  }
});
