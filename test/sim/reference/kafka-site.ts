/** The Kafka cluster of a plan, the agents that write to it, and the faults of both. */

import { keyOf } from "#clients/kafka/sticky-assigner.ts";
import { configOf } from "#test/support/wired-member.ts";
import { DBRP } from "../histories/definitions.ts";
import type { ServerDeps } from "../histories/server.ts";
import type { SimCluster } from "../histories/sim-cluster.ts";
import { SimConsumer, SimKafka } from "../world/kafka.ts";
import type { SimMember } from "../world/sim-member.ts";
import type { Fault, KafkaSetup } from "./plan.ts";

/** After an outage, each agent delivers its backlog within this time. */
const RECONNECT_MS = 4_000;

export class KafkaSite {
  readonly kafka: SimKafka;
  readonly #sim: SimCluster;
  readonly #setup: KafkaSetup;
  readonly #start: (member: SimMember) => void;
  readonly #topics: readonly string[];
  readonly #config;
  /** The lines of the agents that cannot reach Kafka, by host. */
  readonly #backlogs = new Map<string, string[]>();
  /** The members that are killed at their next write of a checkpoint. */
  readonly #doomed = new Set<SimMember>();
  #partitions: number;

  constructor(sim: SimCluster, setup: KafkaSetup, start: (member: SimMember) => void) {
    this.#sim = sim;
    this.#setup = setup;
    this.#start = start;
    this.#topics = setup.hasTwoTopics ? ["m", "n"] : ["m"];
    this.#partitions = setup.partitions;
    this.kafka = new SimKafka(sim.clock);
    for (const topic of this.#topics) this.kafka.resize(topic, setup.partitions);
    this.#config = configOf(`
alert = { delay-per-member = "5s", full-sync-interval = "20s", history-retention = "0s", task-topics = true }
task = { snapshot-interval = "${setup.snapshotSeconds}s", compare-hosts = true }
[[kafka-input]]
  enabled = true
  brokers = ["kafka:9092"]
  topics = ${JSON.stringify(this.#topics)}
  begin = "oldest"
  database = "${DBRP.db}"
  retention-policy = "${DBRP.rp}"`);
  }

  depsOf(member: SimMember): Partial<ServerDeps> {
    return {
      partitioned: [DBRP],
      kafka: {
        config: this.#config,
        createConsumer: (options) => new SimConsumer(this.kafka, options),
      },
      onStorageOperation: (name) => {
        const isHit = this.#doomed.has(member) && name.includes("kafka_checkpoint");
        if (isHit && this.#sim.random.below(3) === 0) this.#kill(member);
      },
    };
  }

  /** Takes lines with timestamps in milliseconds. */
  produce(points: readonly { readonly host: string; readonly lines: string }[]): void {
    for (const { host, lines } of points) {
      const own = lines.trim().split("\n");
      if (this.kafka.isUp && !this.#backlogs.has(host)) this.#append(host, own);
      else this.#backlogs.getOrInsert(host, []).push(...own);
    }
  }

  /** Returns the function that repairs the fault, or `undefined` if it is not one of Kafka's. */
  begin({ kind, member: index }: Fault): (() => void) | undefined {
    const { clock, members, random } = this.#sim;
    const member = members[index];
    switch (kind) {
      case "broker":
        this.kafka.isUp = false;
        return () => {
          this.kafka.isUp = true;
          for (const [host, lines] of this.#backlogs) {
            clock.after(random.below(RECONNECT_MS), () => {
              this.#backlogs.delete(host);
              this.#append(host, lines);
            });
          }
        };
      case "lag": {
        const key = keyOf({ topic: "m", partition: index % this.#partitions });
        this.kafka.stalled.add(key);
        return () => this.kafka.stalled.delete(key);
      }
      case "lost disk":
        member.crash(true);
        for (const table of member.platter.keys())
          if (table.startsWith("kafka_checkpoint")) member.platter.delete(table);
        return () => this.#start(member);
      case "kill in save":
        this.#doomed.add(member);
        return () => {
          if (this.#doomed.has(member)) this.#kill(member);
          this.#start(member);
        };
      case "more partitions":
        for (const topic of this.#topics) this.kafka.resize(topic, this.#partitions + 1);
        // Producers notice the new partition later than consumers do.
        return () => this.#partitions++;
      default:
        return undefined;
    }
  }

  #kill(member: SimMember): void {
    this.#doomed.delete(member);
    member.crash(false);
  }

  #append(host: string, lines: readonly string[]): void {
    for (const line of lines) {
      const topic = this.#setup.hasTwoTopics ? line[0] : "m";
      const hash = this.#setup.isUnkeyed ? this.#sim.random.u32() : host.charCodeAt(0);
      const timeMs = Number(line.slice(line.lastIndexOf(" ")));
      this.kafka.append({ topic, partition: hash % this.#partitions }, `${line}000000`, timeMs);
    }
  }
}
