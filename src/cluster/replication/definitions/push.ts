/** Sends an edit to the members that are there, and waits for them within bounds. */

import type { MemberView } from "../../ports.ts";
import { SPREAD_MS } from "../limits.ts";
import type { DefinitionReplication } from "./definition-replication.ts";
import type { Definition } from "./definition-table.ts";
import type { ReplicationBase } from "./replicated-kind.ts";

export interface Heard {
  /** Other members that are there. */
  readonly live: number;
  /** Members that have not confirmed it in time. */
  readonly missing: readonly MemberView[];
}

/** Never rejects. A member that is away learns the change by sync. */
export async function spread<V>(
  { membership, clock }: ReplicationBase,
  replication: DefinitionReplication<V>,
  made: readonly Definition<V>[],
): Promise<Heard> {
  const { members, localId } = membership.view();
  const live = members.filter(
    ({ id, status }) => id !== localId && (status === "alive" || status === "suspect"),
  );
  if (live.length === 0) return { live: 0, missing: [] };
  const missing = new Set(live);
  const late = Promise.withResolvers<void>();
  const cancel = clock.after(SPREAD_MS, late.resolve);
  const all = live.map(async (member) => {
    if (await replication.push(member.id, made, 1)) missing.delete(member);
  });
  await Promise.race([Promise.all(all), late.promise]);
  cancel();
  return { live: live.length, missing: [...missing] };
}
