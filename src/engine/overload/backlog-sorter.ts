/**
 * Gives a task that combines hosts their backlogs in the order of the timestamps.
 *
 * After a stall, each agent sends its whole backlog at once. The first one would close the windows
 * that it shares with the others. Points beyond the watermark (sender-backlogs.ts) therefore wait
 * here, before the task's first node. At all other times, points pass straight through.
 */

import { Heap } from "#lib/heap.ts";
import type { Group } from "#model/group.ts";
import type { Point } from "#model/point.ts";
import type { NodeDefinition } from "#tick/environment.ts";
import { BACKLOG_CHECK_MS, RUN_POINTS_MAX, SLICE_MS, SORTED_POINTS_MAX } from "../limits.ts";
import { inputType, type NodeContext } from "../node.ts";
import { ForwardingNode, sendPointOfRun, sendRun } from "../receiver.ts";
import { partitionError } from "../runtime/partition-lint.ts";
import { measurementsOf } from "../runtime/task-input.ts";
import { ItemQueue, POINT_ITEMS } from "../snapshots/saved-queue.ts";
import { type SavedPart, savedNumber, savedTuple } from "../snapshots/snapshot.ts";
import { HOST_TAGS } from "./host-progress.ts";
import type { SenderBacklogs } from "./sender-backlogs.ts";

/** Nodes that assume that points arrive in the order of their timestamps. */
const TIMED_METHODS: ReadonlySet<string> = new Set([
  "window",
  "join",
  "combine",
  "flatten",
  "stateCount",
  "stateDuration",
]);

function isTimed(node: NodeDefinition): boolean {
  const { goType, method } = node.type;
  if (method === "alert")
    return node.calls.some(({ name }) => name === "for" || name === "keepFiringFor");
  return (
    TIMED_METHODS.has(method) || (goType.endsWith("InfluxQLNode") && inputType(node) === "stream")
  );
}

/** True if the results of a stream task depend on how the points of different hosts interleave. */
export function combinesHosts(script: readonly NodeDefinition[]): boolean {
  // `stats` and `deadman` take their times from the clock.
  const counted = new Set<NodeDefinition>();
  for (const node of script)
    if (node.type.method === "stats" || node.parents.some((one) => counted.has(one)))
      counted.add(node);
  const feeding = new Set(script.filter((node) => !counted.has(node) && isTimed(node)));
  for (const { parents } of feeding) for (const parent of parents) feeding.add(parent);
  const nodes = script.filter((node) => feeding.has(node));
  return HOST_TAGS.every((tag) => partitionError({ nodes, type: "stream" }, [tag]) !== undefined);
}

interface Held {
  readonly group: Group;
  readonly point: Point;
  readonly timeMs: number;
  /** The order of arrival. */
  readonly sequence: number;
}

const byTime = (a: Held, b: Held): number =>
  a.timeMs - b.timeMs || a.point.timeNs - b.point.timeNs || a.sequence - b.sequence;

export class BacklogSorter extends ForwardingNode {
  readonly takesRuns: boolean;
  readonly #context: NodeContext;
  readonly #backlogs: SenderBacklogs;
  readonly #measurements: ReadonlySet<string>;
  readonly #held = new Heap<Held>(byTime);
  #sequence = 0;
  #isScheduled = false;
  #isSuspended = false;
  #hasOverflowed = false;

  constructor(context: NodeContext, backlogs: SenderBacklogs) {
    super(context.out);
    this.takesRuns = context.out.takesRuns === true;
    this.#context = context;
    this.#backlogs = backlogs;
    this.#measurements = measurementsOf(context.script());
    context.saved(this.#savedPart());
  }

  /** The time of the oldest waiting point, or infinity. */
  get oldestMs(): number {
    return this.#held.first?.timeMs ?? Number.POSITIVE_INFINITY;
  }

  get #isIdle(): boolean {
    return this.#held.size === 0 && !this.#backlogs.isWaiting;
  }

