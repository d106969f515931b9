/** The suite of sources, against PostgreSQL and MariaDB behind a proxy that injects the faults. */

import { afterAll, beforeAll, describe } from "bun:test";
import { connect, createServer, type Socket } from "node:net";
import { missingProgram } from "#scripts/lab/real-server.ts";
import { SQL_PROGRAMS, type SqlKind, startSqlServer } from "#scripts/lab/sql-servers.ts";
import { type Database, EPOCH_MS, type Fault, ROW_MS } from "./databases.ts";
import { sourceSuite } from "./suite.ts";

const ROWS = 1_000;
const QUERY =
  "querySQL('SELECT host, v FROM t WHERE at >= $start AND at < $stop OR at IS NULL').tags('host')";

for (const kind of ["postgres", "mysql"])
  describe.skipIf(missingProgram(SQL_PROGRAMS[kind]) !== undefined)(kind, () => suiteOf(kind));

function suiteOf(kind: SqlKind): void {
  const stack = new AsyncDisposableStack();
  const sockets = new Set<Socket>();
  let fault: Fault | undefined;
  let database: Database;

  function relay(client: Socket, port: number): void {
    const server = connect(port, "127.0.0.1");
    for (const socket of [client, server]) {
      sockets.add(socket.setNoDelay().on("error", () => {}));
      socket.on("close", () => [client, server].map((one) => sockets.delete(one.destroy())));
    }
    if (fault === "outage") client.destroy();
    client.on("data", (bytes) => server.write(bytes));
    server.on("data", (bytes: Buffer) => {
      const cutAt = fault === "partial" ? bytes.indexOf("always") : -1;
      if (cutAt >= 0) client.end(bytes.subarray(0, cutAt));
      else if (fault !== "hang") client.write(bytes);
    });
  }

  beforeAll(async () => {
    const server = stack.use(await startSqlServer(kind));
    const [type, zone] = kind === "postgres" ? ["timestamptz", "Z"] : ["datetime(3)", ""];
    const timeOf = (n: number): string =>
      new Date(EPOCH_MS + n * ROW_MS).toISOString().slice(0, -1);
    const rows = Array.from({ length: ROWS }, (_, n) => `('r${n}', 1, '${timeOf(n)}${zone}')`);
    await server.admin(`CREATE TABLE t (host text, v int, at ${type})`);
    await server.admin(`INSERT INTO t VALUES ${rows.join()}, ('always', 1, NULL)`);
    const proxy = createServer((client) => relay(client, server.port));
    await new Promise((listening) => proxy.listen(0, "127.0.0.1", listening));
    stack.defer(() => void proxy.close());
    database = {
      name: kind,
      id: "sql:db",
      config: `[[sql]]\nname = "db"\ntype = "${kind}"\nurl = "${kind}://127.0.0.1:${proxy.address().port}/app"
        username = "${kind === "postgres" ? "postgres" : "root"}"\ntimeout = "3s"`,
      query: QUERY,
      readsPeriods: true,
      isReal: true,
      setFault(next) {
        // A connection that has lost bytes is of no further use.
        if (next === "outage" || fault === "hang") for (const socket of sockets) socket.destroy();
        fault = next;
      },
    };
  });
  afterAll(() => {
    for (const socket of sockets) socket.destroy();
    return stack.disposeAsync();
  });

  sourceSuite(() => database);
}
