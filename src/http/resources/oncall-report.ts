/**
 * `/oncall/report`: which alerts woke whom, and which rule changes would have prevented that. An
 * extension.
 */

import { levelName } from "#alert/level.ts";
import { formatTime } from "#lib/time.ts";
import { DAY_MS } from "#lib/time-units.ts";
import type { PersonDefinition } from "#oncall/person.ts";
import {
  formatOutcome,
  nameOf,
  type Report,
  reportText,
  summaryOf,
} from "#oncall/report/format.ts";
import {
  firstOf,
  type Interruption,
  type PersonNotification,
} from "#oncall/report/interruptions.ts";
import { type People, wokenBy } from "#oncall/report/night-hours.ts";
import { badRequest, unknown } from "../errors.ts";
import { REPORT_ALERTS_MAX } from "../limits.ts";
import { timeParam } from "../middleware/time-range.ts";
import { type NoisyRule, noisyRules } from "../report/noisy-rules.ts";
import { readInterruptions } from "../report/read-interruptions.ts";
import { jsonResponse } from "../response.ts";
import { defineResource, type RouteRequest } from "../route.ts";
import type { HttpServices } from "../services.ts";

export const oncallReport = defineResource({
  name: "oncall-report",
  doc: "The on-call report.",
  routes: [
    {
      method: "GET",
      path: "/oncall/report",
      summary:
        "Lists the alerts that notified people on call, and the rules that woke people most often in 30 days, each with a suggested change.",
      query: {
        rota: "A rota ID. Default: all rotas.",
        from: "RFC 3339, or a duration before now such as 7d. Default: one day before until.",
        until: "In the same format as from. Default: now.",
        tried:
          "true: if a delay would not help, backtests other thresholds on the last 7 days, which " +
          "takes a few seconds. If no threshold helps, suggests office hours for rules whose night " +
          "alerts needed no action.",
      },
      responses: {
        200:
          '{"from", "until", "zone", "title", "lead", "text", "alerts": [{"topic", "id", "task", ' +
          '"level", "message", "time", "woke", "notified": [{"who", "name", "kind", "time"}], ' +
          '"holder", "ended", "had", "over", "comment"}], "rules": [{"task", "woke", "last", ' +
          '"change", "why"}]}. woke lists the people notified at night, kind is the contact ' +
          'method, and holder is the assignee. change is {"words", "leaves", "of", "edit"} or ' +
          'null. edit is a change to the script, {"from", "to", "text"}, or null. The top-level ' +
          "text is the whole report as plain text",
        400: "error",
        404: "there is no such rota",
      },
      handler: showReport,
    },
  ],
});

const MONTH_MS = 30 * DAY_MS;

async function showReport(call: RouteRequest, services: HttpServices): Promise<Response> {
  const { query, request } = call;
  const now = services.clock.now();
  const untilMs = Math.min(timeParam(query, "until", now) ?? now.ms, now.ms);
  const fromMs = timeParam(query, "from", now) ?? untilMs - DAY_MS;
  if (fromMs >= untilMs) throw badRequest("from must be in the past and earlier than until");
  const wanted = query.get("rota");
  const rotas = services.oncall.rotas().filter(({ id }) => wanted === null || id === wanted);
  if (wanted !== null && rotas.length === 0)
    throw unknown(`there is no rota ${wanted}`, "unknown-rota");
  const people: People = new Map(services.oncall.people().map((one) => [one.id, one]));
  const zone = rotas[0]?.zone ?? "UTC";

  // Rules are evaluated over at least a month, even if the report covers less.
  const sinceMs = Math.min(fromMs, untilMs - MONTH_MS);
  const ids = new Set(rotas.map(({ id }) => id));
  const { wakes, others } = await readInterruptions(services, { fromMs: sinceMs, untilMs }, ids);
  const atNight = wakes.filter((wake) => wokenBy(wake, people, zone).length > 0);
  const [last] = atNight;
  const report: Report = {
    fromMs,
    untilMs,
    zone,
    people,
    members: [...new Set(rotas.flatMap((rota) => rota.people))],
    wakes: wakes.filter((wake) => firstOf(wake) >= fromMs),
    others: others.filter((ms) => ms >= fromMs).length,
    ...(last === undefined ? {} : { lastMs: firstOf(last) }),
  };
  const canBacktest = query.get("tried") === "true";
  const month = atNight.filter((wake) => firstOf(wake) >= untilMs - MONTH_MS);
  const rules = await noisyRules(month, { canBacktest, zone }, services, request.signal);
  const described = rules.map((rule) => ({ ...rule, says: formatSuggestion(rule) }));
  return jsonResponse({
    from: timeText(fromMs),
    until: timeText(untilMs),
    zone,
    ...summaryOf(report),
    text: reportText(report, described),
    alerts: report.wakes
      .slice(0, REPORT_ALERTS_MAX)
      .map((wake) => alertJson(wake, report, services.oncall.people())),
    rules: rules.map(ruleJson),
  });
}

function alertJson(
  wake: Interruption,
  { people, zone }: Report,
  definitions: readonly PersonDefinition[],
): object {
  const { holder, id, level, message, notices, overMs, taskName, topic } = wake;
  const kindOf = ({ who, way }: PersonNotification): string =>
    definitions.find((one) => one.id === who)?.ways[way]?.kind ?? "";
  const [had, over] = formatOutcome(wake, people);
  return {
    topic,
    id,
    task: taskName,
    level: levelName(level),
    message,
    time: timeText(firstOf(wake)),
    woke: wokenBy(wake, people, zone),
    notified: notices.map((notice) => ({
      who: notice.who,
      name: nameOf(notice.who, people),
      kind: kindOf(notice),
      time: timeText(notice.atMs),
    })),
    holder: holder === undefined ? null : { who: holder.who, time: timeText(holder.atMs) },
    ended: overMs === undefined ? null : timeText(overMs),
    had,
    over,
    comment: holder?.comment ?? "",
  };
}

function ruleJson({ task, woke, lastMs, change, why }: NoisyRule): object {
  const shown = change === undefined ? null : { ...change, edit: change.edit ?? null };
  return { task, woke, last: timeText(lastMs), change: shown, why };
}

function formatSuggestion({ change, why }: NoisyRule): string {
  if (change === undefined) return `no suggestion: ${why}`;
  const { leaves, of, words } = change;
  return `${words} would leave ${leaves === 0 ? "none" : leaves} of ${of}${why === "" ? "" : ` (${why})`}`;
}

const timeText = (ms: number): string => formatTime(Math.round(ms), 0);