  override point(group: Group, point: Point): void {
    if (this.#isIdle) this.out.point(group, point);
    else this.#sort(group, [point], 1);
  }

  override points(groups: Group[], points: Point[], count: number): void {
    if (this.#isIdle) this.out.points(groups, points, count);
    // All points enter a task in its root group.
    else this.#sort(groups[0] as Group, points, count);
  }

  override run(group: Group, points: readonly Point[], count: number): void {
    if (this.#isIdle) sendRun(this.out, group, points, count);
    else this.#sort(group, points, count);
  }

  override finish(): void {
    if (!this.#isSuspended) this.#release(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    this.out.finish();
  }

  #sort(group: Group, points: readonly Point[], count: number): void {
    const watermarkMs = this.#backlogs.watermarkMs(this.#measurements);
    for (let i = 0; i < count; i++) {
      const point = points[i] as Point;
      const timeMs = this.#backlogs.timeOf(point);
      if (timeMs <= watermarkMs && timeMs < this.oldestMs) sendPointOfRun(this.out, group, point);
      else this.#hold(group, this.#context.whole(point));
    }
    // Input that arrives faster than the timer releases it would never drain.
    if (this.#held.size > RUN_POINTS_MAX) this.#release(watermarkMs, 2 * count);
    // The writes are acknowledged, but an overloaded server has no time for extra snapshots.
    if (this.#held.size > 0 && !this.#context.services.withheldMs?.()) this.#context.saveSoon();
  }

  #hold(group: Group, point: Point): void {
    const timeMs = this.#backlogs.timeOf(point);
    this.#held.add({ group, point, timeMs, sequence: this.#sequence++ });
    this.#schedule(BACKLOG_CHECK_MS);
    if (this.#held.size <= SORTED_POINTS_MAX) return;
    if (!this.#hasOverflowed)
      this.#context.log("error", "too many points wait for other hosts, so results can be wrong");
    this.#hasOverflowed = true;
    this.#release(Number.POSITIVE_INFINITY, 1);
  }

  /** Returns true if it stopped at `count`. */
  #release(untilMs: number, count: number): boolean {
    for (let i = 0; i < count; i++) {
      if (this.#held.size === 0 || this.oldestMs > untilMs) return false;
      const { group, point } = this.#held.take() as Held;
      sendPointOfRun(this.out, group, point);
    }
    return true;
  }

  #schedule(delayMs: number): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#context.after(delayMs, () => this.#releaseDue());
  }

  #releaseDue(): void {
    this.#isScheduled = false;
    if (this.#isSuspended) return;
    const { clock } = this.#context.services;
    this.#backlogs.refresh();
    const watermarkMs = this.#backlogs.watermarkMs(this.#measurements);
    const deadlineMs = clock.monoMs() + SLICE_MS;
    let hasMore = true;
    while (hasMore && clock.monoMs() < deadlineMs) hasMore = this.#release(watermarkMs, 64);
    if (this.#held.size > 0) this.#schedule(hasMore ? 0 : BACKLOG_CHECK_MS);
    else this.#hasOverflowed = false;
  }

  #savedPart(): SavedPart {
    const [held, backlogs] = [this.#held, this.#backlogs];
    return {
      get isBlank() {
        return held.size === 0 && !backlogs.hasHosts;
      },
      save: (out) => {
        const items = held.items.toSorted(byTime);
        const hosts = backlogs.save(this.#measurements);
        if (items.length === 0 && hosts.length === 0) return null;
        const points = out.queue(new ItemQueue(items.map(({ point }) => point)), POINT_ITEMS);
        const root = items[0] === undefined ? -1 : out.group(items[0].group);
        const savedMs = backlogs.isWaiting ? null : this.#context.services.clock.now().ms;
        return [hosts, savedMs, root, points];
      },
      load: (saved, from) => {
        const [hosts, savedMs, root, points] = savedTuple(saved, 4);
        backlogs.load(hosts, savedMs === null ? undefined : savedNumber(savedMs));
        const group = from.findGroup(root);
        if (group !== undefined) from.points(points, (point) => this.#hold(group, point));
      },
      suspend: () => {
        this.#isSuspended = true;
      },
    };
  }
}
