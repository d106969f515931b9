/**
 * Telegraf writes to three real Kafka brokers, and three members share the topic. Their alerts must
 * equal those of one server to which the same Telegraf writes directly.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { keyOf, statistics, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { until } from "#scripts/lab/lab.ts";
import { RealKafka, realKafkaMissing } from "#scripts/lab/real-kafka.ts";
import { startRelay, type TelegrafRelay, telegrafMissing } from "#scripts/lab/real-telegraf.ts";

const HOSTS = Array.from({ length: 24 }, (_, i) => `host${i}`);

const rule = (name, nodes, field, threshold) => `dbrp "telegraf"."autogen"
stream
    |from().measurement('cpu').groupBy('host')${nodes}
    |alert().id('${name} {{ index .Tags "host" }}').crit(lambda: "${field}" > ${threshold})
        .stateChangesOnly().topic('t')`;

const RULES = {
  point: rule("point", "", "usage", "90.0"),
  window: rule("window", "|window().period(6s).every(2s).align()|mean('usage')", "mean", "50.0"),
};

/**
 * A third of the hosts have a long incident, in which every fourth point is low, so that a window
 * with only its newest points would recover. The others have short incidents in turn.
 */
function usage(host: number, second: number): number {
  if (host % 3 === 0) return second % 4 === 0 ? 0 : 89;
  return (Math.floor(second / 5) + host) % 4 === 0 ? 95 : 10;
}

