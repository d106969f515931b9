/**
 * Posts alerts to Kapacitor and to Alertmanager as Prometheus does: they fire, are posted again
 * every minute for ten minutes, and resolve. The route has Alertmanager's default timings.
 */

import { until } from "../../lab/lab.ts";
import { Alertmanagers, configuration } from "../alertmanager.ts";
import { BenchDaemon } from "../bench-daemon.ts";
import type { Figures, Measurement } from "../bench-figures.ts";
import { writtenMB } from "../bench-process.ts";
import { ALERTS_PER_POST, alertOf, GROUPS, post } from "../scale/posted-alerts.ts";
import { AlertSink, countSameAlerts, readGroup } from "./alert-sink.ts";
import { costBeside } from "./peer-cost.ts";
import { missingPeer } from "./programs.ts";

const ALERTS = 10_000;
const MINUTES = 10;
/** Prometheus lets an alert expire after four evaluations. */
const LIFETIME_MINUTES = 4;

/** Each rule is evaluated at its own offset within the minute. */
async function postLives(
  urls: readonly string[],
  perRule: number,
  minuteMs: number,
): Promise<void> {
  const startMs = Date.now();
  for (let minute = 0; minute <= MINUTES; minute++) {
    for (let rule = 0; rule < GROUPS; rule++) {
      const firedMs = startMs + (rule * minuteMs) / GROUPS;
      const atMs = firedMs + minute * minuteMs;
      await Bun.sleep(Math.max(0, atMs - Date.now()));
      const endsMs = minute === MINUTES ? atMs - 1 : atMs + LIFETIME_MINUTES * minuteMs;
      const times = { startsAt: new Date(firedMs), endsAt: new Date(endsMs) };
      for (let first = 0; first < perRule; first += ALERTS_PER_POST) {
        const alerts = Array.from(
          { length: Math.min(ALERTS_PER_POST, perRule - first) },
          (_, i) => ({
            ...alertOf((first + i) * GROUPS + rule),
            ...times,
          }),
        );
        const body = JSON.stringify(alerts);
        await Promise.all(urls.map((url) => post(url, body)));
      }
    }
  }
}

async function run(scale: number): Promise<Figures> {
  const perRule = Math.ceil((ALERTS * scale) / GROUPS);
  const minuteMs = 1_000 * Math.ceil(60 * Math.min(1, scale));
  const route = {
    group_by: ["alertname"],
    group_wait: `${minuteMs / 2}ms`,
    group_interval: `${5 * minuteMs}ms`,
  };
  const setup = { members: 1, sendsResolved: true, route };
  await using ourSink = new AlertSink(readGroup);
  await using theirSink = new AlertSink(readGroup);
  await using ours = await BenchDaemon.start();
  const file = `${ours.directory}/alertmanager.yml`;
  await Bun.write(file, configuration({ ...setup, webhookUrl: ourSink.url }));
  await ours.command("apply", file);
  await using theirs = await Alertmanagers.open({ ...setup, webhookUrl: theirSink.url });
  const [alerts, written] = [perRule * GROUPS, writtenMB(ours.pid)];
  const cost = await costBeside(ours.pid, theirs.pids[0] as number, async () => {
    await postLives([ours.url, ...theirs.urls], perRule, minuteMs);
    const haveResolved = (): boolean =>
      [ourSink, theirSink].every((sink) => sink.alerts.size >= 2 * alerts);
    await until("all alerts have fired and resolved", haveResolved, 10 * minuteMs);
  });
  return {
    ...cost,
    "KB written per alert": (1_000 * (writtenMB(ours.pid) - written)) / alerts,
    "equal alerts": countSameAlerts(ourSink.alerts, theirSink.alerts),
  };
}

export const ALERT_LIFE_BENCH: Measurement = {
  name: "alert-life",
  what: "10,000 alerts that fire, are posted again for ten minutes and resolve, beside Alertmanager",
  targets: { "times the peer's CPU": 0.7 },
  missing: () => missingPeer("alertmanager"),
  run,
};
