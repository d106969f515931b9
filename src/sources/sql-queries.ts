/** Runs the queries of `querySQL` nodes against the `[[sql]]` entries. The drivers load on first use. */

import type { SqlClient } from "#clients/sql/sql-client.ts";
import { tlsOf } from "#clients/tls-of.ts";
import { milliseconds } from "#config/cluster-settings.ts";
import type { DaemonConfig } from "#config/daemon-config.ts";
import type { SqlConfig } from "#config/sections/sql.ts";
import type { OpenSqlQuery, SqlSpec } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { suggest } from "#lib/did-you-mean.ts";
import { errorMessage } from "#lib/errors.ts";
import type { TeamGrants } from "#tick/environment.ts";

interface SqlQueriesDeps {
  /** Returns the current configuration. */
  config(): DaemonConfig;
  readonly clock: Clock;
}

export class SqlQueries implements TeamGrants {
  readonly #deps: SqlQueriesDeps;
  readonly #clients = new Map<
    string,
    { readonly entry: SqlConfig; readonly client: Promise<SqlClient> }
  >();

  constructor(deps: SqlQueriesDeps) {
    this.#deps = deps;
  }

  /** Throws `Error` if there is no such database, or if it is not granted to the team. */
  open(spec: SqlSpec): OpenSqlQuery {
    const { database, team, text } = spec;
    entryOf(this.#deps.config(), database, team);
    return {
      run: async ({ start, stop }, take, signal) => {
        const client = await this.#clientOf(entryOf(this.#deps.config(), database, team));
        await client.query({ text, start, stop }, spec, take, signal);
      },
    };
  }

  sqlError(database: string, team: string): string | undefined {
    try {
      entryOf(this.#deps.config(), database, team);
      return undefined;
    } catch (error) {
      return errorMessage(error);
    }
  }

  /** A changed entry gets a new pool. */
  #clientOf(entry: SqlConfig): Promise<SqlClient> {
    const known = this.#clients.get(entry.name);
    if (known !== undefined && Bun.deepEquals(known.entry, entry)) return known.client;
    void known?.client.then((client) => client.close()).catch(() => {});
    const client = openClient(entry, this.#deps.clock);
    this.#clients.set(entry.name, { entry, client });
    // A certificate file may be readable next time.
    client.catch(() => this.#clients.delete(entry.name));
    return client;
  }
}

/** Returns a check for each enabled entry, which runs a trivial query on a new connection. */
export function sqlChecks(
  { sql }: DaemonConfig,
  clock: Clock,
  signal: AbortSignal,
): readonly (readonly [name: string, check: () => Promise<void>])[] {
  const check = async (entry: SqlConfig): Promise<void> => {
    const client = await openClient(entry, clock);
    const request = { text: "SELECT 1 AS one", start: clock.now(), stop: clock.now() };
    try {
      await client.query(
        request,
        { measurement: "", tags: [], time: "" },
        () => Promise.resolve(),
        signal,
      );
    } finally {
      void client.close().catch(() => {});
    }
  };
  return sql.filter(({ enabled }) => enabled).map((entry) => [entry.name, () => check(entry)]);
}

/** A team sees only the databases that are granted to it. "" selects the only one. */
function entryOf({ sql }: DaemonConfig, name: string, team: string | undefined): SqlConfig {
  const usable = sql.filter(
    ({ enabled, teams }) => enabled && (team === undefined || teams.includes(team)),
  );
  const [found, other] = usable.filter((entry) => name === "" || entry.name === name);
  if (found !== undefined && other === undefined) return found;
  const names = usable.map((entry) => entry.name);
  if (found !== undefined)
    throw new Error(`name the database with .database(): ${names.join(", ")}`);
  const which = name === "" ? "" : ` ${JSON.stringify(name)}`;
  const state =
    team === undefined ? "configured and enabled" : `granted to the team ${team} by its key teams`;
  throw new Error(
    `no [[sql]]${which} is ${state}${names.length > 0 ? `; ${suggest(name, names)}` : ""}`,
  );
}

async function openClient(entry: SqlConfig, clock: Clock): Promise<SqlClient> {
  const { SqlClient } = await import("#clients/sql/sql-client.ts");
  const { connections, password, token, username } = entry;
  const url = new URL(entry.url);
  const access = {
    url,
    username,
    password,
    token,
    connections,
    tls: entry.tls || url.protocol === "https:" ? await tlsOf(entry) : undefined,
    timeoutMs: milliseconds(entry.timeout),
    rowsMax: entry["rows-max"],
    bytesMax: entry["bytes-max"],
  };
  return new SqlClient(entry.type, access, clock);
}
