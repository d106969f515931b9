/** Runs the migration guide as printed, against a real Prometheus and Alertmanager. */

import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BINARY, freePort, until } from "#scripts/lab/lab.ts";
import { ALERTMANAGER, missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { matchesPage, runPage, stepsOf } from "./session.ts";

const PAGE = readFileSync("docs/migrate-from-alertmanager.md", "utf8");

const RULES = `groups:
  - name: test
    interval: 250ms
    rules:
      - {alert: Down, expr: vector(1), labels: {severity: critical}}
      - {alert: Known, expr: vector(1), labels: {severity: warning}}
`;

/** The page waits a minute for Prometheus. Here, that ends as soon as Kapacitor has both alerts. */
const SLEEP = `#!/bin/sh
[ "$1" = 60 ] || exec /bin/sleep "$1"
until kapacitor alert list -all | tr -d "\\n" | grep Down | grep -q Known; do /bin/sleep 0.2; done
`;

/** Keeps the page's daemon running until it has sent the alert. */
const AFTERWARDS = `
\`\`\`console
$ until kapacitor alert trace prometheus alertname=Down,severity=critical 2>&1 | grep -q '(webhook) *sent '; do sleep 0.2; done
\`\`\`
`;

const address = async () => `127.0.0.1:${await freePort("127.0.0.1")}`;
const isReady = async (at: string) =>
  (await fetch(`http://${at}/-/ready`).catch(() => undefined))?.ok === true;
const PROGRAMS = ["prometheus", ALERTMANAGER, "amtool"];

test.skipIf(PROGRAMS.some((program) => missingProgram(program) !== undefined))(
  "the guide moves the alerts and the silences, and Kapacitor notifies only after the switch",
  async () => {
    await using stack = new AsyncDisposableStack();
    const home = mkdtempSync(join(tmpdir(), "kapacitor-page-"));
    stack.defer(() => rmSync(home, { recursive: true, force: true }));
    const [bin, directory] = [join(home, "bin"), join(home, "page")];
    for (const path of [bin, directory]) mkdirSync(path);
    for (const name of ["kapacitor", "kapacitord"]) symlinkSync(BINARY, join(bin, name));
    writeFileSync(join(bin, "sleep"), SLEEP, { mode: 0o755 });
    writeFileSync(join(home, ".curlrc"), "silent\nshow-error\n");
    const [ours, theirs, prometheus] = [await address(), await address(), await address()];

    const sent: { from: string; line: string; key: string; isAfterSwitch: boolean }[] = [];
    const hooks = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        const { commonLabels, externalURL, groupKey: key, status } = await request.json();
        const from = externalURL.includes(theirs.split(":")[1]) ? "alertmanager" : "kapacitor";
        const line = `${new URL(request.url).pathname} ${commonLabels.alertname} ${status}`;
        const isAfterSwitch = await Bun.file(join(directory, "silences.json")).exists();
        sent.push({ from, line, key, isAfterSwitch });
        return new Response("ok");
      },
    });
    stack.defer(() => hooks.stop(true));
    const addresses = [
      ["localhost:9090", prometheus],
      ["localhost:9092", ours],
      ["localhost:9093", theirs],
      ["localhost:5001", `127.0.0.1:${hooks.port}`],
      ["group_wait: 30s", "group_wait: 99ms"],
      ["group_interval: 5m", "group_interval: 999ms"],
    ] as const;

    const [config] = stepsOf(PAGE);
    const text = addresses.reduce((all, [from, to]) => all.replaceAll(from, to), config.text);
    writeFileSync(join(directory, "alertmanager.yml"), text);
    const alertmanager = await startServer(
      ALERTMANAGER,
      (data) => [
        `--config.file=${join(directory, "alertmanager.yml")}`,
        `--storage.path=${data}`,
        `--web.listen-address=${theirs}`,
        "--cluster.listen-address=",
      ],
      () => isReady(theirs),
    );
    stack.defer(alertmanager.close);
    const silence = ["silence", "add", "-a", "eva", "-c", "known", "alertname=Known"];
    await Bun.spawn(["amtool", `--alertmanager.url=http://${theirs}`, ...silence]).exited;
    writeFileSync(join(directory, "rules.yml"), RULES);
    writeFileSync(
      join(directory, "prometheus.yml"),
      `rule_files: [rules.yml]\nalerting: {alertmanagers: [{static_configs: [{targets: ["${theirs}"]}]}]}\n`,
    );
    const server = await startServer(
      "prometheus",
      (data) => [
        `--config.file=${join(directory, "prometheus.yml")}`,
        `--storage.tsdb.path=${data}`,
        `--web.listen-address=${prometheus}`,
        "--web.enable-lifecycle",
        "--rules.alert.resend-delay=10s",
      ],
      () => isReady(prometheus),
    );
    stack.defer(server.close);
    await until("Alertmanager has notified", () => sent.length > 0);

    const environment = {
      PATH: `${bin}:${process.env["PATH"]}`,
      HOME: home,
      LANG: "C.UTF-8",
      KAPACITOR_URL: `http://${ours}`,
      KAPACITOR_HTTP_BIND_ADDRESS: ours,
      KAPACITOR_CLUSTER_BIND_ADDRESS: await address(),
      KAPACITOR_RPC_BIND_ADDRESS: await address(),
    };
    for (const command of await runPage(PAGE + AFTERWARDS, { directory, environment, addresses })) {
      if (!matchesPage(command) || command.code !== 0)
        expect(`$ ${command.text}\n${command.printed}`).toBe(command.expected);
    }
    const [first] = sent;
    expect(first).toMatchObject({ from: "alertmanager", line: "/pager Down firing" });
    expect(sent.slice(1)).toEqual([{ ...first, from: "kapacitor", isAfterSwitch: true }]);
  },
);
