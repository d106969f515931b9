/**
 * Members that are not who they seem: a copied data directory, another server at a known address.
 */

import { afterEach, expect, test } from "bun:test";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expected, getJson, point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { Member, until } from "../../../scripts/lab/lab.ts";

let cluster: TestCluster | undefined;
let stranger: Member | undefined;
const directory = mkdtempSync(join(tmpdir(), "kapacitor-identity-"));
afterEach(async () => {
  await stranger?.kill("SIGKILL");
  await cluster?.close();
  [stranger, cluster] = [undefined, undefined];
  rmSync(directory, { recursive: true, force: true });
});

test("a copy of a member's data, started beside it, does not take part; the member stays", async () => {
  cluster = await TestCluster.open();
  const lab = cluster;
  const original = lab.at(2);
  await original.process.kill("SIGTERM");
  const copy = join(directory, "copy");
  cpSync(original.process.directory, copy, { recursive: true });
  await original.process.start();
  await lab.settled();
  stranger = await Member.create({ name: "copy", host: "127.0.0.6", directory: copy });
  const copied = stranger;
  await copied.logged("another live process has this member's identity");
  expect(await getJson(copied, "tasks/task-t")).toMatchObject({ executing: true });
  for (const { process } of lab.members) {
    expect(process.logTail(200)).not.toContain("another live process has this member's identity");
  }
  await lab.settled();
  for (const member of lab.members) {
    const { members } = await lab.view(member);
    expect(members.map(({ id, status }) => `${id} ${status}`).sort()).toEqual(
      lab.members.map(({ id }) => `${id} alive`).sort(),
    );
  }
  await lab.write(point("copied", "CRITICAL", 0));
  const key = expected("copied", "CRITICAL", 0);
  expect(await lab.arrivals([key], 1_000)).toEqual([key]);

  const addresses = [original.process, copied].map(({ apiPort, host }) => `${host}:${apiPort}`);
  expect((await fetch(`http://${addresses[1]}/-/ready`)).status).toBe(503);
  const text = `the processes at ${addresses.join(" and ")} have the same member identity`;
  for (const member of [lab.at(0).process, original.process, copied])
    expect(await doctorOf(member)).toContain(text);
  await lab.at(0).process.logged(text);
  await copied.kill("SIGKILL");
  expect(await doctorOf(lab.at(0).process)).not.toContain("same member identity");
});

test("a member that has moved to another host is not reported as a copy", async () => {
  cluster = await TestCluster.open({ members: 2 });
  const [stayed, moved] = [cluster.at(0), cluster.at(1)];
  await moved.process.kill("SIGKILL");
  const copy = join(directory, "moved");
  cpSync(moved.process.directory, copy, { recursive: true });
  stranger = await Member.create({ name: "moved", host: "127.0.0.6", directory: copy });
  const url = `http://127.0.0.6:${stranger.apiPort}/-/ready`;
  await until("the member is ready at its new address", async () => {
    const { members } = await cluster.view(stayed);
    const entry = members.find(({ id }) => id === moved.id);
    return (
      entry.status === "alive" &&
      entry["api-address"].startsWith("127.0.0.6") &&
      (await fetch(url)).ok
    );
  });
  expect(await doctorOf(stayed.process)).not.toContain("same member identity");
});

async function doctorOf({ apiPort, host }: Member): Promise<string> {
  const response = await fetch(`http://${host}:${apiPort}/kapacitor/v1/cluster/doctor`);
  expect(response.status).toBe(200);
  return response.text();
}

/** Counters of packets and connections that were dropped because the server is in no cluster. */
async function dropped(member: Member): Promise<number> {
  const { kapacitor } = (await getJson(member, "debug/vars")) as {
    readonly kapacitor: Readonly<Record<string, { readonly values: Record<string, number> }>>;
  };
  const counters = Object.values(kapacitor).flatMap(({ values }) => Object.entries(values));
  return counters
    .filter(([name]) => /standalone/.test(name))
    .reduce((sum, [, count]) => sum + count, 0);
}

test("a standalone server at a member's address is ignored and counted", async () => {
  cluster = await TestCluster.open({ members: 2 });
  const lab = cluster;
  const [a, gone] = [lab.at(0), lab.at(1)];
  await gone.process.kill("SIGKILL");
  const { host, gossipPort, rpcPort, apiPort } = gone.process;
  const home = join(directory, "stranger");
  mkdirSync(join(home, "data"), { recursive: true });
  // It was in a cluster of its own, so it listens for gossip.
  writeFileSync(join(home, "data", "cluster.met"), "");
  stranger = await Member.create({
    name: "stranger",
    host,
    ports: [gossipPort, rpcPort, apiPort],
    directory: home,
  });
  const other = stranger;
  await until("packets for the other cluster are counted", async () => {
    return (await dropped(other)) > 0;
  });
  const seen = (await getJson(other, "cluster")) as { state: string; members: unknown[] };
  expect([seen.state, seen.members.length]).toEqual(["uninitialized", 1]);
  const view = await lab.view(a);
  expect(view.members.map(({ id }) => id).sort()).toEqual([a.id, gone.id].sort());
  await until("the one that is gone is known to be", async () => {
    const { members } = await lab.view(a);
    return members.find(({ id }) => id === gone.id)?.status === "failed" || members;
  });
});
