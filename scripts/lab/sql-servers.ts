/** Debian's PostgreSQL and MariaDB, and conda-forge's MySQL, on free loopback ports. */

import { chmodSync, copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { SQL } from "bun";
import { freePort } from "./lab.ts";
import { MYSQL_BIN } from "./programs.ts";
import { programPath } from "./real-server.ts";
import { until } from "./until.ts";

export type SqlKind = "postgres" | "mariadb" | "mysql";

export const SQL_PROGRAMS: Readonly<Record<SqlKind, string>> = {
  postgres: "initdb",
  mariadb: "mariadb-install-db",
  mysql: `${MYSQL_BIN}/mysqld`,
};

export interface SqlServer extends AsyncDisposable {
  readonly port: number;
  /** The `type` of its `[[sql]]` section. */
  readonly type: "postgres" | "mysql";
  /** The URL of the database `app`, without credentials. */
  readonly url: string;
  /** Runs statements in the database `app` as its administrator. */
  admin(statements: string): Promise<readonly Record<string, unknown>[]>;
  /** Runs a query in `psql` or `mysql`, and returns the cells of each row. */
  client(query: string): Promise<readonly (readonly string[])[]>;
  /** Kills the server. Returns a function that starts it again. */
  stop(): Promise<() => Promise<void>>;
}

/** The paths of a server's certificate and key. */
interface TlsFiles {
  readonly cert: string;
  readonly key: string;
}

interface SqlServerOptions {
  readonly tls?: TlsFiles;
  /** The time zone of the server's machine. */
  readonly zone?: string;
}

/** The servers refuse to run as root. */
const AS_NOBODY =
  process.getuid?.() === 0 ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];

export async function startSqlServer(
  kind: SqlKind,
  { tls, zone = "UTC" }: SqlServerOptions = {},
): Promise<SqlServer> {
  const type = kind === "postgres" ? kind : "mysql";
  const env = { ...process.env, TZ: zone };
  const directory = mkdtempSync(join(tmpdir(), `${kind}-`));
  const port = await freePort("127.0.0.1");
  for (const [name, path] of Object.entries(tls ?? {})) {
    copyFileSync(path, join(directory, name));
    chmodSync(join(directory, name), 0o600);
  }
  if (AS_NOBODY.length > 0) await Bun.$`chown -R 65534 ${directory}`;
  const { client, init, serve } = commandsOf(kind, directory, port, tls !== undefined);
  await Bun.$`${AS_NOBODY} ${init}`.cwd(directory).env(env).quiet();
  const run = async (statements: string, database: string): Promise<Record<string, unknown>[]> => {
    const username = kind === "postgres" ? "postgres" : "root";
    await using sql = new SQL({
      adapter: type,
      hostname: "127.0.0.1",
      port,
      username,
      database,
      max: 1,
    });
    return [...(await sql.unsafe(statements))];
  };
  let child: Bun.Subprocess | undefined;
  const start = async (): Promise<void> => {
    child = Bun.spawn([...AS_NOBODY, ...serve], {
      cwd: directory,
      env,
      stdout: "ignore",
      stderr: "ignore",
    });
    await until(`${kind} is up`, () => run("SELECT 1", type).then(() => true, String));
  };
  const stop = async (): Promise<void> => {
    // PostgreSQL ends its child processes only on a signal that it can handle.
    child?.kill(kind === "postgres" ? "SIGQUIT" : "SIGKILL");
    await child?.exited;
  };
  await start();
  await run("CREATE DATABASE app", type);
  return {
    port,
    type,
    url: `${type}://127.0.0.1:${port}/app`,
    admin: (statements) => run(statements, "app"),
    async client(query) {
      const lines = (await Bun.$`${client} ${query}`.text()).split("\n");
      return lines.slice(0, -1).map((line) => line.split("\t"));
    },
    stop: () => stop().then(() => start),
    async [Symbol.asyncDispose]() {
      await stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

function commandsOf(kind: SqlKind, directory: string, port: number, hasTls: boolean) {
  const program = programPath(SQL_PROGRAMS[kind]) ?? SQL_PROGRAMS[kind];
  const [data, cert, key] = ["data", "cert", "key"].map((name) => join(directory, name));
  if (kind === "postgres") {
    const tls = hasTls ? ["ssl=on", `ssl_cert_file=${cert}`, `ssl_key_file=${key}`] : [];
    const settings = [
      "listen_addresses=127.0.0.1",
      `port=${port}`,
      "unix_socket_directories=",
      "fsync=off",
      ...tls,
    ];
    return {
      client: [
        programPath("psql") ?? "psql",
        "-XAtF\t",
        `postgres://postgres@127.0.0.1:${port}/app`,
        "-c",
      ],
      init: [program, "-D", data, "-U", "postgres", "-A", "trust", "--no-sync"],
      serve: [
        join(dirname(program), "postgres"),
        "-D",
        `${data}`,
        ...settings.flatMap((one) => ["-c", one]),
      ],
    };
  }
  const common = ["--no-defaults", `--datadir=${data}`, "--skip-name-resolve"];
  const tls = hasTls ? [`--ssl-cert=${cert}`, `--ssl-key=${key}`] : [];
  const listen = ["--bind-address=127.0.0.1", `--port=${port}`, `--socket=${directory}/socket`];
  const login = ["--no-defaults", "-NB", "-h127.0.0.1", `-P${port}`, "-uroot", "app", "-e"];
  if (kind === "mysql") {
    const small = [...common, "--innodb-redo-log-capacity=8M", "--skip-log-bin"];
    // Without host names, only an account for the address can log in over TCP.
    const accounts = join(directory, "accounts.sql");
    writeFileSync(accounts, "CREATE USER root;\nGRANT ALL ON *.* TO root WITH GRANT OPTION;\n");
    return {
      client: [`${MYSQL_BIN}/mysql`, ...login],
      init: [program, ...small, "--initialize-insecure", `--init-file=${accounts}`],
      // MySQL otherwise offers TLS with a certificate of its own.
      serve: [program, ...small, "--mysqlx=OFF", ...listen, ...(hasTls ? tls : ["--tls-version="])],
    };
  }
  const small = [...common, "--innodb-log-file-size=8M"];
  return {
    client: [programPath("mariadb") ?? "mariadb", ...login],
    init: [program, ...small, "--auth-root-authentication-method=normal", "--skip-test-db"],
    serve: [programPath("mariadbd") ?? "mariadbd", ...small, ...listen, ...tls],
  };
}
