/** Every column type of PostgreSQL and MariaDB, as a tag and as a field. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { loadConfig } from "#config/load.ts";
import { VirtualClock } from "#lib/clock.ts";
import { makeSeries } from "#model/series.ts";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { SQL_PROGRAMS, startSqlServer } from "#scripts/lab/sql-servers.ts";
import { SqlQueries } from "#sources/sql-queries.ts";

const UUID = "018f3a2b-7c1d-7e4f-8a9b-0c1d2e3f4a80";
const TIME = "2027-01-02T03:04:05.000Z";

/** Types whose value is the string that was stored. */
const verbatim = (types, text) => types.split(", ").map((type) => [type, `'${text}'`, text]);
const numeric = (types, value) => types.split(", ").map((type) => [type, `${value}`, value]);

/** A type, a literal, the field, and the tag if it is not the field as a string. */
const COLUMNS = {
  mariadb: [
    ...numeric("tinyint, smallint, mediumint, int, bigint", -5),
    ...numeric("float, float(7,2), double", 0.1),
    ...numeric("float", 123456.7),
    ...numeric("int unsigned", 4294967295),
    ...numeric("year", 2027),
    ...numeric("bit(8), bit(16), bit(64)", 65),
    ["boolean", "true", 1],
    ["bit(1)", "1", true],
    ["bit(64)", "~0", 2 ** 64, "18446744073709551615"],
    ["bigint", "9007199254740993", 2 ** 53, "9007199254740993"],
    ["decimal(10,2)", "1.5", 1.5, "1.50"],
    ["date", "'2027-01-02'", "2027-01-02T00:00:00.000Z"],
    ["datetime", "'2027-01-02 03:04:05'", TIME],
    ["timestamp", "'2027-01-02 03:04:05'", TIME],
    ...verbatim("time", "-100:02:03"),
    ...verbatim("char(3), varchar(3) charset latin1, tinytext, text, mediumtext, longtext", "é"),
    ...verbatim("varbinary(9), tinyblob, blob, mediumblob, longblob", "é 1"),
    ["binary(2)", "x'80ff'", "0x80ff"],
    ["binary(3)", "'ab'", "0x616200"],
    ["blob", "x'00'", "0x00"],
    ...verbatim("enum('a','b'), set('a','b')", "b"),
    ...verbatim("json", '{"a":1}'),
    ...verbatim("uuid", UUID),
    ...verbatim("inet4", "10.0.0.1"),
    ...verbatim("inet6", "::1"),
    ["geometry", "point(0, 0)", `0x000000000101${"0".repeat(38)}`],
  ],
  postgres: [
    ...numeric("smallint, integer, bigint, serial, oid", 5),
    ...numeric("real, double precision", 0.1),
    ["bigint", "9007199254740993", 2 ** 53, "9007199254740993"],
    ["numeric", "1.50", 1.5, "1.50"],
    ["numeric", "'NaN'", undefined, "NaN"],
    ["float8", "'-Infinity'", -Infinity],
    ["money", "1234.5", "$1,234.50"],
    ["boolean", "true", true],
    ["bit(1)", "B'1'", 1],
    ["bit(8)", "B'01000001'", 65],
    ...verbatim("varbit", "0101"),
    ...verbatim("char(1), varchar, text, name, bytea", "é"),
    ["bytea", "'\\x80ff'", "0x80ff"],
    ["date", "'2027-01-02'", "2027-01-02T00:00:00.000Z"],
    ["timestamp", "'2027-01-02 03:04:05'", TIME],
    ["timestamptz", "'2027-01-02 05:04:05+02'", TIME],
    ...verbatim("time, interval", "03:04:05"),
    ...verbatim("timetz", "03:04:05+02"),
    ...verbatim("uuid", UUID),
    ...verbatim("inet, cidr", "10.0.0.0/8"),
    ...verbatim("macaddr", "08:00:2b:01:02:03"),
    ...verbatim("macaddr8", "08:00:2b:01:02:03:04:05"),
    ...verbatim("json, jsonb", '{"a":1}'),
    ...verbatim("xml", "<a/>"),
    ["int[]", "'{1,NULL}'", "[1,null]"],
    ["real[]", "'{0.1}'", "[0.1]"],
    ["text[]", "'{a}'", '["a"]'],
    ...verbatim("int4range, numrange", "[1,5)"),
    ...verbatim("int4multirange", "{[1,5)}"),
    ...verbatim("point", "(1,2)"),
    ...verbatim("line", "{1,2,3}"),
    ...verbatim("lseg, path", "[(1,2),(3,4)]"),
    ...verbatim("box", "(3,4),(1,2)"),
    ...verbatim("polygon", "((1,2),(3,4),(0,9))"),
    ...verbatim("circle", "<(1,2),3>"),
    ["tsvector", "'a'", "'a'"],
    ["tsquery", "'a'", "'a'"],
    ...verbatim("pg_lsn", "0/16B3748"),
    ...verbatim("regclass", "pg_class"),
  ],
};

for (const [kind, columns] of Object.entries(COLUMNS)) {
  const missing = missingProgram(SQL_PROGRAMS[kind]);
  describe.skipIf(missing !== undefined)(`${kind} ${missing ?? ""}`, () => {
    let [server, queries] = [];
    beforeAll(async () => {
      server = await startSqlServer(kind, { zone: "UTC" });
      const username = kind === "postgres" ? "postgres" : "root";
      const text = `data_dir = "/d"\n[[sql]]\ntype = "${server.type}"\nurl = "${server.url}"\nusername = "${username}"`;
      const { config } = loadConfig({ file: { path: "k.conf", text } });
      queries = new SqlQueries({ config: () => config, clock: new VirtualClock() });
      await server.admin(`CREATE TABLE t (${columns.map(([type], i) => `c${i} ${type}`)})`);
      await server.admin(`INSERT INTO t VALUES (${columns.map(([, literal]) => literal)})`);
    }, 120_000);
    afterAll(() => server?.[Symbol.asyncDispose]());

    async function read(expression) {
      const found = [];
      const take = async ({ points, tags }) =>
        found.push(
          points(makeSeries("", "", "m", tags))
            .next()
            .field("field"),
          tags.tag,
        );
      const text = `SELECT ${expression} AS tag, ${expression} AS field FROM t`;
      const query = queries.open({ text, database: "", measurement: "m", tags: ["tag"], time: "" });
      const now = { ms: Date.now(), ns: 0 };
      await query.run({ start: now, stop: now }, take, new AbortController().signal);
      return found;
    }

    test.each(columns.map(([type, literal, field, tag], i) => [type, literal, field, tag, i]))(
      "%s %s is %p",
      async (type, _literal, field, tag, i) => {
        const expected = [field, tag ?? String(field)];
        expect(await read(`c${i}`)).toEqual(expected);
        expect(await read(`(SELECT c${i} FROM t WHERE false)`)).toEqual([undefined, undefined]);
        if (kind === "mariadb" && /^(bit|float)/.test(type))
          expect(await read(`max(c${i})`)).toEqual(expected);
      },
    );
  });
}
