/** Backdates task deletions in a stopped daemon's database, to skip their grace period. */

import { Database } from "bun:sqlite";
import { DELETION_WAIT_MS } from "#orphans/limits.ts";
import { type Member, until } from "../../scripts/lab/lab.ts";

export function backdateDeletions(directory: string): void {
  const [path] = new Bun.Glob("**/kapacitor.db").scanSync({ cwd: directory, absolute: true });
  const database = new Database(path, { readwrite: true, create: false });
  for (const table of ["deleted_tasks", "gone_rules"]) {
    database.run(`UPDATE ${table} SET value = json_set(value, '$.at', (value ->> 'at') - ?)`, [
      DELETION_WAIT_MS,
    ]);
  }
  database.close();
}

/**
 * Waits until the members that ran the deleted tasks have resolved their alerts. Each task runs on
 * two members.
 */
export async function deletionsResolved(members: readonly Member[], tasks: number): Promise<void> {
  await until("the members have resolved the alerts", () => {
    const logs = members.map((member) => member.logTail(10_000)).join("");
    const count = logs.split("alerts of a deleted task resolved").length - 1;
    return count >= tasks * Math.min(2, members.length) || count;
  });
}
