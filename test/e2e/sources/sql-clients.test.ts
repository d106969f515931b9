/** Compares the results of rules with those of `psql` and `mysql`, on servers east and west of UTC. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadConfig } from "#config/load.ts";
import { VirtualClock } from "#lib/clock.ts";
import { HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";
import { makeSeries } from "#model/series.ts";
import { cli } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { SQL_PROGRAMS, type SqlServer, startSqlServer } from "#scripts/lab/sql-servers.ts";
import { SqlQueries } from "#sources/sql-queries.ts";

/** The instants at which the clocks go forward and back. */
const ZONES = {
  "Europe/Berlin": ["2025-03-30T01:00Z", "2025-10-26T01:00Z"],
  "America/New_York": ["2025-03-09T07:00Z", "2025-11-02T06:00Z"],
};
const MYSQL = {
  types: "plain datetime(3), zoned timestamp(3) NULL",
  epoch: (column) => `unix_timestamp(${column})`,
  insert: (rows) =>
    `SET time_zone = '+00:00'; INSERT INTO events (id, zoned) VALUES ${rows.map(([id, ms]) => `(${id}, from_unixtime(${ms / 1000}))`)};
    UPDATE events SET plain = convert_tz(zoned, '+00:00', 'SYSTEM')`,
};
const DIALECTS = {
  postgres: {
    types: "plain timestamp, zoned timestamptz",
    epoch: (column) => `extract(epoch FROM ${column}::timestamptz)`,
    insert: (rows) =>
      `INSERT INTO events (id, zoned) VALUES ${rows.map(([id, ms]) => `(${id}, to_timestamp(${ms / 1000}))`)};
      UPDATE events SET plain = zoned`,
  },
  mariadb: MYSQL,
  mysql: MYSQL,
};
/** Rules queried the database before the upgrade. */
const STORED = { get: (id) => ({ id, tasks: ["rule"] }) };
const clock = new VirtualClock({ ms: Date.parse("2025-01-15T00:00Z"), ns: 0 });
const at = (ms) => ({ ms, ns: 0 });

