/** An incident that a backlog raises and resolves at once is sent to those whom it would have reached. */

import { describe, expect, test } from "bun:test";
import { OVERDUE_AGE_MAX_MS } from "#alert/limits.ts";
import { repeats } from "#test/support/tier.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { hook, Site } from "./site.ts";

const SCRIPT = `stream|from().measurement('m').groupBy('host')
  |alert().id('disk').warn(lambda: "code" == 1).crit(lambda: "code" == 2).topic('web')`;
const ROUTES = `route:
  {receiver: team, group_wait: 15s, group_interval: 30s, routes: [
    {receiver: team, continue: true}, {receiver: slow, group_wait: 90s, continue: true},
    {receiver: pager, matchers: [severity = critical]}]}
receivers:
  - {name: team, webhook_configs: [{url: "http://hooks.test/route"}]}
  - {name: slow, webhook_configs: [{url: "http://hooks.test/slow"}]}
  - {name: pager, rota_configs: [{rota: routed, next: 20s, group: true}]}`;
const ONCE = { route: "+-", ben: "+-", anna: "+-", grouped: "+-", escalated: "+-" };

/** Each digit is the value of one point, and points are 10 s apart. */
const MINUTE = "02222220";

function open(members: number, script = `${SCRIPT}.stateChangesOnly()`) {
  const site = new Site(members);
  const { sim } = site;
  site.person("dora", hook("dora"));
  site.rota("routed", "ben", "dora");
  site.routes(ROUTES);
  site.handler("escalated", { after: "40s" });
  site.handler("grouped", { group: { by: ["host"], wait: "15s", interval: "30s" } });
  site.createTask({ script });
  sim.run(10_000);
  const nowMs = () => Math.floor(serverOf(sim.ready()[0]).clock.now().ms);
  function write(codes: string, endMs: number, to = sim.ready()): void {
    const lines = [...codes].map(
      (code, i) => `m,host=a code=${code} ${endMs - (codes.length - 1 - i) * 10_000}`,
    );
    const body = new TextEncoder().encode(lines.join("\n"));
    for (const member of to)
      member.run(() => void serverOf(member).engine.write({ ...DBRP, precision: "ms", body }));
  }
  function live(codes: string, behindMs = 0, to = sim.ready()): void {
    for (const code of codes) {
      write(code, nowMs() - behindMs, to);
      sim.run(10_000);
    }
  }
  function backlog(codes: string): void {
    sim.run(codes.length * 10_000);
    write(codes, nowMs());
  }
  /** What the receivers with a delay have got in the end. */
  function delayed() {
    sim.run(150_000);
    const { plain: _, ...others } = site.histories();
    return others;
  }
  return { site, sim, nowMs, write, live, backlog, delayed };
}

describe.each(repeats([3, 1]))("on %i members", (members) => {
  test.each(repeats([".stateChangesOnly()", ""]))("a backlog's incident is sent once%s", (more) => {
    const { site, sim, backlog, delayed } = open(members, SCRIPT + more);
    for (const _ of [1, 2]) {
      backlog(MINUTE);
      expect(delayed()).toEqual(ONCE);
      expect(site.histories().plain).toBe(more ? "+-" : "++++++-");
      site.received.clear();
      // An alert that returns sooner continues its escalation.
      sim.run(200_000);
    }
  });
});

describe.each(repeats([1, 3]))("on %i members", (members) => {
  test("a higher level at the end of a backlog does not displace its incident", () => {
    const { backlog, delayed } = open(members);
    backlog("01111110020");
    expect(delayed()).toEqual({ route: "+-", anna: "+-", grouped: "+-", escalated: "+-" });
  });

  test("a backlog after a restart pages too", () => {
    const { site, live, backlog, delayed } = open(members);
    live("00");
    site.restart();
    backlog(MINUTE);
    expect(delayed()).toEqual(ONCE);
  });

  test("a backlog with many incidents and a last blip is sent once", () => {
    const { backlog, delayed } = open(members);
    backlog(`${MINUTE.repeat(5)}020`);
    expect(delayed()).toEqual(ONCE);
  });

  test("only receivers whose delay the incident has outlasted get it", () => {
    const { backlog, delayed } = open(members);
    backlog("020");
    expect(delayed()).toEqual({ anna: "+-" });
  });

  test("a warning that was critical during the outage pages", () => {
    const { live, backlog, delayed } = open(members);
    live("111111");
    backlog("12222221");
    live("1111110");
    expect(delayed()).toMatchObject({ ben: "+-", route: expect.stringMatching(/^\++- \+-$/) });
  });

  test("a blip of a sender whose clock is behind is not sent", () => {
    const { live, delayed } = open(members);
    live("020", 600_000);
    expect(delayed()).toEqual({ anna: "+-" });
  });

  test("a backfill of old points pages nobody who has a delay", () => {
    const { nowMs, write, delayed } = open(members);
    write(MINUTE.repeat(20), nowMs() - OVERDUE_AGE_MAX_MS);
    const { anna: _, ...others } = delayed();
    expect(others).toEqual({});
  });

  test("a silence that covered the incident applies after it has expired", () => {
    const { site, sim, nowMs, write, delayed } = open(members);
    site.call(({ clock, silences }) => {
      const [starts, ends] = [0, 90_000].map((ms) => ({ ms: clock.now().ms + ms, ns: 0 }));
      const matchers = [{ name: "id", value: "disk", isEqual: true, isRegex: false }];
      return silences.create({ matchers, starts, ends, startsNow: true, author: "a", comment: "" });
    });
    sim.run(120_000);
    write(`${MINUTE}0000`, nowMs());
    const { anna: _, ...others } = delayed();
    expect(others).toEqual({});
  });
});

test("members that get a backlog one after another send it once", () => {
  const { sim, nowMs, write, delayed } = open(3);
  sim.run(80_000);
  const endMs = nowMs();
  for (const member of sim.members.toReversed()) {
    write(MINUTE, endMs, [member]);
    sim.run(18_000);
  }
  expect(delayed()).toEqual(ONCE);
});

test.each(repeats([0, 1, 2]))("member %i does not repeat what the others have sent", (index) => {
  const { sim, nowMs, write, live, delayed } = open(3);
  const member = sim.members[index];
  sim.call((server) => server.stop(), member);
  member.crash(false);
  const endMs = nowMs() + 70_000;
  live(MINUTE);
  member.start();
  sim.runUntil(() => sim.ready().length === 3);
  write(MINUTE, endMs, [member]);
  expect(delayed()).toEqual({ ...ONCE, dora: "+-" });
});
