/** The compiled daemon scrapes the targets that clouds and orchestrators list. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { DiscoveryMock } from "#test/support/cloud/discovery-mock.ts";
import { mustRun, until } from "../../../scripts/lab/lab.ts";

const SERVICES = ["azure", "consul", "ec2", "gce", "kubernetes", "marathon", "triton"];
const scratch = mkdtempSync(join(tmpdir(), "kapacitor-discovery-"));
let mock: DiscoveryMock;
let daemon: LoneDaemon;

beforeAll(async () => {
  mock = new DiscoveryMock();
  const keyFile = join(scratch, "key.json");
  mkdirSync(scratch, { recursive: true });
  writeFileSync(keyFile, mock.googleKey);
  const scrapers = SERVICES.map(
    (service) => `[[scraper]]
  enabled = true
  name = "${service}"
  type = "prometheus"
  db = "prometheus"
  rp = "autogen"
  scrape-interval = "200ms"
  discoverer-service = "${service}"
  discoverer-id = "${service}"\n`,
  );
  const sections = mock.sections(keyFile) + scrapers.join("");
  daemon = await startLone({ directory: join(scratch, "lone"), sections });
});
afterAll(async () => {
  await daemon?.close();
  await mock?.close();
  rmSync(scratch, { recursive: true });
});

test("targets of each are asked, and say where they are", async () => {
  const script = join(scratch, "up.tick");
  writeFileSync(
    script,
    `dbrp "prometheus"."autogen"
stream|from().measurement('requests_total').groupBy(*)|httpOut('seen')`,
  );
  mustRun("kapacitor", "-url", daemon.url, "define", "up", "-tick", script);
  mustRun("kapacitor", "-url", daemon.url, "enable", "up");
  const seen = async (): Promise<readonly Readonly<Record<string, string>>[]> => {
    const answer = await fetch(`${daemon.url}/kapacitor/v1/tasks/up/seen`);
    const { series } = (await answer.json()) as {
      series: { tags: Record<string, string> }[] | null;
    };
    return (series ?? []).map(({ tags }) => tags);
  };
  await until("metrics of all", async () => {
    const jobs = new Set((await seen()).map(({ job }) => job));
    return SERVICES.every((service) => jobs.has(service)) || [...jobs];
  });
  const tags = (await seen()).find(({ job }) => job === "kubernetes");
  const instance = `127.0.0.1:${mock.port}`;
  expect(tags).toEqual({ instance, job: "kubernetes", namespace: "shop", pod: "web-1" });
});
