/** Rules, backtests, charts and `influxDBOut` on a real InfluxDB 3 Core, with its tokens. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { cli, freePort, until, Webhook } from "#scripts/lab/lab.ts";
import { RealProcess } from "#scripts/lab/real-process.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { BOT_TOKEN, SlackMock } from "#test/support/chat/slack-mock.ts";
import { api, daemonWith } from "../chat/chat-lab.ts";
import { cleanUp, undo } from "../influxdb/influx-lab.ts";

const RULES = {
  InfluxQL: (name) => `batch
    |query('SELECT last("usage") AS usage FROM "telegraf"."autogen"."${name}"').period(5m).every(1s).groupBy('host')`,
  SQL: (name) => `batch
    |querySQL('SELECT host, last_value(usage ORDER BY time) AS usage FROM "${name}" WHERE time >= $start AND time < $stop GROUP BY host').tags('host').period(5m).every(1s)`,
};
const ALERT = `|alert().id('{{ index .Tags "host" }}').crit(lambda: "usage" > 90.0).stateChangesOnly()`;
const DBRP = 'dbrp "telegraf"."autogen"\n';

describe.skipIf(missingProgram("influxdb3") !== undefined)("a real InfluxDB 3", () => {
  let [influx, url, token] = [];

  async function call(path, body) {
    const response = await fetch(`${url}/api/v3/${path}`, {
      method: "POST",
      headers: token && { Authorization: `Bearer ${token}`, "Content-Type": "application/json" },
      body: typeof body === "object" ? JSON.stringify(body) : body,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
    return text && JSON.parse(text);
  }
  const write = (lines, db = "telegraf") =>
    call(`write_lp?db=${encodeURIComponent(db)}&precision=millisecond`, lines);

  beforeAll(async () => {
    influx = new RealProcess("influxdb3");
    undo.push(() => influx.close());
    const address = `127.0.0.1:${await freePort("127.0.0.1")}`;
    url = `http://${address}`;
    await influx.start({
      args: [
        "serve",
        "--node-id=test",
        "--object-store=file",
        `--data-dir=${influx.path("data")}`,
        `--http-bind=${address}`,
        "--disable-telemetry-upload",
        "--package-manager=disabled",
        "--wal-flush-interval=100ms",
      ],
      isUp: async () => (await fetch(`${url}/health`)).status < 500,
    });
    ({ token } = await call("configure/token/admin"));
    await write("cpu,host=a usage=1");
  });
  afterAll(cleanUp);

  const sections = (given = token, database = "telegraf") => `[[influxdb]]
enabled = true\nurls = ["${url}"]\ntoken = "${given}"\ndisable-subscriptions = true
[[sql]]\nname = "main"\ntype = "influxdb3"\nurl = "${url}/${database}"\ntoken = "${given}"\n`;
  const define = (daemon, id, script, dbrp = DBRP) =>
    api(daemon.url, "/tasks", { id, script: dbrp + script, status: "enabled" });
  const logged = (daemon, pattern) =>
    until(`the log has ${pattern}`, () => pattern.test(daemon.log()) || daemon.log().slice(-1_500));

  function openWebhook() {
    const webhook = new Webhook("127.0.0.1");
    undo.push(() => webhook.close());
    const got = () => webhook.received.map(({ id, level }) => `${id} ${level}`);
    return {
      post: `.post('${webhook.url}')`,
      gets: (...wanted) => until(String(wanted), () => Bun.deepEquals(got(), wanted) || got()),
    };
  }

  describe.each(Object.keys(RULES))("a rule in %s", (language) => {
    test("fires, keeps firing through a restart of InfluxDB, and resolves", async () => {
      await using daemon = await daemonWith(sections());
      const webhook = openWebhook();
      await write(`${language},host=a usage=95\n${language},host=b usage=5`);
      await define(daemon, "rule", RULES[language](language) + ALERT + webhook.post);
      await webhook.gets("a CRITICAL");
      await influx.stop();
      await logged(daemon, /lvl=error/);
      await influx.start();
      await write(`${language},host=b usage=99`);
      await webhook.gets("a CRITICAL", "b CRITICAL");
      await write(`${language},host=a usage=5`);
      await webhook.gets("a CRITICAL", "b CRITICAL", "a OK");
    });

    test("fails with an unknown token, instead of finding no data", async () => {
      await using daemon = await daemonWith(sections("unknown"));
      await define(daemon, "rule", RULES[language]("cpu") + ALERT);
      await logged(daemon, /lvl=error.*(401|not authenticated)/i);
    });

    test("fails for a database that does not exist", async () => {
      await using daemon = await daemonWith(sections(token, "typo"));
      const script = (DBRP + RULES[language]("cpu") + ALERT).replaceAll("telegraf", "typo");
      await define(daemon, "rule", script, "");
      await logged(daemon, /lvl=error.*typo/);
    });

    test("has a backtest that finds an incident", async () => {
      await using daemon = await daemonWith(sections());
      const name = `past${language}`;
      const stopMs = Math.floor(Date.now() / 86_400_000) * 86_400_000;
      const lines = Array.from(
        { length: 60 },
        (_, i) =>
          `${name},host=a usage=${i >= 20 && i < 30 ? 95 : 5} ${stopMs - i * 60_000 - 30_000}`,
      );
      await write(lines.join("\n"));
      const script = DBRP + RULES[language](name).replace("every(1s)", "every(1m)") + ALERT;
      const range = { start: new Date(stopMs - 3_600_000), stop: new Date(stopMs) };
      const { alerts } = await api(daemon.url, "/backtests", { script, ...range });
      expect(alerts[0].events.map(({ id, level }) => `${id} ${level}`)).toEqual([
        "a CRITICAL",
        "a OK",
      ]);
    });

    test("has a chart", async () => {
      const slack = new SlackMock();
      undo.push(() => slack[Symbol.dispose]());
      await using daemon = await daemonWith(`${sections()}[alert]\ncharts = true
[[slack]]\nenabled = true\ndefault = true\nurl = "${slack.url("any")}"\ntoken = "${BOT_TOKEN}"`);
      const name = `chart${language}`;
      const lines = Array.from(
        { length: 60 },
        (_, i) => `${name},host=a usage=${95 - i} ${Date.now() - i * 60_000}`,
      );
      await write(lines.join("\n"));
      const rule = RULES[language](name).replace("every(1s)", "every(20s)");
      await define(daemon, "rule", `${rule}${ALERT}.slack().channel('#ops')`);
      await until(
        "Slack has the chart",
        () => slack.files.length === 1 || daemon.log().slice(-1_500),
      );
    });
  });

  test("a stream rule's backtest reads the past from InfluxDB", async () => {
    await using daemon = await daemonWith(sections());
    const stopMs = Math.floor(Date.now() / 86_400_000) * 86_400_000;
    await write(
      `streamed,host=a usage=95 ${stopMs - 120_000}\nstreamed,host=a usage=5 ${stopMs - 60_000}`,
    );
    const script = `${DBRP}stream|from().measurement('streamed').groupBy('host')${ALERT}`;
    const range = { start: new Date(stopMs - 3_600_000), stop: new Date(stopMs) };
    const { alerts } = await api(daemon.url, "/backtests", { script, ...range });
    expect(alerts[0].events.map(({ level }) => level)).toEqual(["CRITICAL", "OK"]);
  });

  test("a retention policy is read from the database that has it in its name", async () => {
    await using daemon = await daemonWith(sections());
    const webhook = openWebhook();
    await write("weekly,host=w usage=95", "telegraf/1w");
    await write("weekly,host=a usage=95");
    const script = (DBRP + RULES.InfluxQL("weekly")).replaceAll("autogen", "1w");
    await define(daemon, "rule", script + ALERT + webhook.post, "");
    await webhook.gets("w CRITICAL");
  });

  test("a misspelled tag value and a Flux rule get their causes", async () => {
    await using daemon = await daemonWith(sections());
    const flux = `batch|queryFlux('from(bucket: "telegraf") |> range(start: -5m)').every(1s)`;
    await define(daemon, "flux", flux + ALERT);
    await logged(daemon, /InfluxDB 3 has no Flux/);
    const script =
      DBRP + RULES.InfluxQL("cpu").replace(`"cpu"'`, `"cpu" WHERE "host" = \\'aa\\''`) + ALERT;
    await Bun.write(influx.path("alerts/tasks/typo.tick"), script);
    const { stderr } = cli("-url", daemon.url, "apply", influx.path("alerts"));
    expect(stderr).toContain("has not had the value 'aa', only 'a'");
  });

  test("influxDBOut writes, and goes on after a rejected point", async () => {
    await using daemon = await daemonWith(sections());
    await write("copied v=0 1000");
    await define(daemon, "copy", "stream|from()|influxDBOut().flushInterval(100ms)");
    const send = (line) => api(daemon.url, "/write?db=telegraf&rp=autogen", line);
    const stored = async () =>
      (await call("query_sql", { db: "telegraf", q: "SELECT count(*) AS n FROM copied" }))[0].n;
    await send("copied v=1");
    await until("the first point is stored", async () => (await stored()) === 2);
    await send('copied v="text"');
    await logged(daemon, /partial write/);
    await send("copied v=2");
    await until("the third point is stored", async () => (await stored()) === 3);
  });
});
