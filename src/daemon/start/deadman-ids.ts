/** Restarts the rules with a `deadman` when the last member is upgraded, or one is rolled back. */

import { isUpgraded } from "#cluster/protocol.ts";
import type { TaskService } from "#tasks/task-service.ts";
import type { Member } from "../member.ts";
import type { Engine } from "./engine.ts";

/** See `withSharedId` in `engine/alert-node/deadman-ids.ts`. */
export function followDeadmanIds(
  { log, membership }: Member,
  { engine }: Engine,
  tasks: TaskService,
): void {
  let wasUpgraded = isUpgraded(membership.view());
  membership.onChange(() => {
    if (wasUpgraded === isUpgraded(membership.view())) return;
    wasUpgraded = !wasUpgraded;
    for (const id of engine.deadmen.tasksWithSharedId()) {
      tasks
        .relaunch(id, () => engine.isRunning(id))
        .catch((err: unknown) => log.error("failed to restart task", { task: id, err }));
    }
  });
}
