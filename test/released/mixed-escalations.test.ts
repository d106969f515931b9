/** Escalations continue while the members of the last release are upgraded, and one is rolled back. */

import { expect, test } from "bun:test";
import { BASE_SECONDS, point, TestCluster } from "#scripts/lab/cluster-lab.ts";
import { Webhook } from "#scripts/lab/lab.ts";
import { RealKafka, realKafkaMissing } from "#scripts/lab/real-kafka.ts";
import { until } from "#test/support/until.ts";
import { LAST_RELEASE, launcherOf } from "./releases.ts";
import { rollBack, upgrade } from "./rolling.ts";

const PEOPLE = ["anna", "ben", "chris"];
const ALERTS_PER_STEP = 6;
const PARTITIONS = 6;

test("with direct writes, no page is lost or repeated", () =>
  escalateThroughUpgrade("", (cluster, line) => cluster.write(line)));

test.skipIf(realKafkaMissing() !== undefined)(
  "with Kafka, no page is lost or repeated",
  async () => {
    const kafka = await RealKafka.start({
      brokers: 1,
      properties: "group.initial.rebalance.delay.ms=0",
    });
    const producer = kafka.partitionedProducer();
    const input = `[[kafka-input]]
  enabled = true
  brokers = ${JSON.stringify(kafka.addresses())}
  topics = ["telegraf"]
  database = "telegraf"
  retention-policy = "autogen"
  begin = "oldest"`;
    try {
      await kafka.createTopic("telegraf", PARTITIONS);
      await producer.connect();
      await escalateThroughUpgrade(input, (_, value, host) =>
        producer.send({ topic: "telegraf", messages: [{ partition: host % PARTITIONS, value }] }),
      );
    } finally {
      await producer.disconnect();
      await kafka.close();
    }
  },
);

async function escalateThroughUpgrade(sections: string, send) {
  const released = await launcherOf(LAST_RELEASE);
  const cluster = await TestCluster.open({ launch: () => released, alert: "", sections });
  const members = cluster.members.map(({ process }) => process);
  const phones = PEOPLE.flatMap((person) =>
    ["0s", "3s"].map((after) => ({ person, after, hook: new Webhook("127.0.0.1") })),
  );
  const create = async (method, path, body) => {
    const url = `${members[0].url}/kapacitor/v1/${path}`;
    const response = await fetch(url, { method, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  };
  const hosts = [];
  const report = (host, level) => {
    const second = Math.floor(Date.now() / 1_000) - BASE_SECONDS;
    return send(cluster, point(host, level, second), hosts.indexOf(host));
  };
  /** Starts alerts, so that each step of the escalation is due for one of them at any time. */
  const fire = async () => {
    for (let i = 0; i < ALERTS_PER_STEP; i++) {
      hosts.push(`h${hosts.length}`);
      await report(hosts.at(-1), "CRITICAL");
      await Bun.sleep(2_000);
    }
  };
  const countsOf = (level) =>
    phones.flatMap(({ person, after, hook }) =>
      hosts.map((host) => ({
        page: `${host} to ${person} after ${after}`,
        count: hook.received.filter((sent) => sent.id === host && sent.level === level).length,
      })),
    );
  const arrival = (level) => () => {
    const missing = countsOf(level).filter(({ count }) => count === 0);
    return missing.length === 0 || missing;
  };
  try {
    for (const id of PEOPLE) {
      const ways = phones
        .filter(({ person }) => person === id)
        .map(({ after, hook }) => ({ kind: "post", after, options: { url: hook.url } }));
      await create("PUT", `people/${id}`, { zone: "UTC", ways });
    }
    await create("PUT", "rotas/primary", {
      zone: "UTC",
      people: PEOPLE,
      turn: "weekly, monday 09:00",
    });
    const options = { rota: "primary", next: "8s" };
    await create("POST", "alerts/topics/t/handlers", { id: "page", kind: "oncall", options });
    await cluster.settled();
    await fire();
    for (const member of members) await upgrade(member).then(fire);
    await rollBack(members[0], released).then(fire);
    await until("every page", arrival("CRITICAL"), 120_000);
    for (const host of hosts) await report(host, "OK");
    await until("every recovery", arrival("OK"), 120_000);
    expect(countsOf("CRITICAL").filter(({ count }) => count > 1)).toEqual([]);
  } finally {
    await cluster.close();
    await Promise.all(phones.map(({ hook }) => hook.close()));
  }
}
