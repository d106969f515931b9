/**
 * The acceptance scenarios of the cluster, each as setup and expectation.
 *
 * Three members, the task on all, two owners per topic, one handler, unless said otherwise. Every one is run over many
 * seeds; the exact output of commands is the subject of `test/e2e`, here it is what members do.
 */

import { AlertCluster, type AlertClusterOptions } from "./world/alert-cluster.ts";
import type { SimMember } from "./world/sim-member.ts";

export interface Scenario {
  /** Its number in the reference. */
  readonly number: number;
  readonly name: string;
  readonly expected: string;
  readonly options?: AlertClusterOptions;
  play(cluster: AlertCluster): void;
}

/** Plays a scenario and gives the expectations that failed, as sentences. */
export function playScenario(scenario: Scenario, seed: number): readonly string[] {
  const cluster = new AlertCluster(seed * 1_009 + scenario.number, scenario.options);
  scenario.play(cluster);
  return cluster.wrong;
}

/** Forms the cluster with one handler on topic `t`. */
function ready(cluster: AlertCluster): void {
  cluster.form();
  const error = cluster.define(cluster.handler("t", "h"), cluster.at(0));
  cluster.expect(`the handler is defined: ${error}`, error === undefined);
  cluster.run(1_000 + cluster.random.float() * 500);
}

function exactly(
  cluster: AlertCluster,
  count: number,
  filter: Parameters<AlertCluster["arrivals"]>[0] = {},
): void {
  const got = cluster.arrivals(filter).length;
  cluster.expect(`${got} arrivals of ${JSON.stringify(filter)}, wanted ${count}`, got === count);
}

/** Raises `count` changes of many IDs, a few milliseconds apart. */
function changes(
  cluster: AlertCluster,
  count: number,
  gapMs: number,
  on?: () => readonly SimMember[],
): void {
  for (let i = 0; i < count; i++) {
    const level = (1 + (Math.floor(i / 50) % 3)) as 1 | 2 | 3;
    cluster.raise({ id: `id${i % 50}`, level }, on?.() ?? cluster.members);
    cluster.run(gapMs);
  }
}

function each(cluster: AlertCluster, count: number): void {
  const told = new Set(cluster.arrivals().map(({ id, time }) => `${id} ${time}`));
  cluster.expect(`${told.size} of ${count} changes arrived`, told.size === count);
}

function settled(cluster: AlertCluster): void {
  const busy = ["events_held", "outbox_size", "sends_in_flight"];
  const left = busy.filter((name) => cluster.counter(name) > 0);
  cluster.expect(`nothing is left to do (${left.join()})`, left.length === 0);
}

/** Takes the alerts away from a member at the moment its request is taken by the endpoint. */
function killWhenAccepted(cluster: AlertCluster, victim: SimMember): void {
  cluster.until("the request arrives", 5_000, () =>
    cluster.endpoints.sends.some((s) => s.member === victim.index && s.acceptedAt !== undefined),
  );
  victim.crash(false);
}

