/**
 * The anonymous topics of a task: one for each alert node with handlers of its own, `<engine>:<task>:<node>`.
 */

import { OK } from "#alert/level.ts";
import type { Topics } from "#alert/ports.ts";
import { GLOB_LENGTH_MAX } from "#lib/limits.ts";

/** The engine of live tasks is `main`, that of a replay has the replay's name. */
interface Whose {
  readonly engine: string;
  readonly task: string;
}

/** Those in which something was raised. */
export function ownTopics(
  topics: Pick<Topics, "list">,
  { engine, task }: Whose,
): readonly string[] {
  const prefix = `${engine}:${task}:`;
  // There may be as many topics as tasks: the list is of those alone, unless the pattern would be too long.
  const pattern = `${prefix.replace(/[\\*?[]/g, "\\$&")}*`;
  const some = topics.list(pattern.length > GLOB_LENGTH_MAX ? "" : pattern, OK);
  return some.map(({ id }) => id).filter((id) => id.startsWith(prefix));
}

/** Forgets what they remember. */
export async function deleteOwnTopics(
  topics: Pick<Topics, "list" | "delete">,
  whose: Whose,
): Promise<void> {
  for (const topic of ownTopics(topics, whose)) await topics.delete(topic);
}
