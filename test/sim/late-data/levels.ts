/**
 * Stories about the levels of an SQL rule with many series. Each value shows which incident it belongs
 * to, so the oracle can tell a repeated page from a new one. Times are seconds since the story began.
 */

import { defineHandler } from "#alert/handlers/handler.ts";
import { SENT } from "#alert/handlers/outcome.ts";
import { CRITICAL, OK, WARNING } from "#alert/level.ts";
import { optionsSchema } from "#alert/options/option-schema.ts";
import { SeededRandom } from "#lib/random.ts";
import { giving } from "#test/support/fake-ports.ts";
import { Site } from "../edits/site.ts";
import { respond } from "./database.ts";
import { DELAY, STEP } from "./story.ts";

const HOSTS = 16;
/** The duration of an incident in a gap can be wrong by one result of a window. */
const WINDOW_STEP = 10;
const LAST = "|last('v').as('v')";
const LEVELS = '.warn(lambda: "v" >= 20).crit(lambda: "v" >= 30)';

/** The nodes before the alert, and its conditions. A value is 10 × the level + the incident's number. */
const RULES = {
  threshold: ["", LEVELS],
  for: ["", `${LEVELS}.for(10s)`],
  stateCount: [
    `${LAST}|stateCount(lambda: "v" >= 30)`,
    '.warn(lambda: "v" >= 20).crit(lambda: "state_count" >= 3)',
  ],
  "sliding window": [`${LAST}|window().period(20s).every(5s).align()|max('v').as('v')`, LEVELS],
  "tumbling window": [`${LAST}|window().period(10s).every(10s).align()|max('v').as('v')`, LEVELS],
};

const WAIT = `${DELAY * 1_000}ms`;
const RECEIVERS = {
  chat: {},
  after: { after: WAIT },
  pager: { after: WAIT, match: "level() == CRITICAL" },
};

/** The receivers that a story with `hasGroups` adds. */
export const GROUPED = ["digest", "rota", "route"];
const DIGEST = { group: { by: ["host"], wait: WAIT, interval: "10s" } };
const ROUTES = `route: {receiver: team, group_by: [host], group_wait: ${WAIT}, group_interval: 10s}
receivers:
  - {name: team, webhook_configs: [{url: "http://hooks.test/route"}], rota_configs: [{rota: routed, group: true}]}`;

export function levelStoryOf(seed: number, members: number) {
  const random = new SeededRandom(seed);
  const pick = (items) => items[Math.floor(random.float() * items.length)];
  const some = (value, counts) => Array(pick(counts)).fill(value);
  const incident = (number) => [
    ...some(20 + number, [0, 0, 1, 3, 6, 10]),
    ...some(30 + number, [0, 1, 3, 4, 6, 10]),
    ...some(20 + number, [0, 0, 1, 3, 6]),
  ];
  const from = pick([42, 47]);
  const to = from + pick([18, 30, 58, 60]);
  return {
    members,
    from,
    to,
    rule: pick(Object.keys(RULES)),
    disturbance: pick(["stall", "restart", "crash", "slow source", "failed source"]),
    queryMs: pick([10, 800, 1_500, 2_400]),
    hasInlineHandler: pick([false, true]),
    // The value of each host in each period.
    hosts: Array.from({ length: HOSTS }, () => [
      ...Array(3 + Math.floor((random.float() * to) / STEP)).fill(0),
      ...incident(1),
      ...pick([[], [...some(0, [6, 9]), ...incident(2)]]),
    ]),
  };
}

export type LevelStory = ReturnType<typeof levelStoryOf>;

export function compareLevels(story: LevelStory): string[] {
  const dataEnd = STEP * Math.max(...story.hosts.map(({ length }) => length)) + 40;
  const punctual = playLevels({ ...story, members: 1, disturbance: "none", queryMs: 10 }, dataEnd);
  const actual = playLevels(story, Math.max(dataEnd, story.to + 100 + story.queryMs / 10));
  return story.hosts.flatMap((_, host) => {
    const [wanted, got] = [punctual, actual].map((all) =>
      Object.groupBy(
        all.filter((one) => one.host === host),
        (one) => one.receiver,
      ),
    );
    return Object.keys(RECEIVERS).flatMap((receiver) => {
      const [levels = [], messages = []] = [wanted.chat, got[receiver]];
      const timelines = `punctual levels [${format(levels)}], sent [${format(messages)}]`;
      return violationsOf(story, receiver, levels, messages).map(
        (text) => `${receiver} ${text} of host ${host}: ${timelines}`,
      );
    });
  });
}

const format = (messages) =>
  messages
    .map(({ at, isSummary, level }) => `${"-IWC"[level]}${at}${isSummary ? "*" : ""}`)
    .join(" ");

