/** Members read from Kafka, and their alerts are those of one server through every takeover. */

import { describe, expect, test } from "bun:test";
import { CRITICAL, levelName } from "#alert/level.ts";
import { seeds } from "#test/support/seeds.ts";
import { repeats } from "#test/support/tier.ts";
import { differences } from "./compare.ts";
import { kafkaPlan } from "./kafka-plan.ts";
import { type Fault, type Plan, STREAM } from "./plan.ts";
import { EPOCH_MS, Play } from "./play.ts";

test.each(repeats(seeds(2, 20)))(
  "three members that read Kafka send the alerts of one server (seed %i)",
  (seed) => {
    expect(differences(kafkaPlan(seed, 3))).toEqual([]);
  },
);

test.each(repeats(seeds(1, 10)))(
  "one server that reads Kafka keeps the state of its rules through restarts (seed %i)",
  (seed) => {
    expect(differences(kafkaPlan(seed, 1))).toEqual([]);
  },
);

const HIGH = '|alert().crit(lambda: "v" > 1)';
const DURATION = `${STREAM}|stateDuration(lambda: "v" > 1)|alert().crit(lambda: "state_duration" >= 100)`;
const DEADMAN = `${STREAM}|deadman(0.0, 5s)`;

/** Hosts `a`, `b` and `c` have a partition each. By default, all are critical from second 10 on. */
function planOf(scripts: Record<string, string>, more: Partial<Plan> = {}): Plan {
  return {
    seed: 1,
    members: 3,
    redundancy: 0,
    seconds: 130,
    faults: [],
    tasks: Object.entries(scripts).map(([id, script]) => ({ id, script })),
    valueAt: (_host, second) => (second < 10 ? 0 : 2),
    ...more,
    kafka: { partitions: 3, snapshotSeconds: 60, ...more.kafka },
  };
}

const fault = (kind, member: number, second: number, seconds: number): Fault => ({
  kind,
  member,
  atMs: 1_000 * second,
  forMs: 1_000 * seconds,
});
const onAll = (kind, second, seconds) => [0, 1, 2].map((i) => fault(kind, i, second, seconds));

/** What a task's topic has sent, by host, with the second of the data. */
function sent(play: Play, task: string): Record<string, string[]> {
  const own = [...play.histories()].filter(([key]) => key.startsWith(`${task} `));
  return Object.fromEntries(
    own.map(([key, history]) => [
      key.slice(task.length + 1),
      history.map(({ level, tick }) => `${levelName(level)} ${tick - EPOCH_MS / 1_000}`),
    ]),
  );
}
const played = (plan: Plan) => new Play(plan).runUntil(plan.seconds);
const levels = (play, task) =>
  Object.entries(sent(play, task))
    .map(([host, all]) => `${host}: ${all.map((one) => one.split(" ")[0]).join(" ")}`)
    .sort();
const forAll = (...history: string[]) => ({ a: history, b: history, c: history });

describe.each(
  repeats([
    ["a rolling restart", [0, 1, 2].map((i) => fault("restart", i, 80 + 7 * i, 2))],
    ["a kill", [fault("kill", 1, 85, 20)]],
    ["a lost disk", [fault("lost disk", 1, 85, 20)]],
    ["a pause", [fault("pause", 1, 80, 20)]],
    ["a power cut of all members", onAll("power off", 85, 10)],
    ["an outage of the broker", [fault("broker", 0, 80, 15)]],
  ]),
)("through %s", (_name, faults) => {
  test("a duration that is longer than any reread fires once and on time", () => {
    expect(sent(played(planOf({ long: DURATION }, { faults })), "long")).toEqual(
      forAll("CRITICAL 110"),
    );
  });

  test("a host that died just before is reported, and the healthy hosts are not", () => {
    const scripts = {
      dead: `${DEADMAN}.for(90s)`,
      quick: DEADMAN,
      missing: `${STREAM}${HIGH}.missingData('fire', 90s)`,
    };
    const valueAt = (host, second) => (host === "a" && second > 12 ? undefined : 0);
    const play = played(planOf(scripts, { faults, valueAt, seconds: 150 }));
    for (const task of Object.keys(scripts)) expect(levels(play, task)).toEqual(["a: CRITICAL"]);
  });
});

