/** Slack's slash command and user groups, on one server and on three members. */

import { expect, test } from "bun:test";
import { TestCluster } from "#scripts/lab/cluster-lab.ts";
import { SlackMock } from "#test/support/chat/slack-mock.ts";
import { TelegramMock } from "#test/support/chat/telegram-mock.ts";
import { found, until } from "#test/support/until.ts";
import { api, apply, chatSections, daemonWith } from "./chat-lab.ts";

const [ANNA, BEN] = ["U01ANNA0001", "U01BEN00001"];
const person = (id, name, channel) => [
  "person",
  { id, name, zone: "Europe/Berlin", ways: [{ kind: "slack", options: { channel } }] },
];
const rota = (id, people, more = {}) => [
  "rota",
  { id, zone: "UTC", people, turn: "weekly", ...more },
];
const DEFINITIONS = [
  person("anna", "Anna", ANNA),
  person("ben", "Ben", BEN),
  rota("db", ["anna", "ben"], { "slack-group": "oncall-db" }),
  rota("web", ["anna"]),
];

const responsesTo = (slack, { trigger_id }) =>
  slack.responses.filter((one) => one.trigger === trigger_id);

async function ask(slack, user, line) {
  const command = await slack.command(user, line);
  return found(`the answer to ${line}`, () => responsesTo(slack, command)[0]);
}

async function acknowledge(url, user) {
  const alerts = (await api(url, "/alerts/events?min-level=INFO")).events
    .filter(({ message }) => message.includes("is paging"))
    .map(({ topic, id }) => ({ topic, event: id }));
  await api(url, "/alerts/acks", { alerts, action: "ack", user });
  return alerts.length;
}

test("a known person sees who is on call, pages, takes a shift and lists alerts", async () => {
  using slack = new SlackMock();
  using telegram = new TelegramMock();
  slack.groups.set("oncall-db", []);
  await using daemon = await daemonWith(
    chatSections(slack, telegram, "any", "allow-anyone = true"),
  );
  await apply(daemon.url, ...DEFINITIONS);
  const privately = async (user, line) => {
    const { response_type, text } = await ask(slack, user, line);
    expect(response_type).toBe("ephemeral");
    return text;
  };
  for (const verb of ["", "page ben hi", "take db", "alerts"])
    expect(await privately("USTRANGER01", `/oncall ${verb}`)).toContain(
      "does not know your account",
    );
  expect(await privately(BEN, "/pager")).toMatch(
    /^db: Anna is on call until \w+ \d+ \w+, \d\d:\d\d \(Europe\/Berlin\), then Ben\.$/,
  );
  expect(await privately(BEN, "/pager web")).toBe("web: Anna is on call.");
  expect(await privately(BEN, "/pager dbs")).toBe("Error: there is no rota dbs; see /pager help");
  expect(await privately(BEN, "/pager page anna")).toBe("Error: write /pager page WHO TEXT");
  expect(await privately(BEN, "/pager page <@UOTHER|anna> hi")).toContain("no person has a slack");
  expect(await privately(BEN, "/pager alerts")).toBe("No alerts are firing.");

  const page = await slack.command(
    BEN,
    "/oncall page <!subteam^Soncall-db> disk &gt; 99% <!channel>",
  );
  await found("the page", () => slack.roots(ANNA)[0]);
  await until("the confirmation", () => responsesTo(slack, page).length > 0);
  expect(await privately(ANNA, "/oncall alerts")).toMatch(
    /^CRITICAL: ben is paging db: disk &gt; 99%.*\(since [^;]*$/,
  );
  expect(await privately(ANNA, "/oncall alerts “is paging db”")).toStartWith("CRITICAL: ben");
  expect(await privately(ANNA, "/oncall alerts team=none")).toBe("No firing alert matches.");
  expect(await acknowledge(daemon.url, "anna")).toBe(1);
  await until("the report", () => responsesTo(slack, page).length > 1);
  expect(responsesTo(slack, page)).toMatchObject([
    {
      response_type: "in_channel",
      text: expect.stringMatching(/^Ben is paging db: disk &gt; 99% @\u200bchannel\n/),
    },
    { response_type: "in_channel", text: "The page from Ben to db was acknowledged by Anna." },
  ]);
  expect(await privately(BEN, "/oncall alerts")).toEndWith("; acknowledged by Anna)");

  expect(await privately(ANNA, "/oncall take")).toContain("name one rota");
  expect(await privately(BEN, "/oncall take 4x")).toContain("invalid duration");
  expect(await privately(BEN, "/oncall take 4h")).toStartWith("You are on call for db until");
  const swaps = async () => (await api(daemon.url, "/oncall?rota=db")).rotas[0].swaps;
  const [{ from, until: end, who }] = await swaps();
  expect([who, Math.round((Date.parse(end) - Date.parse(from)) / 60_000)]).toEqual(["ben", 240]);
  await api(daemon.url, "/oncall/swaps", { rota: "db", who: "anna", user: "ben" });
  expect(await privately(ANNA, "/oncall take")).toStartWith("You are on call for db until");
  expect((await swaps()).map(({ asked }) => asked)).toEqual([false, false]);
});

test("a repeated command pages once, and another member takes over its report and the group", async () => {
  using slack = new SlackMock();
  using telegram = new TelegramMock();
  slack.groups.set("oncall-db", []);
  const cluster = await TestCluster.open({
    alert: 'delay-per-member = "2s"',
    sections: (host) => chatSections(slack, telegram, host),
  });
  await using _ = { [Symbol.asyncDispose]: () => cluster.close() };
  await apply(cluster.at(0).process.url, ...DEFINITIONS);
  await until("all members listen", () => slack.sockets.size === 3);
  const page = await slack.command(ANNA, `/oncall page <@${BEN}|b> help`, { everywhere: true });
  await slack.command(ANNA, "", { repeats: page });
  await until("the confirmation", () => responsesTo(slack, page).length > 0);
  await slack.command(ANNA, "", { repeats: page, everywhere: true });
  await until("Anna is in the group", () => slack.groups.get("oncall-db").join() === ANNA);
  await until("a second round", () => slack.groupCalls.length > 2);
  const [caller, ...others] = new Set(slack.groupCalls.map((call) => call.caller));
  expect([others, slack.roots(BEN).length]).toEqual([[], 1]);
  expect(responsesTo(slack, page)).toMatchObject([{ text: expect.stringContaining("is paging") }]);

  const first = cluster.members.find(({ process }) => new URL(process.url).hostname === caller);
  await first.process.kill("SIGKILL");
  await until("its connection has closed", () => slack.sockets.size === 2);
  const { url } = cluster.members.find((one) => one !== first).process;
  expect(await acknowledge(url, "ben")).toBe(1);
  await ask(slack, BEN, "/oncall take");
  await until("Ben is in the group", () => slack.groups.get("oncall-db").join() === BEN);
  await until("the report", () => responsesTo(slack, page).length > 1);
  expect(responsesTo(slack, page).slice(1)).toMatchObject([
    { text: "The page from Anna to Ben was acknowledged by Ben." },
  ]);
});
