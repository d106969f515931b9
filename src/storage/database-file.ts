/**
 * Opening the one database file, or refusing it untouched.
 *
 * A file is recognised by its first hundred bytes before SQLite may touch it: our application number and a
 * schema number we know. So another program's file or a newer schema is refused with one clear line and stays
 * byte for byte what it was. A new file is built aside and renamed into place, so a crash at the first start never
 * leaves a half-made database. The original's Bolt database is taken over in the same way, and kept under another name.
 */

import { Database } from "bun:sqlite";
import {
  closeSync,
  existsSync,
  fsyncSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { dirname } from "node:path";
import { errorCode, errorMessage } from "#lib/errors.ts";
import { BOLT_MAGIC, BOLT_MAGIC_AT } from "./bolt-file.ts";
import { keepUnder, lockHolder } from "./bolt-lock.ts";
import { HOW_TO_RESTORE, restoreHintFor } from "./damage.ts";
import { syncDirectory } from "./durable-file.ts";
import { encodeWrites } from "./encode.ts";
import { CHECKPOINT_PAGES, LOCK_WAIT_MS, WAL_BYTES_KEPT } from "./limits.ts";
import {
  MIGRATIONS_TABLE,
  migrate,
  rewriteIndexTables,
  SCHEMA_VERSION,
  tableOf,
} from "./migrations.ts";
import { packTables } from "./packed-rows.ts";
import { type AnyKind, StorageError, type Write } from "./store.ts";

/** Marks a database as ours; the bytes "KAPA" at offset 68 of the file. */
export const APPLICATION_ID = 0x4b415041;

const HEADER_BYTES = 100;
const SQLITE_MAGIC = "SQLite format 3\0";
const FILE_MODE = 0o600;

/** The ending that the original's database file gets after it was taken over. */
export const KEPT_SUFFIX = ".bolt";

/** Makes our rows of the bytes of a Bolt database. Throws `Error` when it cannot. */
export type TakeOver = (bolt: Uint8Array) => readonly Write[];

/**
 * Opens the file for this process alone, creating or migrating it as needed. Throws `StorageError` with a
 * line for the operator when the file is foreign, newer, damaged, or in use.
 */
export function openDatabaseFile(
  path: string,
  kinds: readonly AnyKind[],
  nowText: string,
  takeOver?: TakeOver,
): Database {
  checkKindNames(kinds);
  const state = recognise(path);
  if (state === "absent") {
    refuseLogAlone(path);
    createFile(path, kinds, { nowText, writes: [] });
  } else if (state === "ours") {
    refuseTruncated(path);
    refuseNewerLog(path);
  } else if (state === "empty") {
    refuseLogAlone(path);
    throw damaged(path, "is empty, so it was truncated");
  } else if (state === "unknown")
    throw damaged(path, "is damaged or is not a database of this program");
  else if (takeOver === undefined) throw refusal(path, "is a Bolt database of another Kapacitor");
  else takeOverFile(path, kinds, { nowText, takeOver });
  try {
    return openOwn(path, kinds, nowText);
  } catch (cause) {
    if (cause instanceof StorageError) throw cause;
    throw new StorageError(explain(path, cause), { cause });
  }
}

function explain(path: string, cause: unknown): string {
  const code = errorCode(cause);
  if (code.startsWith("SQLITE_BUSY"))
    return `database ${path} is in use by another process; stop the kapacitord that runs there, or set another data_dir`;
  return `cannot open database ${path}: ${errorMessage(cause)}${restoreHintFor(cause) || diskProblem(path)}`;
}

/** SQLite says "disk I/O error" for a full disk, a read-only one and others; the system says which it is. */
function diskProblem(path: string): string {
  const probe = `${path}.probe`;
  try {
    const file = openSync(probe, "w", FILE_MODE);
    try {
      writeSync(file, Buffer.alloc(PROBE_BYTES));
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    return "";
  } catch (cause) {
    return `: ${DISK_PROBLEMS[errorCode(cause)] ?? errorMessage(cause)} in ${dirname(path)}`;
  } finally {
    rmSync(probe, { force: true });
  }
}

/** More than SQLite needs to begin. */
const PROBE_BYTES = 64 * 1024;

const DISK_PROBLEMS: Readonly<Record<string, string>> = {
  ENOSPC: "no space left",
  EDQUOT: "the disk quota is used up",
  EROFS: "the file system is read-only",
  EACCES: "no permission to write",
  EPERM: "no permission to write",
};

function checkKindNames(kinds: readonly AnyKind[]): void {
  const seen = new Set<string>([MIGRATIONS_TABLE]);
  for (const { name } of kinds) {
    if (!/^[a-z][a-z0-9_]*$/.test(name) || name.startsWith("sqlite_"))
      throw new StorageError(`kind name ${JSON.stringify(name)} cannot be a table name`);
    if (seen.has(name)) throw new StorageError(`kind name ${name} is used twice`);
    seen.add(name);
  }
}

/** False when the file is missing or empty. Throws `StorageError` for one of another program or a newer one. */
export function isDatabaseOfOurs(path: string): boolean {
  const found = recognise(path);
  if (found === "bolt") throw refusal(path, "is a Bolt database of another Kapacitor");
  if (found === "unknown") {
    throw new StorageError(`${path} is not a database of this program; take another backup`);
  }
  return found === "ours";
}

function recognise(path: string): "absent" | "empty" | "unknown" | "ours" | "bolt" {
  const header = readHeader(path);
  if (header === undefined) return "absent";
  if (header.length === 0) return "empty";
  if (header.toString("latin1", 0, 16) !== SQLITE_MAGIC || header.length < HEADER_BYTES) {
    const isBolt =
      header.length >= BOLT_MAGIC_AT + 4 && header.readUInt32LE(BOLT_MAGIC_AT) === BOLT_MAGIC;
    return isBolt ? "bolt" : "unknown";
  }
  if (header.readUInt32BE(68) !== APPLICATION_ID)
    throw refusal(path, "is an SQLite database of another program");
  refuseNewer(path, header.readUInt32BE(60));
  return "ours";
}

function damaged(path: string, what: string): StorageError {
  return new StorageError(`database ${path} ${what}; the file was not touched. ${HOW_TO_RESTORE}`);
}

/** SQLite reads missing bytes as zeros, and may notice them only much later. */
function refuseTruncated(path: string): void {
  const header = readHeader(path);
  if (header === undefined) return;
  const pageBytes = header.readUInt16BE(16) === 1 ? 65_536 : header.readUInt16BE(16);
  const expected = pageBytes * header.readUInt32BE(28);
  const { size } = statSync(path);
  // A crash during a checkpoint leaves a short file whose missing pages are still in the log.
  if (size >= expected || (hasLog(path) && isIntact(path))) return;
  throw damaged(path, `is truncated: it has ${size} of ${expected} bytes`);
}

function hasLog(path: string): boolean {
  return (statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0;
}

/** Checks the database together with its log. */
function isIntact(path: string): boolean {
  try {
    using database = new Database(path, { readonly: true });
    using check = database.prepare<{ quick_check: string }, []>("PRAGMA quick_check(1)");
    return check.get()?.quick_check === "ok";
  } catch (cause) {
    if (restoreHintFor(cause) !== "") return false;
    throw new StorageError(explain(path, cause), { cause });
  }
}

function refuseNewer(path: string, version: number): void {
  if (version > SCHEMA_VERSION)
    throw refusal(
      path,
      `has schema ${version}, written by a newer program (this one knows up to ${SCHEMA_VERSION})`,
    );
}

function refusal(path: string, what: string): StorageError {
  return new StorageError(
    `database ${path} ${what}; the file was not touched. ` +
      "Set [storage] boltdb to another path, or move the file away",
  );
}

/** The first bytes; `undefined` when there is no file. */
function readHeader(path: string): Buffer | undefined {
  let file: number;
  try {
    file = openSync(path, "r");
  } catch (cause) {
    if (errorCode(cause) === "ENOENT") return undefined;
    throw new StorageError(`cannot read database ${path}: ${errorMessage(cause)}`, { cause });
  }
  try {
    const header = Buffer.alloc(HEADER_BYTES);
    return header.subarray(0, readSync(file, header, 0, HEADER_BYTES, 0));
  } catch (cause) {
    throw new StorageError(`cannot read database ${path}: ${errorMessage(cause)}`, { cause });
  } finally {
    closeSync(file);
  }
}

/**
 * After a crash the newest schema number may be only in the write-ahead log. A read-only look finds it without
 * folding the log into the file.
 */
function refuseNewerLog(path: string): void {
  if (!hasLog(path)) return;
  let version: number;
  try {
    const database = new Database(path, { readonly: true });
    try {
      version = readVersion(database);
    } finally {
      database.close(true);
    }
  } catch (cause) {
    throw new StorageError(explain(path, cause), { cause });
  }
  refuseNewer(path, version);
}

function readVersion(database: Database): number {
  const statement = database.prepare<{ user_version: number }, []>("PRAGMA user_version");
  try {
    return statement.get()?.user_version ?? 0;
  } finally {
    statement.finalize();
  }
}

/** A log without its database holds everything that was stored last: a new database would throw it away. */
function refuseLogAlone(path: string): void {
  if (!hasLog(path)) return;
  throw new StorageError(
    `database ${path} is missing or empty, but its log ${path}-wal is there and holds what was stored last; nothing was ` +
      `touched. Put the database back beside it if you have it. ${HOW_TO_RESTORE}`,
  );
}

/** Puts a database with the same content in the place of the original's, which stays as it is under another name. */
function takeOverFile(
  path: string,
  kinds: readonly AnyKind[],
  how: { readonly nowText: string; readonly takeOver: TakeOver },
): void {
  const kept = path + KEPT_SUFFIX;
  const holder = lockHolder(path);
  if (holder !== undefined) {
    throw new StorageError(
      `database ${path} is in use by process ${holder}, another Kapacitor; stop that one first`,
    );
  }
  let writes: readonly Write[];
  try {
    writes = how.takeOver(readFileSync(path));
    keepUnder(path, kept);
  } catch (cause) {
    const why = `cannot be taken over and kept as ${kept}: ${errorMessage(cause)}`;
    throw new StorageError(refusal(path, why).message, { cause });
  }
  createFile(path, kinds, { nowText: how.nowText, writes });
}

function createFile(
  path: string,
  kinds: readonly AnyKind[],
  { nowText, writes }: { readonly nowText: string; readonly writes: readonly Write[] },
): void {
  const building = `${path}.new`;
  try {
    for (const suffix of ["", "-journal", "-wal", "-shm"])
      rmSync(building + suffix, { force: true });
    closeSync(openSync(building, "wx", FILE_MODE));
    const database = new Database(building, { readwrite: true, create: false });
    try {
      database.run(`PRAGMA synchronous = FULL`);
      // The file gets its name only when it is complete, so a journal on disk would protect nothing.
      database.run("PRAGMA journal_mode = MEMORY");
      database.run("BEGIN IMMEDIATE");
      database.run(`PRAGMA application_id = ${APPLICATION_ID}`);
      migrate(database, 0, nowText);
      createTables(database, kinds);
      const known = new Set(kinds.map(({ name }) => name));
      for (const { table, key, text } of encodeWrites(writes, (name) => known.has(name))) {
        database.run(`INSERT OR REPLACE INTO "${table}" VALUES (?, ?)`, [key, text ?? null]);
      }
      database.run("COMMIT");
    } finally {
      database.close(true);
    }
    renameSync(building, path);
    syncDirectory(dirname(path));
  } catch (cause) {
    rmSync(building, { force: true });
    const why = `${errorMessage(cause)}${diskProblem(path)}`;
    throw new StorageError(`cannot create database ${path}: ${why}`, { cause });
  }
  // A log left behind by a database that was deleted must not be replayed into the new one.
  for (const suffix of ["-wal", "-shm"])
    if (existsSync(path + suffix)) rmSync(path + suffix, { force: true });
}

function openOwn(path: string, kinds: readonly AnyKind[], nowText: string): Database {
  const database = new Database(path, { readwrite: true, create: false });
  try {
    database.run(`PRAGMA busy_timeout = ${LOCK_WAIT_MS}`);
    database.run("PRAGMA locking_mode = EXCLUSIVE");
    database.run("PRAGMA journal_mode = WAL");
    // Commits are in the log, and `LogFile` sees to it that they are on disk.
    database.run("PRAGMA synchronous = NORMAL");
    // A savepoint keeps the pages that its commit changes; by default they go to a file in /var/tmp from 64 KiB on.
    database.run("PRAGMA temp_store = MEMORY");
    database.run(`PRAGMA journal_size_limit = ${WAL_BYTES_KEPT}`);
    database.run(`PRAGMA wal_autocheckpoint = ${CHECKPOINT_PAGES}`);
    const version = readVersion(database);
    database.run("BEGIN IMMEDIATE");
    if (version < SCHEMA_VERSION) migrate(database, version, nowText);
    createTables(database, kinds);
    database.run("COMMIT");
    try {
      rewriteIndexTables(database);
    } catch {
      // For want of room; the tables serve as they are, and the next start tries it again.
    }
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

function createTables(database: Database, kinds: readonly AnyKind[]): void {
  for (const { name, packed } of kinds) {
    database.run(tableOf(name));
    for (const sql of packed === true ? packTables(name) : []) database.run(sql);
  }
}
