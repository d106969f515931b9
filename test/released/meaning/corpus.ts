/** Ordinary files, commands and points. After a change here, run `record.ts`. */

import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { until } from "#test/support/until.ts";
import { LAST_RELEASE } from "../releases.ts";
import { HEAVY_USE } from "./heavy-use.ts";
import { PIPELINES } from "./pipelines.ts";
import type { Scenario, Session } from "./session.ts";
import { UNDER_LOAD } from "./under-load.ts";

const START = 1_700_000_040;
const DISKS = `dbrp "telegraf"."autogen"\nvar disks = stream|from().measurement('disk').groupBy('host')\n`;
const LEVELS = `.warn(lambda: "used" > 80).crit(lambda: "used" > 90)`;
const ALERT = `disks|alert().id('{{ index .Tags "host" }}').details('')${LEVELS}`;

const point = (used: number, step: number) =>
  `disk,host=db1,path=/ used=${used},inodes=7i ${START + 10 * step}`;
const summary = ({ id, level }) => `${id} ${level}`;

async function task(s: Session, script: string): Promise<void> {
  await s.file("disk.tick", DISKS + script);
  await s.run("define disk -tick disk.tick");
  await s.run("enable disk");
}

async function handler(s: Session, id: string, yaml: string): Promise<void> {
  await s.file(`${id}.yaml`, `topic: disk\nid: ${id}\n${yaml}\n`);
  await s.run(`define-topic-handler ${id}.yaml`);
}

async function team(s: Session): Promise<void> {
  for (const id of ["anna", "ben", "chris"])
    await s.file(
      `team/people/${id}.yaml`,
      `zone: UTC\nways: [{kind: post, options: {url: "${s.receiver}/${id}"}}]`,
    );
}

async function commands(s: Session): Promise<void> {
  await s.start();
  await task(s, `${ALERT}.topic('disk')`);
  await s.file("broken.tick", "stream|from(");
  await s.file("template.tick", `var limit float\nstream|from()|alert().crit(lambda: "v" > limit)`);
  await s.file("vars.json", '{"limit": {"type": "float", "value": 90}}');
  await handler(s, "hook", `kind: post\noptions: {url: "${s.receiver}"}`);
  await handler(s, "unknown", "kind: pigeon");
  await s.run("define disk -tick disk.tick", "define an existing task");
  await s.run("define-topic-handler hook.yaml", "define an existing handler");
  for (const command of [
    "define broken -tick broken.tick -dbrp a.b",
    "define absent -tick absent.tick",
    "define-template limit -tick template.tick",
    "define filled -template limit -vars vars.json -dbrp a.b",
    "define unfilled -template limit -dbrp a.b",
    "show disk",
    "show absent",
    "show-template limit",
    "show-topic-handler disk hook",
    "list tasks",
    "list nonsense",
    "reload disk",
    "disable d*",
    "enable absent",
    "delete tasks absent",
    "delete topic-handlers disk hook",
    "stats general",
    "level debug",
    "backup backup.db",
    "member list",
    "nonsense",
  ])
    await s.run(command);
  const { tasks } = await (await s.request("/kapacitor/v1/tasks")).json();
  s.observer.result(
    "tasks",
    tasks.map(({ id, type, status, dbrps, vars }) => ({ id, type, status, dbrps, vars })),
  );
  for (const lines of [
    "m v=1",
    "m v=1\r\n",
    "# comment",
    "m",
    "m v=",
    "m,t=a\\ b v=true",
    "m v=1 x",
    "",
  ])
    s.observer.result(`write ${lines}`, (await s.write(lines)).status);
}

async function nodes(s: Session): Promise<void> {
  await s.start();
  const window = "window().period(30s).every(30s).align()";
  const chains = {
    mean: `${window}|mean('used')`,
    percentile: `${window}|percentile('used', 50.0)`,
    sum: `${window}|sum('inodes')`,
    count: "window().periodCount(3).everyCount(2)|count('used')",
    derivative: "derivative('used').unit(1m).nonNegative()",
    average: "movingAverage('used', 3)",
    eval: `eval(lambda: "inodes" / 2, lambda: string("used") + '%').as('half', 'text')`,
    duration: `stateDuration(lambda: "used" > 80).unit(1s)`,
    changes: "changeDetect('used')",
    where: `default().tag('dc', 'east')|where(lambda: "host" =~ /^db/ AND "used" < 60)`,
    join: "join(disks|shift(10s)).as('now', 'before')",
  };
  await task(
    s,
    Object.entries(chains)
      .map(([name, chain]) => `disks|${chain}|httpPost('${s.receiver}/${name}')`)
      .join("\n"),
  );
  await s.write([50, 85, 85, 95.5, 70, 20, 99].map(point).join("\n"));
  await s.received("results");
}

async function alerts(s: Session): Promise<void> {
  await s.start(
    `[[slack]]\nenabled = true\ndefault = true\nurl = "${s.receiver}/slack"\nchannel = "#ops"`,
  );
  const post = (name: string) => `kind: post\noptions: {url: "${s.receiver}/${name}"}`;
  await handler(s, "all", post("all"));
  await handler(s, "critical", `${post("critical")}\nmatch: level() == CRITICAL`);
  await handler(s, "changed", `${post("changed")}\nmatch: changed() == TRUE`);
  await handler(s, "slack", "kind: slack");
  await task(
    s,
    [
      `${ALERT}.message('{{ .ID }}: {{ index .Fields "used" | printf "%.1f" }}').topic('disk')`,
      `${ALERT}.stateChangesOnly().noRecoveries().post('${s.receiver}/no-recoveries')`,
      `${ALERT}.critReset(lambda: "used" < 60).post('${s.receiver}/reset')`,
    ].join("\n"),
  );
  for (const [step, used] of [50, 85, 95, 96, 70, 20, 99].entries()) {
    await s.write(point(used, step));
    await s.received(`used=${used}`);
  }
}

