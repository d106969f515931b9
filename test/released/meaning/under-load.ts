/** Slow sources and busy servers. The results are what a webhook gets through the routes of `init`. */

import { request } from "node:http";
import { PrometheusMock } from "#scripts/lab/prometheus-mock.ts";
import { until } from "#test/support/until.ts";
import type { Scenario, Session } from "./session.ts";

const TELEGRAF = { "user-agent": "Telegraf/1.39.0 Go/1.26" };

const range = (count: number) => Array.from({ length: count }, (_, i) => i);

async function install(s: Session, config = "") {
  const member = await s.start(config, "", [
    "KAPACITOR_DEFAULTS=1.4",
    "KAPACITOR_TASK_BATCH_QUERY_CONCURRENCY=2",
  ]);
  await s.initRoutes("alerts");
  return member;
}

/** A Prometheus that needs `delayMs` for each query. */
async function slowSource(s: Session, delayMs: number, ruleCount: number, interval: string) {
  const source = new PrometheusMock();
  const state = { isFailing: false };
  source.answer = ({ params }) => {
    if (!params.get("query")?.startsWith("errors_")) return undefined;
    const value = [Number(params.get("time")), "1"];
    const result = state.isFailing ? [{ metric: { host: "db1" }, value }] : [];
    return Bun.sleep(delayMs).then(() =>
      Response.json({ status: "success", data: { resultType: "vector", result } }),
    );
  };
  await install(s, `[[prometheus]]\nurl = "${source.url}"\ntimeout = "5s"\nwarm-up = "0s"`);
  const groups = range(ruleCount).map(
    (i) => `- {name: g${i}, interval: ${interval}, rules: [{alert: R${i}, expr: errors_${i} > 0}]}`,
  );
  await s.file("alerts/rules/errors.yml", `groups:\n${groups.join("\n")}`);
  await s.run("apply alerts");
  await until("the rules have run", () => source.questions.length >= ruleCount);
  return Object.assign(state, { [Symbol.asyncDispose]: () => source.close() });
}

async function slowQueries(s: Session): Promise<void> {
  await using source = await slowSource(s, 3_000, 1, "1s");
  source.isFailing = true;
  await s.notified("a query that takes three intervals");
  source.isFailing = false;
  await s.notified("its recovery");
}

async function saturatedSource(s: Session): Promise<void> {
  await using source = await slowSource(s, 1_500, 16, "5s");
  source.isFailing = true;
  await s.notified("more queries than the source can answer");
}

/** Resolves with the status, or with 0 if the sender gives up first. */
function write(url: string, lines: string, options = {}): Promise<number> {
  return new Promise((resolve) => {
    const target = `${url}/write?db=telegraf&rp=autogen&precision=s`;
    request(target, { method: "POST", agent: false, ...options }, (response) =>
      resolve(response.resume().statusCode),
    )
      .on("error", () => resolve(0))
      .end(lines);
  });
}

async function mixedSenders(s: Session): Promise<void> {
  // How long the overload lasts depends on the machine, so it must not raise a health alert.
  const member = await install(s, '[alert]\ntrouble-after = "1h"');
  const scripts = {
    agent: `|alert().crit(lambda: "v" > 90)`,
    cron: `|alert().crit(lambda: "v" > 90)`,
    logins: `|cumulativeSum('v').as('v')|alert().crit(lambda: "v" == 3)`,
    history: "|window().periodCount(3000).everyCount(1)|median('v')|httpOut('o')",
  };
  for (const [name, nodes] of Object.entries(scripts))
    await s.file(
      `alerts/tasks/${name}.tick`,
      `dbrp "telegraf"."autogen"\nstream|from().measurement('${name}')${nodes}`,
    );
  await s.run("apply alerts");
  const now = () => Math.floor(Date.now() / 1000);

  await write(member.url, `logins v=0i ${now()}\n`, { headers: TELEGRAF });
  await member.kill("SIGSTOP");
  await Bun.sleep(1_200);
  await member.kill("SIGCONT");
  const login = `logins v=1i ${now()}\n`;
  for (const host of [2, 3, 4])
    await write(member.url, login, { headers: TELEGRAF, localAddress: `127.0.0.${host}` });
  await s.notified("equal batches of three agents after a pause");

  let [chunk, isDone] = [0, false];
  const backfill = async () => {
    while (!isDone && chunk < 20_000) {
      const first = 1_600_000_000 + 500 * chunk++;
      const lines = range(500).map((i) => `history v=${(i * 7919) % 101} ${first + i}`);
      await write(member.url, lines.join("\n"));
    }
  };
  const backfills: Promise<void>[] = [];
  try {
    // Adds connections until a write waits for some seconds, however fast the machine is.
    for (let waitedMs = 0; waitedMs < 4_000 && backfills.length < 200;) {
      backfills.push(...range(6).map(backfill));
      await Bun.sleep(1_000);
      const startMs = performance.now();
      await write(member.url, "history v=1 1500000000");
      waitedMs = performance.now() - startMs;
    }
    await write(member.url, "cron v=95", { signal: AbortSignal.timeout(1_000) });
    const point = `agent v=95 ${now()}\n`;
    const flush = async () => {
      const options = () => ({ headers: TELEGRAF, signal: AbortSignal.timeout(5_000) });
      while (!isDone && (await write(member.url, point, options())) !== 204) await Bun.sleep(1_000);
    };
    backfills.push(flush());
    await s.notified("an agent and an impatient script beside a backfill");
  } finally {
    isDone = true;
    await Promise.all(backfills);
  }
}

export const UNDER_LOAD: Readonly<Record<string, Scenario>> = {
  "slow source": slowQueries,
  "saturated source": saturatedSource,
  "mixed senders": mixedSenders,
};