describe.skipIf((realKafkaMissing() ?? telegrafMissing()) !== undefined)(
  "three members on real Kafka alert like one server",
  () => {
    let kafka: RealKafka;
    let telegraf: TelegrafRelay;
    let reference: TestCluster;
    let cluster: TestCluster;
    let partitions = 6;
    let second = 0;
    /** The seconds of the last point that Telegraf wrote before its restart, and of the first after it. */
    let movedSeconds: number[] = [];
    let writtenSecond = 0;
    /** Keeps writes out of a restart of Telegraf. */
    let queue = Promise.resolve();

    async function define({ members }: TestCluster) {
      for (const [id, script] of Object.entries(RULES)) {
        const body = JSON.stringify({ id, script, status: "enabled", cluster: true });
        const url = `${members[0].process.url}/kapacitor/v1/tasks`;
        expect((await fetch(url, { method: "POST", body })).status).toBe(200);
      }
    }

    beforeAll(async () => {
      kafka = await RealKafka.start({ brokers: 3 });
      await kafka.createTopic("telegraf", partitions);
      reference = await TestCluster.open({ members: 1 });
      cluster = await TestCluster.open({
        members: 3,
        sections: `[[kafka-input]]
  enabled = true
  brokers = ${JSON.stringify(kafka.addresses())}
  topics = ["telegraf"]
  partitioned-by = ["host"]
  database = "telegraf"
  retention-policy = "autogen"`,
      });
      await define(reference);
      await define(cluster);
      telegraf = await startRelay(
        `[[outputs.kafka]]
  brokers = ${JSON.stringify(kafka.addresses())}
  topic = "telegraf"
  routing_tag = "host"
  idempotent_writes = true
  max_retry = 600
[[outputs.influxdb]]
  urls = ["${reference.at(0).process.url}"]
  database = "telegraf"
  retention_policy = "autogen"
  skip_database_creation = true`,
      );
      await balanced();
      second = Math.floor(Date.now() / 1000);
    });

    afterAll(async () => {
      await telegraf?.process.close();
      await cluster?.close();
      await reference?.close();
      await kafka?.close();
    });

    const running = () => cluster.members.filter(({ process }) => process.pid !== 0);
    const inputs = () =>
      Promise.all(running().map(({ process }) => statistics(process, "kafka-input")));

    async function balanced() {
      await until("the running members share all partitions", async () => {
        const shares = (await inputs()).map((input) => input["partitions"]);
        const total = shares.reduce((sum, share) => sum + share, 0);
        return (total === partitions && Math.max(...shares) - Math.min(...shares) <= 1) || shares;
      });
    }

    /** Writes one point per host and second, from 8 seconds before `fault` until at least 8 after it. */
    async function writeDuring(fault: () => Promise<unknown>, isEnough: () => boolean) {
      let last = Number.POSITIVE_INFINITY;
      const writing = (async () => {
        for (; second <= last; second++) {
          await Bun.sleep(Math.max(0, second * 1000 - Date.now()));
          const lines = HOSTS.map(
            (host, i) => `cpu,host=${host} usage=${usage(i, second)} ${second}000000000`,
          );
          queue = queue.then(() => telegraf.write(lines));
          await queue;
          writtenSecond = second;
        }
      })();
      try {
        await Bun.sleep(8_000);
        await fault();
        await balanced();
        await until("the reference has enough alerts", isEnough);
      } finally {
        last = Math.floor(Date.now() / 1000) + 8;
        await writing;
      }
    }

    /** Compares the alerts whose keys match `only`. Returns those that arrived more than once. */
    async function expectSameAlerts(fault: () => Promise<unknown>, only = /./) {
      const [sent, wantedBefore] = [
        cluster.webhook.received.length,
        reference.webhook.received.length,
      ];
      const isCompared = (key) => only.test(key);
      const wantedSoFar = () =>
        reference.webhook.received.slice(wantedBefore).map(keyOf).filter(isCompared);
      // The last points add two more alerts for each host.
      await writeDuring(fault, () => wantedSoFar().length > HOSTS.length);
      // Each host's last point changes a level, which shows that its earlier points were evaluated.
      await telegraf.write(HOSTS.map((host) => `m,host=${host} v=3 ${second - 1}500000000`));
      await telegraf.write(HOSTS.map((host) => `m,host=${host} v=0 ${second - 1}600000000`));
      const isLast = ({ time }) => Date.parse(time) === (second - 1) * 1000 + 600;
      for (const { webhook } of [reference, cluster]) {
        await until("the last points are evaluated", () => {
          const ids = new Set(webhook.received.filter(isLast).map(({ id }) => id));
          return ids.size === HOSTS.length || ids;
        });
      }
      await reference.allSent();
      await cluster.allSent();
      const wanted = wantedSoFar();
      const got = cluster.webhook.received.slice(sent).map(keyOf).filter(isCompared);
      expect(wanted.length).toBeGreaterThan(3 * HOSTS.length);
      // A moved host's new member may not know yet of the level change that its last point has caused.
      const [before, after] = movedSeconds.map((one) =>
        new Date(one * 1000).toISOString().slice(0, 19),
      );
      const repeatsAtMove = wanted.map((key) => (before ? key.replace(before, after) : key));
      expect({
        lost: [...new Set(wanted).difference(new Set(got))],
        false: [...new Set(got).difference(new Set([...wanted, ...repeatsAtMove]))],
      }).toEqual({ lost: [], false: [] });
      return got.filter((key, i) => got.indexOf(key) !== i);
    }

    test("without a fault, each alert is sent once", async () => {
      expect(await expectSameAlerts(async () => {})).toEqual([]);
    });

    test("when a member leaves and returns, each alert is sent once", async () => {
      const repeated = await expectSameAlerts(async () => {
        await cluster.at(1).process.kill("SIGTERM");
        await balanced();
        await cluster.at(1).process.start();
      });
      expect(repeated).toEqual([]);
    });

    test("when the leaders of all partitions move, each alert is sent once", async () => {
      const repeated = await expectSameAlerts(async () => {
        for (const id of [0, 1, 2]) {
          await kafka.broker(id).stop("SIGTERM");
          expect(await kafka.leaders("telegraf")).not.toContain(id);
          await kafka.broker(id).start();
          await kafka.inSync("telegraf");
        }
      });
      expect(repeated).toEqual([]);
    });

    test("when a member and a broker are killed during an incident, no alert is lost or false", async () => {
      const [leader] = await kafka.leaders("telegraf");
      await expectSameAlerts(() =>
        Promise.all([cluster.at(2).process.kill("SIGKILL"), kafka.broker(leader).stop()]),
      );
      await expectSameAlerts(async () => {
        await Promise.all([cluster.at(2).process.start(), kafka.broker(leader).start()]);
        await kafka.inSync("telegraf");
      });
    });

    test("when partitions are added, hosts that move keep firing, and agree again after one window", async () => {
      // The windows of such a host start empty, so its short incidents can differ at first.
      const steady = HOSTS.filter((_, i) => i % 3 === 0).join("|");
      await expectSameAlerts(
        async () => {
          partitions = 10;
          const topicPartitions = [{ topic: "telegraf", count: partitions }];
          await kafka.admin((admin) => admin.createPartitions({ topicPartitions }));
          await kafka.inSync("telegraf");
          await balanced();
          // A running Telegraf would notice the new partitions only after ten minutes.
          queue = queue.then(async () => {
            await telegraf.process.stop("SIGTERM");
            await telegraf.process.start();
            movedSeconds = [writtenSecond, writtenSecond + 1];
          });
          await queue;
        },
        new RegExp(`^(point |host|window (${steady}) )`),
      );
      expect(await expectSameAlerts(async () => {})).toEqual([]);
    });
  },
);
