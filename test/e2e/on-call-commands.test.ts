/** Holidays, manual pages and snoozes from the command line, in a cluster. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { BINARY } from "#scripts/lab/lab.ts";
import { until } from "#test/support/until.ts";

const YEAR = new Date().getUTCFullYear() + 1;
const directory = mkdtempSync(`${tmpdir()}/kapacitor-commands-`);
const paged = [];
let [cluster, hook] = [];

async function cli(line, member = 0) {
  const words = [BINARY, "-url", cluster.at(member).process.url, ...line.split(" ")];
  const child = Bun.spawn(words, {
    cwd: directory,
    env: { TZ: "UTC", USER: "anna" },
    stderr: "pipe",
  });
  const printed = await Promise.all([child.stdout.text(), child.stderr.text()]);
  return `${await child.exited}: ${printed.join("")}`;
}

beforeAll(async () => {
  hook = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { level, message } = await request.json();
      if (level === "CRITICAL") paged.push(`${new URL(request.url).pathname} ${message}`);
      return new Response();
    },
  });
  const person = (id) => `zone: UTC\nways: [{kind: post, options: {url: "${hook.url}${id}"}}]`;
  const files = {
    "site/people/anna.yaml": person("anna"),
    "site/people/ben.yaml": person("ben"),
    "site/rotas/office.yaml":
      "zone: UTC\npeople: [anna]\nturn: weekly\nhours: mon-sun 08:00-18:00\nrest: night",
    "site/rotas/night.yaml": "zone: UTC\npeople: [ben]\nturn: weekly",
    "site/alertmanager.yml": `route: {receiver: chat, routes: [{level: critical, receiver: pager}]}
receivers: [{name: chat}, {name: pager, rota_configs: [{rota: office, group: true}]}]`,
    "days.ics": `BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:${YEAR}0106\nEND:VEVENT\nEND:VCALENDAR\n`,
  };
  for (const [path, text] of Object.entries(files)) await Bun.write(`${directory}/${path}`, text);
  cluster = await TestCluster.open({ members: 2 });
  expect(await cli("apply site")).toStartWith("0: ");
});

afterAll(async () => {
  await cluster?.close();
  await hook?.stop(true);
  rmSync(directory, { recursive: true });
});

test("route test shows that the off-hours rota has an imported holiday", async () => {
  expect(await cli("oncall holidays days.ics office")).toStartWith("0: ");
  const firstOn = async (day) =>
    (await cli(`route test severity=critical -at ${YEAR}-01-${day}T10:00`)).match(/anna|ben/)?.[0];
  expect([await firstOn("05"), await firstOn("06")]).toEqual(["anna", "ben"]);
});

test("the sender of a page waits until it is snoozed on another member", async () => {
  expect(await cli("oncall page night Orders")).toContain("use -rota night");
  const waiting = cli("oncall page -rota night Orders -wait 1m");
  await until("ben is paged", () => paged.length > 0);
  expect(await cli("alert ack rota=night -until 08:00 -user ben", 1)).toStartWith("0: ");
  expect(await waiting).toMatch(/^0: .*acknowledged by ben/s);
  expect(paged).toEqual(["/ben anna is paging night: Orders"]);
  expect(await cli("oncall page -receiver pager Refunds -wait 1s")).toMatch(
    /^1: .*still unanswered/s,
  );
});
