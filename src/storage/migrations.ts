/**
 * Numbered schema migrations of the database.
 *
 * A new table needs no migration, because missing tables are created. Migrations are for changes to
 * existing tables or values. Released migrations must never change. A database with a higher
 * version than ours is rejected.
 */

import type { Database } from "bun:sqlite";

export interface Migration {
  /** Consecutive, starting at 1. */
  readonly version: number;
  readonly name: string;
  /** Runs in the transaction that records the migration. */
  up(database: Database): void;
}

/** The table that records applied migrations. */
export const MIGRATIONS_TABLE = "schema_migrations";

export const MIGRATIONS: readonly Migration[] = [
  { version: 1, name: "one table of key and value per kind", up: () => {} },
  { version: 2, name: "states and completions in the order of their keys", up: orderByKey },
];

function orderByKey(database: Database): void {
  for (const table of ["topic_events", "alert_completions"]) {
    const find = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ?";
    if (database.query(find).get(table) !== null) rewrite(database, table, " WITHOUT ROWID");
  }
}

/**
 * Converts WITHOUT ROWID tables, which migration 2 and some releases created, back to ordinary
 * tables. In them, each row above a kilobyte takes its own page, which made alerts five times as
 * expensive. All releases read both layouts, so this is not a numbered migration. Throws and
 * changes nothing if the disk is full.
 */
export function rewriteIndexTables(database: Database): void {
  const find =
    "SELECT name FROM sqlite_schema WHERE type = 'table' AND sql LIKE '%) WITHOUT ROWID'";
  const tables = database.query<{ name: string }, []>(find).all();
  if (tables.length === 0) return;
  database.transaction(() => {
    for (const { name } of tables) rewrite(database, name, "");
  })();
}

function rewrite(database: Database, table: string, layout: "" | " WITHOUT ROWID"): void {
  database.run(`ALTER TABLE "${table}" RENAME TO "${table}_old"`);
  database.run(tableOf(table, layout));
  database.run(`INSERT INTO "${table}" SELECT key, value FROM "${table}_old" ORDER BY key`);
  database.run(`DROP TABLE "${table}_old"`);
}

/** Returns the CREATE TABLE statement for a key-value table. */
export function tableOf(name: string, layout = ""): string {
  return `CREATE TABLE IF NOT EXISTS "${name}" (key TEXT PRIMARY KEY NOT NULL, value TEXT NOT NULL)${layout}`;
}

/** The schema version that this release writes. */
export const SCHEMA_VERSION = MIGRATIONS.length;

/** Applies and records the migrations after version `from`. The caller must hold a transaction. */
export function migrate(database: Database, from: number, nowText: string): void {
  database.run(
    `CREATE TABLE IF NOT EXISTS ${MIGRATIONS_TABLE}
       (version INTEGER PRIMARY KEY, name TEXT NOT NULL, applied TEXT NOT NULL)`,
  );
  for (const step of MIGRATIONS) {
    if (step.version <= from) continue;
    step.up(database);
    database.run(`INSERT INTO ${MIGRATIONS_TABLE} (version, name, applied) VALUES (?, ?, ?)`, [
      step.version,
      step.name,
      nowText,
    ]);
  }
  database.run(`PRAGMA user_version = ${SCHEMA_VERSION}`);
}
