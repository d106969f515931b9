/** Escalations across a pause of the process. Times are seconds since the first point. */

import { expect, spyOn, test } from "bun:test";
import { repeats } from "#test/support/tier.ts";
import { TopicSync } from "#topics/topic-sync.ts";
import { hook, Site } from "../edits/site.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { databaseOf } from "./database.ts";
import { SQL_RULES } from "./story.ts";

const ALERT = `|alert().id('{{ index .Tags "host" }}').crit(lambda: "bad" > 0).topic('web')`;
const STREAM = `stream|from().groupBy('host')${ALERT}`;
const ACK = { who: "anna", isVerified: true, comment: "" };
const routesOf = (keys: string) => `
route: {receiver: team, group_by: [host], group_wait: 1s, group_interval: 4s}
receivers: [{name: team, rota_configs: [{rota: routed, ${keys}}]}]`;

const signsOf = (site: Site, to: string, id: string) =>
  site.received.get(to)?.get(id)?.join("") ?? "";

function write(member, lines: string[]): void {
  const body = new TextEncoder().encode(lines.join("\n"));
  member.run(() => void serverOf(member).engine.write({ ...DBRP, precision: "ms", body }));
}

/** When each host fails and recovers, and the ms after the pause at which its backlog begins. */
const HOSTS = {
  before: [0, 12, 0],
  "before-slow": [0, 12, 500],
  inside: [24, 36, 0],
  "inside-soon": [24, 36, 50],
  "inside-slow": [24, 36, 500],
  "inside-later": [24, 36, 2_000],
  lasting: [32, 68, 500],
};

test.each(repeats([false, true]))(
  "a member that resumes after being frozen escalates only the alerts that still fire (group: %p)",
  (group) => {
    const site = new Site(3);
    const { sim } = site;
    // This member is the first owner of the topic, so it sends.
    const paused = sim.members[2];
    site.rota("routed", "ben", "cleo");
    site.routes(routesOf(`next: 20s, group: ${group}`));
    for (site.editor of [0, 1, 2]) site.createTask({ script: STREAM, cluster: false });
    sim.run(12_000);
    const startMs = Math.floor(serverOf(paused).clock.now().ms);
    const lineOf = (host: string, second: number) => {
      const [from, to] = HOSTS[host];
      return `m,host=${host} bad=${Number(from <= second && second < to)} ${startMs + second * 1_000}`;
    };
    // A busy member learns what its peers have sent before it gets the alerts' states.
    const { sync } = TopicSync.prototype;
    using _ = spyOn(TopicSync.prototype, "sync").mockImplementation(async function (peer) {
      await new Promise((resolve) => sim.clock.after(1_500, resolve));
      return sync.call(this, peer);
    });
    const missed: number[] = [];
    for (let second = 0; second <= 68; second += 4) {
      if (second === 4) paused.pause();
      if (paused.paused) missed.push(second);
      const lines = Object.keys(HOSTS).map((host) => lineOf(host, second));
      for (const member of sim.members) if (!member.paused) write(member, lines);
      if (second === 52) {
        paused.resume();
        for (const [host, [, , delayMs]] of Object.entries(HOSTS))
          for (const [i, at] of missed.entries())
            sim.clock.after(delayMs + 20 * i, () => write(paused, [lineOf(host, at)]));
      }
      sim.run(4_000);
    }
    sim.run(8_000);
    const got = Object.keys(HOSTS).map(
      (id) => `${id}: ${signsOf(site, "ben", id)}, ${signsOf(site, "cleo", id)}`,
    );
    expect(got).toEqual(
      Object.keys(HOSTS).map((id) => `${id}: +-, ${id === "lasting" ? "+-" : ""}`),
    );
  },
);

test.each([
  ["has passed", 60, "+-"],
  ["has not reached", 16, ""],
])(
  "an incident in late data triggers a phone call only if it outlasted the call's delay (case %#)",
  (_, end, signs) => {
    const site = new Site(1);
    const [member] = site.sim.members;
    site.person("ben", hook("ben"), hook("call", { after: "20s", levels: ["CRITICAL"] }));
    site.routes(routesOf("group: true"));
    site.createTask({ script: `${STREAM}.warn(lambda: "bad" < 0)` });
    site.sim.run(12_000);
    const startMs = Math.floor(serverOf(member).clock.now().ms);
    const lineOf = (bad: number, second: number) =>
      `m,host=a bad=${bad} ${startMs + second * 1_000}`;
    write(member, [lineOf(-1, 0)]);
    site.sim.run(90_000);
    write(member, [lineOf(1, end - 10), lineOf(0, end)]);
    site.sim.run(30_000);
    expect(["ben", "call"].map((to) => signsOf(site, to, "a"))).toEqual(["++-", signs]);
  },
);

test.each([
  ["has outlasted the delay", [20, 65], false, "+-"],
  ["is shorter than the delay", [50, 65], false, ""],
  ["is acknowledged at once", [20, 65], true, ""],
])(
  "an incident during a server freeze pages afterwards if it was long and unacknowledged (case %#)",
  (_, bad, isAcknowledged, signs) => {
    let startMs = Infinity;
    const story = { rule: "threshold", bad: [bad] };
    const queries = (clock) => databaseOf(story, clock, (ms) => (ms - startMs) / 1_000);
    const site = new Site(1, { server: { queries } });
    const [member] = site.sim.members;
    const nowMs = () => member.wallOffsetMs + site.sim.clock.now;
    const runTo = (second: number) => site.sim.run(startMs + second * 1_000 - nowMs());
    site.rota("routed", "ben", "cleo");
    site.routes(routesOf("after: 30s, next: 5s"));
    site.handler("escalated", { after: "30s" });
    site.createTask({ script: `${SQL_RULES.threshold[0]}${ALERT}.id('sql')` });
    // The server notices a pause only while some alert has a timer.
    site.createTask({ id: "other", script: STREAM });
    write(member, ["m,host=other bad=1"]);
    startMs = Math.ceil(nowMs() / 5_000) * 5_000;
    runTo(12);
    member.pause();
    runTo(62);
    member.resume();
    runTo(63);
    if (isAcknowledged)
      site.call(({ cluster }) => cluster.acks.take({ topic: "web", id: "sql" }, ACK));
    runTo(90);
    expect(["escalated", "ben", "cleo"].map((to) => signsOf(site, to, "sql"))).toEqual([
      signs,
      signs,
      "",
    ]);
  },
);

test.each([
  ["outlasts the group's wait", 6, "+-"],
  ["is shorter than the group's wait", 1, ""],
])(
  "an incident with an event for each point, while the sender is paused, reaches a digest only if it %s",
  (_, end, signs) => {
    const site = new Site(3);
    const { sim } = site;
    site.handler("grouped", { group: { by: ["host"], wait: "2s", interval: "30s" } });
    site.createTask({ script: STREAM });
    sim.run(12_000);
    const startMs = Math.floor(serverOf(sim.members[0]).clock.now().ms);
    for (let second = 0; second < 80; second++) {
      // This member is the first owner of the topic.
      if (second === 1) sim.members[2].pause();
      const line = `m,host=a bad=${Number(second < end)} ${startMs + second * 1_000}`;
      for (const member of sim.members) if (!member.paused) write(member, [line]);
      sim.run(1_000);
    }
    expect(signsOf(site, "grouped", "a")).toBe(signs);
  },
);
