/** Where partitions stand: what their group has committed, and how far they reach. */

import type { Cluster } from "kafkajs";
import type { TopicPartition } from "./sticky-assigner.ts";

/** A partition as it comes to this member. */
export interface AssignedPartition extends TopicPartition {
  /** Where the group goes on; `undefined` when it has read nothing. */
  readonly committed: number | undefined;
  /** The note that was committed with it; "" = none. */
  readonly note: string;
  /** The first record that is there, and the place behind the last. */
  readonly start: number;
  readonly end: number;
}

/** Of partitions of one topic. Rejects when one of them cannot be asked about. */
export async function placesOf(
  cluster: Cluster,
  groupId: string,
  topic: string,
  partitions: readonly number[],
): Promise<readonly AssignedPartition[]> {
  const coordinator = await cluster.findGroupCoordinator({ groupId });
  const asked = partitions.map((partition) => ({ partition, offset: "-1" }));
  const [committed, starts, ends] = await Promise.all([
    coordinator.offsetFetch({ groupId, topics: [{ topic, partitions: asked }] }),
    reachOf(cluster, topic, partitions, true),
    reachOf(cluster, topic, partitions, false),
  ]);
  // The library's types leave the note out.
  const said = (committed.responses[0]?.partitions ?? []) as readonly Committed[];
  return partitions.map((partition) => {
    const own = said.find((one) => one.partition === partition);
    const offset = Number(own?.offset ?? -1);
    return {
      topic,
      partition,
      committed: offset < 0 ? undefined : offset,
      note: own?.metadata ?? "",
      start: starts.get(partition) ?? 0,
      end: ends.get(partition) ?? 0,
    };
  });
}

interface Committed {
  readonly partition: number;
  readonly offset: string;
  readonly metadata?: string | null;
}

/** The first place of each partition, or the one behind its last record. */
export async function reachOf(
  cluster: Cluster,
  topic: string,
  partitions: readonly number[],
  fromBeginning: boolean,
): Promise<ReadonlyMap<number, number>> {
  const asked = partitions.map((partition) => ({ partition }));
  const [said] = await cluster.fetchTopicsOffset([{ topic, partitions: asked, fromBeginning }]);
  const places = new Map(said?.partitions.map((one) => [one.partition, Number(one.offset)]));
  const lost = partitions.find((partition) => !places.has(partition));
  if (lost !== undefined) throw new Error(`partition ${lost} of ${topic} has no leader`);
  return places;
}
