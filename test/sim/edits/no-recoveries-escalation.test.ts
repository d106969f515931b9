/** An event with `.noRecoveries()` escalates until it is acknowledged, although healthy points follow. */

import { describe, expect, test } from "bun:test";
import { CRITICAL, INFO, OK } from "#alert/level.ts";
import { UNCHECKED } from "#http/middleware/access.ts";
import { resolutions } from "#http/resources/resolutions.ts";
import { repeats } from "#test/support/tier.ts";
import { DBRP } from "../histories/definitions.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { hook, ROUTES, Site } from "./site.ts";

const SCRIPT = `stream|from().measurement('m').groupBy('host')
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "code" > 0).noRecoveries().topic('web')`;
const ALERT = { topic: "web", id: "a" };
const DRAFT = { who: "anna", isVerified: true, comment: "" };
const FIRST = { route: "+", ben: "+", anna: "+", plain: "+", grouped: "+" };
const ALL = { ...FIRST, escalated: "+", cleo: "+" };
const ESCALATING_ROUTES = ROUTES.replace("rota: routed", "$&, next: 10m");

/** After ten minutes, the handler `escalated` and the second person of a rota are due. */
function open(members: number, script = SCRIPT): Site {
  const site = new Site(members);
  site.routes(ROUTES.replace("group_interval: 5s", "$&, repeat_interval: 1m"));
  site.rota("ops", "anna", "cleo");
  site.handler("night", { options: { rota: "ops", next: "10m" } });
  site.handler("escalated", { after: "10m", repeat: "1m" });
  site.createTask({ script });
  site.codes["a"] = 0;
  return site;
}

function spike(site: Site, seconds = 4): void {
  for (const code of [1, 0]) {
    site.codes["a"] = code;
    site.feed(seconds, seconds);
  }
}

const wait = (site: Site, minutes: number) => site.feed(minutes * 60, 30);
const shown = (site: Site) =>
  site.sim.ready().map((one) => serverOf(one).alerts.topics.shown.event("web", "a")?.level);
const inMinutes = (clock, minutes) => ({ ms: clock.now().ms + minutes * 60_000, ns: 0 });
const acknowledge = (site: Site) => site.call(({ cluster }) => cluster.acks.take(ALERT, DRAFT));

/** Returns the response of `POST /alerts/ends`, or its error. */
const end = (site: Site) =>
  site.call(({ clock, cluster, tasks }) =>
    resolutions[0]
      .handler(
        { user: UNCHECKED, body: { alerts: [{ topic: "web", event: "a" }] } },
        { ...cluster, ...tasks, actions: cluster.history.actions, clock, settings: {} },
      )
      .catch(({ message }) => message),
  );

