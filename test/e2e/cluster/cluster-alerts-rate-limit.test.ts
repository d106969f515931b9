/**
 * Many alerts at once to a receiver that takes one a second and says so, beside a healthy one; the first of three owners is
 * killed in the middle. CI raises 6. KAPACITOR_TEST_FULL=1 raises 500, also on one member alone: eight minutes for each.
 */

import { afterEach, expect, test } from "bun:test";
import { HANG_MS, until } from "#test/support/until.ts";
import {
  DELAY_MS,
  expected,
  keyOf,
  point,
  sharing,
  TestCluster,
} from "../../../scripts/lab/cluster-lab.ts";

const FULL = process.env["KAPACITOR_TEST_FULL"] === "1";
const ALERTS = FULL ? 500 : 6;
const BOUND_MS = ALERTS * 1_500 + HANG_MS;
/** The most requests that a receiver refuses before its pace is known, for each member that sends. */
const FIRST_REFUSED = 10;

/** Takes one request a second; answers others as Slack does. */
class PacedReceiver {
  readonly told: string[] = [];
  refused = 0;
  #freeAt = 0;
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      const { id } = (await request.json()) as { readonly id: string };
      const now = performance.now();
      if (now < this.#freeAt) {
        this.refused++;
        return new Response("rate_limited", { status: 429, headers: { "Retry-After": "1" } });
      }
      this.#freeAt = now + 950;
      this.told.push(id);
      return new Response("ok");
    },
  });

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}/`;
  }

  close(): Promise<void> {
    return this.#server.stop(true);
  }
}

const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
});

test.each(FULL ? [1, 3] : [3])(
  "%i members tell each alert to a receiver that takes one a second, and a healthy one notices nothing",
  async (members) => {
    const receiver = new PacedReceiver();
    opened.push(receiver);
    // The backlog must outlast the delay, to show that the next owner waits for a busy one.
    const cluster = await TestCluster.open({
      members,
      alert: FULL ? "" : sharing(DELAY_MS),
    });
    opened.push(cluster);
    cluster.defineHandler(cluster.at(0), "t", "paced", { options: { url: receiver.url } });
    const hosts = Array.from({ length: ALERTS }, (_, i) => `host${i}`);
    await cluster.write(hosts.map((host) => point(host, "CRITICAL", 0)).join(""));
    const keys = hosts.map((host) => expected(host, "CRITICAL", 0));
    await until("the healthy receiver has heard all", () => {
      const heard = new Set(cluster.webhook.received.map(keyOf));
      return keys.every((key) => heard.has(key));
    });
    expect(receiver.told.length).toBeLessThan(ALERTS);
    if (members > 1) {
      await until("half are told", () => receiver.told.length >= ALERTS / 2, BOUND_MS);
      await cluster.ranking()[0]?.process.kill("SIGKILL");
    }
    await until("all are told", () => new Set(receiver.told).size === ALERTS, BOUND_MS);
    const { told, refused } = receiver;
    if (FULL) console.log(`${members} members: ${told.length} told, ${refused} refused`);
    expect(told.length).toBeLessThanOrEqual(ALERTS + members - 1);
    const most = FULL ? 0.05 * (told.length + refused) : FIRST_REFUSED * members;
    expect(refused).toBeLessThanOrEqual(most);
  },
  3 * BOUND_MS,
);
