/**
 * Summarizes a time range: alert counts over time, the noisiest alerts and tasks, and recovery
 * times.
 *
 * An alert lasts from leaving OK until its recovery. It is counted at its start time, with its
 * worst level. Events are added newest first, so each recovery is seen before the alert's start.
 */

import { type Level, OK } from "../level.ts";
import type { HistoryEvent } from "./entry.ts";

export interface SummaryOptions {
  /** The time range in ms. The start is inclusive and the end exclusive. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The bucket size for the counts, in ms. */
  readonly stepMs: number;
  /** Selects the alerts that are counted; absent: all. */
  readonly isCounted?: (alert: Pick<Noise, "id" | "message" | "worst">) => boolean;
}

/** The totals of one event ID or task. */
export interface Noise {
  readonly topic: string;
  readonly id: string;
  readonly taskName: string;
  readonly alerts: number;
  /** The total firing time, in ms. */
  readonly firingMs: number;
  readonly worst: Level;
  /** The message of the latest alert. */
  readonly message: string;
}

export interface HistorySummary {
  readonly alerts: number;
  /** The number of alerts that were resolved. */
  readonly recoveries: number;
  /** The mean duration of the resolved alerts. `undefined` if there are none. */
  readonly meanRecoveryMs: number | undefined;
  /** The number of alerts that began in each bucket, by their worst level. */
  readonly steps: readonly (readonly number[])[];
  /** The noisiest first. */
  readonly events: readonly Noise[];
  readonly tasks: readonly Noise[];
}

/** The scan state of one event ID. */
interface Track {
  /** When the current alert was resolved. */
  endMs: number;
  hasEnded: boolean;
  /** True from an alert's start until the scan reaches the recovery of the previous alert. */
  hasBegun: boolean;
  /** The worst level of the current alert, or OK between alerts. */
  worst: Level;
  /** The alert's last message. Empty while only its recovery has been seen. */
  message: string;
  taskName: string;
}

type Sum = { -readonly [Key in keyof Noise]: Noise[Key] };

export class HistorySummarizer {
  readonly #options: SummaryOptions;
  readonly #tracks = new Map<string, Track & Pick<Noise, "topic" | "id">>();
  readonly #events = new Map<string, Sum>();
  readonly #tasks = new Map<string, Sum>();
  readonly #steps: number[][];
  #alerts = 0;
  #recoveries = 0;
  #recoveryMs = 0;

  constructor(options: SummaryOptions) {
    this.#options = options;
    const { fromMs, toMs, stepMs } = options;
    const count = Math.max(1, Math.ceil((toMs - fromMs) / stepMs));
    this.#steps = Array.from({ length: count }, () => [0, 0, 0, 0]);
  }

  /** Events must be added newest first. */
  add(event: HistoryEvent): void {
    // An inhibited event has changed nothing.
    if (event.ends.some(({ stage, handler }) => stage === "inhibit" && handler === "")) return;
    const { topic, id, level, previousLevel, time, message, taskName } = event;
    const key = JSON.stringify([topic, id]);
    const track = this.#tracks.get(key) ?? {
      topic,
      id,
      endMs: this.#options.toMs,
      hasEnded: false,
      hasBegun: false,
      worst: OK,
      message: "",
      taskName,
    };
    this.#tracks.set(key, track);
    if (level === OK) {
      const ended = { hasEnded: true, hasBegun: false, worst: previousLevel, message: "" };
      Object.assign(track, { endMs: time.ms, ...ended });
      if (taskName !== "") track.taskName = taskName;
      return;
    }
    // This event came from a late point, with a timestamp before the alert's start.
    if (track.hasBegun && previousLevel !== OK) return;
    if (track.message === "") track.message = message;
    if (level > track.worst) track.worst = level;
    if (taskName !== "") track.taskName = taskName;
    if (previousLevel !== OK) return;
    this.#began(track, time.ms);
    const begun = { hasEnded: false, hasBegun: true, worst: OK, message: "" };
    Object.assign(track, { endMs: time.ms, ...begun });
  }

  /** Returns the summary, with up to `most` of the noisiest events and tasks. */
  summary(most: number): HistorySummary {
    // An alert that began before the range adds to the firing time, but not to the count.
    for (const track of this.#tracks.values()) {
      if (track.worst === OK || this.#options.isCounted?.(track) === false) continue;
      this.#note(track, track.endMs - this.#options.fromMs, 0);
      track.worst = OK;
    }
    const top = (all: Map<string, Sum>): readonly Noise[] =>
      [...all.values()]
        .sort((a, b) => b.alerts - a.alerts || b.firingMs - a.firingMs)
        .slice(0, most);
    return {
      alerts: this.#alerts,
      recoveries: this.#recoveries,
      steps: this.#steps,
      meanRecoveryMs: this.#recoveries === 0 ? undefined : this.#recoveryMs / this.#recoveries,
      events: top(this.#events),
      tasks: top(this.#tasks),
    };
  }

  #began(track: Track & Pick<Noise, "topic" | "id">, atMs: number): void {
    const { fromMs, stepMs, isCounted } = this.#options;
    if (isCounted?.(track) === false) return;
    const lasted = Math.max(0, track.endMs - atMs);
    this.#alerts++;
    if (track.hasEnded) {
      this.#recoveries++;
      this.#recoveryMs += lasted;
    }
    const step = this.#steps[Math.floor((atMs - fromMs) / stepMs)];
    if (step !== undefined) step[track.worst] = (step[track.worst] ?? 0) + 1;
    this.#note(track, lasted, 1);
  }

  #note(track: Track & Pick<Noise, "topic" | "id">, firingMs: number, alerts: number): void {
    const { topic, id, taskName, worst, message } = track;
    const own = { topic, id, taskName, worst, message, alerts, firingMs };
    add(this.#events, JSON.stringify([topic, id]), own);
    if (taskName !== "") add(this.#tasks, taskName, { ...own, topic: "", id: "", message: "" });
  }
}

function add(all: Map<string, Sum>, key: string, one: Noise): void {
  const known = all.get(key);
  if (known === undefined) {
    all.set(key, { ...one });
    return;
  }
  known.alerts += one.alerts;
  known.firingMs += one.firingMs;
  if (one.worst > known.worst) known.worst = one.worst;
}