/** `levels` are the changes of the alert with punctual data, and `got` is what the receiver gets. */
function violationsOf(story: LevelStory, receiver: string, levels, got): string[] {
  const violations = got.at(-1)?.level > OK ? ["lacks the recovery"] : [];
  for (const summary of got.filter((one) => one.isSummary)) {
    const first = got.find(
      (one) => one.incident === summary.incident && one.level >= summary.level,
    );
    // A crash loses the newest timers, and delivery is then only at least once.
    if (first !== summary && story.disturbance !== "crash")
      violations.push(`gets a repeat of incident ${summary.incident}`);
    // An alert from before the gap keeps firing until its recovery arrives.
    const isSpike =
      levels[0].at > story.from && levels.at(-1).at - levels[0].at < DELAY - WINDOW_STEP;
    if (receiver !== "chat" && isSpike) violations.push("gets a spike");
  }
  const rises = levels.filter(({ level }, i) => level > (levels[i - 1]?.level ?? OK));
  for (const { at, level } of rises) {
    // A delayed receiver that has the alert is not told that its level was higher before.
    const owed = { chat: level, after: WARNING, pager: CRITICAL }[receiver];
    if (level < owed) continue;
    const until = levels.find((one) => one.at > at && one.level < owed).at;
    if (receiver !== "chat" && until - at < DELAY + WINDOW_STEP) continue;
    // Incidents merge into one summary, or into an alert that is firing for another incident.
    if (!got.some((one, i) => one.level >= owed && got[i + 1]?.at > at))
      violations.push(`lacks the level of second ${at}`);
  }
  return violations;
}

export function playLevels(story: LevelStory, end: number) {
  const messages = [];
  const send = async (receiver, { event }) => {
    const { id, level, message } = event.parts?.[0].event ?? event;
    const [incident, isSummary] = [Number(message[1]), message.includes("catching up")];
    const at = Math.floor(secondOf(nowMs()));
    messages.push({ receiver, host: Number(id), level, incident, isSummary, at });
    return SENT;
  };
  const kindOf = (kind) =>
    defineHandler({
      kind,
      doc: "",
      options: optionsSchema({}),
      external: true,
      open: () => ({ send: (request) => send(kind, request) }),
    });
  const secondOf = (ms) => (ms - startMs) / 1_000;
  const site = new Site(story.members, {
    routeTopics: story.hasGroups ? ["levels"] : [],
    server: {
      moreKinds: [...Object.keys(RECEIVERS), "digest", "rota"].map(kindOf),
      queries: (clock) => databaseOf(story, clock, secondOf),
    },
  });
  const { sim } = site;
  const nowMs = () => sim.members[0].wallOffsetMs + sim.clock.now;
  if (story.hasGroups) {
    site.person("ben", { kind: "rota", options: {} });
    site.routes(ROUTES);
  }
  const handlers = story.hasGroups ? { ...RECEIVERS, digest: DIGEST } : RECEIVERS;
  for (const [id, settings] of Object.entries(handlers)) {
    const handler = { id, topic: "levels", match: "", kind: id, options: {}, ...settings };
    site.call(({ tasks }) => tasks.handlers.create(handler, true));
  }
  const startMs = Math.ceil(nowMs() / 10_000 + 0.3) * 10_000;
  const runTo = (second) => sim.run(Math.max(0, startMs + second * 1_000 - nowMs()));
  runTo(-2);
  site.createTask({ script: scriptOf(story) });
  const isDown = ["restart", "crash"].includes(story.disturbance);
  runTo(story.from);
  for (const member of sim.members) {
    if (story.disturbance === "stall") member.pause();
    if (story.disturbance === "restart") sim.call((server) => server.stop(), member);
    if (isDown) member.crash(false);
  }
  runTo(story.to);
  for (const member of sim.members) {
    if (story.disturbance === "stall") member.resume();
    if (isDown) member.start();
  }
  runTo(end);
  return [...messages, ...routedCriticals(site)];
}

/** A route has one alert for each severity. Returns the messages about the critical ones. */
function routedCriticals({ received }: Site) {
  return [...(received.get("route") ?? [])].flatMap(([key, signs]) => {
    const [, { host, severity }] = JSON.parse(key);
    return (severity === "critical" ? signs : []).map((sign) => ({
      receiver: "route",
      host: Number(host),
      level: sign === "+" ? CRITICAL : OK,
    }));
  });
}

function scriptOf({ hasInlineHandler, rule }: LevelStory): string {
  const [nodes, conditions] = RULES[rule];
  return `batch
    |querySQL('SELECT host, max(v) AS v FROM t WHERE at >= $start AND at < $stop GROUP BY host')
      .every(${STEP}s).align()${nodes}
    |alert().id('{{ index .Tags "host" }}').message('{{ index .Fields "v" }}')${conditions}
      .stateChangesOnly().topic('levels')${hasInlineHandler ? ".hook('inline')" : ""}`;
}

function databaseOf(story: LevelStory, clock, secondOf) {
  const run = async ({ start, stop }, take) => {
    await respond(story, clock, secondOf(clock.now().ms), story.queryMs);
    if (start.ms >= stop.ms) return;
    const series = story.hosts.map((values, host) => ({
      name: "sql",
      tags: { host: String(host) },
      columns: ["time", "v"],
      values: [[new Date(stop.ms).toISOString(), values[secondOf(stop.ms) / STEP] ?? 0]],
    }));
    await giving(...series)(take);
  };
  return { jitterMs: 0, sql: () => ({ run }) };
}
