/**
 * Puts a backup in the place of a lost database: the door to `kapacitor restore`.
 *
 * The copy is opened once and checked before it gets the name, so that a damaged backup never becomes a data directory.
 * It belongs to whom the directory belongs to: a restore is mostly run by root, and the daemon is not.
 */

import {
  chmodSync,
  chownSync,
  copyFileSync,
  mkdirSync,
  renameSync,
  rmSync,
  statSync,
} from "node:fs";
import { dirname } from "node:path";
import { errorMessage } from "#lib/errors.ts";
import { silentLog } from "#lib/log.ts";
import { findCorruption } from "#storage/copy/integrity-check.ts";
import { isOurDatabase } from "#storage/database-file.ts";
import { syncDirectory } from "#storage/durable-file.ts";
import { SqliteStore } from "#storage/sqlite.ts";
import { taskDefinitions } from "#tasks/cluster/tables.ts";
import { taskKind, templateKind } from "#tasks/task-store.ts";
import { forgetCluster } from "../cluster/new-member.ts";
import { systemClock } from "../process/system.ts";
import { STORED_KINDS } from "../start/base.ts";

export interface Restored {
  readonly database: string;
  readonly tasks: number;
  readonly templates: number;
  /** Tasks and templates of the cluster that the backup's member belonged to. */
  readonly shared: number;
}

/** Throws `Error` with one line for the operator; the backup and what is there already stay untouched. */
export async function restoreBackup(backup: string, database: string): Promise<Restored> {
  checkBackup(backup, database);
  const directory = dirname(database);
  const building = `${database}.restoring`;
  const clean = (): void => {
    for (const suffix of ["", "-wal", "-shm"]) rmSync(building + suffix, { force: true });
  };
  try {
    mkdirSync(directory, { recursive: true });
    clean();
    copyFileSync(backup, building);
    chmodSync(building, 0o600);
    const restored = await readBack(building);
    const { uid, gid } = statSync(directory);
    chownSync(building, uid, gid);
    renameSync(building, database);
    syncDirectory(directory);
    return { ...restored, database };
  } catch (error) {
    throw new Error(`cannot restore ${backup}: ${errorMessage(error)}`, { cause: error });
  } finally {
    clean();
  }
}

/** Throws `Error` when there is nothing to restore, or it is damaged, or something is in its place. */
export function checkBackup(backup: string, database: string): void {
  checkReadable(backup);
  for (const path of [database, `${database}-wal`]) {
    if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) continue;
    throw new Error(`${path} is there and not empty; stop the daemon and move it away first`);
  }
}

/** Throws `Error` for what is no backup, or a damaged one. */
export function checkReadable(backup: string): void {
  if (!isOurDatabase(backup)) throw new Error(`${backup} is no backup: it is empty or missing`);
  const damage = findCorruption(backup);
  if (damage === undefined) return;
  throw new Error(`${backup} is damaged; take another backup: ${damage}`);
}

async function readBack(path: string): Promise<Omit<Restored, "database">> {
  const store = SqliteStore.open(path, STORED_KINDS, systemClock, silentLog);
  try {
    await forgetCluster(store);
    const shared = store.table(taskDefinitions).entries();
    return {
      tasks: store.table(taskKind).count(),
      templates: store.table(templateKind).count(),
      shared: shared.filter(([, { value }]) => value !== null).length,
    };
  } finally {
    await store.close();
  }
}