describe.each(repeats([1, 3]))("on %i members", (members) => {
  test.each([4, 0.001])(
    "an alert that fired for only %p s still escalates to the next person",
    (seconds) => {
      const site = open(members);
      spike(site, seconds);
      wait(site, 9);
      expect(site.histories()).toEqual(FIRST);
      const listed = site.call(async ({ alerts }) => [
        alerts.topics.shown.list("web", INFO),
        alerts.topics.shown.events("web", INFO),
      ]);
      expect(listed).toMatchObject([
        [{ id: "web", level: CRITICAL }],
        [{ id: "a", level: CRITICAL, message: "a is CRITICAL" }],
      ]);
      wait(site, 1.5);
      expect(site.histories()).toEqual(ALL);
      wait(site, 3);
      expect(site.histories()).toEqual(ALL);
      expect(site.errors).toEqual([]);
    },
  );

  test.each(["stop", "kill"])("the escalation survives a %s of all members", (how) => {
    const site = open(members);
    spike(site);
    site.restart(site.sim.members, how);
    wait(site, 9);
    expect(site.histories()).toEqual(FIRST);
    wait(site, 1.5);
    site.restart(site.sim.members, how);
    wait(site, 2);
    expect(site.histories()).toEqual(ALL);
  });

  test("the escalation continues after the route's receiver is renamed", () => {
    const site = open(members, SCRIPT.replace("'web'", "'task.other'"));
    site.rota("routed", "ben", "cleo");
    site.routes(ESCALATING_ROUTES);
    spike(site);
    wait(site, 1);
    site.routes(ESCALATING_ROUTES.replaceAll("team", "crew"));
    wait(site, 8);
    expect(site.histories()).toEqual({ route: "+", ben: "+" });
    wait(site, 3);
    expect(site.histories()).toEqual({ route: "+", ben: "+", cleo: "+" });
  });

  test("an escalation continues after an edit inserts another alert node into the script", () => {
    const script = `${SCRIPT}.hook('own').after(10m)`;
    const site = open(members, script);
    spike(site);
    wait(site, 1);
    const added = `stream|from().measurement('x')|alert().crit(lambda: TRUE).hook('other').after(1m)`;
    site.task({ script: `${added}\n${script}` });
    wait(site, 11);
    expect(site.histories()).toEqual({ ...ALL, own: "+" });
  });

  test("removing a handler's delay sends the alert that was waiting for it", () => {
    const site = open(members);
    spike(site);
    wait(site, 1);
    site.handler("escalated", { after: undefined });
    wait(site, 11);
    expect(site.histories()).toEqual(ALL);
  });

  test("acknowledging a brief alert stops its escalation", () => {
    const site = open(members);
    spike(site);
    wait(site, 1);
    expect(acknowledge(site).kind).toBe("done");
    wait(site, 4);
    expect(site.call(async ({ cluster }) => cluster.acks.list())).toMatchObject([ALERT]);
    wait(site, 7);
    expect(site.histories()).toEqual(FIRST);
    expect(shown(site)).toEqual(Array(members).fill(OK));
  });

  test.each(["before", "after"])(
    "a brief alert that was acknowledged %s it cleared escalates when the acknowledgement expires",
    (when) => {
      const site = open(members);
      site.codes["a"] = 1;
      site.feed(4, 4);
      if (when === "after") site.recover();
      site.call(({ clock, cluster }) =>
        cluster.acks.take(ALERT, { ...DRAFT, until: inMinutes(clock, 12) }),
      );
      site.recover();
      wait(site, 11);
      expect(site.histories()).toEqual(FIRST);
      wait(site, 12);
      expect(site.histories()).toMatchObject({ escalated: "+", cleo: "+", route: "+", plain: "+" });
    },
  );

  test("after an acknowledged incident, the next one escalates from the first step", () => {
    const site = open(members);
    spike(site);
    wait(site, 8);
    acknowledge(site);
    wait(site, 1);
    site.received.clear();
    spike(site);
    wait(site, 9);
    expect(site.histories()).toEqual(FIRST);
    wait(site, 1.5);
    expect(site.histories()).toEqual(ALL);
  });

  test.each([2, 6])(
    "a second spike %i minutes later does not postpone the running escalation",
    (minutes) => {
      const site = open(members);
      spike(site);
      wait(site, minutes);
      site.received.clear();
      spike(site);
      wait(site, 9 - minutes);
      expect(site.histories()).toEqual(FIRST);
      wait(site, 1.5);
      expect(site.histories()).toEqual(ALL);
    },
  );

  test("after an escalation has finished, the next incident escalates from the first step", () => {
    const site = open(members);
    spike(site);
    wait(site, 11);
    site.received.clear();
    spike(site);
    wait(site, 9);
    expect(site.histories()).toEqual(FIRST);
    wait(site, 1.5);
    expect(site.histories()).toEqual(ALL);
  });

  test.each([false, true])(
    "a second spike during an escalation pages the first steps again (kill: %p)",
    (kills) => {
      const site = open(members);
      const steps = [
        { people: "anna", wait: "3m" },
        { people: "cleo", wait: "10m" },
        { people: "ben", wait: "1m" },
      ];
      site.routes("route: {receiver: none}\nreceivers: [{name: none}]\n");
      site.handler("night", { options: { steps } });
      const paged = () => ["anna", "cleo", "ben"].map((one) => site.histories()[one]?.length ?? 0);
      spike(site);
      wait(site, 7);
      expect(paged()).toEqual([1, 1, 0]);
      spike(site);
      if (kills) site.restart(site.sim.members, "kill");
      wait(site, 2);
      expect(paged()).toEqual([2, 1, 0]);
      wait(site, 2);
      expect(paged()).toEqual([2, 2, 0]);
      wait(site, 2.5);
      expect(paged()).toEqual([2, 2, 1]);
    },
  );

  test("reassigning a brief alert notifies the chosen handler, even one without escalation", () => {
    const site = open(members);
    spike(site);
    wait(site, 1);
    site.call(({ cluster }) => cluster.acks.reassign(ALERT, "plain", DRAFT));
    wait(site, 1);
    expect(site.histories()["plain"]).toBe("++");
    spike(site);
    expect(site.histories()["plain"]).toBe("+++");
  });

  test("a reassigned alert stays open for acknowledgement after its condition has cleared", () => {
    const site = open(members);
    spike(site);
    wait(site, 1);
    site.call(({ cluster }) => cluster.acks.reassign(ALERT, "plain", DRAFT));
    wait(site, 7);
    expect(shown(site)).toEqual(Array(members).fill(CRITICAL));
    expect(site.histories()).toEqual({ ...FIRST, plain: "++" });
    expect(acknowledge(site).kind).toBe("done");
  });

  test("resolving an alert by hand is refused while its condition holds, and succeeds afterwards", () => {
    const site = open(members);
    site.codes["a"] = 1;
    site.feed(4, 4);
    expect(end(site)).toContain("will resolve");
    site.recover();
    wait(site, 1);
    expect(end(site)).toEqual({ ended: [{ topic: "web", event: "a" }] });
    wait(site, 11);
    expect(shown(site)).toEqual(Array(members).fill(OK));
    expect(site.histories()).toEqual(FIRST);
  });

  test("acknowledging a brief alert also stops the escalation of a handler in its script", () => {
    const site = open(members, `${SCRIPT.replace("'web'", "'task.own'")}.hook('own').after(1m)`);
    site.routes("route: {receiver: none}\nreceivers: [{name: none}]");
    spike(site);
    wait(site, 1.5);
    expect(site.histories()).toEqual({ own: "+" });
    wait(site, 5);
    spike(site);
    const alert = { ...ALERT, topic: "task.own" };
    expect(site.call(({ cluster }) => cluster.acks.take(alert, DRAFT)).kind).toBe("done");
    wait(site, 2);
    expect(site.histories()).toEqual({ own: "+" });
  });
});

