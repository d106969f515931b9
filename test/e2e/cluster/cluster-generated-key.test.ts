/** The generated cluster key on three real members, while alerts flow. */

import { afterEach, expect, test } from "bun:test";
import { readFileSync, statSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { type ClusterMember, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";
import { deaths, encryption, Load, united } from "./key-lab.ts";

let lab: TestCluster;
const proxies: Server[] = [];
afterEach(async () => {
  await lab?.close();
  for (const proxy of proxies.splice(0)) proxy.close();
});

/** The CLI would block this process, and with it the load and the proxies. */
async function request({ process }: ClusterMember, call: string, body?: object): Promise<string> {
  const [method, path] = call.split(" ");
  const url = `${process.url}/kapacitor/v1${path}`;
  const response = await fetch(url, { method, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${call}: ${response.status} ${await response.text()}`);
  return response.text();
}

const add = (member: ClusterMember, address = member.process.rpcAddress) =>
  request(lab.at(0), "POST /cluster/members", { "rpc-address": address });
const keyFile = ({ process }: ClusterMember) => join(process.directory, "data/cluster.keys");
const stateOf = (member: ClusterMember) => JSON.parse(readFileSync(keyFile(member), "utf8")).state;

/** Waits until the members use one key, and returns it. */
async function commonKey(members = lab.members): Promise<string> {
  await until("the members have one key", async () => {
    const reports = await Promise.all(members.map(encryption));
    const keys = new Set(reports.map((report) => report.keys.map((key) => key.fingerprint).join()));
    const isStrict = reports.every((one) => one.keys.length === 1 && !one["accept-plain"]);
    return (keys.size === 1 && isStrict) || reports;
  });
  return stateOf(members[0]).key;
}

test("rotating, removing, adding, and turning encryption off and on send every alert once", async () => {
  lab = await TestCluster.open();
  const [a, b, c] = lab.members;
  const keys = [await commonKey()];
  expect(statSync(keyFile(c)).mode & 0o777).toBe(0o600);
  const load = new Load(lab, "change");
  await load.more(5);
  await request(b, "POST /cluster/key");
  keys.push(await commonKey());
  await request(a, `DELETE /cluster/members/${c.id}`);
  keys.push(await commonKey([a, b]));
  expect((await encryption(c)).keys).toEqual([]);
  await add(c);
  await united(lab);
  await request(c, "DELETE /cluster/key");
  expect(await lab.view(a)).toMatchObject({ encrypted: false, encryption: { keys: [] } });
  await load.more(5);
  await request(a, "POST /cluster/key");
  keys.push(await commonKey());
  await load.more(5);
  await load.stop();
  expect(await lab.arrivals(load.keys)).toEqual([...load.keys].sort());
  expect([new Set(keys).size, deaths(lab.members)]).toEqual([4, []]);

  const shown = lab.members.map(({ process }) => readFileSync(process.logPath, "utf8"));
  for (const path of ["cluster", "cluster/doctor", "debug/vars", "config", "storage/backup"]) {
    shown.push(await request(a, `GET /${path}`));
  }
  for (const key of keys) expect(shown.join()).not.toContain(key);
});

test("a handler crosses the RPC port in clear text only after member decrypt", async () => {
  lab = await TestCluster.open({ members: 1 });
  let captured = "";
  const addresses: string[] = [];
  for (const { process } of [lab.at(0), await lab.startMember(1), await lab.startMember(2)]) {
    const proxy = createServer((client) => {
      const server = connect(process.rpcPort, process.host);
      for (const [from, to] of [
        [client, server],
        [server, client],
      ]) {
        from.on("data", (chunk) => {
          captured += chunk.toString("latin1");
        });
        from.on("error", () => to.destroy()).pipe(to);
      }
    });
    proxies.push(proxy);
    await new Promise<void>((listening) => proxy.listen(0, process.host, listening));
    addresses.push(`${process.host}:${proxy.address().port}`);
    await process.kill("SIGTERM");
    process.configure({ rpc: `advertise-address = "${addresses.at(-1)}"` });
    await process.start();
    await request({ process }, "POST /cluster/consent");
  }
  const define = async (id: string): Promise<void> => {
    const path = "alerts/topics/t/handlers";
    await request(lab.at(0), `POST /${path}`, {
      id,
      kind: "post",
      options: { url: lab.webhook.url },
    });
    await until("the handler is on every member", async () => {
      const found = await Promise.all(lab.members.map((one) => lab.tryRead(one, `${path}/${id}`)));
      return found.every(Boolean);
    });
  };
  for (const i of [1, 2]) await add(lab.at(i), addresses[i]);
  await define("while-encrypted");
  const key = await commonKey();
  for (const text of ["while-encrypted", lab.webhook.url, key])
    expect(captured).not.toContain(text);
  await request(lab.at(0), "DELETE /cluster/key");
  await united(lab);
  await define("after-decrypt");
  expect(captured).toContain("after-decrypt");
});

test.each([
  ["the rotating member", "accept", 0, "SIGKILL"],
  ["the rotating member", "use", 0, "SIGKILL"],
  ["another member", "use", 2, "SIGKILL"],
  ["another member", "use", 2, "SIGSTOP"],
] as const)(
  "no alert is lost if %s fails once a rotation reaches %s (%d, %s)",
  async (_, stage, index, signal) => {
    lab = await TestCluster.open({ alert: 'delay-per-member = "2s"' });
    const victim = lab.at(index);
    const others = lab.members.filter((member) => member !== victim);
    const before = await commonKey();
    const load = new Load(lab, "kill");
    await load.more(5);
    load.up = others;
    await load.more(2);
    const rotation = request(lab.at(0), "POST /cluster/key").catch(() => {});
    // The first stage takes milliseconds, so poll without sleeping.
    while (![stage, "use"].includes(stateOf(lab.at(1)).stage)) await new Promise(setImmediate);
    await victim.process.kill(signal);
    await rotation;
    const during = await commonKey(others);
    // The failed member misses a second rotation entirely.
    await request(others[0], "POST /cluster/key");
    await (signal === "SIGSTOP" ? victim.process.kill("SIGCONT") : victim.process.start());
    expect(new Set([before, during, await commonKey()]).size).toBe(3);
    await united(lab);
    load.up = lab.members;
    await load.more(10);
    await load.stop();
    const arrived = new Set(await lab.arrivals(load.keys));
    expect(new Set(load.keys).difference(arrived)).toEqual(new Set());
  },
);
