/** A member loses a Kafka partition after it has raised alerts, but before it has committed. */

import { describe, expect, test } from "bun:test";
import { CRITICAL, OK } from "#alert/level.ts";
import { silentLog } from "#lib/log.ts";
import { DBRP } from "./definitions.ts";
import { Receivers } from "./receivers.ts";
import { SimCluster, serverOf } from "./sim-cluster.ts";

const SCRIPT = `stream|from().measurement('cpu').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "idle" < 10).stateChangesOnly().topic('cpu')`;
/** Longer than an event that is older than its alert's state is held back. */
const CALM_MS = 20_000;

/** `rank` is the reader's place among the owners of the topic, of which there are three. */
function readerOf(size: number, rank: number) {
  const receivers = new Receivers(
    () => sim.clock.now,
    () => undefined,
  );
  const deps = { receivers, log: silentLog, partitioned: [DBRP], onStorageOperation() {} };
  const sim = new SimCluster(1, size, () => deps);
  for (const member of sim.members) member.redundancy = 3;
  sim.form();
  sim.call(async ({ tasks: { tasks, handlers } }) => {
    const task = { id: "load", script: SCRIPT, cluster: true, templateId: "", vars: {} };
    await tasks.create({ ...task, dbrps: [DBRP], status: "enabled" });
    const handler = { id: "h", topic: "cpu", kind: "receiver", match: "", options: { name: "h" } };
    await handlers.create(handler, true);
  });
  sim.run(2_000);
  const { ranking } = sim.call(async ({ cluster }) => cluster.ownership.owners("cpu"));
  const memberAt = (place: number) => sim.members.find(({ id }) => id === ranking[place]);
  const startMs = memberAt(rank).wallOffsetMs - 60_000;
  return {
    /** `idle` has the values by second. */
    read(
      part: number,
      idle: Record<number, number>,
      { isRepeated = false, by = rank, cpu = 0 } = {},
    ) {
      const lines = Object.entries(idle).map(
        ([second, value]) =>
          `cpu,cpu=${cpu},host=a idle=${value} ${startMs + 1_000 * Number(second)}`,
      );
      const body = new TextEncoder().encode(lines.join("\n"));
      const chunk = { ...DBRP, precision: "ms", body, part, isRepeated };
      sim.call(({ engine }) => engine.write(chunk), memberAt(by));
      sim.run(500);
    },
    lose(part: number) {
      memberAt(rank).run(() => serverOf(memberAt(rank)).engine.kafka.forget(part));
    },
    levels() {
      sim.run(CALM_MS);
      return receivers.notifications.map(({ level }) => level);
    },
  };
}

describe.each([
  ["a standalone member", 1, 0],
  ["the first owner", 4, 0],
  ["a member that is not an owner", 4, 3],
])("when %s rereads a Kafka partition", (_who, size, rank) => {
  test("an alert that was already sent is not repeated", () => {
    const { read, lose, levels } = readerOf(size, rank);
    read(1, { 1: 50, 2: 50, 3: 5 });
    lose(1);
    read(2, { 1: 50, 2: 50 }, { isRepeated: true });
    read(2, { 3: 5, 4: 5, 5: 50 });
    expect(levels()).toEqual([CRITICAL, OK]);
  });

  test("old healthy points do not resolve a firing alert", () => {
    const { read, lose, levels } = readerOf(size, rank);
    read(1, { 1: 50, 2: 5 });
    lose(1);
    read(2, { 1: 50, 2: 5, 3: 5 });
    expect(levels()).toEqual([CRITICAL]);
  });
});

test("rereading old healthy points does not resolve an alert, even if Kafka then reassigns the partition", () => {
  const { read, lose, levels } = readerOf(3, 1);
  read(1, { 1: 50, 2: 5 }, { by: 0 });
  read(1, { 1: 50 });
  lose(1);
  expect(levels()).toEqual([CRITICAL]);
});

test("losing one Kafka partition does not make a member skip late points of another", () => {
  const { read, lose, levels } = readerOf(1, 0);
  read(1, { 9: 5 });
  lose(2);
  // A late point of the same series would be held, and raise no event.
  read(1, { 1: 50, 10: 5 }, { cpu: 1 });
  expect(levels()).toEqual([CRITICAL, OK, CRITICAL]);
});

test("after the loss of one Kafka partition, an old point of another still resolves no alert", () => {
  const { read, lose, levels } = readerOf(1, 0);
  read(1, { 9: 5 });
  lose(2);
  read(1, { 1: 50, 10: 5 });
  expect(levels()).toEqual([CRITICAL]);
  read(1, { 11: 50 });
  expect(levels()).toEqual([CRITICAL, OK]);
});
