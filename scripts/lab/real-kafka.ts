/** Starts real Kafka brokers in KRaft mode, from the jars that the test script installs. */

import { existsSync } from "node:fs";
import type { Admin, Producer } from "kafkajs";
import { Kafka, logLevel } from "#clients/kafka/kafkajs-patches.ts";
import { freePort } from "./lab.ts";
import { KAFKA_JARS } from "./programs.ts";
import { RealProcess } from "./real-process.ts";
import { missingProgram, programPath, skipReason } from "./real-server.ts";
import { until } from "./until.ts";

const HOST = "127.0.0.1";
const CLUSTER_ID = "a2FwYWNpdG9yLXRlc3RzMQ";
/** Java starts slowly on a busy machine. */
const START_MS = 100_000;

/** A small heap and no optimizing compiler, because three brokers share the machine. */
const JVM = ["-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", `${KAFKA_JARS}/*`];

const java = (): string => programPath("java") ?? "java";

export function realKafkaMissing(): string | undefined {
  if (existsSync(KAFKA_JARS)) return missingProgram("java");
  return skipReason("Kafka is not installed; ./scripts/test --kafka installs it");
}

export interface RealKafkaOptions {
  readonly brokers: number;
  /** More listeners, as their names and security protocols. */
  readonly listeners?: Readonly<Record<string, string>>;
  /** More lines of `server.properties`. */
  readonly properties?: string;
  /** More arguments of the storage tool's `format`, such as `--add-scram`. */
  readonly format?: readonly string[];
}

interface Broker {
  readonly process: RealProcess;
  /** `host:port` by the name of the listener. */
  readonly addresses: Readonly<Record<string, string>>;
}

export class RealKafka {
  readonly #brokers: readonly Broker[];

  private constructor(brokers: readonly Broker[]) {
    this.#brokers = brokers;
  }

  static async start(options: RealKafkaOptions): Promise<RealKafka> {
    const protocols = { PLAINTEXT: "PLAINTEXT", CONTROLLER: "PLAINTEXT", ...options.listeners };
    const brokers: Broker[] = [];
    for (let id = 0; id < options.brokers; id++) {
      const addresses: Record<string, string> = {};
      for (const name of Object.keys(protocols))
        addresses[name] = `${HOST}:${await freePort(HOST)}`;
      brokers.push({ process: new RealProcess("kafka", java()), addresses });
    }
    const kafka = new RealKafka(brokers);
    try {
      await Promise.all(
        brokers.map(({ process }, id) => {
          const properties = `${propertiesOf(brokers, id, protocols)}${options.properties ?? ""}\n`;
          return startBroker(process, properties, options.format ?? []);
        }),
      );
    } catch (error) {
      await kafka.close();
      throw error;
    }
    return kafka;
  }

  addresses(listener = "PLAINTEXT"): readonly string[] {
    return this.#brokers.map(({ addresses }) => addresses[listener] ?? "");
  }

  broker(id: number): RealProcess {
    const broker = this.#brokers[id];
    if (broker === undefined) throw new Error(`there is no broker ${id}`);
    return broker.process;
  }

  client(): Kafka {
    return new Kafka({ brokers: [...this.addresses()], logLevel: logLevel.NOTHING });
  }

  /** Returns a producer for messages that name their partition. */
  partitionedProducer(): Producer {
    return this.client().producer({
      createPartitioner:
        () =>
        ({ message }) =>
          message.partition ?? 0,
    });
  }

  /** Uses a new connection each time, because an old one may belong to a killed broker. */
  async admin<T>(use: (admin: Admin) => Promise<T>): Promise<T> {
    const admin = this.client().admin();
    await admin.connect();
    try {
      return await use(admin);
    } finally {
      await admin.disconnect();
    }
  }

  /** Creates a topic with a replica on every broker. */
  async createTopic(
    topic: string,
    numPartitions: number,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value }));
    const topics = [{ topic, numPartitions, replicationFactor: -1, configEntries }];
    await this.admin((admin) => admin.createTopics({ topics, waitForLeaders: false }));
    await this.inSync(topic);
  }

  /** Returns the ID of each partition's leader. */
  async leaders(topic: string): Promise<readonly number[]> {
    return (await this.#partitions(topic)).map(({ leader }) => leader);
  }

  /** Waits until all replicas of the topic are in sync. */
  async inSync(topic: string): Promise<void> {
    await until(`the replicas of ${topic} are in sync`, async () => {
      const partitions = await this.#partitions(topic).catch(() => undefined);
      return partitions?.every(({ isr, replicas }) => isr.length === replicas.length) || partitions;
    });
  }

  async close(): Promise<void> {
    for (const { process } of this.#brokers) await process.close();
  }

  async #partitions(topic: string) {
    const { topics } = await this.admin((admin) => admin.fetchTopicMetadata({ topics: [topic] }));
    return (topics[0]?.partitions ?? []).toSorted((a, b) => a.partitionId - b.partitionId);
  }
}

async function startBroker(
  broker: RealProcess,
  properties: string,
  more: readonly string[],
): Promise<void> {
  const file = broker.write("server.properties", properties);
  const storage = [java(), ...JVM, "kafka.tools.StorageTool"];
  const format = Bun.spawn([...storage, "format", "-t", CLUSTER_ID, "-c", file, ...more], {
    stdout: "ignore",
    stderr: "pipe",
  });
  const errors = await new Response(format.stderr).text();
  if ((await format.exited) !== 0) throw new Error(errors);
  const started = new Set<number>();
  const isUp = (): boolean => {
    // The log survives restarts, so each process must add a line of its own.
    started.add(broker.pid);
    return broker.log().split("Kafka Server started").length > started.size;
  };
  await broker.start({ args: [...JVM, "kafka.Kafka", file], isUp, boundMs: START_MS });
}

function propertiesOf(
  brokers: readonly Broker[],
  id: number,
  protocols: Readonly<Record<string, string>>,
): string {
  const { process, addresses } = brokers[id] as Broker;
  const pairs = (of: Readonly<Record<string, string>>, separator: string): string =>
    Object.entries(of)
      .map((pair) => pair.join(separator))
      .join(",");
  return `process.roles=broker,controller
node.id=${id}
controller.quorum.voters=${brokers.map((one, i) => `${i}@${one.addresses["CONTROLLER"]}`).join(",")}
controller.listener.names=CONTROLLER
listeners=${pairs(addresses, "://")}
listener.security.protocol.map=${pairs(protocols, ":")}
inter.broker.listener.name=PLAINTEXT
log.dirs=${process.path("data")}
default.replication.factor=${brokers.length}
min.insync.replicas=${Math.min(2, brokers.length)}
offsets.topic.replication.factor=${brokers.length}
offsets.topic.num.partitions=3
transaction.state.log.replication.factor=${brokers.length}
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
log.cleaner.dedupe.buffer.size=4194304
`;
}