test("windows with thousands of points move through several owners", () => {
  const hosts = Array.from({ length: 26 }, (_, i) => String.fromCharCode(97 + i));
  const full = `${STREAM}|window().period(150s).every(1s)|count('v')|alert().crit(lambda: "count" >= 145)`;
  const faults = [fault("restart", 0, 100, 5), fault("kill", 0, 125, 30)];
  const plan = planOf({ full }, { members: 2, agents: [hosts], faults, seconds: 150 });
  const play = played({ ...plan, kafka: { partitions: 1, snapshotSeconds: 7 } });
  expect(Object.values(sent(play, "full"))).toEqual(hosts.map(() => ["CRITICAL 145"]));
  expect(play.sim.members[1].platter.get("kafka_checkpoint_pieces").size).toBeGreaterThan(3);
});

test("without any checkpoint, the reread covers a .for()", () => {
  const faults = [fault("lost disk", 0, 100, 5)];
  const plan = planOf({ delayed: `${STREAM}${HIGH}.for(100s)` }, { members: 1, faults });
  expect(sent(played(plan), "delayed")).toEqual(forAll("CRITICAL 110"));
});

test("without any checkpoint, a deadman that was firing resolves when its host returns", () => {
  const faults = [fault("lost disk", 0, 100, 5)];
  const valueAt = (host, second) => (host === "a" && second > 12 && second < 130 ? undefined : 0);
  const play = played(
    planOf(
      { dead: DEADMAN },
      { members: 2, faults: [...faults, fault("lost disk", 1, 100, 5)], valueAt, seconds: 150 },
    ),
  );
  expect(levels(play, "dead")).toEqual(["a: CRITICAL OK"]);
});

test("a takeover waits for the only member that has the checkpoint", () => {
  const faults = [fault("lost disk", 0, 80, 2), fault("power off", 1, 80, 40)];
  const plan = planOf({ long: DURATION }, { members: 2, faults, seconds: 140 });
  expect(sent(played(plan), "long")).toEqual(forAll("CRITICAL 110"));
});

test("a takeover does not wait for a member that never returns", () => {
  const faults = [fault("lost disk", 0, 20, 2), fault("power off", 1, 20, 1_000)];
  const valueAt = (_host, second) => (second < 30 ? 0 : 2);
  const plan = planOf({ high: STREAM + HIGH }, { members: 2, faults, valueAt, seconds: 110 });
  expect(sent(played(plan), "high")).toEqual(forAll("CRITICAL 30"));
});

test("a member that wakes evaluates nothing for the partitions that it has lost", () => {
  const play = new Play(planOf({ high: STREAM + HIGH }, { faults: [fault("pause", 1, 20, 20)] }));
  const receivedAt = (second) => [...play.runUntil(second).server(1).engine.works()][0].received;
  const before = receivedAt(21);
  expect(before).toBeGreaterThan(0);
  expect(receivedAt(40.002)).toBe(before);
  expect(receivedAt(50)).toBeGreaterThan(before);
});

test("the hosts of a lagging partition are not reported as silent, and a dead host in another is", () => {
  const scripts = { dead: DEADMAN, missing: `${STREAM}${HIGH}.missingData('fire', 10s)` };
  const valueAt = (host, second) => (host === "a" && second > 25 ? undefined : 0);
  // Host `c` writes to partition 0.
  const plan = planOf(scripts, { members: 1, faults: [fault("lag", 0, 20, 60)], valueAt });
  const play = new Play(plan);
  for (const second of [60, 100]) {
    for (const task of Object.keys(scripts))
      expect(levels(play.runUntil(second), task)).toEqual(["a: CRITICAL"]);
  }
});

test("a long lag is reported once for its topic, and a rolling restart is not", () => {
  const restarts = [0, 1, 2].map((i) => fault("restart", i, 10 + 7 * i, 2));
  const faults = [...restarts, fault("lag", 0, 40, 80)];
  const play = new Play(planOf({ dead: DEADMAN }, { faults }));
  const problemsAt = (second) =>
    play.runUntil(second).sim.members.flatMap(({ program }) => program?.kafka?.problems() ?? []);
  for (let second = 1; second < 99; second++) expect(problemsAt(second)).toEqual([]);
  expect(problemsAt(110)).toMatchObject([{ name: "Kafka topic m", isBlind: true }]);
  expect(problemsAt(125)).toEqual([]);
});

test("a member without the rule's only host sends no ungrouped alert", () => {
  const one = DEADMAN.replace(".groupBy", `.where(lambda: "host" == 'a').groupBy`);
  expect(levels(played(planOf({ one }, { seconds: 40 })), "one")).toEqual([]);
});

