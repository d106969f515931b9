/** A backtest from the point cache, beside one from a real InfluxDB that got the same writes. */

import { afterAll, expect, test } from "bun:test";
import { SeededRandom } from "#lib/random.ts";
import { influxdMissing } from "#scripts/lab/influxd.ts";
import { cleanUp, openDirectory, openInfluxd, openMember } from "./influx-lab.ts";

afterAll(cleanUp);

const HOSTS = ["a", "b\\ c", "d\\,e\\=f", "größe", "007"];
const FLOATS = ["0", "-0.5", "0.1", "1e21", "-3.25e-7", "99.99999999999999"];
/** InfluxDB answers in JSON, whose larger integers lose precision. */
const INTEGERS = ["0i", "-1i", "42i", "9007199254740991i", "-9007199254740991i"];
const STRINGS = ['""', '"up"', '"a \\"b\\", c=d"', '"naïve ☃"', '"back\\\\slash"'];
const CONDITIONS = {
  float: '"float" > 0.0',
  integer: '"integer" % 2 != 0',
  string: `"string" != 'up'`,
  boolean: '"boolean"',
};

/** Each point lacks some fields, and has a time with nanoseconds. */
function generatedLines(fromMs) {
  const random = new SeededRandom(231);
  const pick = (values) => values[random.u32() % values.length];
  return Array.from({ length: 600 }, (_, i) => {
    const fields = Object.entries({
      float: pick(FLOATS),
      integer: pick(INTEGERS),
      string: pick(STRINGS),
      boolean: pick(["true", "F"]),
    }).filter((_, index) => index !== random.u32() % 8);
    const ns = BigInt(fromMs + i * 500) * 1_000_000n + BigInt(random.u32() % 1_000_000);
    return `m,host=${pick(HOSTS)} ${[["n", i], ...fields].map((one) => one.join("="))} ${ns}`;
  }).join("\n");
}

const SOURCE = "stream|from().measurement('m').groupBy('host')";
const SCRIPTS = [
  ...Object.entries(CONDITIONS).map(
    ([field, condition]) =>
      `${SOURCE}|alert().crit(lambda: ${condition}).message('{{ index .Fields "${field}" }}')`,
  ),
  `${SOURCE}|window().period(20s).every(10s)|sum('n')|alert().crit(lambda: "sum" > 2000.0)`,
];

test.skipIf(influxdMissing() !== undefined)(
  "a backtest gives the same alerts from the cache as from InfluxDB, for each type of field",
  async () => {
    const [influx, directory] = [await openInfluxd(), openDirectory()];
    await influx.query("CREATE DATABASE db");
    const members = [
      await openMember(directory, "127.0.0.1", undefined),
      await openMember(directory, "127.0.0.2", influx.url, {
        influx: "disable-subscriptions = true",
      }),
    ];
    const fromMs = Date.now() - 310_000;
    const lines = generatedLines(fromMs);
    await influx.write("db", lines);
    await fetch(`${members[0].url}/write?db=db&rp=autogen`, { method: "POST", body: lines });

    for (const script of SCRIPTS) {
      const body = JSON.stringify({
        script,
        dbrps: [{ db: "db", rp: "autogen" }],
        start: new Date(fromMs).toISOString(),
        stop: new Date(fromMs + 300_000).toISOString(),
      });
      const [cached, stored] = await Promise.all(
        members.map(async ({ url }) => {
          const response = await fetch(`${url}/kapacitor/v1/backtests`, { method: "POST", body });
          return (await response.json()).alerts[0];
        }),
      );
      expect([cached.data.cache !== undefined, stored.data.cache]).toEqual([true, undefined]);
      expect(stored.events.length).toBeGreaterThan(10);
      expect(cached.events).toEqual(stored.events);
      expect(cached.data.points).toBe(stored.data.points);
    }
  },
);
