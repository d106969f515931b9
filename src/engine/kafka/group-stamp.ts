/** Stamps the groups that one node creates with the Kafka partition of their messages. */

import type { Group } from "#model/group.ts";
import type { OwnedPartitions } from "./owned-partitions.ts";

interface GroupMaker {
  readonly tables: readonly object[];
}

export class GroupStamp {
  readonly #kafka: OwnedPartitions;
  readonly #node: GroupMaker;

  constructor(kafka: OwnedPartitions, node: GroupMaker) {
    this.#kafka = kafka;
    this.#node = node;
  }

  /** A group that only passes through keeps its stamp. Another partition may have closed its window. */
  apply(group: Group): void {
    if (group.part === this.#kafka.part) return;
    if (this.#node.tables.includes(group.owner as object)) this.#kafka.stamp(group);
  }
}