test.each(repeats([0, 1, 2]))(
  "the remaining members continue an escalation when one member is lost (member %i)",
  (lost) => {
    const site = open(3);
    spike(site);
    site.sim.members[lost].crash(false);
    wait(site, 11);
    expect(site.histories()).toEqual(ALL);
  },
);

test.each(repeats([0, 1, 2]))(
  "a member that missed a brief alert continues its escalation after the other members fail (member %i)",
  (away) => {
    const site = open(3);
    const member = site.sim.members[away];
    member.crash(false);
    wait(site, 1);
    spike(site);
    wait(site, 1);
    member.start();
    wait(site, 2);
    for (const other of site.sim.members) if (other !== member) other.crash(false);
    wait(site, 10);
    expect(site.histories()).toEqual(ALL);
  },
);

describe("acknowledgements", () => {
  function acknowledged(): Site {
    const site = open(1);
    site.codes["a"] = 1;
    site.feed(4);
    acknowledge(site);
    wait(site, 6);
    site.recover();
    wait(site, 1);
    return site;
  }

  test("an alert that is acknowledged while it fires does not escalate after its condition clears", () => {
    const site = acknowledged();
    wait(site, 6);
    expect(shown(site)).toEqual([OK]);
    expect(site.histories()).not.toHaveProperty("escalated");
    expect(site.histories()).not.toHaveProperty("cleo");
  });

  test("an alert escalates if it is unacknowledged after its condition has cleared", () => {
    const site = acknowledged();
    site.call(({ cluster }) => cluster.acks.unacknowledge(ALERT));
    wait(site, 11);
    expect(site.histories()).toMatchObject({ escalated: "+", cleo: "+" });
  });
});

describe("silences", () => {
  const silence = (site) =>
    site.call(({ clock, silences }) => {
      const matchers = [{ name: "id", value: "a", isEqual: true, isRegex: false }];
      const [starts, ends] = [clock.now(), inMinutes(clock, 1)];
      return silences.create({ matchers, starts, ends, startsNow: true, author: "a", comment: "" });
    });

  test("a short silence does not cancel the escalation of an alert that fired before it", () => {
    const site = open(1);
    site.codes["a"] = 1;
    site.feed(4, 4);
    silence(site);
    site.recover();
    wait(site, 12);
    expect(site.histories()).toEqual(ALL);
  });

  test("an alert that fires and clears within a silence pages nobody", () => {
    const site = open(1);
    silence(site);
    site.feed(4, 4);
    spike(site);
    wait(site, 12);
    expect(site.histories()).toEqual({});
    expect(shown(site)).toEqual([OK]);
  });
});

test("a brief alert's timeline shows no recovery until its escalation has ended", () => {
  const site = open(1);
  const timeline = () => site.call(async ({ alerts }) => alerts.reports.timeline("web", "a"));
  spike(site);
  wait(site, 1);
  expect(timeline().changes).toMatchObject([{ level: CRITICAL }]);
  // The link in a group's message covers only the alerts that its handler has sent.
  expect(timeline().handlers).toContainEqual(
    expect.objectContaining({ handler: "team/webhook-0", outcome: "told" }),
  );
  acknowledge(site);
  wait(site, 7);
  expect(timeline().changes).toMatchObject([{ level: CRITICAL }, { level: OK }]);
});