test("a deadman without any host still fires, and resolves with the first one", () => {
  const valueAt = (host, second) => (host === "a" && second > 30 ? 0 : undefined);
  const play = played(planOf({ dead: DEADMAN }, { valueAt, seconds: 50 }));
  expect(levels(play, "dead")).toEqual(["nil:from1 for task 'dead': CRITICAL OK"]);
});

test("after a partition is added, only a host that really stops is reported", () => {
  const scripts = { dead: DEADMAN, missing: `${STREAM}${HIGH}.missingData('fire', 10s)` };
  const valueAt = (host, second) => (host === "a" && second > 50 ? undefined : 0);
  const faults = [fault("more partitions", 0, 15, 5)];
  const play = played(planOf(scripts, { faults, valueAt, seconds: 80 }));
  for (const task of Object.keys(scripts)) expect(levels(play, task)).toEqual(["a: CRITICAL"]);
});

describe.each(
  repeats([
    ["alone", []],
    ["before a member is killed", [fault("kill", 1, 38, 5)]],
    ["before two members restart", [fault("restart", 0, 33, 3), fault("restart", 2, 40, 3)]],
  ]),
)("when a partition is added %s", (_name, others) => {
  test("each host that stops during the move is reported, and the others end up healthy", () => {
    const scripts = { dead: DEADMAN, missing: `${STREAM}${HIGH}.missingData('fire', 10s)` };
    const hosts = Array.from({ length: 26 }, (_, i) => String.fromCharCode(97 + i));
    // Producers move at second 30, and one host stops in each second around that.
    const [stopping, moving] = [hosts.slice(0, 18), hosts.slice(18)];
    const valueAt = (host, second) =>
      second > 23 + stopping.indexOf(host) && !moving.includes(host) ? undefined : 0;
    const faults = [fault("more partitions", 0, 25, 5), ...others];
    const play = played(planOf(scripts, { faults, valueAt, agents: [hosts], seconds: 100 }));
    for (const task of Object.keys(scripts)) {
      const all = sent(play, task);
      expect(hosts.filter((host) => all[host]?.at(-1).startsWith("CRITICAL"))).toEqual(stopping);
      // While a host's new member is down, nobody can tell its old one that it has moved.
      if (others.length === 0) expect(moving.filter((host) => host in all)).toEqual([]);
    }
  });
});

describe("a rule whose group several partitions feed", () => {
  const FULL = `|window().period(60s).every(5s).align()|count('v')|alert().crit(lambda: "count" < N)`;
  const faults = [fault("restart", 0, 80, 3)];

  test("is reread after a restart, beside a rule that has a checkpoint", () => {
    const all = `stream|from().measurement('m')${FULL.replace("N", "170")}`;
    const play = played(planOf({ all, long: DURATION }, { members: 1, faults }));
    expect(Object.values(sent(play, "all"))).toEqual([["CRITICAL 5", "OK 60"]]);
    expect(sent(play, "long")).toEqual(forAll("CRITICAL 110"));
    expect(play.server(0).engine.kafka.splitHosts(10)).toEqual([]);
  });

  test("keeps its windows and is reported, if agents write to random partitions", () => {
    const kafka = { partitions: 3, snapshotSeconds: 60, isUnkeyed: true };
    const plan = planOf({ full: STREAM + FULL.replace("N", "50") }, { members: 1, faults, kafka });
    const play = played(plan);
    // The reread sees one partition after another, so it may repeat a recovery.
    const pages = Object.values(sent(play, "full")).map((all) =>
      all.filter((one) => !/OK/.test(one)),
    );
    expect(pages).toEqual([["CRITICAL 5"], ["CRITICAL 5"], ["CRITICAL 5"]]);
    expect(play.server(0).alerts.topics.events("full", CRITICAL)).toEqual([]);
    expect(play.server(0).engine.kafka.splitHosts(10).toSorted()).toEqual(["a", "b", "c"]);
  });
});

describe("a change just before a kill", () => {
  const faults = [fault("kill", 0, 75, 3)];
  const unchanged = { id: "", templateId: "", status: "", script: "", dbrps: [], vars: {} };
  const after = (plan: Plan, change: (server) => unknown) => {
    const play = new Play({ ...plan, members: 1, faults }).runUntil(70);
    play.sim.call(async (server) => change(server));
    return play.runUntil(plan.seconds);
  };

  test("keeps the state of a renamed task", () => {
    const rename = ({ tasks }) => tasks.tasks.update("long", { ...unchanged, id: "renamed" });
    expect(sent(after(planOf({ long: DURATION }), rename), "long")).toEqual(forAll("CRITICAL 110"));
  });

  test("does not bring back a dead host whose alert was resolved by hand", () => {
    const valueAt = (host, second) => (host === "a" && second > 12 ? undefined : 0);
    const forget = ({ engine }) => engine.forgetAlert("dead", "a");
    const play = after(planOf({ dead: DEADMAN }, { valueAt }), forget);
    expect([...play.server(0).engine.replicas.tasks()].map(({ groups }) => groups)).toEqual([3]);
  });
});

