/** Several members on one host from one configuration, distinguished by their number alone. */

import { afterEach, expect, test } from "bun:test";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { daemonLog } from "#scripts/lab/daemon-log.ts";
import { until } from "#test/support/until.ts";
import { BINARY, cli, freePort } from "../../../scripts/lab/lab.ts";

const HOST = "127.0.0.1";
const INSTANCES = [1, 2] as const;
const folder = mkdtempSync(join(tmpdir(), "kapacitor-instances-"));
const running: Bun.Subprocess[] = [];

afterEach(async () => {
  for (const daemon of running.splice(0)) {
    daemon.kill();
    await daemon.exited;
  }
  await rm(folder, { recursive: true, force: true });
});

const TICK = `dbrp "d"."r"

stream
    |from()
        .measurement('cpu')
    |alert()
        .id('cpu')
        .crit(lambda: TRUE)
        .topic('cpu')
`;

test("two members of one file on one host form a cluster, and send an alert once", async () => {
  const steps = INSTANCES.map((instance) => instance * 100);
  const [api, gossip, rpc] = [
    await freePort(HOST, steps),
    await freePort(HOST, steps),
    await freePort(HOST, steps),
  ];
  const config = join(folder, "kapacitor.conf");
  writeFileSync(
    config,
    `hostname = "${HOST}"
data_dir = "${folder}/data"
[http]
  bind-address = "${HOST}:${api}"
[cluster]
  bind-address = "${HOST}:${gossip}"
[rpc]
  bind-address = "${HOST}:${rpc}"
[storage]
  boltdb = "${folder}/data/kapacitor.db"
[replay]
  dir = "${folder}/data/replay"
[[influxdb]]
  enabled = false
  name = "none"
`,
  );
  const urls = INSTANCES.map((instance) => `http://${HOST}:${api + instance * 100}`);
  const [first = "", second = ""] = urls;
  for (const instance of INSTANCES) {
    const name = `instance-${instance}`;
    const log = openSync(daemonLog(name) ?? join(folder, `${name}.log`), "a");
    const words = [BINARY, "kapacitord", "-config", config, "-instance", String(instance)];
    running.push(Bun.spawn(words, { stdout: log, stderr: log, stdin: "ignore" }));
    closeSync(log);
  }
  for (const [i, url] of urls.entries())
    await until(`member ${i + 1} answers`, async () => {
      const { exitCode } = running[i] ?? { exitCode: 0 };
      if (exitCode !== null) throw new Error(`member ${i + 1} ended with ${exitCode}`);
      return fetch(`${url}/kapacitor/v1/ping`).then(
        ({ status }) => status === 204,
        (error: unknown) => String(error),
      );
    });
  const run = (...words: string[]): string => {
    const { code, stdout, stderr } = cli(...words);
    expect([words.join(" "), code, stderr]).toEqual([words.join(" "), 0, ""]);
    return stdout;
  };

  expect(cli("kapacitorctl", "member", "list", "-url", second).stderr).toContain("can add it");
  expect(cli("kapacitorctl", "member", "add", "-url", first, `${HOST}:${rpc + 200}`).code).toBe(0);
  expect(run("kapacitorctl", "member", "list", "-url", second).match(/ alive$/gm)).toHaveLength(2);
  for (const instance of INSTANCES)
    expect(existsSync(join(folder, "data", String(instance), "kapacitor.db"))).toBe(true);

  const told = join(folder, "told.log");
  const [tick, handler] = [join(folder, "cpu.tick"), join(folder, "handler.json")];
  writeFileSync(tick, TICK);
  writeFileSync(
    handler,
    JSON.stringify({ id: "log", topic: "cpu", kind: "log", options: { path: told } }),
  );
  run("kapacitor", "-url", first, "define-topic-handler", handler);
  for (const url of urls) {
    expect(cli("kapacitor", "-url", url, "define", "cpu", "-tick", tick)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("so the change also applies to"),
    });
    run("kapacitor", "-url", url, "enable", "cpu");
  }
  const body = "cpu v=1 1700000000000000000";
  const writes = urls.map((url) => fetch(`${url}/write?db=d&rp=r`, { method: "POST", body }));
  expect((await Promise.all(writes)).map(({ status }) => status)).toEqual([204, 204]);
  await until("nothing is left to tell at either member", () => {
    const owners = run("kapacitorctl", "topic", "owners", "cpu", "-url", first);
    const isIdle = (owners.match(/ acting +1 +0 +0$/gm) ?? []).length === 2;
    return (isIdle && existsSync(told)) || owners;
  });
  const lines = readFileSync(told, "utf8").trim().split("\n");
  expect(lines.map((line) => (JSON.parse(line) as { id: string }).id)).toEqual(["cpu"]);
});
