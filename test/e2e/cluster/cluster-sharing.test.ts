/** What a cluster with default settings shares, and what its commands say about the rest. */

import { afterEach, expect, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expected, getJson, point, TestCluster } from "../../../scripts/lab/cluster-lab.ts";
import { cli, until } from "../../../scripts/lab/lab.ts";

const undo = [];
afterEach(async () => {
  for (const step of undo.splice(0)) await step();
});

const SCRIPT = `dbrp "telegraf"."autogen"

stream
    |from()
        .measurement('disk')
        .groupBy('host')
    |alert()
        .id('{{ index .Tags "host" }}')
        .crit(lambda: "v" > 2)
        .stateChangesOnly()
        .topic('t')
`;

const disk = (host) => point(host, "CRITICAL", 1).replace(/^m/, "disk");

async function open(options) {
  const cluster = await TestCluster.open({ members: 2, alert: "", ...options });
  const folder = mkdtempSync(join(tmpdir(), "kapacitor-sharing-"));
  undo.push(
    () => cluster.close(),
    () => rmSync(folder, { recursive: true }),
  );
  writeFileSync(join(folder, "disk.tick"), SCRIPT);
  const on = (i, words) =>
    cli(
      "kapacitor",
      "-url",
      cluster.at(i).process.url,
      ...words.replaceAll("DIR", folder).split(" "),
    );
  const address = (i) => new URL(cluster.at(i).process.url).host;
  const stop = async (i) => {
    await cluster.at(i).process.kill("SIGTERM");
    await until("the member is down", async () =>
      (await cluster.view(cluster.at(0))).members.some(({ status }) => status === "left"),
    );
  };
  return { cluster, folder, on, address, stop };
}

test("a task that is defined on two of three members runs on all, and each alert is sent once", async () => {
  const { cluster, on, address } = await open({ members: 3, alert: "redundancy = 2" });
  for (const i of [0, 1]) {
    const { code, stderr } = on(i, "define disk -tick DIR/disk.tick");
    expect([code, stderr]).toEqual([0, expect.stringContaining(address(2))]);
    expect(on(i, "enable disk")).toMatchObject({ code: 0, stderr: "" });
  }
  await until("the task runs everywhere", async () => {
    const { members } = await getJson(cluster.at(0).process, "tasks/disk");
    return members.length === 3 || members;
  });
  await cluster.write(disk("all"));
  for (const [i, member] of cluster.members.entries())
    await cluster.write(disk(`only${i}`), [member]);
  const alerts = ["all", "only0", "only1", "only2"].map((host) => expected(host, "CRITICAL", 1));
  expect(await cluster.arrivals(alerts)).toEqual(alerts);

  expect(on(0, "define disk -tick DIR/disk.tick -cluster").stderr).not.toContain(address(1));
  expect(on(0, "define own -tick DIR/disk.tick -cluster=false").stderr).not.toContain(address(1));
  expect(on(0, "delete tasks own").stderr).not.toContain(address(1));
  expect(on(0, "delete tasks disk").stderr).toContain(address(1));
});

test("define warns and apply notes that any member may run the log() or exec() of a new task", async () => {
  const { folder, on } = await open();
  const script = `${SCRIPT}.log('${folder}/alerts.log').exec('true')\n`;
  const text = (id) => `task ${id}: any member of the cluster may run its .log() and .exec()`;
  mkdirSync(join(folder, "git/tasks"), { recursive: true });
  writeFileSync(join(folder, "log.tick"), script);
  expect(on(0, "define new -tick DIR/log.tick").stderr).toContain(text("new"));
  for (const words of [
    "new -tick DIR/log.tick",
    "own -tick DIR/log.tick -cluster=false",
    "disk -tick DIR/disk.tick",
  ])
    expect(on(0, `define ${words}`).stderr).not.toContain("any member");

  for (const [id, flag] of Object.entries({ a: "-strict", b: "-strict-all" })) {
    writeFileSync(join(folder, `git/tasks/${id}.tick`), script);
    const { code, stderr } = on(0, `apply DIR/git ${flag}`);
    expect([code, stderr]).toEqual([0, expect.stringContaining(`note: ${text(id)}`)]);
    expect(stderr.match(/any member/g)).toHaveLength(1);
  }
  writeFileSync(join(folder, "git/tasks/c.tick"), script);
  expect(on(0, "apply DIR/git -cluster=false").stderr).not.toContain("any member");
});

