/**
 * Finds the groups of a stream that have stopped while their source goes on, for `.missingData()`
 * with a duration. A source is the groups with the same `host` tag, or all groups without that tag.
 *
 * Only the source's own timestamps count, so nothing is missing while the whole source is silent.
 *
 * With `[task] compare-hosts`, all groups that have only the `host` tag are one source. Hosts have
 * their own clocks and send their backlogs one after another, so no more time counts than has passed.
 */

import type { NodeContext } from "../node.ts";
import type { AlertGroup } from "./alert-history.ts";

const SOURCE_TAG = "host";
/** No tag value contains a line feed. */
const ALL_HOSTS = "\n";
/** A source's groups are checked this often within the duration, at most. */
const CHECKS = 4;

interface Source {
  /** For each group, how long the source has gone on without it, or `SEEN`. */
  readonly absentMs: Map<AlertGroup, number>;
  /** The data time of the last check, and its distance from the one before. */
  checkedMs: number | undefined;
  stepMs: number;
  /** The time of the last check by the `HostClock`. */
  arrivedMs: number;
}

/** The group has had data since the last check. */
const SEEN = -1;
const NONE: readonly AlertGroup[] = [];

/** Returns how late it is, in ms, when a point with this timestamp arrives. */
type HostClock = (dataMs: number) => number;

/** A replay runs faster than its data did. */
export function hostClock({ services, taskMaster }: NodeContext): HostClock {
  return taskMaster === "main" && !services.isOffline ? () => services.clock.monoMs() : (ms) => ms;
}

export class StoppedSeries {
  readonly #hostClock: HostClock | false;
  readonly #afterMs: number;
  readonly #sources = new Map<string, Source>();

  /** Without a clock, hosts are not compared. */
  constructor(afterMs: number, hostClock: HostClock | false = false) {
    this.#hostClock = hostClock;
    this.#afterMs = afterMs;
  }

  track(known: AlertGroup): Source {
    const name = this.#sourceOf(known);
    let source = this.#sources.get(name);
    if (source === undefined) {
      source = { absentMs: new Map(), checkedMs: undefined, stepMs: 0, arrivedMs: 0 };
      this.#sources.set(name, source);
    }
    source.absentMs.set(known, SEEN);
    return source;
  }

  forget(known: AlertGroup): void {
    const name = this.#sourceOf(known);
    const groups = this.#sources.get(name)?.absentMs;
    if (groups?.delete(known) && groups.size === 0) this.#sources.delete(name);
  }

  /** Records data of a group, and returns the groups of its source that are missing by now. */
  recordData(known: AlertGroup, ms: number): readonly AlertGroup[] {
    const source = this.track(known);
    const stepMs = ms - (source.checkedMs ?? ms);
    if (source.checkedMs === undefined || stepMs < -this.#afterMs) source.checkedMs = ms;
    if (stepMs < this.#afterMs / CHECKS) return NONE;
    // A silence of the whole source, or one wrong timestamp, counts only as a usual step.
    let countedMs = Math.min(stepMs, source.stepMs, this.#afterMs);
    if (this.#hostClock && hasOnlyHost(known)) {
      const arrivedMs = this.#hostClock(ms);
      countedMs = Math.min(countedMs, Math.max(0, arrivedMs - source.arrivedMs));
      source.arrivedMs = arrivedMs;
    }
    source.checkedMs = ms;
    source.stepMs = stepMs;
    const missing: AlertGroup[] = [];
    for (const [other, before] of source.absentMs) {
      const absentMs = before === SEEN ? 0 : before + countedMs;
      source.absentMs.set(other, other === known ? SEEN : absentMs);
      if (absentMs >= this.#afterMs) missing.push(other);
    }
    return missing;
  }

  #sourceOf(known: AlertGroup): string {
    if (this.#hostClock && hasOnlyHost(known)) return ALL_HOSTS;
    const { dimensions, tagValues } = known.group;
    return tagValues[dimensions.tagNames.indexOf(SOURCE_TAG)] ?? "";
  }
}

function hasOnlyHost({ group: { dimensions } }: AlertGroup): boolean {
  return dimensions.tagNames.length === 1 && dimensions.tagNames[0] === SOURCE_TAG;
}
