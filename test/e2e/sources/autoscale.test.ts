/** The compiled daemon changes the size of services in Kubernetes, Docker Swarm and Amazon's Auto Scaling. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { CloudMock } from "#test/support/cloud/cloud-mock.ts";
import { mustRun, until, write } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-autoscale-"));
let cloud: CloudMock;
let daemon: LoneDaemon;

beforeAll(async () => {
  cloud = new CloudMock();
  const sections = `[kubernetes]
  enabled = true
  api-servers = ["${cloud.url}"]
[[swarm]]
  enabled = true
  servers = ["${cloud.url}"]
[[ec2]]
  enabled = true
  region = "eu-west-1"
  access-key = "AKIDEXAMPLE"
  secret-key = "secret"
  endpoint = "${cloud.url}"`;
  daemon = await startLone({ directory: join(scratch, "lone"), sections });
});
afterAll(async () => {
  await daemon?.close();
  await cloud?.close();
  rmSync(scratch, { recursive: true });
});

test("follows the load, and takes the number as it is after a restart", async () => {
  const script = join(scratch, "scale.tick");
  writeFileSync(
    script,
    `dbrp "telegraf"."autogen"
var load = stream|from().measurement('load')
load|k8sAutoscale().resourceName('pods').replicas(lambda: int("v"))|httpOut('pods')
load|swarmAutoscale().serviceName('tasks').replicas(lambda: int("v"))|httpOut('tasks')
load|ec2Autoscale().groupName('hosts').replicas(lambda: int("v"))|httpOut('hosts')`,
  );
  const names = ["pods", "tasks", "hosts"];
  for (const name of names) cloud.copies.set(name, 2);
  mustRun("kapacitor", "-url", daemon.url, "define", "scale", "-tick", script);
  mustRun("kapacitor", "-url", daemon.url, "enable", "scale");
  const sizes = async (load: number): Promise<void> => {
    await write(daemon.url, `load v=${load}`);
    await until(
      `${load} copies of each`,
      () => names.every((name) => cloud.copies.get(name) === load) || [...cloud.copies],
    );
  };
  await sizes(5);
  for (const name of names) {
    await until(`the point of ${name}`, async () => {
      const answer = await fetch(`${daemon.url}/kapacitor/v1/tasks/scale/${name}`);
      const { series } = (await answer.json()) as { series?: { values: unknown[][] }[] };
      return series?.[0]?.values[0]?.slice(1).join() === "5,2" || series;
    });
  }
  for (const name of names) cloud.copies.set(name, 9);
  await daemon.restart();
  await sizes(5);
  expect(cloud.changes.toSorted()).toEqual(
    names.flatMap((name) => [`${name} -> 5`, `${name} -> 5`]).toSorted(),
  );
});