for (const [kind, dialect] of Object.entries(DIALECTS))
  for (const [zone, changes] of Object.entries(ZONES)) {
    const missing = missingProgram(SQL_PROGRAMS[kind]);
    describe.skipIf(missing !== undefined)(`${kind} in ${zone} ${missing ?? ""}`, () => {
      let server: SqlServer;
      let own: SqlQueries;
      const open = (
        exceptions,
        keys = "",
        username = kind === "postgres" ? "postgres" : "root",
      ) => {
        const text = `data_dir = "/d"\n[[sql]]\ntype = "${server.type}"\nurl = "${server.url}"\nusername = "${username}"\n${keys}`;
        const { config } = loadConfig({ file: { path: "k.conf", text } });
        return new SqlQueries({ config: () => config, clock, exceptions });
      };
      async function points(text, { on = own, start = 0, stop = Date.now(), ...more } = {}) {
        const found = [];
        const take = async (series) => {
          const cursor = series.points(makeSeries("", "", series.name, series.tags));
          for (let point = cursor.next(); point; point = cursor.next())
            found.push({ ms: point.timeMs, ...point.fields() });
        };
        const query = on.open({ text, database: "", measurement: "", tags: [], time: "", ...more });
        await query.run({ start: at(start), stop: at(stop) }, take, new AbortController().signal);
        return found;
      }
      const cells = async (text, options = {}) =>
        (await points(text, options)).map(({ ms: _, ...fields }) =>
          Object.values(fields).map(String),
        );
      const fill = async (times) => {
        await server.admin("DELETE FROM events");
        await server.admin(dialect.insert([...times.entries()]));
      };

      beforeAll(async () => {
        server = await startSqlServer(kind, { zone });
        await server.admin(`CREATE TABLE events (id int, ${dialect.types})`);
        own = open(undefined);
      }, 120_000);
      afterAll(() => server?.[Symbol.asyncDispose]());

      const DEAD = "SELECT id FROM events WHERE plain < now() - interval '5' minute ORDER BY id";

      test.each([
        DEAD,
        "SELECT id FROM events WHERE zoned < now() - interval '5' minute ORDER BY id",
        "SELECT extract(hour FROM zoned) AS h, extract(hour FROM plain) AS p FROM events ORDER BY id",
        "SELECT id FROM events ORDER BY id DESC",
        "SELECT id, 'turned into; -- text' AS t FROM events ORDER BY id DESC",
        "SELECT id FROM events ORDER BY id DESC LIMIT 99999999",
        "/* first */ WITH e AS (SELECT id FROM events) SELECT id FROM e ORDER BY 1 DESC; -- it's last",
        "(SELECT id FROM events) UNION ALL (SELECT 7) ORDER BY id DESC -- no semicolon",
        kind === "postgres" ? "SHOW max_connections" : "SHOW VARIABLES LIKE 'max_connections';",
      ])("gives the client's result for %s", async (query) => {
        const now = Math.floor(Date.now() / 1000) * 1000;
        await fill([now, now - 20 * MINUTE_MS, Date.parse("2025-07-01T12:00Z")]);
        const expected = await server.client(query);
        expect(expected).not.toEqual([]);
        expect(await cells(query)).toEqual(expected);
      });

      test("stays in UTC for stored rules, and names the difference until a zone is chosen", async () => {
        await fill([Date.parse("2025-07-01T12:00Z")]);
        const hour = (on) => cells("SELECT extract(hour FROM zoned) AS h FROM events", { on });
        const notes = (on) => on.zoneDifferences([""]);
        expect(await hour(open(STORED))).toEqual([["12"]]);
        expect(await hour(open(undefined, 'time-zone = "UTC"'))).toEqual([["12"]]);
        expect(await hour(open(STORED, 'time-zone = "-03:00"'))).toEqual([["9"]]);
        expect(await hour(open(STORED, 'time-zone = "database"'))).toEqual(await hour(own));
        expect(await notes(open(STORED))).toMatchObject([
          { problem: expect.stringMatching(/has the time zone \w+/) },
        ]);
        expect([
          ...(await notes(own)),
          ...(await notes(open(STORED, 'time-zone = "UTC"'))),
        ]).toEqual([]);
        const named = hour(open(STORED, 'time-zone = "Asia/Tokyo"'));
        if (kind === "postgres") expect(await named).toEqual([["21"]]);
        else await expect(named).rejects.toThrow("mysql_tzinfo_to_sql");
      });

      test("the time column has the right instant in every form, in summer and in winter", async () => {
        const times = ["2025-01-10T23:30:00.250Z", "2025-07-01T00:30:00Z"].map(Date.parse);
        await fill(times);
        for (const column of ["plain", "zoned", "concat(plain)", dialect.epoch("zoned")]) {
          const found = await points(`SELECT ${column} AS t, id FROM events`, { time: "t" });
          expect([column, found.map(({ ms }) => ms)]).toEqual([column, times]);
        }
        expect(await cells("SELECT plain FROM events WHERE id = 1")).toEqual([
          ["2025-07-01T00:30:00.000Z"],
        ]);
      });

      test.each(
        changes.flatMap((change, i) =>
          ["plain", "zoned"].map((column) => [change, column, i === 1]),
        ),
      )("periods around %s lose no row of the column %s", async (change, column, isBack) => {
        const first = Date.parse(change) - 2 * HOUR_MS;
        const times = Array.from({ length: 24 }, (_, i) => first + (i * 10 + 1) * MINUTE_MS);
        await fill(times);
        const read = [];
        for (let start = first; start < first + 4 * HOUR_MS; start += 25 * MINUTE_MS) {
          const stop = start + 25 * MINUTE_MS;
          const written = times.filter((ms) => ms < stop).length;
          const query = `SELECT id, ${column} FROM events WHERE ${column} >= $start AND ${column} < $stop AND id < ${written}`;
          const found = await points(query, { start, stop, time: column });
          read.push(...found.map(({ id, ms }) => [id, ms]));
        }
        if (column === "zoned" || !isBack) return expect(read).toEqual([...times.entries()]);
        // The rows of the repeated hour are ambiguous.
        expect(new Set(read.map(([id]) => id))).toEqual(new Set(times.keys()));
        const isOff = ([id, ms]) =>
          ms !== times[id] &&
          (Math.abs(ms - times[id]) !== HOUR_MS || Math.abs(ms - Date.parse(change)) > HOUR_MS);
        expect(read.filter(isOff)).toEqual([]);
        // Those of its first occurrence are read in time, so that the application does not look dead.
        const early = times.findIndex((ms) => ms > Date.parse(change) - HOUR_MS / 2);
        const [start, stop] = [times[early] - MINUTE_MS, times[early] + MINUTE_MS];
        const query = `SELECT id FROM events WHERE plain >= $start AND plain < $stop AND id <= ${early}`;
        expect(await points(query, { start, stop })).toMatchObject([{ id: early }]);
      });

      test.each(
        changes.flatMap((change, i) =>
          ["plain", "zoned"].map((column) => [change, column, i === 1]),
        ),
      )("a period that spans %s has all rows of the column %s", async (change, column, isBack) => {
        const changeMs = Date.parse(change);
        const times = [-3, -1, 1, 3].map((minutes) => changeMs + minutes * MINUTE_MS);
        await fill(times);
        const where = `FROM events WHERE ${column} >= $start AND ${column} < $stop`;
        const doubtOf = async (start, stop) => {
          const text = `SELECT count(*) AS n ${where}`;
          const query = own.open({ text, database: "", measurement: "", tags: [], time: "" });
          const range = { start: at(start), stop: at(stop) };
          return (await query.run(range, async () => {}, new AbortController().signal))
            .doubtfulUntilMs;
        };
        // The last period has two equal halves.
        for (const minutes of [0, 2, 4]) {
          const [start, stop] = [changeMs - 4 * MINUTE_MS, changeMs + minutes * MINUTE_MS];
          const found = await points(`SELECT ${column} ${where}`, { start, stop, time: column });
          expect(found.map(({ ms }) => ms)).toEqual(times.filter((ms) => ms < stop));
          const isSplit = isBack && column === "plain" && minutes > 0;
          expect(await doubtOf(start, stop)).toBe(isSplit ? changeMs + HOUR_MS : undefined);
        }
      });

      test("a day that ends in the repeated hour is read once, and is not doubtful", async () => {
        const stop = Date.parse(changes[1]) + 30 * MINUTE_MS;
        const start = stop - 24 * HOUR_MS;
        await fill([start + 2 * HOUR_MS]);
        const text = "SELECT count(*) AS n FROM events WHERE plain >= $start AND plain < $stop";
        const query = own.open({ text, database: "", measurement: "", tags: [], time: "" });
        const range = { start: at(start), stop: at(stop) };
        const status = await query.run(range, async () => {}, new AbortController().signal);
        expect(status.doubtfulUntilMs).toBeUndefined();
        expect(await points(text, { start, stop })).toMatchObject([{ n: 1 }]);
      });

      test("columns with one name fail a script that uses the name, if their values differ", async () => {
        const query = "SELECT 1 AS n, 2 AS n, 3 AS k, 3 AS k";
        await expect(points(query, { usedNames: new Set(["n"]) })).rejects.toThrow(
          'several columns named "n"',
        );
        expect(await points(query, { usedNames: new Set(["k"]) })).toMatchObject([{ k: 3 }]);
      });

      test("rows-max applies with and without a limit in the statement", async () => {
        await fill([1000, 2000, 3000]);
        const on = open(undefined, "rows-max = 2");
        for (const limit of ["", "LIMIT 3", "LIMIT 1000 OFFSET 0"])
          await expect(points(`SELECT id FROM events ${limit}`, { on })).rejects.toThrow("2 rows");
        expect(await points("SELECT id FROM events LIMIT 2", { on })).toHaveLength(2);
      });

      test.each([
        "DROP TABLE events",
        "SELECT 1 AS a; DROP TABLE events",
        "SHOW TABLES; DROP TABLE events",
        "/*! SET GLOBAL max_connections = 20 + */ (SELECT 1)",
        "SELECT 1 INTO @kept",
        "SELECT 1 /*! INTO @kept */",
        "SELECT 1 AS a INTO copied",
      ])("rejects %s", async (statement) => {
        // PostgreSQL has no comments that run.
        if (statement.includes("/*!") && kind === "postgres")
          expect(await points(statement)).toHaveLength(1);
        else await expect(points(statement)).rejects.toThrow();
        expect(await server.client("SELECT count(*) FROM events")).toHaveLength(1);
      });

      if (kind === "postgres") {
        test("apply and doctor name the database's zone, and do not fail", async () => {
          const directory = mkdtempSync(join(tmpdir(), "sql-zone-"));
          const alerts = join(directory, "alerts");
          mkdirSync(join(alerts, "tasks"), { recursive: true });
          const script = `dbrp "sql"."main"\nbatch|querySQL('SELECT 1 AS n').cron('CRON_TZ=${zone} 0 9 * * *')|log()`;
          writeFileSync(join(alerts, "tasks", "daily.tick"), script);
          const sections = `[[sql]]\nurl = "${server.url}"\nusername = "postgres"\n`;
          const inside = ["env", "KAPACITOR_TASK_SQL_TIME_ZONE=UTC"];
          const daemon = await startLone({ directory, sections, inside });
          try {
            for (const command of [["apply", "-strict", alerts], ["doctor"]]) {
              const { code, stderr, stdout } = cli("kapacitor", "-url", daemon.url, ...command);
              expect(stdout + stderr).toContain(`has the time zone ${zone}`);
              expect(code, stdout + stderr).toBe(0);
            }
          } finally {
            await daemon.close();
            rmSync(directory, { recursive: true, force: true });
          }
        });

        test("sessions have an application name", async () => {
          expect(await cells("SHOW application_name")).toEqual([["kapacitor"]]);
        });
        return;
      }

      test("SHOW REPLICA STATUS has the client's row", async () => {
        expect(await points("SHOW REPLICA STATUS")).toEqual([]);
        const source = kind === "mysql" ? "REPLICATION SOURCE TO SOURCE" : "MASTER TO MASTER";
        await server.admin(`CHANGE ${source}_HOST = '127.0.0.1'`);
        const [row] = await server.client("SHOW REPLICA STATUS");
        const [found] = await cells("SHOW REPLICA STATUS");
        expect(found.slice(0, 12)).toEqual(row.slice(0, 12));
      });

      if (kind !== "mysql") return;

      test("the manual's account logs in without TLS only with the key, also after a restart", async () => {
        const password = "a password of more than twenty characters";
        await server.admin(
          `CREATE USER kapacitor IDENTIFIED BY '${password}'; GRANT SELECT ON app.events TO kapacitor`,
        );
        const login = (keys) =>
          cells("SELECT 1 AS n", {
            on: open(undefined, `password = "${password}"\n${keys}`, "kapacitor"),
          });
        for (let start = 0; start < 2; start++) {
          await expect(login("")).rejects.toThrow("allow-public-key-retrieval = true");
          expect(await login("allow-public-key-retrieval = true")).toEqual([["1"]]);
          await (await server.stop())();
        }
      }, 120_000);
    });
  }
