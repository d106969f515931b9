/** Real servers with authentication that join from a list of addresses. */

import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cli, freePort, Member, mustRun, until } from "#scripts/lab/lab.ts";

const directory = mkdtempSync(join(tmpdir(), "kapacitor-join-"));
const secretFile = join(directory, "secret");
writeFileSync(secretFile, "a secret of sufficient length\n");
const running = [];

afterAll(async () => {
  for (const member of running) await member.kill("SIGKILL");
  rmSync(directory, { recursive: true });
});

const ports = [await freePort("0.0.0.0"), await freePort("0.0.0.0"), await freePort("0.0.0.0")];

/** Starts the members with these indexes, at addresses of the subnet 127.0.`subnet`.0. */
function start(subnet, indexes) {
  const hosts = [1, 2, 3].map((last) => `127.0.${subnet}.${last}`);
  const started = indexes.map(async (index) => {
    const member = await Member.create({
      name: `member${index}`,
      host: hosts[index],
      ports,
      directory: join(directory, `member${index}`),
      http: "auth-enabled = true",
      config: "[auth]\nenabled = true",
      cluster: `join = ${JSON.stringify(hosts)}\njoin-secret-file = "${secretFile}"\nshare-by-default = true`,
    });
    running.push(member);
    return member;
  });
  return Promise.all(started);
}

const probe = async ({ url }, name) => (await fetch(`${url}/-/${name}`)).text();
const ready = (member) =>
  until(`${member.name} is ready`, async () => (await probe(member, "ready")) === "OK");

const signedIn = ({ url }) => url.replace("//", "//admin:password-1@");

async function api({ url }, path, body) {
  const headers = { Authorization: `Basic ${btoa("admin:password-1")}` };
  const init = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(`${url}/kapacitor/v1/${path}`, { headers, ...init });
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  return response.json();
}

const united = (members) =>
  until("all members are alive everywhere", async () => {
    const views = await Promise.all(members.map((member) => api(member, "cluster")));
    const statuses = views.flatMap((view) => view.members.map(({ status }) => status));
    return (
      statuses.join() ===
        Array(members.length ** 2)
          .fill("alive")
          .join() || views
    );
  });

test("a cluster forms, survives new addresses and a lost disk, and obeys member remove and add", async () => {
  const early = await start(1, [1, 2]);
  expect(await probe(early[0], "healthy")).toBe("OK");
  await until("the reason", async () =>
    (await probe(early[0], "ready")).includes("waiting to join"),
  );
  await early[0].logged("found 2 of 3 initial members");
  mustRun("-url", early[1].url, "user", "add", "local", "-admin", "-password", "password-2");
  const asLocal = ({ url }) => url.replace("//", "//local:password-2@");
  expect(cli("kapacitorctl", "doctor", "-url", asLocal(early[1])).stdout).toContain(
    "waiting to join",
  );
  expect(cli("kapacitor", "-url", asLocal(early[1]), "list", "tasks").code).toBe(0);
  await early[0].kill();
  const [founder] = await start(1, [0]);
  const user = { name: "admin", password: "password-1", type: "admin" };
  mustRun("-url", founder.url, "user", "add", user.name, "-admin", "-password", user.password);
  await early[0].start();
  const first = [founder, ...early];
  for (const member of first) await ready(member);
  // The users of the first member become the cluster's, and those of a joining member stay local.
  await united(first);
  const codes = first.map(
    (member) => cli("kapacitor", "-url", asLocal(member), "list", "tasks").code,
  );
  expect(codes).toEqual([3, 3, 0]);
  const script = `dbrp "d"."r"\nstream|from()`;
  await api(first[2], "tasks", { id: "t", type: "stream", script, status: "enabled" });
  const { id } = await api(first[0], "cluster");

  for (const member of first) await member.kill("SIGKILL");
  const [a] = await start(2, [0]);
  await ready(a);
  const [b, lost] = await start(2, [1, 2]);
  await united([a, b, lost]);

  await lost.kill("SIGKILL");
  rmSync(join(lost.directory), { recursive: true });
  const [c] = await start(2, [2]);
  await ready(c);
  expect(await api(c, "tasks/t")).toMatchObject({ executing: true });
  expect((await api(c, "cluster")).id).toBe(id);
  await united([a, b, c]);

  mustRun("kapacitorctl", "member", "remove", "-url", signedIn(a), c.rpcAddress);
  await until("c knows", async () => (await probe(c, "ready")).includes("removed"));
  await c.kill();
  await c.start();
  await until("c stays out", async () => (await probe(c, "ready")).includes("removed"));
  await united([a, b]);
  mustRun("kapacitorctl", "member", "add", "-url", signedIn(a), c.rpcAddress);
  await ready(c);
  await united([a, b, c]);
  for (const { logPath } of [a, b, c])
    expect(readFileSync(logPath, "utf8")).not.toContain("sufficient length");
});
