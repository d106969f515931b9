/** A Kafka cluster for a test, and kcat to write to it: see `mock-process.ts`. */

import { join } from "node:path";
import { missingProgram } from "./real-server.ts";

export interface KafkaMock {
  readonly address: string;
  /** Writes records with kcat: `KEY|VALUE` each, of one line or several. */
  produce(topic: string, records: readonly string[], ...flags: readonly string[]): Promise<void>;
  /** Sets the Kafka error code in responses about a topic. 0 means no error. */
  answer(topic: string, error: number): Promise<void>;
  close(): Promise<void>;
}

/** The reason why tests with Kafka cannot run here; `undefined` when they can. */
export const kafkaMissing = (): string | undefined => missingProgram("kcat");

/**
 * Delay of its answers, ms. If the leader of a group assigns the partitions before another member
 * has asked for its own, Kafka answers that member when it asks, but the mock refuses it
 * (INVALID_REQUEST).
 */
const DELAY_MS = 20;

/** `topics`: name → partitions. */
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

/** Ends a record; no line protocol holds it. */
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