describe("after retention has passed the checkpoint of a stopped server", () => {
  function afterRetention(scripts, valueAt) {
    const faults = [fault("restart", 0, 80, 30)];
    const play = new Play(planOf(scripts, { members: 1, faults, valueAt, seconds: 240 }));
    const { kafka } = play.runUntil(108).kafka;
    for (const [key, partition] of kafka.commits)
      kafka.starts.set(key, kafka.log(partition).length);
    return play.runUntil(240);
  }

  test("a host that has died meanwhile is reported, and the healthy hosts are not", () => {
    const scripts = { dead: DEADMAN, missing: `${STREAM}${HIGH}.missingData('fire', 20s)` };
    const play = afterRetention(scripts, (host, second) =>
      host === "a" && second > 85 ? undefined : 0,
    );
    for (const task of Object.keys(scripts)) expect(levels(play, task)).toEqual(["a: CRITICAL"]);
  });

  test("an incomplete window resolves no alert, and a complete one does", () => {
    const sum = `${STREAM}|window().period(60s).every(5s).align()|sum('v')|alert().crit(lambda: "sum" > 100)`;
    const play = afterRetention({ sum }, (host, second) => (host === "a" && second > 150 ? 0 : 2));
    expect(levels(play, "sum")).toEqual(["a: CRITICAL OK", "b: CRITICAL", "c: CRITICAL"]);
  });
});

describe("a rule with changeDetect", () => {
  const CHANGED = `${STREAM}|changeDetect('v')${HIGH}`;
  const faults = [fault("kill", 0, 100, 5)];

  test("that begins with a replay sends the changes that are still true", () => {
    const valueAt = (host, second) => (second < 80 || (host === "b" && second > 90) ? 0 : 2);
    // The edit takes effect when the server starts again.
    const edits = [{ atMs: 99_900, id: "changed", script: CHANGED }];
    const idle = `${STREAM}|alert().crit(lambda: "v" > 5)`;
    const plan = planOf({ changed: idle }, { members: 1, faults, valueAt, edits });
    const play = played({ ...plan, kafka: { partitions: 3, snapshotSeconds: 600 } });
    expect(sent(play, "changed")).toEqual({ a: ["CRITICAL 80"], c: ["CRITICAL 80"] });
  });

  test("repeats no change that the previous owner has sent", () => {
    const valueAt = (_host, second) => (second < 80 ? 0 : 2);
    const play = played(planOf({ changed: CHANGED }, { members: 2, faults, valueAt }));
    expect(sent(play, "changed")).toEqual(forAll("CRITICAL 80"));
  });
});

test("a batch task on a database that Kafka feeds keeps its .for() through a restart", () => {
  const rule = `batch|queryProm('v > 0').every(2s).align().label('alertname', 'High')
    |alert().crit(lambda: TRUE).for(40s)`;
  const plan = planOf({ rule }, { members: 1, faults: [fault("restart", 0, 40, 1)], seconds: 60 });
  expect(levels(played(plan), "rule")).toEqual(["a: CRITICAL", "b: CRITICAL", "c: CRITICAL"]);
});

test("a member that wakes does not vouch for the dead hosts of a partition that it has lost", () => {
  const hosts = Array.from({ length: 24 }, (_, i) => String.fromCharCode(97 + i));
  const dead = hosts.slice(6);
  const valueAt = (host, second) =>
    dead.includes(host) && second > 40 + dead.indexOf(host) ? undefined : 0;
  const scripts = {
    dead: `${DEADMAN}.for(15s)`,
    missing: `${STREAM}${HIGH}.missingData('fire', 28s)`,
  };
  // The member wakes just as the new owner asks whether a silent host has moved.
  const faults = [fault("pause", 0, 53, 36)];
  const kafka = { partitions: 6, snapshotSeconds: 60 };
  const play = played(planOf(scripts, { agents: [hosts], faults, kafka, valueAt, seconds: 120 }));
  for (const task of Object.keys(scripts))
    expect(levels(play, task)).toEqual(dead.map((host) => `${host}: CRITICAL`));
});
