/**
 * Charts from a real InfluxDB and a real Prometheus, through real ntfy and Mailpit. The pictures are
 * left in `.cache/test/charts`, because only a look tells whether they are good.
 */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { influxdMissing, startInfluxd } from "#scripts/lab/influxd.ts";
import { freePort } from "#scripts/lab/lab.ts";
import { missingProgram, startServer } from "#scripts/lab/real-server.ts";
import { SlackMock } from "#test/support/chat/slack-mock.ts";
import { TelegramMock } from "#test/support/chat/telegram-mock.ts";
import { prometheusMissing, startWithHistory } from "#test/support/prometheus/real-prometheus.ts";
import { found } from "#test/support/until.ts";
import { api, apply, chatSections, daemonWith } from "./chat-lab.ts";

const missing =
  missingProgram("ntfy") ?? missingProgram("mailpit") ?? influxdMissing() ?? prometheusMissing();

/** An hour of values every 15 seconds, which rise in the last ten minutes. */
const history = (nowMs, base, peak) =>
  Array.from({ length: 240 }, (_, i) => {
    const rise = (peak - base) * Math.max(0, (i - 199) / 40) ** 1.5;
    const noise = base * 0.05 * (Math.sin(i / 7 + base) + Math.sin(i * 1.7) / 2);
    return [nowMs - (240 - i) * 15_000, base + rise + noise];
  });

async function expectChart(name, bytes) {
  expect(await new Bun.Image(bytes).metadata()).toMatchObject({ format: "png", width: 900 });
  await Bun.write(join(import.meta.dir, `../../../.cache/test/charts/${name}.png`), bytes);
}

const CHATS = [
  { kind: "slack", options: { channel: "#ops" } },
  { kind: "telegram", options: { "chat-id": "-100" } },
];

