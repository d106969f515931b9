/** Places the backlog sorters of a task between its nodes, and saves them with its source node. */

import type { NodeDefinition } from "#tick/environment.ts";
import type { NodeContext } from "../node.ts";
import type { NodeInput } from "../receiver.ts";
import type { NodeSignature } from "../snapshots/node-signatures.ts";
import {
  type SavedPart,
  savedList,
  savedNumber,
  savedText,
  savedTuple,
} from "../snapshots/snapshot.ts";
import { BacklogSorter } from "./backlog-sorter.ts";
import type { SenderBacklogs } from "./sender-backlogs.ts";
import { waitingBranchesOf } from "./waiting-branches.ts";

export class TaskSorters {
  readonly #sorters: readonly BacklogSorter[];
  /** By the name of each node that is in a waiting branch. */
  readonly #byNode = new Map<string, BacklogSorter>();

  private constructor(sorters: readonly BacklogSorter[]) {
    this.#sorters = sorters;
    for (const sorter of sorters)
      for (const { name } of sorter.branch.nodes) this.#byNode.set(name, sorter);
  }

  /** Returns `undefined` if no node of the task has to wait. */
  static of(source: NodeContext, script: readonly NodeDefinition[]): TaskSorters | undefined {
    const { services, task } = source;
    const { backlogs } = services;
    if (backlogs === undefined || task.type === "batch") return undefined;
    const branches = waitingBranchesOf(script, task.dbrps, services);
    if (branches.length === 0) return undefined;
    const sorters = new TaskSorters(
      branches.map((one) => new BacklogSorter(one, source, backlogs)),
    );
    source.saved(sorters.#savedPart(source, backlogs));
    return sorters;
  }

  get holdsPoints(): boolean {
    return this.#sorters.some(({ holdsPoints }) => holdsPoints);
  }

  /** The sorter through which a node gets its points, directly or not. */
  above({ name }: NodeDefinition): BacklogSorter | undefined {
    return this.#byNode.get(name);
  }

  /** Returns the input that the parent writes to, in place of the edge to the child's `input`. */
  inputOf(
    edge: NodeInput,
    child: NodeDefinition,
    input: number,
    signature: NodeSignature,
  ): NodeInput {
    const sorter = this.above(child);
    if (sorter === undefined || this.above(child.parents[input] as NodeDefinition)) return edge;
    // After an edit, points continue only into a node that gets the same kind of data.
    let name = [
      child.type.method,
      input,
      signature.origin,
      signature.input,
      signature.dimensions,
    ].join();
    while (this.#sorters.some(({ edges }) => edges.has(name))) name += "+";
    return sorter.sort(name, edge);
  }

  #savedPart({ services }: NodeContext, backlogs: SenderBacklogs): SavedPart {
    const sorters = this.#sorters;
    return {
      get isBlank() {
        return !backlogs.hasHosts && sorters.every(({ holdsPoints }) => !holdsPoints);
      },
      save: (out) => {
        const hosts = backlogs.save(
          (host) => sorters.flatMap((sorter) => sorter.samplesOf(host)),
          out,
        );
        const rows = sorters.flatMap((sorter) => sorter.save(out));
        if (rows.length === 0 && hosts.length === 0) return null;
        return [hosts, backlogs.isWaiting ? null : services.clock.now().ms, rows];
      },
      load: (saved, from) => {
        const [hosts, savedMs, rows] = savedTuple(saved, 3);
        backlogs.load(hosts, savedMs === null ? undefined : savedNumber(savedMs), from);
        for (const row of savedList(rows)) {
          const [name, number, points] = savedTuple(row, 3);
          const group = from.findGroup(number);
          for (const sorter of sorters) {
            const edge = sorter.edges.get(savedText(name));
            if (edge && group) from.points(points, (point) => sorter.hold(edge, group, point));
          }
        }
      },
      suspend: () => {
        for (const sorter of sorters) sorter.isSuspended = true;
      },
    };
  }
}
