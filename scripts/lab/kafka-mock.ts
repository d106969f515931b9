/** Starts a mock Kafka cluster (`kafka-mock-process.ts`), and writes to it with kcat. */

import { join } from "node:path";
import { missingProgram } from "./real-server.ts";

export interface KafkaMock {
  readonly address: string;
  /** Writes records with kcat. Each has the form `KEY|VALUE`, and may span several lines. */
  produce(topic: string, records: readonly string[], ...flags: readonly string[]): Promise<void>;
  /** Sets the Kafka error code in responses about a topic. 0 means no error. */
  answer(topic: string, error: number): Promise<void>;
  close(): Promise<void>;
}

/** The reason why tests with Kafka cannot run here; `undefined` when they can. */
export const kafkaMissing = (): string | undefined => missingProgram("kcat");

/**
 * The mock's response delay, in ms. It gives all consumers time to request their assignment before
 * the group leader sends it. Unlike Kafka, the mock rejects a later request with INVALID_REQUEST.
 */
const DELAY_MS = 20;

/** `topics` maps each topic name to its number of partitions. */
export async function startKafka(topics: Readonly<Record<string, number>>): Promise<KafkaMock> {
  const script = join(import.meta.dir, "kafka-mock-process.ts");
  const names = Object.entries(topics).map(([name, partitions]) => `${name}:${partitions}`);
  const child = Bun.spawn([process.execPath, script, String(DELAY_MS), ...names], {
    stdin: "pipe",
    stdout: "pipe",
    stderr: "ignore",
  });
  const said = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
  const address = (await said.read()).value?.trim() ?? "";
  if (address === "") throw new Error(`the Kafka mock ended with ${await child.exited}`);
  return {
    address,
    produce: (topic, records, ...flags) => produce(address, topic, records, flags),
    answer: async (topic, error) => {
      child.stdin.write(`${topic}:${error}\n`);
      await said.read();
    },
    close: async () => {
      child.kill("SIGKILL");
      await child.exited;
    },
  };
}

/** The record separator, which never occurs in line protocol. */
const END = "\u0003";

async function produce(
  address: string,
  topic: string,
  records: readonly string[],
  flags: readonly string[],
): Promise<void> {
  const command = ["kcat", "-P", "-b", address, "-t", topic, "-K", "|", "-D", END, ...flags];
  const sender = Bun.spawn(command, { stdin: "pipe", stdout: "ignore", stderr: "pipe" });
  sender.stdin.write(records.map((record) => record + END).join(""));
  await sender.stdin.end();
  const problem = await new Response(sender.stderr).text();
  if ((await sender.exited) !== 0) throw new Error(problem.slice(0, 500));
}
