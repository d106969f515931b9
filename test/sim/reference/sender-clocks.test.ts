/** A sender's timestamps step back while members restart, and its points reach them in any order. */

import { describe, expect, test } from "bun:test";
import { SeededRandom } from "#lib/random.ts";
import { FIRST_SEED } from "#test/support/seeds.ts";
import { Site } from "../edits/site.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";

const STATELESS = `stream|from().measurement('m').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "code" > 0).stateChangesOnly().topic('web')`;
const STATEFUL = `${STATELESS}.critReset(lambda: "code" == 0)`;
const HOSTS = Array.from({ length: 24 }, (_, i) => `h${i}`);

/** Three members, each with its own copy of the task. With a redundancy of 2, one is no owner. */
class Fleet {
  readonly #site;
  readonly #random = new SeededRandom(FIRST_SEED);
  readonly #zeroS;

  constructor(script, redundancy = 3) {
    const site = new Site(3, { redundancy });
    for (const editor of [0, 1, 2]) {
      site.editor = editor;
      site.createTask({ script, cluster: false });
    }
    this.#site = site;
    this.#zeroS = Math.floor(serverOf(site.sim.members[0]).clock.now().ms / 1_000) - 4_000;
    this.wait(5);
  }

  /** Writes one point per second. The point `+10` is critical at second 10, and `-10` is OK. */
  write(points, targets = [0, 1, 2]) {
    const [{ sim }, random] = [this.#site, this.#random];
    for (const point of points.split(" ")) {
      const [code, second] = [Number(point[0] === "+"), Number(point.slice(1))];
      for (const host of HOSTS) {
        const line = `m,host=${host} code=${code} ${this.#zeroS + second}`;
        const write = { ...DBRP, precision: "s", body: new TextEncoder().encode(line) };
        const [startMs, jitterMs] = [random.below(500), [1, 3, 10, 60, 400][random.below(5)]];
        for (const member of targets.map((i) => sim.members[i])) {
          sim.clock.after(startMs + random.float() * jitterMs, () =>
            member.run(() => void serverOf(member).engine.write(write)),
          );
        }
      }
      this.wait(1);
    }
    return this;
  }

  /** Writes a point every five seconds in real time. Each level lasts for 40 seconds. */
  stream(fromS, levels) {
    for (let s = 0; s < 40 * levels.length; s += 5)
      this.write(`${levels[Math.floor(s / 40)]}${fromS + s}`).wait(4);
    return this;
  }

  /** Restarts each group of members in turn. */
  restart(...groups) {
    for (const group of groups) this.#site.restart(group.map((i) => this.#site.sim.members[i]));
    return this;
  }

  wait(seconds) {
    this.#site.sim.run(seconds * 1_000);
    return this;
  }

  /** The distinct histories of the hosts. */
  histories() {
    const received = this.wait(30).#site.received.get("plain");
    return [...new Set(HOSTS.map((host) => received?.get(host)?.join("")))];
  }
}

describe.each([
  ["without state", STATELESS],
  ["with state", STATEFUL],
])("a task %s", (_, script) => {
  test("after a host's clock is set back, its recovery is sent even if one member lacks the alert's state", () => {
    const fleet = new Fleet(script, 2).write("+3600 -3610").restart([0, 1, 2]);
    // The recovery comes just after the alert was sent, and before the members sync their topics.
    expect(fleet.write("+2").wait(15).write("-3").histories()).toEqual(["+-+-"]);
  });

  test.each([
    ["one member", [1]],
    ["two members", [0, 2]],
  ])(
    "after a host's clock is set back, its next incident is sent even if %s just restarted",
    (_, members) => {
      const fleet = new Fleet(script).write("+3600 -3610").restart(members);
      expect(fleet.write("+2").wait(20).write("-3").histories()).toEqual(["+-+-"]);
    },
  );

  test("if several points with old timestamps arrive right after a full restart, only the last level is sent", () => {
    const fleet = new Fleet(script).write("+3600 -3610").restart([0, 1, 2]);
    expect(fleet.write("+2 -3 +4").histories()).toEqual(["+-+"]);
  });

  test.each([
    ["no restart", []],
    ["a restart of one member", [[1]]],
    ["a rolling restart", [[0], [1], [2]]],
    ["a restart of all members", [[0, 1, 2]]],
  ])("every incident is sent after a host's clock is set back (with %s)", (_, groups) => {
    const fleet = new Fleet(script).stream(150, "-+-").stream(0, "-");
    fleet.restart(...groups).stream(40, "+-+-+-+-");
    expect(fleet.histories()).toEqual(["+-".repeat(5)]);
  });

  test("an alert that only one member raised after its host's clock was set back still resolves", () => {
    const fleet = new Fleet(script).write("+3600 -3601 -1 -2 -3").write("+4", [0]).wait(10);
    fleet.write(Array.from({ length: 20 }, (_, i) => `-${15 + i}`).join(" "), [1, 2]);
    expect(fleet.histories()).toEqual(["+-+-"]);
  });

  test("an alert that only one member raised still resolves after its host's clock is set back", () => {
    const fleet = new Fleet(script).write("-3600 -3601").write("+3602", [0]).wait(10);
    fleet.write(Array.from({ length: 20 }, (_, i) => `-${15 + i}`).join(" "), [1, 2]);
    expect(fleet.wait(60).histories()).toEqual(["+-"]);
  });

  // A single server repeats the incident. A cluster may recognize the replay.
  test.each([
    ["one member is no owner", 2, []],
    ["one member has restarted", 3, [[1]]],
  ])(
    "an incident whose points are written twice still resolves (case %#)",
    (_, redundancy, groups) => {
      const fleet = new Fleet(script, redundancy).write("+10 -20").restart(...groups);
      for (const history of fleet.write("+10 -20").histories())
        expect(history).toMatch(/^(\+-){1,2}$/);
    },
  );
});