describe.skipIf(missing !== undefined)(`charts ${missing ?? ""}`, () => {
  const servers = new AsyncDisposableStack();
  const keep = (server) => servers.adopt(server, () => server.close());
  const address = async () => `127.0.0.1:${await freePort("127.0.0.1")}`;
  const isUp = (url) => () =>
    fetch(`http://${url}`).then(
      ({ ok }) => ok,
      () => false,
    );
  const json = async (url) => (await fetch(`http://${url}`)).json();
  const bytesAt = async (url) => (await fetch(url)).bytes();
  let [ntfy, plainNtfy, mailpit, influx, sections] = [];

  beforeAll(async () => {
    const smtp = await address();
    [ntfy, plainNtfy, mailpit] = [await address(), await address(), await address()];
    const serve = ["serve", "--visitor-request-limit-burst", "100000"];
    const withFiles = (own) => ["--base-url", `http://${ntfy}`, "--attachment-cache-dir", own];
    keep(
      await startServer(
        "ntfy",
        (own) => [...serve, "--listen-http", ntfy, ...withFiles(own)],
        isUp(`${ntfy}/v1/health`),
      ),
    );
    keep(
      await startServer(
        "ntfy",
        () => [...serve, "--listen-http", plainNtfy],
        isUp(`${plainNtfy}/v1/health`),
      ),
    );
    const flags = [
      "--listen",
      mailpit,
      "--smtp",
      smtp,
      "--disable-version-check",
      "--smtp-disable-rdns",
    ];
    keep(
      await startServer(
        "mailpit",
        (own) => [...flags, "--database", join(own, "db")],
        isUp(`${mailpit}/readyz`),
      ),
    );
    influx = keep(await startInfluxd());
    await influx.query("CREATE DATABASE telegraf");
    sections = (server) => `[alert]
charts = true
subject-style = "summary"
route-topics = ["*"]
[[influxdb]]
enabled = true
urls = ["${influx.url}"]
disable-subscriptions = true
[ntfy]
enabled = true
url = "http://${server}"
[smtp]
enabled = true
host = "127.0.0.1"
port = ${smtp.split(":")[1]}
from = "kapacitor@example.com"
`;
  });
  afterAll(() => servers.disposeAsync());

  const routes = (service_configs) => [
    "alertmanager",
    {
      text: JSON.stringify({
        route: { receiver: "ops", group_by: ["alertname"], group_wait: "1s", group_interval: "1s" },
        receivers: [{ name: "ops", service_configs }],
      }),
    },
  ];

  /**
   * On a busy machine, a backtest takes longer than ntfy and email wait. They are therefore added once
   * Slack has its chart, whose backtest they share.
   */
  async function notify(daemon, slack, name, raise = async () => {}) {
    await apply(daemon.url, routes(CHATS));
    await raise();
    await found("the file in Slack", () => slack.files[0]);
    const waiting = [
      { kind: "ntfy", options: { topic: name } },
      { kind: "smtp", options: { to: [`${name}@example.com`] } },
    ];
    await apply(daemon.url, routes([...CHATS, ...waiting]));
  }

  const pushOf = (topic, server = ntfy) =>
    found("the push message", async () => {
      const response = await fetch(`http://${server}/${topic}/json?poll=1`);
      const [line] = (await response.text()).split("\n");
      // ntfy can respond with 500 to a poll that arrives together with a message.
      return response.ok && line ? JSON.parse(line) : undefined;
    });
  async function mailOf(name) {
    const { ID } = await found(
      "the email",
      async () => (await json(`${mailpit}/api/v1/search?query=to:${name}@`)).messages[0],
    );
    const mail = await json(`${mailpit}/api/v1/message/${ID}`);
    const [image] = mail.Inline;
    expect(mail.HTML).toContain(`src="cid:${image.ContentID}"`);
    await expectChart(
      `${name}-email`,
      await bytesAt(`http://${mailpit}/api/v1/message/${ID}/part/${image.PartID}`),
    );
    return mail;
  }

  /** Only the daemon gets the point that raises the alert. */
  async function overload(daemon, name, hosts) {
    const script = `dbrp "telegraf"."autogen"
stream|from().measurement('${name}').groupBy('host')
  |alert().message('{{ index .Tags "host" }} is busy')
  .warn(lambda: "usage" > 80).crit(lambda: "usage" > 90).stateChangesOnly().topic('t')`;
    await api(daemon.url, "/tasks", { id: name, script, status: "enabled" });
    const lines = [...hosts, "idle"].flatMap((host, i) =>
      history(Date.now(), 35 + 9 * i, host === "idle" ? 60 : 94).map(
        ([ms, value]) => `${name},host=${host} usage=${value} ${ms}000000`,
      ),
    );
    await influx.write("telegraf", lines.join("\n"));
    await api(
      daemon.url,
      "/write?db=telegraf&rp=autogen",
      hosts.map((host) => `${name},host=${host} usage=96`).join("\n"),
    );
  }

  test("InfluxDB reads one series for a host's chart, among 50 hosts or 5,000", async () => {
    const nowMs = Date.now();
    const script = (name) =>
      `stream|from().measurement('${name}').groupBy('host')|alert().crit(lambda: "v" > 1)`;
    await using daemon = await daemonWith(sections(ntfy));
    for (const hosts of [50, 5_000]) {
      const name = `fleet${hosts}`;
      const lines = Array.from(
        { length: hosts * 2 },
        (_, i) => `${name},host=h${i >> 1} v=2 ${nowMs - 1_000 - (i % 2)}`,
      );
      await fetch(`${influx.url}/write?db=telegraf&precision=ms`, {
        method: "POST",
        body: lines.join("\n"),
      });
      const response = await fetch(`${daemon.url}/kapacitor/v1/backtests`, {
        method: "POST",
        body: JSON.stringify({
          script: script(name),
          dbrps: [{ db: "telegraf", rp: "autogen" }],
          series: [{ host: "h7", team: "added" }],
          start: new Date(nowMs - 3_600_000).toISOString(),
        }),
      });
      expect((await response.json()).alerts).toMatchObject([
        { series: [{ tags: { host: "h7" }, values: [2, 2] }], "series-left-out": 0 },
      ]);
    }
  });

  test("a group's chart reaches ntfy, email, Slack and Telegram", async () => {
    using slack = new SlackMock();
    using telegram = new TelegramMock();
    await using daemon = await daemonWith(
      sections(ntfy) + chatSections(slack, telegram),
      'public-url = "https://k.example"',
    );
    await notify(daemon, slack, "cpu", () => overload(daemon, "cpu", ["web1", "web2", "wéb3"]));
    const caption = "usage (3 series), warning above 80, critical above 90";
    const push = await pushOf("cpu");
    expect(push).toMatchObject({
      title: "Critical: cpu on 3 hosts",
      priority: 5,
      tags: ["rotating_light"],
    });
    expect([push.message, push.actions[0].label]).toEqual([
      expect.stringContaining("web2 is busy\nwéb3 is busy"),
      "Acknowledge",
    ]);
    await expectChart("cpu-ntfy", await bytesAt(push.attachment.url));
    expect((await mailOf("cpu")).HTML).toContain(caption);
    const [file] = slack.files;
    expect(file).toMatchObject({ title: caption, thread_ts: slack.messages[0].ts });
    await expectChart("cpu-slack", file.bytes);
    const photo = await found("the photo in Telegram", () => telegram.photos[0]);
    expect(photo).toMatchObject({ caption, chat_id: "-100", disable_notification: "true" });
    await expectChart("cpu-telegram", await photo.photo.bytes());
  });

  test("a Prometheus rule with `and` has a chart of the values below its threshold", async () => {
    const samples = history(Date.now(), 4e9, 9.4e9).map(
      ([ms, value]) => `used_bytes{instance="db1"} ${value} ${ms / 1000}`,
    );
    const prometheus = keep(await startWithHistory(`${samples.join("\n")}\n# EOF\n`));
    const rules = [
      {
        alert: "MemoryFull",
        expr: "used_bytes > 8e9 and used_bytes",
        labels: { severity: "critical" },
      },
    ];
    const load = servers.adopt(mkdtempSync(join(tmpdir(), "rules-")), (path) =>
      rmSync(path, { recursive: true }),
    );
    await Bun.write(
      join(load, "rules/memory.yml"),
      JSON.stringify({ groups: [{ name: "g", interval: "5s", rules }] }),
    );
    using slack = new SlackMock();
    using telegram = new TelegramMock();
    await using daemon = await daemonWith(`${sections(ntfy)}${chatSections(slack, telegram)}
[[prometheus]]
enabled = true
url = "${prometheus.url}"
[load]
enabled = true
dir = "${load}"`);
    await notify(daemon, slack, "memory");
    expect((await mailOf("memory")).HTML).toContain("used_bytes, critical above 8G");
  });

  test("an ntfy server without attachments gets the page without its chart", async () => {
    using slack = new SlackMock();
    using telegram = new TelegramMock();
    await using daemon = await daemonWith(sections(plainNtfy) + chatSections(slack, telegram));
    await notify(daemon, slack, "lone", () => overload(daemon, "lone", ["web1"]));
    await mailOf("lone");
    const { attachment, title } = await pushOf("lone", plainNtfy);
    expect([title, attachment]).toEqual(["Critical: lone on web1", undefined]);
  });
});
