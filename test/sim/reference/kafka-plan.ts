/** Members read from Kafka while they and the broker fail. Many rules remember more than a minute. */

import { SeededRandom } from "#lib/random.ts";
import { ALERTS, flagged, SILENCE, SOURCES, STEPS, TOTALS } from "./moves-plan.ts";
import { type Draw, type Fault, type Plan, STREAM, type TaskPlan } from "./plan.ts";

const HOSTS = ["a", "b", "c", "d", "e"];
const OTHER_TOPIC = "stream|from().measurement('n').groupBy('host')";

const ACCIDENTS = [
  "restart",
  "rolling restart",
  "all stop",
  "kill",
  "power off",
  "kill in save",
  "lost disk",
  "pause",
  "lag",
  "broker",
  "edit",
] as const;

/** No accident holds the timers of a partition for longer, with the rebalances that follow it. */
const HOLD_SECONDS = 65;
/** Time for a new owner to save and copy its checkpoint. */
const RECOVERY_MS = 15_000;
/** With this many seconds of healthy data, no rule remembers anything about a host. */
const CALM_SECONDS = 100;

/** Every fifth seed adds a partition before its accidents, which moves most hosts. */
export function kafkaPlan(seed: number, members: number): Plan {
  const random = new SeededRandom(seed ^ 0x1f83d9ab);
  const draw: Draw = (min, max) => min + random.below(max - min + 1);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const isResized = seed % 5 === 0;
  const hasTwoTopics = draw(0, 2) === 0;
  const tasks = tasksOf(draw, pick, { hasTwoTopics, isResized });

  const faults: Fault[] = [];
  const edits: Plan["edits"][number][] = [];
  if (isResized) faults.push({ kind: "more partitions", member: 0, atMs: 15_000, forMs: 5_000 });
  let atMs = (isResized ? 1_000 * CALM_SECONDS : 0) + draw(60_000, 90_000);
  for (let i = 0; i < 4; i++) {
    const accident = pick(ACCIDENTS.filter((one) => members > 1 || one !== "lost disk"));
    const [member, forMs] = [draw(0, members - 1), draw(2_000, 25_000)];
    const all = Array.from({ length: members }, (_, index) => index);
    if (accident === "rolling restart") {
      for (const index of all)
        faults.push({ kind: "restart", member: index, atMs: atMs + 8_000 * index, forMs: 2_000 });
    } else if (accident === "all stop") {
      const kind = pick(["restart", "power off"] as const);
      for (const index of all)
        faults.push({ kind, member: index, atMs, forMs: forMs + draw(0, 9_000) });
    } else if (accident === "edit") {
      // The edit changes no result. It renumbers the nodes, which tests the mapping of their state.
      const { id, script } = pick(tasks.filter(({ id }) => !id.startsWith("silence")));
      edits.push({
        id,
        atMs,
        script: script.replace("|alert()", `${"|log().level('DEBUG')".repeat(i + 1)}|alert()`),
      });
      faults.push({ kind: "kill", member, atMs: atMs + draw(1_000, 5_000), forMs });
    } else faults.push({ kind: accident, member, atMs, forMs });
    atMs += 1_000 * HOLD_SECONDS + RECOVERY_MS + draw(0, 10_000);
  }

  const changingSeconds = Math.ceil(atMs / 1_000) - HOLD_SECONDS;
  const courses = new Map(
    HOSTS.map((host) => {
      const course: (number | undefined)[] = Array(isResized ? CALM_SECONDS : 20).fill(0);
      while (course.length < changingSeconds) {
        // Host `d` never stops, so that the silence of the others is noticed.
        const value = pick(host === "d" ? [0, 1, 2] : [0, 1, 2, 2, undefined]);
        // A silence that ends within a hold is missed, and so is a short return.
        const isLong = value === undefined || course.at(-1) === undefined || draw(0, 1) === 0;
        course.push(...Array(isLong ? draw(HOLD_SECONDS + 30, 130) : draw(10, 40)).fill(value));
      }
      return [host, course];
    }),
  );
  return {
    seed,
    members,
    redundancy: pick([0, 0, 2]),
    seconds: changingSeconds + HOLD_SECONDS + 30,
    tasks,
    faults,
    edits,
    kafka: { partitions: draw(2, 5), hasTwoTopics, snapshotSeconds: pick([7, 60]) },
    agents: HOSTS.map((host) => [host]),
    valueAt: (host, second) => courses.get(host)[Math.min(second, changingSeconds - 1)],
  };
}

function tasksOf(draw: Draw, pick, { hasTwoTopics, isResized }): TaskPlan[] {
  const longer: Draw = (min, max) => (draw(0, 1) === 0 ? draw(min, max) : 8 * draw(min, max));
  // The manual lists what is inexact: a union of delayed inputs, a join of two topics, and the totals
  // and phases of a host that has changed its partition.
  const sources = SOURCES.filter(
    (source) => !source.includes("union") && !(hasTwoTopics && source.includes("'n'")),
  );
  const steps = Object.entries({ ...STEPS, ...TOTALS }).filter(
    ([name]) => !isResized || !/^(total|counter|sigma|sliding|counted|sample)$/.test(name),
  );
  const tasks = [0, 1, 1, 2, 3].map((length, n) => {
    const chain = Array.from({ length }, () => pick(steps));
    const nodes = chain.map(([, step]) => step(longer)).join("");
    const id = `${chain.map(([name]) => name).join("-") || "plain"}${n}`;
    return { id, script: pick(sources) + nodes + pick(ALERTS)(longer) };
  });
  tasks.push({ id: "silence1", script: `${STREAM}|deadman(0.0, 5s).for(${draw(0, 3) * 5}s)` });
  tasks.push({ id: "silence2", script: pick(SILENCE.slice(1)) });
  if (hasTwoTopics && !isResized) {
    const total = `|cumulativeSum('v').as('v')${flagged('int("v") / 70 % 2 == 1')}`;
    tasks.push({ id: "other", script: OTHER_TOPIC + total + pick(ALERTS)(draw) });
  }
  return tasks;
}