async function usersOnEachMember(s: Session): Promise<void> {
  const start = () => s.start("[auth]\nenabled = true\nbcrypt-cost = 4", "auth-enabled = true");
  const members = [await start(), await start()];
  const urls = members.map(({ url }) => url.replace("//", "//root:dummy-password@"));
  for (const { url, name } of members)
    await s.run(
      `-url ${url} user add root -admin -password dummy-password`,
      `administrator of ${name}`,
    );
  const token = await s.run(`-url ${urls[1]} member token`, "member token");
  await s.run(`-url ${urls[0]} member add ${members[1].rpcAddress} -token=${token}`, "member add");
  for (const [i, url] of urls.entries())
    await s.run(
      `-url ${url} user add telegraf -password dummy-password -permissions write_points`,
      `user on member${i}`,
    );
}

async function rotas(s: Session): Promise<void> {
  await s.start();
  await team(s);
  const weekly = "turn: weekly, monday 09:00";
  const files = {
    weekly,
    daily: "turn: daily 09:00",
    office: "turn: daily 08:00\nhours: mon-fri 08:00-18:00",
    overnight: `${weekly}\nhours: mon-fri 18:00-08:00, sat-sun 00:00-24:00`,
    nights: `${weekly}\nhours: sat-sun 00:00-24:00, 18:00-08:00`,
  };
  const people = ["anna", "ben", "chris"];
  for (const [id, text] of Object.entries(files))
    await s.file(`team/rotas/${id}.yaml`, `zone: Europe/Berlin\npeople: [${people}]\n${text}`);
  await s.run("diff team", "diff before apply");
  await s.run("apply team");
  await s.run("diff team");
  for (const id of Object.keys(files)) {
    // Daylight saving time starts in this week.
    const week = "from=2098-03-26T00:00:00Z&until=2098-04-02T00:00:00Z";
    const { rotas } = await (await s.request(`/kapacitor/v1/oncall?rota=${id}&${week}`)).json();
    const shifts = rotas[0].turns.filter(({ who }) => who);
    // The rotation starts on the day of the test, so people are counted from the week's first.
    const position = (who: string) => (people.indexOf(who) - people.indexOf(shifts[0].who) + 3) % 3;
    s.observer.result(
      id,
      shifts.map(({ who, from, until }) => `${from} ${until} person ${position(who)}`),
    );
  }
}

async function paging(s: Session): Promise<void> {
  await s.start();
  await team(s);
  await s.file(
    "team/rotas/storage.yaml",
    `zone: UTC\npeople: [anna, ben]\nturn: ${DISTANT_HANDOFF}`,
  );
  await s.run("apply team");
  await handler(s, "oncall", "kind: oncall\noptions: {rota: storage, next: 15m}");
  await task(s, `${ALERT}.topic('disk')`);
  await s.write(point(95, 0));
  await s.received("firing", summary);
  await until("the page is recorded", async () =>
    (await (await s.request("/kapacitor/v1/alerts/history")).text()).includes("anna"),
  );
  const ack = JSON.stringify({ alerts: [{ topic: "disk", event: "db1" }], user: "ben" });
  s.observer.result("acknowledge", (await s.request("/kapacitor/v1/alerts/acks", ack)).status);
  await s.received("acknowledged by a colleague", summary);
  await s.write(point(20, 1));
  await s.received("resolved", summary);
}

async function routes(s: Session): Promise<void> {
  await s.start();
  await s.file(
    "routes/alertmanager.yml",
    `route:
  receiver: default
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1s
  routes:
    - {receiver: database, matchers: ['team=~"db|storage"'], continue: true}
    - {receiver: pager, match: {severity: critical}}
inhibit_rules:
  - {source_matchers: [severity=critical], target_matchers: [severity=warning], equal: [team]}
receivers:
${["default", "database", "pager"].map((name) => `  - {name: ${name}, webhook_configs: [{url: "${s.receiver}/${name}"}]}`).join("\n")}`,
  );
  await s.run("apply routes");
  for (const [alertname, team, severity] of [
    ["Down", "db", "critical"],
    ["Slow", "db", "warning"],
    ["Errors", "web", "warning"],
  ]) {
    await s.request("/api/v2/alerts", JSON.stringify([{ labels: { alertname, team, severity } }]));
    await s.received(alertname, ({ status, groupKey, commonLabels }) => ({
      status,
      groupKey,
      commonLabels,
    }));
  }
}

export const CORPUS: Readonly<Record<string, Scenario>> = {
  ...HEAVY_USE,
  commands,
  nodes,
  alerts,
  users: usersOnEachMember,
  rotas,
  paging,
  routes,
  ...PIPELINES,
  ...UNDER_LOAD,
};

export const RECORD_PATH = `${import.meta.dir}/../${LAST_RELEASE}/meaning.json`;
