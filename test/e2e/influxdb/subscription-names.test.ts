/**
 * The subscriptions that members choose without `subscription-mode`, with a real InfluxDB and a steady stream of points: no point
 * is missed and none counts twice while one subscription takes the place of another.
 */

import { afterEach, describe, expect, test } from "bun:test";
import { type Influxd, influxdMissing } from "#scripts/lab/influxd.ts";
import { addMember, cli, type Member, mustRun, until } from "../../../scripts/lab/lab.ts";
import {
  cleanUp,
  openDirectory,
  openInfluxd,
  openMember,
  received,
  subscribed,
  subscriptions,
} from "./influx-lab.ts";

afterEach(cleanUp);

const DB = "telegraf";

/** Writes one point after the other until it is stopped. */
class Feed {
  readonly #influx: Influxd;
  #written = 0;
  #isRunning = true;
  readonly #done: Promise<void>;

  constructor(influx: Influxd) {
    this.#influx = influx;
    this.#done = this.#run();
  }

  get written(): number {
    return this.#written;
  }

  async stop(): Promise<number> {
    this.#isRunning = false;
    await this.#done;
    return this.#written;
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      await this.#influx.write(DB, `cpu v=${this.#written}i ${1_600_000_000_000 + this.#written}`);
      this.#written++;
    }
  }
}

interface ClusterAnswer {
  readonly id: string;
  readonly "local-member-id": string;
}

async function clusterOf({ url }: Member): Promise<ClusterAnswer> {
  return (await fetch(`${url}/kapacitor/v1/cluster`)).json() as Promise<ClusterAnswer>;
}

async function modeOf({ url }: Member): Promise<unknown> {
  const answer = await fetch(`${url}/kapacitor/v1/config/influxdb/default`);
  const { options } = (await answer.json()) as { options: Readonly<Record<string, unknown>> };
  return options["subscription-mode"];
}

/** Waits until as many points have come; more would show a moment later, so what comes with them is counted, too. */
async function counted(influx: Influxd, member: Member, points: number): Promise<number> {
  await influx.write(DB, "last v=1 1700000000000");
  await until("all points", async () => {
    const count = await received(member, DB);
    return count >= points + 1 || `${count} of ${points + 1}`;
  });
  return (await received(member, DB)) - 1;
}

const missing = influxdMissing();

describe.skipIf(missing !== undefined)(
  `subscriptions without subscription-mode${missing === undefined ? "" : `: ${missing}`}`,
  () => {
    test("a member alone has the cluster's name; with others each has its own, and back again, and every point counts once", async () => {
      const influx = await openInfluxd();
      const directory = openDirectory();
      await influx.query(`CREATE DATABASE ${DB}`);
      const first = await openMember(directory, "127.0.0.1", influx.url);
      await subscribed(influx, DB, [first]);
      const { id, "local-member-id": own } = await clusterOf(first);
      const row = (member: Member, name: string): string =>
        `${DB}.autogen kapacitor-${name} ["${member.url}"]`;
      expect(await subscriptions(influx)).toEqual([row(first, id)]);
      expect(await modeOf(first)).toBe("cluster");

      const feed = new Feed(influx);
      const second = await openMember(directory, "127.0.0.2", influx.url);
      addMember(first, second);
      const other = (await clusterOf(second))["local-member-id"];
      const each = [row(first, own), row(second, other)].sort();
      await until("a subscription for each", async () => {
        const rows = await subscriptions(influx);
        return Bun.deepEquals(rows, each) || rows;
      });
      expect([await modeOf(first), await modeOf(second)]).toEqual(["server", "server"]);
      expect(cli("kapacitorctl", "doctor", "-url", first.url).stdout).toMatch(
        /checks?: health alerts notify nobody/,
      );

      mustRun("kapacitorctl", "member", "remove", "-url", first.url, other);
      await until("the name of a member alone", async () => {
        const rows = await subscriptions(influx);
        return rows.includes(row(first, id)) && !rows.includes(row(first, own));
      });
      const written = await feed.stop();
      expect(await counted(influx, first, written)).toBe(written);
    });

    test("members behind one address keep one subscription, and every point comes there once", async () => {
      const points: string[] = [];
      using front = Bun.serve({
        port: 0,
        hostname: "127.0.0.1",
        fetch: async (request) => {
          points.push(...(await request.text()).trim().split("\n"));
          return new Response(null, { status: 204 });
        },
      });
      const influx = await openInfluxd();
      const directory = openDirectory();
      await influx.query(`CREATE DATABASE ${DB}`);
      const behind = { influx: `kapacitor-hostname = "127.0.0.1"\n  http-port = ${front.port}` };
      const first = await openMember(directory, "127.0.0.1", influx.url, behind);
      const { id } = await clusterOf(first);
      const one = [`${DB}.autogen kapacitor-${id} ["http://127.0.0.1:${front.port}"]`];
      await until("the subscription", async () => Bun.deepEquals(await subscriptions(influx), one));
      const second = await openMember(directory, "127.0.0.2", influx.url, behind);
      addMember(first, second);
      await until("one subscription again", async () => {
        const rows = await subscriptions(influx);
        return Bun.deepEquals(rows, one) || rows;
      });
      for (const { url } of [first, second]) {
        await fetch(`${url}/kapacitor/v1/subscriptions`, { method: "POST" });
      }
      expect(await subscriptions(influx)).toEqual(one);
      const feed = new Feed(influx);
      await until("some points", () => feed.written > 50);
      const written = await feed.stop();
      await until("all points", () => points.length >= written || points.length);
      expect([new Set(points).size, points.length]).toEqual([written, written]);
      expect([await modeOf(first), await modeOf(second)]).toEqual(["cluster", "cluster"]);
      expect(cli("kapacitorctl", "doctor", "-url", first.url).stdout).toMatch(
        /checks?: health alerts notify nobody/,
      );
    });

    test("with the sample's subscription-mode, every member receives every point", async () => {
      const influx = await openInfluxd();
      const directory = openDirectory();
      await influx.query(`CREATE DATABASE ${DB}`);
      const sample = { influx: 'subscription-mode = "cluster"' };
      const first = await openMember(directory, "127.0.0.1", influx.url, sample);
      const second = await openMember(directory, "127.0.0.2", influx.url, sample);
      addMember(first, second);
      const ids = await Promise.all([first, second].map(clusterOf));
      const each = ids.map((one) => `kapacitor-${one["local-member-id"]}`).sort();
      await until("a subscription for each", async () => {
        const names = (await subscriptions(influx)).map((row) => row.split(" ")[1]);
        return Bun.deepEquals(names, each) || names;
      });
      await influx.write(DB, "cpu v=1 1600000000000");
      for (const member of [first, second])
        await until("the point", async () => (await received(member, DB)) === 1);
      expect(cli("kapacitorctl", "doctor", "-url", first.url).stdout).toMatch(
        /checks?: health alerts notify nobody/,
      );
    });
  },
);