test("a brief alert escalates if it is acknowledged and then unacknowledged", () => {
  const site = open(1);
  spike(site);
  acknowledge(site);
  site.call(({ cluster }) => cluster.acks.unacknowledge(ALERT));
  wait(site, 11);
  expect(site.histories()).toMatchObject({ escalated: "+", cleo: "+" });
});

test("a brief alert resolves at once if its topic has no escalating handler", () => {
  const site = open(1, SCRIPT.replace("'web'", "'task.other'"));
  site.routes(ROUTES.replace(", rota_configs: [{rota: routed}]", ""));
  const spec = { id: "again", topic: "task.other", match: "", ...hook("again", { repeat: "1m" }) };
  site.call(({ tasks }) => tasks.handlers.create(spec, true));
  spike(site);
  wait(site, 2);
  expect(site.histories()).toEqual({ route: "+", again: "+" });
  expect(site.call(async ({ alerts }) => alerts.topics.shown.get("task.other")?.level)).toBe(OK);
});

test("a brief alert resolves at once if it matches no escalating handler", () => {
  const site = open(1, SCRIPT.replace("'web'", "'task.other'"));
  site.routes(ROUTES.replace(", rota_configs: [{rota: routed}]", ""));
  const late = hook("late", { after: "1m", match: `"host" == 'b'` });
  site.call(({ tasks }) =>
    tasks.handlers.create({ id: "late", topic: "task.other", ...late }, true),
  );
  spike(site);
  wait(site, 2);
  expect(site.histories()).toEqual({ route: "+" });
  expect(site.call(async ({ alerts }) => alerts.topics.shown.get("task.other")?.level)).toBe(OK);
});

test("an alert whose condition clears while it is inhibited does not escalate afterwards", () => {
  const onlyA = SCRIPT.replace(".groupBy", `.where(lambda: "host" == 'a')$&`);
  const site = open(1, `${onlyA}.category('app')`);
  const script = `stream|from().measurement('m').where(lambda: "host" == 'b')
    |alert().crit(lambda: "code" > 0).inhibit('app').topic('quiet')`;
  site.createTask({ id: "outage", script });
  for (const codes of [{ a: 1 }, { b: 1 }]) {
    site.codes = codes;
    site.feed(4, 4);
  }
  // Only a point of the backlog after a restart can resolve an alert that is inhibited now.
  const ms = Math.floor(site.call(async ({ clock }) => clock.now().ms)) - 6_000;
  site.restart();
  const body = Buffer.from(`m,host=a,result=timeout code=0 ${ms}`);
  site.call(async ({ engine }) => void engine.write({ ...DBRP, precision: "ms", body }));
  site.feed(4, 4);
  site.recover();
  wait(site, 11);
  expect(site.histories()).toEqual(FIRST);
  expect(shown(site)).toEqual([OK]);
});

describe("inhibition", () => {
  function afterOutage(topic: string, target: string): Site {
    const onlyA = SCRIPT.replace(".groupBy", `.where(lambda: "host" == 'a')$&`);
    const site = open(1, onlyA.replace("'web'", `'${topic}'`));
    site.routes(`route: {receiver: none, routes: [{matchers: [host=a], receiver: team}]}
receivers: [{name: none}, {name: team, rota_configs: [{rota: routed}]}]
inhibit_rules: [{source_matchers: [host=b], target_matchers: [host=${target}]}]`);
    const script = `stream|from().measurement('m').where(lambda: "host" == 'b').groupBy('host')
      |alert().crit(lambda: "code" > 0).topic('task.outage')`;
    site.createTask({ id: "outage", script });
    site.codes["b"] = 1;
    site.feed(4, 4);
    spike(site);
    site.recover();
    wait(site, 12);
    return site;
  }

  test("an alert that fires and clears while inhibited pages nobody afterwards", () => {
    expect(afterOutage("task.other", "a").histories()).toEqual({});
  });

  test("a brief alert still pages if the inhibit rule targets other alerts", () => {
    expect(afterOutage("task.other", "c").histories()).toEqual({ ben: "+" });
  });

  test("the routes' inhibit rules do not stop a topic handler's escalation", () => {
    expect(afterOutage("web", "a").histories()).toMatchObject({ escalated: "+", cleo: "+" });
  });
});
