/**
 * Divides the partitions of a consumer group equally among its members; each partition stays with its member where it
 * can.
 *
 * The member that takes over a partition reads again all that its tasks remember of it, so each partition that stays
 * saves work.
 */

import type { Assigner, GroupMember, PartitionAssigner } from "kafkajs";

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** By member. Partitions that several have stay with the first of them. */
export function assignSticky(
  partitions: readonly TopicPartition[],
  owned: ReadonlyMap<string, readonly TopicPartition[]>,
): ReadonlyMap<string, readonly TopicPartition[]> {
  const members = [...owned.keys()].sort();
  const left = new Map(partitions.map((one) => [keyOf(one), one]));
  const given = new Map<string, TopicPartition[]>(members.map((member) => [member, []]));
  const least = Math.floor(partitions.length / members.length);
  // So many may have one more than the others.
  let larger = partitions.length - least * members.length;
  for (const [member, own] of given) {
    for (const one of owned.get(member) ?? []) {
      if (own.length > least || (own.length === least && larger === 0)) break;
      if (!left.delete(keyOf(one))) continue;
      own.push(one);
      if (own.length > least) larger--;
    }
  }
  for (const one of left.values()) {
    const [poorest] = [...given.values()].sort((a, b) => a.length - b.length);
    poorest?.push(one);
  }
  return given;
}

export const keyOf = ({ topic, partition }: TopicPartition): string => `${partition} ${topic}`;

/** Version 0 of what members say to each other: topics, or partitions, and what the program adds. */
const version = 0;
const name = "kapacitor-sticky";

/** `own`: what this member reads now. */
export async function stickyAssigner(
  own: () => readonly TopicPartition[],
): Promise<PartitionAssigner> {
  const { AssignerProtocol } = await import("./kafkajs-patches.ts");
  const { MemberAssignment, MemberMetadata } = AssignerProtocol;
  const read = ({ memberId, memberMetadata }: GroupMember): Member => {
    const { topics = [], userData } = MemberMetadata.decode(memberMetadata) ?? {};
    return { memberId, topics, owned: readOwned(userData) };
  };
  return ({ cluster }): Assigner => ({
    name,
    version,
    async assign({ members }) {
      const all = members.map(read);
      // While a configuration changes, members want different topics.
      const topics = [...new Set(all.flatMap((member) => member.topics))];
      await cluster.addMultipleTargetTopics(topics);
      const partitions = topics.flatMap((topic) =>
        cluster
          .findTopicPartitionMetadata(topic)
          .map(({ partitionId }) => ({ topic, partition: partitionId })),
      );
      return [...assignWanted(partitions, all)].map(([memberId, given]) => ({
        memberId,
        memberAssignment: MemberAssignment.encode({
          version,
          assignment: byTopic(given),
          userData: Buffer.alloc(0),
        }),
      }));
    },
    protocol: ({ topics }) => ({
      name,
      metadata: MemberMetadata.encode({
        version,
        topics,
        userData: Buffer.from(JSON.stringify(byTopic(own()))),
      }),
    }),
  });
}

export interface Member {
  readonly memberId: string;
  /** The topics that it wants to read. */
  readonly topics: readonly string[];
  /** The partitions that it reads now. */
  readonly owned: readonly TopicPartition[];
}

/** Each topic goes to members that want it: those that the same ones want are divided together. */
export function assignWanted(
  partitions: readonly TopicPartition[],
  members: readonly Member[],
): ReadonlyMap<string, readonly TopicPartition[]> {
  const given = new Map(members.map(({ memberId }) => [memberId, [] as TopicPartition[]]));
  const wanting = (topic: string) => members.filter(({ topics }) => topics.includes(topic));
  const shared = Map.groupBy(partitions, ({ topic }) =>
    JSON.stringify(wanting(topic).map(({ memberId }) => memberId)),
  );
  for (const own of shared.values()) {
    const owned = new Map(
      wanting(own[0]?.topic ?? "").map((member) => [member.memberId, member.owned]),
    );
    for (const [member, more] of assignSticky(own, owned)) given.get(member)?.push(...more);
  }
  return given;
}

function byTopic(partitions: readonly TopicPartition[]): Record<string, number[]> {
  const topics: Record<string, number[]> = {};
  for (const { topic, partition } of partitions) {
    topics[topic] = [...(topics[topic] ?? []), partition];
  }
  return topics;
}

/** Nothing where it is not understood. */
function readOwned(said: Buffer | undefined): readonly TopicPartition[] {
  try {
    const topics: unknown = JSON.parse(said?.toString() ?? "");
    return Object.entries(Object(topics)).flatMap(([topic, partitions]) =>
      (Array.isArray(partitions) ? partitions : [])
        .filter((one): one is number => Number.isInteger(one))
        .map((partition) => ({ topic, partition })),
    );
  } catch {
    return [];
  }
}
