/**
 * Acceptance scenarios of alert ownership on three real processes, redundancy 2, one webhook.
 *
 * Those that leave the cluster as they found it share one, each with its own topic; the others start their own.
 */

import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "bun:test";
import { until } from "#test/support/until.ts";
import {
  BASE_SECONDS,
  expected,
  getJson,
  point,
  sharing,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";

describe("a cluster whose members stay", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.open();
  });
  afterAll(() => cluster?.close());
  afterEach(() => {
    const { webhook } = cluster;
    webhook.received.length = 0;
    webhook.delayMs = 0;
    webhook.status = 200;
    webhook.statusOf = undefined;
  });

  test("1000 changes arrive 1000 times, all sent by first owners", async () => {
    const keys: string[] = [];
    for (let round = 0; round < 10; round++) {
      const level = round % 2 === 0 ? "CRITICAL" : "OK";
      const hosts = Array.from({ length: 100 }, (_, i) => `one${i}`);
      keys.push(...hosts.map((host) => expected(host, level, round)));
      await cluster.write(hosts.map((host) => point(host, level, round)).join(""));
    }
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
    expect(await cluster.counters("secondary-handle-count")).toEqual([0, 0, 0]);
  });

  test("a webhook that responds with 500 at first is notified once in the end", async () => {
    cluster.webhook.requests = 0;
    cluster.webhook.statusOf = (request) => (request <= 1 ? 500 : 200);
    await cluster.write(point("six", "CRITICAL", 0));
    const keys = [expected("six", "CRITICAL", 0)];
    expect(await cluster.arrivals(keys)).toEqual(keys);
    expect(cluster.webhook.requests).toBe(2);
  });

  test("the same event in two topics is sent for both", async () => {
    await cluster.defineTask("t2");
    cluster.defineHandler(cluster.at(1), "t2", "hook2");
    await cluster.write(point("twenty", "CRITICAL", 0));
    const key = expected("twenty", "CRITICAL", 0);
    expect(await cluster.arrivals([key])).toEqual([key, key]);
    for (const { process } of cluster.members) {
      await fetch(`${process.url}/kapacitor/v1/tasks/task-t2`, { method: "DELETE" });
    }
  });

  test("a late point that its task sees last is the newest state, sent once with its own time", async () => {
    const changes = [
      ["CRITICAL", 10],
      ["OK", 20],
      ["CRITICAL", 15],
      ["OK", 15],
      ["CRITICAL", 30],
      ["OK", 40],
    ] as const;
    // The copy of an old point counts once.
    for (const [level, second] of changes.toSpliced(4, 0, ["CRITICAL", 15]))
      await cluster.write(point("late", level, second));
    const keys = changes.map(([level, second]) => expected("late", level, second)).sort();
    expect(await cluster.arrivals(keys)).toEqual(keys);
    const last = cluster.webhook.received.at(-1);
    expect(last?.level).toBe("OK");
  });

  test("hosts that share an ID and turn critical at one time are each sent once", async () => {
    const script = `stream|from().measurement('disk').groupBy('host')
      |alert().id('disk').message('{{ index .Tags "host" }}').crit(lambda: "v" > 2).topic('disks')`;
    const dbrps = [{ db: "telegraf", rp: "autogen" }];
    const task = JSON.stringify({
      id: "disks",
      type: "stream",
      status: "enabled",
      dbrps,
      script,
      cluster: false,
    });
    for (const { process } of cluster.members) {
      const url = `${process.url}/kapacitor/v1/tasks`;
      expect((await fetch(url, { method: "POST", body: task })).status).toBe(200);
    }
    cluster.defineHandler(cluster.at(0), "disks", "hook3");
    const hosts = ["a", "b", "c", "d"];
    const lines = hosts.map((host) => `disk,host=${host} v=3 1700000000000000000\n`).join("");
    await cluster.write(lines);
    const key = expected("disk", "CRITICAL", 0);
    await cluster.arrivals([key]);
    expect(cluster.webhook.received.map(({ message }) => message).sort()).toEqual(hosts);
  });

  test("a task that is restarted on every member knows the level and raises nothing anew", async () => {
    await cluster.write(point("again", "CRITICAL", 0));
    const keys = [expected("again", "CRITICAL", 0)];
    expect(await cluster.arrivals(keys)).toEqual(keys);
    for (const status of ["disabled", "enabled"]) {
      for (const { process } of cluster.members) {
        const url = `${process.url}/kapacitor/v1/tasks/task-t`;
        const answer = await fetch(url, { method: "PATCH", body: JSON.stringify({ status }) });
        expect(answer.status).toBe(200);
      }
    }
    await cluster.write(point("again", "CRITICAL", 30));
    expect(await cluster.arrivals(keys, 2_500)).toEqual(keys);
  });

  test("every member shows the same handler, with its match", async () => {
    cluster.defineHandler(cluster.at(2), "matched", "m", { match: "level() == CRITICAL" });
    const answers = await Promise.all(
      cluster.members.map(({ process }) =>
        getJson(process, "alerts/topics/matched/handlers/m").catch(String),
      ),
    );
    expect(answers[0]).toMatchObject({ match: "level() == CRITICAL" });
    expect(answers[1]).toEqual(answers[0]);
    expect(answers[2]).toEqual(answers[0]);
  });
});

