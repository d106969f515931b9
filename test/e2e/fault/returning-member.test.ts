/** The sending member is impaired and returns. Receivers get what they would have got without it. */

import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "#test/support/until.ts";
import { TestCluster, VALUES } from "../../../scripts/lab/cluster-lab.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";
import { NetLab, netLabProblem } from "../../../scripts/lab/net-lab.ts";

const ALERT = 'delay-per-member = "5s"\ntrouble-after = "15s"';
const MOUNT = 'mount -t tmpfs -o size=40m small "$0" && KAPACITOR_DATA_DIR="$0" exec "$@"';

let lab: NetLab;
let cluster: TestCluster;
let server: Bun.Server<undefined>;
/** Each member has a small disk of its own at this path. */
let disk: string;
let received: string[];

const point = (host, level) => `m,host=${host} v=${VALUES[level]} ${Date.now()}000000\n`;
const got = (handler) => received.filter((one) => one.startsWith(`${handler} `)).sort();
const arrival = (text) => until(text, () => received.some((one) => one.includes(text)) || received);
const run = (member, ...args) => mustRun("kapacitor", "-url", member.process.url, ...args);

function ip(member, command) {
  const { stderr } = Bun.spawnSync([...lab.launch(member), "ip", ...command.split(" ")]);
  expect(String(stderr)).toBe("");
}

function defineHandler(topic, id, more = {}) {
  const options = { url: `http://${lab.gateway}:${server.port}/${id}` };
  cluster.defineHandler(cluster.at(0), topic, id, { options, ...more });
}

/** Waits until a new alert has gone through the delayed handler, after anything that was outdated. */
async function barrier() {
  await cluster.settled();
  await cluster.write(point("last", "CRITICAL"));
  await arrival("late last CRITICAL");
}

describe.skipIf(netLabProblem() !== undefined)("with two members", () => {
  beforeEach(async () => {
    received = [];
    disk = mkdtempSync(join(tmpdir(), "returning-"));
    lab = await NetLab.open(2);
    server = Bun.serve({
      hostname: lab.gateway,
      port: 0,
      // A connection that is closed during a cut would reset the next request, which is another fault.
      idleTimeout: 0,
      async fetch(request) {
        const { id, level } = await request.json();
        received.push(`${new URL(request.url).pathname.slice(1)} ${id} ${level}`);
        return new Response();
      },
    });
    const launch = () => ["unshare", "-m", "sh", "-c", MOUNT, disk];
    cluster = await TestCluster.open({ lab, launch, members: 2, alert: ALERT });
    for (const [topic, id] of [
      ["t", "hook"],
      ["kapacitor", "health"],
      ["prometheus", "jobs"],
    ])
      defineHandler(topic, id);
    defineHandler("t", "late", { after: "15s" });
    await cluster.write(point("first", "CRITICAL"));
    await arrival("late first CRITICAL");
    await cluster.allSent();
    received = [];
  });

  afterEach(async () => {
    await cluster?.close();
    await server?.stop(true);
    await lab?.close();
    rmSync(disk, { recursive: true });
  });

  test.each(["cut", "pause", "lost route"])(
    "nothing is sent falsely or twice after a %s",
    async (fault) => {
      const [away, stays] = cluster.ranking();
      const index = cluster.members.indexOf(away);
      const checkIn = `${stays.process.url}/kapacitor/v1/check-ins/backup?every=5s&grace=15s`;
      await fetch(checkIn, { method: "POST" });
      using _job = setInterval(() => fetch(checkIn, { method: "POST" }).catch(() => {}), 2_000);
      await cluster.write(
        ["taken", "muted", "open"].map((host) => point(host, "CRITICAL")).join(""),
      );
      await until("the first alerts", () => got("hook").length === 3 || received);
      await cluster.allSent();

      if (fault === "pause") await away.process.kill("SIGSTOP");
      else if (fault === "lost route") ip(index, "rule add pref 1 unreachable");
      else {
        lab.cut([0], [1]);
        lab.blockEndpoint(index, server.port);
      }
      const buffer = [point("brief", "CRITICAL")];
      await cluster.write(buffer[0], [stays]);
      run(stays, "silence", "add", "-for", "1h", "host=muted");
      await fetch(`${stays.process.url}/kapacitor/v1/alerts/acks`, {
        method: "POST",
        body: JSON.stringify({ alerts: [{ topic: "t", event: "taken" }], user: "anna" }),
      });
      const down = `health member:${lab.host(index)}:9092`;
      for (const text of ["late open", "late brief", down]) await arrival(`${text} CRITICAL`);
      buffer.push(point("brief", "OK"));
      await cluster.write(buffer[1], [stays]);
      await arrival("late brief OK");

      if (fault === "pause") await away.process.kill("SIGCONT");
      else if (fault === "lost route") ip(index, "rule del pref 1");
      else {
        // The receivers return before the other member does.
        lab.blockEndpoint(index, undefined);
        await Bun.sleep(2_000);
        lab.heal();
      }
      await cluster.write(buffer.join(""), [away]);
      await barrier();
      await arrival(`${down} OK`);
      expect(got("late")).toEqual([
        "late brief CRITICAL",
        "late brief OK",
        "late last CRITICAL",
        "late open CRITICAL",
      ]);
      expect(got("hook brief")).toEqual(["hook brief CRITICAL", "hook brief OK"]);
      expect(got("health").filter((one) => !one.includes(" disk:"))).toEqual([
        `${down} CRITICAL`,
        `${down} OK`,
      ]);
      expect(got("jobs")).toEqual([]);
    },
  );

  test("a member that cannot reach the receiver loses no brief incident", async () => {
    lab.blockEndpoint(cluster.members.indexOf(cluster.ranking()[0]), server.port);
    await cluster.write(point("before", "CRITICAL"));
    await arrival("late before CRITICAL");
    await cluster.write(point("brief", "CRITICAL"));
    // The incident outlasts the handler's delay, but not the timeout of a request after it.
    await Bun.sleep(30_000);
    await cluster.write(point("brief", "OK"));
    await arrival("late brief OK");
    expect(got("late brief")).toEqual(["late brief CRITICAL", "late brief OK"]);
  });

  test("a member with a full disk applies a new silence", async () => {
    const [full, other] = cluster.ranking();
    const filler = `/proc/${full.process.pid}/root${disk}/filler`;
    await expect(Bun.write(filler, new Uint8Array(50e6))).rejects.toThrow(/ENOSPC/);
    run(other, "silence", "add", "-for", "1h", "host=muted");
    await cluster.write(point("muted", "CRITICAL") + point("open", "CRITICAL"), [other]);
    await arrival("hook open CRITICAL");
    rmSync(filler);
    await barrier();
    expect(received.filter((one) => one.includes("muted"))).toEqual([]);
  });
});
