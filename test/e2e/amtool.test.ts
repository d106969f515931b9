/** Debian's amtool against three members, and against a real Alertmanager for comparison. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY, freePort, until } from "#scripts/lab/lab.ts";
import { withOperatorToken } from "#scripts/lab/operator.ts";
import {
  ALERTMANAGER,
  missingProgram,
  type RealServer,
  startServer,
} from "#scripts/lab/real-server.ts";

async function amtool(url: string, words: string, input = ""): Promise<string> {
  const command = ["amtool", `--alertmanager.url=${withOperatorToken(url)}`, ...words.split(" ")];
  const child = Bun.spawn(command, { stdin: Buffer.from(input), stderr: "pipe" });
  const [out, err] = await Promise.all([child.stdout.text(), child.stderr.text()]);
  if ((await child.exited) !== 0) throw new Error(`amtool ${words}: ${out}${err}`);
  return out.trim();
}

const json = async (url: string, words: string) =>
  JSON.parse(await amtool(url, `-o json ${words}`));

function suite(): void {
  let cluster: TestCluster;
  let server: RealServer;
  let real = "";
  const member = (index: number): string => cluster.at(index).process.url;

  beforeAll(async () => {
    cluster = await TestCluster.open();
    cluster.defineHandler(cluster.at(0), "prometheus", "team", { group: { by: ["job"] } });
    const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
    real = `http://${address}`;
    server = await startServer(
      ALERTMANAGER,
      (directory) => {
        const config = join(directory, "config.yml");
        writeFileSync(config, "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n");
        return [
          `--config.file=${config}`,
          `--storage.path=${directory}`,
          `--web.listen-address=${address}`,
          "--cluster.listen-address=",
        ];
      },
      async () => (await fetch(`${real}/-/ready`).catch(() => undefined))?.ok === true,
    );
  });
  afterAll(async () => {
    await server?.close();
    await cluster?.close();
  });

  test("after importing Alertmanager's silences, every member lists the same alerts as it", async () => {
    await amtool(real, "silence add -a eva -c upgrade job=~db zone!=b");
    await amtool(member(1), "silence import", await amtool(real, "-o json silence query"));
    for (const url of [real, member(0)]) {
      for (const labels of ["A job=db", "B job=db2", "C zone=é"])
        await amtool(url, `alert add ${labels} --annotation=summary=down`);
    }
    const listed = async (url: string, query: string) =>
      (await json(url, `alert query ${query}`)).map(({ labels, fingerprint, status }) => ({
        labels,
        fingerprint,
        state: status.state,
      }));
    for (const index of [0, 1, 2])
      await until(
        "all alerts are listed",
        async () => (await listed(member(index), "-a -s")).length === 3,
      );
    const queries = ["-a", "-s", "-a -s", "B", "-a -s job=~db", "-a -s job!~db.+", 'job=""'];
    for (const [i, query] of queries.entries())
      expect([query, await listed(member(i % 3), query)]).toEqual([
        query,
        await listed(real, query),
      ]);
    expect(await amtool(member(2), "alert -r prometheus/team")).toMatch(/^B .*down/m);
  });

  test("a silence is added, updated and expired on different members, across a restart", async () => {
    const id = await amtool(member(0), "silence add -a eva -c first B");
    expect(await amtool(member(1), `silence update -d 3h -c second ${id}`)).toContain(id);
    await cluster.at(2).process.kill("SIGKILL");
    await cluster.at(2).process.start();
    const [found, ...more] = await json(member(2), "silence query alertname=B");
    expect([found.id, found.comment, more]).toEqual([id, "second", []]);
    expect(Date.parse(found.endsAt) - Date.parse(found.startsAt)).toBeGreaterThan(2 * 3_600_000);
    await amtool(member(2), `silence expire ${id}`);
    await until(
      "it has expired everywhere",
      async () => (await amtool(member(0), "silence query -q --expired")) === id,
    );
    await expect(amtool(member(0), "silence add -a eva -c all job=~.*")).rejects.toThrow(
      "must not match the empty string",
    );
  });

  test("amtool accepts the configuration and shows the members", async () => {
    const config = await amtool(member(1), "config show");
    expect(config).toContain("prometheus/team");
    expect(config).not.toContain(cluster.webhook.url);
    expect(await amtool(member(1), "check-config", config)).toContain("SUCCESS");
    expect((await json(member(1), "cluster show")).peers).toHaveLength(3);
  });

  test("with an alertmanager.yml, every member shows its routes and inhibitions, and one notifies", async () => {
    const groups: string[] = [];
    await using hooks = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        groups.push((await request.json()).commonLabels.alertname);
        return new Response();
      },
    });
    const file = join(server.directory, "alertmanager.yml");
    writeFileSync(
      file,
      `route:
  receiver: nobody
  routes: [{match: {site: x}, receiver: ops, group_by: [alertname], group_wait: 1s, group_interval: 1s}]
inhibit_rules: [{source_match: {alertname: Site}, target_match: {alertname: Host}, equal: [site]}]
receivers: [{name: nobody}, {name: ops, webhook_configs: [{url: "${hooks.url}hunter2"}]}]
`,
    );
    const apply = Bun.spawn([BINARY, "-url", member(0), "apply", file], { stderr: "ignore" });
    expect(await apply.stdout.text()).toBe("created alertmanager configuration\n");
    const end = "2099-01-01T00:00:00Z";
    for (const name of ["Site", "Host"])
      await amtool(member(1), `alert add ${name} site=x --end=${end}`);
    await until("the source is sent", () => groups.length > 0);
    const [{ endsAt, fingerprint }] = await json(member(1), "alert query Site");
    expect(Date.parse(endsAt)).toBe(Date.parse(end));
    for (const index of [0, 1, 2]) {
      const config = await amtool(member(index), "config show");
      expect(config).not.toContain("hunter2");
      expect(await amtool(member(index), "check-config", config)).toContain("SUCCESS");
      expect(await amtool(member(index), "config routes test site=x")).toBe("ops");
      expect(await json(member(index), "alert query -i -r ops")).toMatchObject([
        {
          labels: { alertname: "Host" },
          status: { state: "suppressed", inhibitedBy: [fingerprint] },
        },
      ]);
    }
    expect(groups).toEqual(["Site"]);
  });

  test("a reload reports an invalid file, and succeeds once it is fixed", async () => {
    const { configPath, url } = cluster.at(0).process;
    const valid = readFileSync(configPath);
    const reload = () => fetch(`${url}/-/reload`, { method: "POST" });
    appendFileSync(configPath, "\n[unclosed\n");
    const refused = await reload();
    expect([refused.status, await refused.text()]).toEqual([
      500,
      expect.stringContaining(configPath),
    ]);
    writeFileSync(configPath, valid);
    expect((await reload()).status).toBe(200);
  });
}

const missing = missingProgram(ALERTMANAGER);
describe.skipIf(missing !== undefined)(`amtool ${missing ?? ""}`, suite);