/** Longer than a member of a busy machine stands still. */
const WAIT_MS = 5_000;

describe("owners that wait for each other", () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.open({ alert: sharing(WAIT_MS) });
  });
  afterEach(() => cluster?.close());

  test("a webhook that takes three times the delay is notified once", async () => {
    cluster.webhook.delayMs = 3 * WAIT_MS;
    await cluster.write(point("four", "CRITICAL", 0));
    const keys = [expected("four", "CRITICAL", 0)];
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test("points that reach the members four fifths of the delay apart raise one notification each", async () => {
    const keys: string[] = [];
    for (const { process } of cluster.ranking().toReversed()) {
      for (let i = 0; i < 5; i++) {
        if (keys.length < 5) keys.push(expected(`apart${i}`, "WARNING", 0));
      }
      const body = keys.map((_, i) => point(`apart${i}`, "WARNING", 0)).join("");
      await cluster.write(body, [{ process, id: cluster.at(0).id }]);
      await Bun.sleep(0.8 * WAIT_MS);
    }
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test.each([
    ["less", 0.4],
    ["more", 1.3],
  ])("the first owner paused for %s than the delay: each event arrives once", async (_, part) => {
    const [first, ...others] = cluster.ranking();
    if (first === undefined) throw new Error("three members");
    const hosts = Array.from({ length: 40 }, (_, i) => `paused${i}`);
    const keys = hosts.map((host) => expected(host, "CRITICAL", 0));
    await first.process.kill("SIGSTOP");
    const pausedUntil = performance.now() + part * WAIT_MS;
    const late: Promise<void>[] = [];
    // One after the other, so that the waits for the first owner end around the time when it is back.
    for (const host of hosts) {
      const points = point(host, "CRITICAL", 0);
      late.push(cluster.write(points, [first]), cluster.write(points, others));
      await Bun.sleep((part * WAIT_MS) / (2 * hosts.length));
    }
    await Bun.sleep(pausedUntil - performance.now());
    await first.process.kill("SIGCONT");
    await Promise.all(late);
    expect(await cluster.arrivals(keys)).toEqual([...keys].sort());
  });
});

describe("a cluster that loses members", () => {
  let cluster: TestCluster;
  afterEach(() => cluster?.close());

  test("the first owner killed before it sends: one arrival", async () => {
    cluster = await TestCluster.open();
    const [first, ...others] = cluster.ranking();
    await first?.process.kill("SIGSTOP");
    await cluster.write(point("two", "CRITICAL", 0), others);
    await first?.process.kill("SIGKILL");
    const keys = [expected("two", "CRITICAL", 0)];
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test("both owners killed: the member that runs the task sends", async () => {
    cluster = await TestCluster.open();
    const [first, second, third] = cluster.ranking();
    if (third === undefined) throw new Error("three members");
    await Promise.all([first?.process.kill("SIGKILL"), second?.process.kill("SIGKILL")]);
    await cluster.write(point("eight", "CRITICAL", 0), [third]);
    const keys = [expected("eight", "CRITICAL", 0)];
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test("a handler cannot be made while an owner is down, but while another member is", async () => {
    cluster = await TestCluster.open();
    const [first, second, third] = cluster.ranking();
    if (first === undefined || second === undefined || third === undefined) throw new Error("3");
    await third.process.kill("SIGKILL");
    expect(cluster.tryDefineHandler(first, "t", "whileNoOwner").code).toBe(0);
    await third.process.start();
    await cluster.settled();
    await second.process.kill("SIGTERM");
    const refused = cluster.tryDefineHandler(first, "t", "whileOwner");
    expect(refused.code).not.toBe(0);
    expect(refused.stderr.trim()).toEndWith(
      `failed to create handler: could not verify liveness of topic owners: status of ${second.id} is left`,
    );
  });

  test("a host whose clock was once an hour ahead still alerts after a restart of every member", async () => {
    cluster = await TestCluster.open();
    const now = Math.round(Date.now() / 1000) - BASE_SECONDS;
    const ahead = now + 3_600;
    await cluster.write(point("ahead", "CRITICAL", ahead));
    await cluster.write(point("ahead", "OK", now + 1));
    const before = [expected("ahead", "CRITICAL", ahead), expected("ahead", "OK", now + 1)];
    await cluster.arrivals(before);
    for (const { process } of cluster.members) {
      await process.kill("SIGTERM");
      await process.start();
      await cluster.settled();
    }
    await cluster.write(point("ahead", "CRITICAL", now + 2));
    await cluster.write(point("ahead", "OK", now + 3));
    const keys = [
      ...before,
      expected("ahead", "CRITICAL", now + 2),
      expected("ahead", "OK", now + 3),
    ].sort();
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test("a host whose clock falls behind still alerts after a restart of every member", async () => {
    cluster = await TestCluster.open();
    await cluster.write(point("behind", "CRITICAL", 3_600));
    await cluster.write(point("behind", "OK", 3_610));
    const before = [expected("behind", "CRITICAL", 3_600), expected("behind", "OK", 3_610)];
    await cluster.arrivals(before);
    await Promise.all(cluster.members.map(({ process }) => process.kill("SIGTERM")));
    await Promise.all(cluster.members.map(({ process }) => process.start()));
    await cluster.settled();
    await cluster.write(point("behind", "CRITICAL", 2));
    const alert = expected("behind", "CRITICAL", 2);
    await cluster.arrivals([...before, alert]);
    await cluster.write(point("behind", "OK", 3));
    const keys = [...before, alert, expected("behind", "OK", 3)].sort();
    expect(await cluster.arrivals(keys)).toEqual(keys);
  });

  test("a rolling restart under load loses nothing", async () => {
    cluster = await TestCluster.open();
    const keys: string[] = [];
    let second = 0;
    let feeding = true;
    let up = [...cluster.members];
    const feed = (async () => {
      while (feeding) {
        const level = second % 2 === 0 ? "CRITICAL" : "OK";
        const hosts = Array.from({ length: 4 }, (_, i) => `roll${i}`);
        const body = hosts.map((host) => point(host, level, second)).join("");
        const taken = await Promise.allSettled(up.map((member) => cluster.write(body, [member])));
        if (taken.some(({ status }) => status === "fulfilled")) {
          keys.push(...hosts.map((host) => expected(host, level, second)));
        }
        second++;
        await Bun.sleep(20);
      }
    })();
    const feedRounds = (count: number): Promise<void> => {
      const target = second + count;
      return until(`${count} more writes are done`, () => second >= target || second);
    };
    for (const member of cluster.members) {
      await feedRounds(10);
      up = cluster.members.filter((other) => other !== member);
      await member.process.kill("SIGTERM");
      await member.process.start();
      up = [...cluster.members];
      await feedRounds(25);
    }
    feeding = false;
    await feed;
    const arrived = await cluster.arrivals(keys);
    const extra = arrived.length - new Set(arrived).size;
    expect(new Set(keys).difference(new Set(arrived))).toEqual(new Set());
    expect(extra).toBeLessThanOrEqual(16 * cluster.members.length);
  });
});
