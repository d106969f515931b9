/** What receivers get about alerts that reached nobody and ended, and about a later problem. */

import { afterEach, expect, test } from "bun:test";
import { HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";
import { repeats } from "#test/support/tier.ts";
import { Chain, RULES } from "./chain.ts";

const { fetch } = globalThis;
afterEach(() => {
  globalThis.fetch = fetch;
});

function start(members = 1, { kind = "stream", hasHealthRoute = true } = {}) {
  const chain = new Chain({ kind, members, seed: 1, hasHealthRoute });
  globalThis.fetch = (url, init) => chain.respond(url, init);
  chain.start();
  return chain;
}

function incident(chain, meanwhile = () => {}) {
  chain.fleet.hasIncident = true;
  chain.run(1);
  meanwhile();
  chain.run(1);
  chain.fleet.hasIncident = false;
  chain.run(3);
}

function silence(chain, hours) {
  chain.call(({ clock, silences }) => {
    const matchers = [{ name: "topic", value: "kapacitor", isEqual: false, isRegex: false }];
    const [starts, ends] = [0, hours * HOUR_MS].map((ms) => ({ ms: clock.now().ms + ms, ns: 0 }));
    return silences.create({ matchers, starts, ends, startsNow: true, author: "a", comment: "" });
  });
  chain.run(0.5);
}

const summaries = ({ story }) => story.filter((line) => /firing .*Daily summary/.test(line));
const ENDED = "rule had a critical alert that has ended:";

test.each(repeats([1, 3]))(
  "an alert that was routed to a null receiver appears once in the daily summary, even after a kill (%d members)",
  (members) => {
    const chain = start(members);
    chain.route('receiver: "null"');
    chain.fleet.hasIncident = true;
    chain.run(1);
    chain.fleet.hasIncident = false;
    chain.run(0.5);
    chain.restart(0, true, MINUTE_MS);
    chain.run(5);
    const expected = [expect.stringContaining(`${ENDED} the receiver null notifies nobody`)];
    expect([summaries(chain), chain.recoveries]).toEqual([expected, []]);
    for (const member of chain.sim.members) member.wallOffsetMs += 23 * HOUR_MS;
    chain.run(6);
    expect(chain.recoveries).toEqual([expect.stringContaining(ENDED)]);
    expect(summaries(chain)).toEqual(expected);
  },
);

const inhibit = (source) => (chain) => {
  const rules =
    "inhibit_rules: [{source_matchers: [role = cause], target_matchers: [alertname = rule]}]";
  chain.route("receiver: pager", rules);
  chain.postOnce({ alertname: source, role: "cause" });
};

test.each([
  ["a forgotten silence", (chain) => silence(chain, 720), "muted by silence"],
  ["an inhibiting alert that notified nobody", inhibit("Watchdog"), "inhibited by"],
])("the daily summary lists a resolved alert that was muted by %s", (_, mute, why) => {
  const chain = start();
  mute(chain);
  incident(chain);
  expect(summaries(chain)).toEqual([expect.stringContaining(`${ENDED} ${why}`)]);
});

/** While `cause.isFiring`, a warning of another rule suppresses the rule's alerts with `.inhibit()`. */
function inhibitedByScript(members, routeOfCause) {
  const chain = start(members);
  chain.route(`receiver: ${routeOfCause}, matchers: [alertname = cause]}, {receiver: pager`);
  chain.edit({ script: `${RULES.stream.rule}.stateChangesOnly().category('app')` });
  const script = `stream|from().measurement('link')|alert().warn(lambda: "down").inhibit('app')`;
  const task = { id: "cause", script, templateId: "", vars: {}, status: "enabled", cluster: true };
  chain.call(({ tasks }) => tasks.tasks.create({ ...task, dbrps: [{ db: "db", rp: "rp" }] }));
  const cause = { isFiring: true };
  const lines = chain.fleet.lines.bind(chain.fleet);
  chain.fleet.lines = (nowMs) => `link down=${cause.isFiring} ${nowMs}\n${lines(nowMs)}`;
  chain.run(1);
  const paged = () => [...chain.pages.values()].map(({ labels }) => labels["alertname"]);
  return { chain, cause, paged };
}

const SUPPRESSED = [expect.stringContaining(`${ENDED} inhibited by cause, which reached nobody`)];

test.each(repeats([1, 3]))(
  "the daily summary lists an inhibited alert if the inhibiting alert notified nobody (%d members)",
  (members) => {
    const { chain, paged } = inhibitedByScript(members, '"null"');
    incident(chain);
    expect(summaries(chain)).toEqual(SUPPRESSED);
    expect(paged()).toHaveLength(1);
  },
);

test("the daily summary lists an inhibited alert that resolves together with the inhibiting alert", () => {
  const { chain, cause } = inhibitedByScript(1, '"null"');
  chain.fleet.hasIncident = true;
  chain.run(1);
  chain.restart(0, false, 10_000);
  chain.run(2);
  [chain.fleet.hasIncident, cause.isFiring] = [false, false];
  chain.run(3);
  expect(summaries(chain)).toEqual(SUPPRESSED);
});

test("the daily summary omits an inhibited alert if the inhibiting alert notified somebody", () => {
  const { chain, paged } = inhibitedByScript(1, "pager");
  incident(chain);
  expect(paged()).toEqual(["cause"]);
});

test("the daily summary omits an inhibited alert that paged once the inhibition ended", () => {
  const { chain, cause, paged } = inhibitedByScript(1, '"null"');
  incident(chain, () => Object.assign(cause, { isFiring: false }));
  expect(paged()).toEqual(["rule"]);
});

test("the daily summary lists an alert that fires again during a silence", () => {
  const chain = start();
  incident(chain, () => silence(chain, 720));
  expect(summaries(chain)).toEqual([]);
  incident(chain);
  expect(summaries(chain)).toEqual([expect.stringContaining(`${ENDED} muted by silence`)]);
});

test("the daily summary omits an alert that paged before being silenced, even with future timestamps", () => {
  const chain = start();
  const lines = chain.fleet.lines.bind(chain.fleet);
  chain.fleet.lines = (nowMs) => lines(nowMs + 90_000);
  incident(chain, () => silence(chain, 720));
  expect([chain.pages.size, summaries(chain)]).toEqual([1, []]);
});

test("if two alerts of one rule notified nobody for different reasons, the daily summary lists both", () => {
  const chain = start();
  chain.route('receiver: "null"');
  incident(chain);
  chain.route("receiver: pager");
  silence(chain, 720);
  incident(chain);
  for (const member of chain.sim.members) member.wallOffsetMs += 24 * HOUR_MS;
  chain.run(6);
  expect(summaries(chain).join()).toMatch(/notifies nobody.*muted by silence/s);
});

test("the daily summary lists a critical alert that notified nobody, even if it has dropped to a warning", () => {
  const chain = start();
  chain.route('receiver: "null"');
  chain.edit({ script: `${RULES.stream.rule}.warn(lambda: TRUE)` });
  incident(chain);
  expect(summaries(chain)).toEqual([expect.stringContaining(ENDED)]);
});

test.each([
  ["a short silence", (chain) => silence(chain, 23)],
  ["an inhibiting alert that notified somebody", inhibit("Down")],
  ["a time interval", (chain) => chain.route("receiver: pager, mute_time_intervals: [always]")],
  ["a route that opts out", (chain) => chain.route('receiver: "null", daily_summary: false')],
  ["a silence only after it had paged", () => {}, (chain) => silence(chain, 720)],
])("the daily summary omits a resolved alert that was muted by %s", (_, mute, later = () => {}) => {
  const chain = start();
  mute(chain);
  incident(chain, () => later(chain));
  expect(summaries(chain)).toEqual([]);
});

test("a firing alert that notified nobody triggers no daily summary in its first day", () => {
  const chain = start();
  chain.route('receiver: "null"');
  chain.postOnce({ alertname: "Young", severity: "critical" });
  chain.run(7);
  expect(summaries(chain)).toEqual([]);
  incident(chain);
  expect(summaries(chain)).toEqual([expect.stringMatching(/Young has 1 critical .*; rule had/)]);
});

test.each([
  ["is routed like that rule's own alerts", "receiver: pager, matchers: [team = db]", "db"],
  [
    "takes its usual route if that rule's alerts go to a null receiver",
    'receiver: "null", matchers: [team = db]}, {receiver: chat',
    undefined,
  ],
])("the health alert for a rule that exceeds its alert limit %s", (_, route, team) => {
  const chain = start(1, { kind: "promql", hasHealthRoute: false });
  chain.route(route);
  const script = RULES.promql.rule.replace(".every", ".label('team', 'db').every");
  chain.edit({ script: `${script}.limit(2)` });
  chain.fleet.valueOf = () => 99;
  chain.run(3);
  const pages = () => [...chain.pages.values()].map((one) => [one.labels["team"], one.isFiring]);
  expect(pages()).toEqual([[team, true]]);
  delete chain.fleet.valueOf;
  chain.run(3);
  expect(pages()).toEqual([[team, false]]);
});

test.each(repeats([1, 3]))(
  "when a rule exceeds its alert limit, each affected team is paged at the severity of its own alerts (%d members)",
  (members) => {
    const chain = start(members, { kind: "promql", hasHealthRoute: false });
    chain.route("receiver: pager, matchers: ['team =~ .+']");
    const team = `{{ if eq $value 99.0 }}db{{ else }}web{{ end }}`;
    const script = `batch|queryProm('cpu{dc="eu"} > 90').cluster('prom').label('team', '${team}').every(1m)
      |alert().warn(lambda: TRUE).crit(lambda: "value" > 95).limit(1)`;
    chain.edit({ script });
    chain.fleet.valueOf = (host) => (host === chain.fleet.hosts[0] ? 99 : 91);
    chain.run(3);
    const pages = () =>
      [...chain.pages.values()]
        .map(({ labels, isFiring }) => [labels["team"], labels["severity"], isFiring])
        .sort();
    expect(pages()).toEqual([
      ["db", "critical", true],
      ["web", "warning", true],
    ]);
    delete chain.fleet.valueOf;
    chain.run(3);
    expect(chain.story.filter((line) => line.includes("firing"))).toHaveLength(2);
    expect(chain.recoveries).toHaveLength(2);
  },
);

test.each(repeats([1, 3]))(
  "rejected alerts from a client cause one health alert, even across kills (%d members)",
  (members) => {
    const chain = start(members, { kind: "posted" });
    const reject = (minutes, ...senders) => {
      for (let i = 0; i < 3 * minutes; i++) {
        for (const sender of senders)
          chain.call(async ({ clock, monitoring }) =>
            monitoring.rejectedAlerts.record("denied", sender, "no token", clock.monoMs()),
          );
        chain.run(1 / 3);
      }
    };
    reject(7, "staging");
    reject(3, "staging", "prod");
    for (let index = 0; index < members; index++) {
      chain.restart(index, true, 30_000);
      chain.run(1);
      reject(2, "staging", "prod");
    }
    expect([...chain.pages.values()].map(({ text }) => text)).toEqual([
      expect.stringContaining("from staging are rejected"),
      expect.stringContaining("Newly affected: prod."),
    ]);
    expect(chain.recoveries).toEqual([]);
  },
);