test("export, backup and member remove do not lose the local task of another member", async () => {
  const { cluster, folder, on, address, stop } = await open();
  const file = join(folder, "git/tasks/disk.tick");
  const remove = (flags = "") => on(0, `member remove ${cluster.at(1).id}${flags}`);
  expect(on(0, "backup DIR/complete")).toMatchObject({ code: 0, stderr: "" });
  on(1, "define disk -tick DIR/disk.tick -cluster=false");
  on(1, "enable disk");

  expect(on(0, "backup DIR/partial").stderr).toContain(`local tasks disk of ${address(1)}`);
  expect(on(0, "export DIR/git")).toMatchObject({ code: 0, stderr: "" });
  expect(readFileSync(file, "utf8")).toBe(SCRIPT);
  expect(remove()).toMatchObject({ code: 3, stderr: expect.stringContaining("the tasks disk;") });

  await stop(1);
  expect(on(0, "export DIR/git").stderr).toContain(`local tasks of ${address(1)}`);
  expect(existsSync(file)).toBeTrue();
  await cluster.at(1).process.start();
  await cluster.settled();

  expect(on(0, "apply DIR/git").code).toBe(0);
  expect(await getJson(cluster.at(0).process, "tasks/disk")).not.toHaveProperty("cluster");
  expect(remove().code).toBe(0);
});

test("member remove -force removes the last copy of a task", async () => {
  const { cluster, on } = await open();
  on(0, "delete tasks task-t");
  expect(on(0, `member remove ${cluster.at(1).id}`).code).toBe(3);
  expect(on(0, `member remove -force ${cluster.at(1).id}`).code).toBe(0);
});

const SLACK = '[[slack]]\nenabled = true\ndefault = true\nurl = "http://127.0.0.1:1/first"';

test("config set names the members that lack the change, and doctor finds the differing secret", async () => {
  const { cluster, on, address, stop } = await open({ sections: SLACK });
  const rotate = (name, flags = "") =>
    on(0, `config set ${flags}slack url=http://127.0.0.1:1/${name}`);
  expect(rotate("second")).toMatchObject({ code: 0, stderr: "" });
  expect(on(0, "doctor").stdout).not.toContain("secret of");

  await stop(1);
  expect(rotate("third").stderr).toContain(`reaches ${address(1)} later`);
  await cluster.at(1).process.start();
  await cluster.settled();
  await until("the secret has arrived", () => !on(0, "doctor").stdout.includes("secret of"));

  expect(on(0, "member decrypt").code).toBe(0);
  expect(rotate("fourth").stderr).toContain(
    `will not reach ${address(1)}, because the cluster is not encrypted`,
  );
  const { stdout } = on(0, "doctor");
  expect(stdout).toMatch(/secret of \[slack\S*\] differs between/);
  expect(stdout + on(0, "doctor -output json").stdout).not.toMatch(/\/(third|fourth)/);
  expect(rotate("fifth", "-everywhere ")).toMatchObject({ code: 0, stderr: "" });
  expect(on(0, "doctor").stdout).not.toContain("secret of");
});

test("config set names a member that does not share, and all others if it is that member", async () => {
  const launch = (i) => (i === 1 ? ["env", "KAPACITOR_CLUSTER_SHARE_BY_DEFAULT=false"] : []);
  const { on, address } = await open({ sections: SLACK, launch });
  for (const i of [0, 1])
    expect(on(i, "config set slack channel=ops").stderr).toContain(
      `will not reach ${address(1 - i)}, because [cluster] share-by-default is off`,
    );
});
