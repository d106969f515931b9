/** What receivers get when a source cannot keep up, and when an outage exceeds a rule's limit. */

import { afterEach, expect, test } from "bun:test";
import { RULE_REPORT, readRuleReport } from "#engine/prometheus/rule-report.ts";
import { repeats } from "#test/support/tier.ts";
import { serverOf } from "../histories/sim-cluster.ts";
import { Chain, RULES } from "./chain.ts";
import { HOSTS, VICTIM } from "./sources.ts";

const { fetch } = globalThis;
afterEach(() => {
  globalThis.fetch = fetch;
});

function start(members: number) {
  const chain = new Chain({ kind: "promql", members, seed: 1, hasHealthRoute: true });
  globalThis.fetch = (url, init) => chain.respond(url, init);
  chain.start();
  return chain;
}

const firing = ({ pages }: Chain) => [...pages.values()].filter(({ isFiring }) => isFiring);
const healthOf = (chain: Chain) =>
  firing(chain).filter(({ labels }) => labels["kapacitor_topic"] === "kapacitor");

test.each(repeats([1, 3]))(
  "if Prometheus is too slow for its rules, they all still fire, and one health alert says so (%d members)",
  (members) => {
    const chain = start(members);
    let queryMs = 9_000;
    globalThis.fetch = async (url, init) => {
      if (String(init.body).includes("slow")) {
        await new Promise((resolve, reject) => {
          chain.sim.clock.after(queryMs, resolve);
          init.signal.addEventListener("abort", () => reject(init.signal.reason));
        });
      }
      return chain.respond(url, init);
    };
    const script = RULES.promql.rule.replace("cpu{", 'cpu{a!="slow",').replace("(1m)", "(10s)");
    for (let i = 0; i < 40; i++) {
      const task = { id: `slow${i}`, script, templateId: "", vars: {}, status: "enabled" };
      const dbrps = [{ db: "db", rp: "rp" }];
      chain.call(({ tasks }) => tasks.tasks.create({ ...task, dbrps, cluster: true }));
    }
    chain.run(2);
    chain.fleet.hasIncident = true;
    chain.run(2);
    expect(firing(chain).filter(({ labels }) => labels["host"] === VICTIM)).toHaveLength(41);
    expect(healthOf(chain).map(({ text }) => text)).toEqual([
      expect.stringContaining("The Prometheus source prom cannot keep up"),
    ]);
    expect([chain.recoveries, chain.failedBeats.size]).toEqual([[], 0]);
    queryMs = 10;
    chain.run(4);
    expect(chain.recoveries).toEqual([expect.stringContaining("cannot keep up")]);
  },
);

test.each(repeats([1, 3]))(
  "a rule that exceeds its alert limit raises a critical health alert until it is within the limit again (%d members)",
  (members) => {
    const chain = start(members);
    chain.edit({ script: `${RULES.promql.rule}.limit(2)` });
    chain.fleet.hasIncident = true;
    chain.run(2);
    chain.fleet.valueOf = () => 99;
    chain.run(3);
    const reason = `exceeded limit of 2 with ${HOSTS.length} alerts`;
    const { engine } = serverOf(chain.sim.ready()[0]);
    const [status] = engine.rules.query({ tasks: ["rule"], examples: 1 });
    expect(status.counts).toMatchObject({ ok: 0, firing: 1, failing: HOSTS.length - 1 });
    const { evaluations } = readRuleReport(engine.endpoint("rule", RULE_REPORT));
    expect(evaluations.get("alert2")?.error).toBe(reason);
    const pages = () => healthOf(chain).map(({ labels, text }) => [labels["severity"], text]);
    const page = ["critical", expect.stringContaining(reason)];
    expect(pages()).toEqual([page]);

    chain.restart(0, true, 10_000);
    chain.run(7);
    expect(pages()).toEqual([page]);
    expect(chain.recoveries).toEqual([]);

    delete chain.fleet.valueOf;
    chain.run(4);
    expect(firing(chain).map(({ labels }) => labels["host"])).toEqual([VICTIM]);
    expect(chain.recoveries).toEqual([expect.stringContaining(reason)]);
  },
);