export const SCENARIOS: readonly Scenario[] = [
  {
    number: 1,
    name: "1000 state changes",
    expected: "1000 arrivals, no duplicate, nothing handled by a second owner",
    play(cluster) {
      ready(cluster);
      changes(cluster, 1_000, 4);
      cluster.run(5_000);
      exactly(cluster, 1_000);
      each(cluster, 1_000);
      cluster.expect("no second owner sends", cluster.counter("secondary-handle-count") === 0);
      settled(cluster);
    },
  },
  {
    number: 2,
    name: "the first owner dies before it sends",
    expected: "one arrival, at the latest delay-per-member and a second later",
    play(cluster) {
      ready(cluster);
      const [first] = cluster.ranked();
      const others = cluster.members.filter((member) => member !== first);
      cluster.random.below(2) === 0 ? first?.crash(false) : first?.crash(true);
      const raisedAt = cluster.clock.now;
      cluster.raise({ id: "a" }, others);
      cluster.run(40_000);
      exactly(cluster, 1);
      const late = (cluster.arrivals()[0]?.startedAt ?? Number.POSITIVE_INFINITY) - raisedAt;
      cluster.expect(`sent after ${late} ms`, late <= cluster.delayMs + 1_000);
      settled(cluster);
    },
  },
  {
    number: 3,
    name: "the first owner dies after the endpoint accepts the event, before it notifies the other owners",
    expected: "one or two arrivals",
    play(cluster) {
      ready(cluster);
      const [first = cluster.at(0)] = cluster.ranked();
      cluster.raise({ id: "a" });
      killWhenAccepted(cluster, first);
      cluster.run(40_000);
      const got = cluster.arrivals().length;
      cluster.expect(`${got} arrivals`, got === 1 || got === 2);
      settled(cluster);
    },
  },
  {
    number: 4,
    name: "the endpoint takes three times delay-per-member",
    expected: "one arrival",
    options: { delayMs: 5_000 },
    play(cluster) {
      ready(cluster);
      cluster.endpoints.setMood("h", undefined, { kind: "slow", ms: 2.8 * cluster.delayMs });
      cluster.raise({ id: "a" });
      cluster.run(90_000);
      exactly(cluster, 1);
      const requests = cluster.endpoints.sends.length;
      cluster.expect(`${requests} requests`, requests === 1);
      settled(cluster);
    },
  },
  {
    number: 4,
    name: "a slow endpoint with a long queue",
    expected: "one arrival of each, by the first owner",
    options: { delayMs: 2_000 },
    play(cluster) {
      ready(cluster);
      cluster.endpoints.setMood("h", undefined, { kind: "slow", ms: 5_000 });
      changes(cluster, 50, 20);
      changes(cluster, 46, 20);
      cluster.run(120_000);
      exactly(cluster, 96);
      const requests = cluster.endpoints.sends.length;
      cluster.expect(`${requests} requests`, requests === 96);
      cluster.expect("no second owner sends", cluster.counter("secondary-handle-count") === 0);
      settled(cluster);
    },
  },
  {
    number: 4,
    name: "the endpoint accepts one event a second, and the first owner dies with a backlog",
    expected:
      "each event arrives once, those in flight at most twice, and few requests are throttled",
    options: { delayMs: 2_000 },
    play(cluster) {
      ready(cluster);
      const [first] = cluster.ranked();
      cluster.endpoints.setMood("h", undefined, { kind: "paced", everyMs: 950, pauseMs: 1_000 });
      for (let i = 0; i < 100; i++) cluster.raise({ id: `id${i}` });
      cluster.run(40_000);
      const owners = new Set(cluster.arrivals().map(({ member }) => member));
      cluster.expect(
        "nobody takes over before",
        owners.size === 1 && owners.has(first?.index ?? -1),
      );
      first?.crash(false);
      // The next owner may begin at half the pace, if its first requests are refused.
      cluster.run(120_000);
      each(cluster, 100);
      const extra = cluster.arrivals().length - 100;
      cluster.expect(`${extra} arrived twice`, extra <= 1);
      const refused = cluster.endpoints.sends.filter(
        (send) => send.acceptedAt === undefined,
      ).length;
      cluster.expect(`${refused} refused`, refused <= 16);
      settled(cluster);
    },
  },
  {
    number: 4,
    name: "the endpoint asks for a pause far longer than delay-per-member",
    expected: "the first owner retries after the pause, and sends each event once",
    options: { delayMs: 2_000 },
    play(cluster) {
      ready(cluster);
      cluster.endpoints.setMood("h", undefined, {
        kind: "paced",
        everyMs: 60_000,
        pauseMs: 60_000,
      });
      for (let i = 0; i < 4; i++) cluster.raise({ id: `id${i}` });
      cluster.run(260_000);
      exactly(cluster, 4);
      cluster.expect("no second owner sends", cluster.counter("secondary-handle-count") === 0);
      const requests = cluster.endpoints.sends.length;
      cluster.expect(`${requests} requests`, requests <= 12);
      settled(cluster);
    },
  },
  {
    number: 5,
    name: "the endpoint hangs for the first owner",
    expected: "the second owner takes over, at the latest when the HOLD reaches its time limit",
    options: { delayMs: 2_000 },
    play(cluster) {
      ready(cluster);
      const [first] = cluster.ranked();
      cluster.endpoints.setMood("h", first?.index, { kind: "hangs" });
      const raisedAt = cluster.clock.now;
      cluster.raise({ id: "a" });
      cluster.run(60_000);
      exactly(cluster, 1);
      const late = (cluster.arrivals()[0]?.startedAt ?? Number.POSITIVE_INFINITY) - raisedAt;
      cluster.expect(`taken over after ${late} ms`, late <= 8 * cluster.delayMs);
    },
  },
  {
    number: 6,
    name: "the endpoint refuses the first owner and accepts the second",
    expected: "one success, handed over long before delay-per-member",
    play(cluster) {
      ready(cluster);
      const [first, second] = cluster.ranked();
      cluster.endpoints.setMood("h", first?.index, { kind: "refuses" });
      const raisedAt = cluster.clock.now;
      cluster.raise({ id: "a" });
      cluster.run(120_000);
      exactly(cluster, 1);
      const [send] = cluster.arrivals();
      cluster.expect("the second owner sent it", send?.member === second?.index);
      const late = (send?.startedAt ?? Number.POSITIVE_INFINITY) - raisedAt;
      cluster.expect(`handed over after ${late} ms`, late <= cluster.delayMs);
      settled(cluster);
    },
  },
  {
    number: 7,
    name: "a level changes while one of three members is cut off, and the partition heals",
    expected: "one or two arrivals, none after healing, equal states within a full sync",
    options: { delayMs: 2_000 },
    play(cluster) {
      ready(cluster);
      cluster.cut([cluster.at(cluster.random.below(3))]);
      cluster.run(cluster.random.float() * 3_000);
      cluster.raise({ id: "a" });
      cluster.run(40_000);
      const before = cluster.arrivals().length;
      cluster.expect(`${before} arrivals`, before === 1 || before === 2);
      cluster.heal();
      cluster.run(60_000);
      exactly(cluster, before);
      const states = cluster.members.map((m) => JSON.stringify([...cluster.program(m).states()]));
      cluster.expect("states are equal", new Set(states).size === 1);
      settled(cluster);
    },
  },
  {
    number: 8,
    name: "both owners die, the third member runs the task",
    expected: "one arrival, from the third, within twice delay-per-member",
    play(cluster) {
      ready(cluster);
      const [first, second, third] = cluster.ranked();
      first?.crash(cluster.random.below(2) === 0);
      second?.crash(cluster.random.below(2) === 0);
      const raisedAt = cluster.clock.now;
      cluster.raise({ id: "a" }, third === undefined ? [] : [third]);
      cluster.run(60_000);
      exactly(cluster, 1);
      const [send] = cluster.arrivals();
      cluster.expect("the third member sent it", send?.member === third?.index);
      const late = (send?.startedAt ?? Number.POSITIVE_INFINITY) - raisedAt;
      cluster.expect(`sent after ${late} ms`, late <= 2 * cluster.delayMs + 1_000);
    },
  },
  {
    number: 9,
    name: "a handler is deleted while a member is away for longer than tombstones are kept",
    expected: "the handler stays deleted",
    play(cluster) {
      ready(cluster);
      const c = cluster.at(2);
      c.crash(false);
      cluster.run(5_000);
      cluster.do(cluster.at(0), ({ replication }) => replication.delete("t", "h", true));
      cluster.run(2_000);
      cluster.daysPass(8);
      // These two members exchange messages all the time.
      cluster.run(60_000);
      for (const member of [cluster.at(0), cluster.at(1)]) member.crash(false);
      for (const member of cluster.members) member.start();
      cluster.until("all are back", 60_000, () => cluster.agree());
      cluster.run(60_000);
      for (const member of cluster.members) {
        const { replication } = cluster.program(member);
        cluster.expect("the handler is gone", replication.get("t", "h") === undefined);
      }
    },
  },
  {
    number: 10,
    name: "a handler is created while a member is down",
    expected: "it is rejected if that member is an owner, and accepted otherwise",
    play(cluster) {
      ready(cluster);
      const [first, second, third] = cluster.ranked();
      third?.crash(cluster.random.below(2) === 0);
      cluster.run(cluster.random.float() * 8_000);
      const accepted = cluster.define(cluster.handler("t", "k"), first);
      cluster.expect(`accepted without the third: ${accepted}`, accepted === undefined);
      second?.crash(cluster.random.below(2) === 0);
      cluster.run(cluster.random.below(2) === 0 ? 0 : 12_000);
      const refused = cluster.define(cluster.handler("t", "l"), first) ?? "accepted";
      const text = `could not verify liveness of topic owners: status of ${second?.id} is `;
      cluster.expect(`refused: ${refused}`, refused.startsWith(text));
      cluster.expect(`status word in ${refused}`, /is (suspect|failed)$/.test(refused));
    },
  },
  {
    number: 11,
    name: "a handler with a match expression is created, and all members restart",
    expected: "identical on all members, before and after",
    play(cluster) {
      cluster.form();
      const spec = cluster.handler("t", "h", { match: "level() >= WARNING AND \"host\" == 'a'" });
      const error = cluster.define(spec, cluster.at(cluster.random.below(3)));
      cluster.expect(`defined: ${error}`, error === undefined);
      cluster.run(2_000);
      const same = (): boolean =>
        cluster.members.every((member) => {
          const known = cluster.program(member).replication.get("t", "h");
          return Bun.deepEquals(known, spec);
        });
      cluster.expect("identical everywhere", same());
      for (const member of cluster.members) member.crash(cluster.random.below(2) === 0);
      cluster.run(cluster.random.float() * 20_000);
      for (const member of cluster.members) {
        member.start();
        cluster.run(cluster.random.float() * 1_000);
      }
      cluster.until("identical after the restart", 30_000, same);
    },
  },
  {
    number: 12,
    name: "a member with a conflicting handler is added",
    expected: "the cluster's definition wins everywhere",
    play(cluster) {
      ready(cluster);
      const fresh = cluster.newMember();
      fresh.start();
      cluster.run(1_000);
      cluster.define(cluster.handler("t", "h", { match: "level() == CRITICAL" }), fresh);
      cluster.define(cluster.handler("t", "own"), fresh);
      cluster.add(cluster.at(cluster.random.below(3)), fresh);
      const equal = (): boolean =>
        cluster.members.every((member) => {
          const { replication } = cluster.program(member);
          return (
            replication.get("t", "h")?.match === "" && replication.get("t", "own") !== undefined
          );
        });
      cluster.until("the cluster's handler everywhere, the new one too", 30_000, equal);
    },
  },
  {
    number: 13,
    name: "a live member is removed, through itself and through another",
    expected: "a new cluster ID on the removed one, the others stay initialized",
    play(cluster) {
      ready(cluster);
      const target = cluster.at(1 + cluster.random.below(2));
      const clusterId = cluster.at(0).swim?.clusterId;
      const through = cluster.random.below(2) === 0 ? target : cluster.at(0);
      const error = cluster.remove(through, target);
      cluster.expect(`removed: ${error?.message}`, error === undefined);
      cluster.run(3_000);
      cluster.expect("it is uninitialized", target.swim?.initialized === false);
      cluster.expect("it has a new cluster ID", target.swim?.clusterId !== clusterId);
      for (const member of cluster.members) {
        if (member === target) continue;
        cluster.expect("the others are initialized", member.swim?.initialized === true);
        cluster.expect("the others have the old ID", member.swim?.clusterId === clusterId);
        cluster.expect("they do not see it", member.swim?.entry(target.id)?.rank === 4);
      }
    },
  },
  {
    number: 14,
    name: "a dead member is removed and then started",
    expected: "it becomes uninitialized and never reappears",
    play(cluster) {
      ready(cluster);
      const target = cluster.at(2);
      const clusterId = cluster.at(0).swim?.clusterId;
      target.crash(cluster.random.below(2) === 0);
      cluster.run(cluster.random.float() * 15_000);
      const error = cluster.remove(cluster.at(cluster.random.below(2)), target);
      cluster.expect(`removed: ${error?.message}`, error === undefined);
      cluster.run(2_000);
      target.start();
      cluster.until("it learns of it", 39_000, () => target.swim?.initialized === false);
      cluster.run(30_000);
      cluster.expect("a new cluster ID", target.swim?.clusterId !== clusterId);
      for (const member of [cluster.at(0), cluster.at(1)]) {
        cluster.expect("never again", member.swim?.entry(target.id)?.rank === 4);
      }
    },
  },
  {
    number: 15,
    name: "clocks an hour apart",
    expected: "alerts are delivered as with correct clocks",
    play(cluster) {
      for (const member of cluster.members) {
        member.wallOffsetMs += (member.index - 1) * 3_600_000;
      }
      ready(cluster);
      changes(cluster, 200, 10);
      cluster.run(5_000);
      exactly(cluster, 200);
      cluster.expect("no second owner sends", cluster.counter("secondary-handle-count") === 0);
      settled(cluster);
    },
  },
  {
    number: 16,
    name: "rolling restart under load",
    expected: "no loss; duplicates at most what was in flight",
    play(cluster) {
      ready(cluster);
      let raised = 0;
      const load = (ms: number): void => {
        for (const end = cluster.clock.now + ms; cluster.clock.now < end; raised++) {
          cluster.raise({ id: `id${raised}` });
          cluster.run(40);
        }
      };
      load(1_000);
      let inFlight = 0;
      for (const member of cluster.members) {
        const graceful = cluster.random.below(2) === 0;
        if (graceful) cluster.stop(member);
        else {
          inFlight += cluster.endpoints.sends.filter(
            (s) =>
              s.member === member.index &&
              (s.answeredAt ?? cluster.clock.now) > cluster.clock.now - 30,
          ).length;
          member.crash(false);
        }
        load(2_500);
        if (member.state === "up") cluster.until("it stops", 15_000, () => member.state !== "up");
        member.start();
        load(7_000);
      }
      cluster.run(40_000);
      each(cluster, raised);
      const extra = cluster.arrivals().length - raised;
      cluster.expect(`${extra} duplicates, ${inFlight} in flight`, extra <= inFlight);
      settled(cluster);
    },
  },
  {
    number: 17,
    name: "UDP is dropped",
    expected: "all members stay alive, and alerts are delivered as usual",
    play(cluster) {
      ready(cluster);
      for (const a of cluster.members) {
        for (const b of cluster.members) cluster.world.network.cutUdp.add(`${a.index}>${b.index}`);
      }
      cluster.run(5_000 + cluster.random.float() * 10_000);
      changes(cluster, 200, 20);
      cluster.run(10_000);
      exactly(cluster, 200);
      cluster.expect("all are alive", cluster.agree());
      cluster.expect("no second owner sends", cluster.counter("secondary-handle-count") === 0);
    },
  },
  {
    number: 18,
    name: "a copy of a member's data directory is started elsewhere",
    expected: "the copy does not take part",
    play(cluster) {
      ready(cluster);
      const original = cluster.at(cluster.random.below(3));
      const copy = cluster.newMember();
      Object.assign(copy, { id: original.id, role: "clone", disk: original.disk });
      cluster.members.pop();
      let stopped = "";
      const { onStep } = cluster.world;
      cluster.world.onStep = (member, input, actions) => {
        onStep(member, input, actions);
        if (actions.some(({ kind }) => kind === "duplicate")) stopped += `${member.role} `;
      };
      copy.start();
      cluster.until("one of them stops", 60_000, () => stopped !== "");
      cluster.expect(`the copy stops (${stopped})`, stopped === "clone ");
      copy.crash(false);
      cluster.until("all see the original", 60_000, () => cluster.agree());
    },
  },
  {
    number: 19,
    name: "20 % loss and 200 ms jitter",
    expected: "nobody is dead for longer than a suspicion lasts; no loss",
    play(cluster) {
      ready(cluster);
      const { network } = cluster.world;
      network.faults = { ...network.faults, loss: 0.2, delayMin: 1, delayMean: 100 };
      let dead = 0;
      for (let i = 0; i < 200; i++) {
        cluster.raise({ id: `id${i}` });
        for (let step = 0; step < 4; step++) {
          cluster.run(50);
          dead = cluster.agree() ? 0 : dead + 50;
          cluster.expect(`somebody was dead for ${dead} ms`, dead < 12_000 || dead > 12_050);
        }
      }
      cluster.run(60_000);
      each(cluster, 200);
    },
  },
  {
    number: 20,
    name: "two topics have events with the same ID and time",
    expected: "both are sent",
    play(cluster) {
      ready(cluster);
      const error = cluster.define(cluster.handler("u", "k"), cluster.at(1));
      cluster.expect(`defined: ${error}`, error === undefined);
      cluster.run(1_000);
      const at = cluster.raise({ topic: "t", id: "a" });
      cluster.raise({ topic: "u", id: "a", at });
      cluster.run(5_000);
      exactly(cluster, 1, { topic: "t" });
      exactly(cluster, 1, { topic: "u" });
    },
  },
  {
    number: 21,
    name: "all members lose power during a WARNING and come back after the recovery",
    expected: "exactly one recovery is sent",
    play(cluster) {
      ready(cluster);
      cluster.raise({ id: "a", level: 2 });
      cluster.run(2_000);
      exactly(cluster, 1);
      for (const member of cluster.members) member.crash(true);
      cluster.run(5_000 + cluster.random.float() * 20_000);
      for (const member of cluster.members) member.start();
      cluster.run(8_000 + cluster.random.float() * 3_000);
      const restored = cluster.members.map(
        (member) => cluster.program(member).alerts.topics.event("t", "a")?.level,
      );
      cluster.expect(
        `the level is known after the start (${restored})`,
        restored.every((l) => l === 2),
      );
      cluster.raise({ id: "a", level: 0 });
      cluster.run(30_000);
      exactly(cluster, 2);
      const levels = cluster.arrivals().map(({ level }) => level);
      cluster.expect(`levels ${levels}`, levels.join() === "2,0");
    },
  },
  {
    number: 22,
    name: "writes to three members eight seconds apart",
    expected: "one arrival of each change",
    play(cluster) {
      ready(cluster);
      for (let i = 0; i < 20; i++) {
        cluster.raise({ id: `id${i}` }, cluster.members, (member) => member.index * 8_000);
        cluster.run(500);
      }
      cluster.run(40_000);
      exactly(cluster, 20);
      settled(cluster);
    },
  },
  {
    number: 23,
    name: "a member of another cluster at a reused address",
    expected: "its packets are ignored and counted",
    play(cluster) {
      ready(cluster);
      const gone = cluster.at(2);
      const clusterId = cluster.at(0).swim?.clusterId;
      const strangers = [cluster.newMember(), cluster.newMember()];
      cluster.members.splice(3);
      for (const stranger of strangers) stranger.start();
      const [first = gone, second = gone] = strangers;
      cluster.add(first, second);
      cluster.run(5_000);
      first.crash(false);
      gone.crash(false);
      first.moveTo({ ...gone.address });
      first.start();
      cluster.run(30_000 + cluster.random.float() * 5_000);
      for (const member of [cluster.at(0), cluster.at(1)]) {
        cluster.expect("the cluster keeps its ID", member.swim?.clusterId === clusterId);
        cluster.expect("nobody is added", member.swim?.sizes.members === 3);
        cluster.expect("the former is dead", (member.swim?.entry(gone.id)?.rank ?? 0) === 2);
      }
      const dropped = first.swim?.counters["dropped-foreign-cluster"] ?? 0;
      cluster.expect("foreign packets are counted", dropped > 0);
      cluster.expect("strangers are themselves", first.swim?.sizes.members === 2);
    },
  },
];
