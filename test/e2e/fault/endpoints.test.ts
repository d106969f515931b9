/**
 * Endpoints and owners that fail in the middle of a send. How long an owner that sends puts the others off is measured
 * in the simulator's scenarios.
 */

import { afterAll, afterEach, beforeAll, describe, expect, test } from "bun:test";
import {
  expected,
  getJson,
  keyOf,
  point,
  statistics,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";
import { until } from "../../../scripts/lab/lab.ts";

const DELAY_MS = 500;
const ALERT = `redundancy = 2
  delay-per-member = "${DELAY_MS}ms"
  full-sync-interval = "2s"`;

describe("a send that is cut short", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.open({ alert: ALERT });
  });
  afterAll(() => cluster?.close());
  afterEach(() => {
    const { webhook } = cluster;
    webhook.received.length = 0;
    webhook.requests = 0;
    webhook.statusOf = undefined;
    webhook.hangs = undefined;
  });

  test("the first owner killed when the endpoint has the event, before it is recorded: once or twice", async () => {
    const [first, ...others] = cluster.ranking();
    const { webhook } = cluster;
    webhook.statusOf = () => {
      if (first !== undefined && first.process.pid !== 0)
        process.kill(first.process.pid, "SIGKILL");
      webhook.statusOf = undefined;
      return 200;
    };
    const key = expected("three", "CRITICAL", 0);
    await cluster.write(point("three", "CRITICAL", 0), others);
    const told = await cluster.arrivals([key], 3 * DELAY_MS);
    expect(new Set(told)).toEqual(new Set([key]));
    expect(told.length).toBeLessThanOrEqual(2);
    expect(await first?.process.kill("SIGKILL")).not.toBe(0);
    await first?.process.start();
    await cluster.settled();
    expect(await cluster.arrivals([key], 3 * DELAY_MS)).toEqual(told);
  });

  test("an endpoint that never answers: the next owner tries after the cap", async () => {
    const { webhook } = cluster;
    const [, second] = cluster.ranking();
    webhook.hangs = (request) => request === 1;
    const key = expected("five", "CRITICAL", 0);
    const takenOver = async (): Promise<number> => {
      if (second === undefined) throw new Error("two members");
      return (await statistics(second.process, "alert"))["secondary-handle-count"] ?? 0;
    };
    const before = await takenOver();
    await cluster.write(point("five", "CRITICAL", 0));
    await until("another owner tries", () => webhook.received.length > 0 || webhook.received);
    expect(webhook.received.map(keyOf)).toEqual([key]);
    expect(webhook.requests).toBe(2);
    expect((await takenOver()) - before).toBe(1);
  });

  test("an endpoint that does not respond within the handler's timeout is reported, and notified by a retry", async () => {
    const { webhook } = cluster;
    const options = { url: webhook.url, timeout: "1s" };
    cluster.defineHandler(cluster.at(0), "t", "hook", { options });
    webhook.hangs = (request) => request === 1;
    const key = expected("limit", "CRITICAL", 0);
    await cluster.write(point("limit", "CRITICAL", 0));
    await until("a later try succeeds", () => webhook.received.length > 0 || webhook.received);
    // Where machines are starved, another member may be the first to try.
    const seen = await Promise.all(
      cluster.members.map(async ({ process }) => {
        const queue = await getJson(process, "alerts/topics/t/handlers/hook/queue");
        return `${JSON.stringify(queue)}${process.logTail(50)}`;
      }),
    );
    expect(seen.join("\n")).toMatch(/timed out|time-?out|in time|within 1s/i);
    expect(await cluster.arrivals([key], 3 * DELAY_MS)).toEqual([key]);
  });
});
