/**
 * A database that comes from another member: a backup that was put into a new data directory.
 *
 * Cluster tasks are dropped when a member leaves its cluster, which it notices by its cluster's ID. A restored database has
 * left none: it forgets which cluster it was of, and keeps what it holds.
 */

import { REPLICATION_STATE, sharedState } from "#cluster/replication/tables.ts";
import { handlerState } from "#delivery/replication/tables.ts";
import { remove, type Store } from "#storage/store.ts";
import { taskState } from "#tasks/cluster/tables.ts";

export async function forgetCluster(store: Store): Promise<void> {
  const kinds = [handlerState, taskState, sharedState].filter((kind) =>
    store.table(kind).has(REPLICATION_STATE),
  );
  if (kinds.length > 0) await store.commit(kinds.map((kind) => remove(kind, REPLICATION_STATE)));
}
