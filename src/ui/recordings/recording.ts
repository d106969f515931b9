/** Loads and formats recordings and replays. */

import { get } from "../api/api.ts";
import { formatDuration } from "../components/format.ts";
import type { StatusIconName } from "../components/level-icon.tsx";

interface Job {
  readonly id: string;
  readonly status: "running" | "finished" | "failed";
  readonly error: string;
  /** The end time, or the start time while the job is running. */
  readonly date: string;
  /** Empty if unknown. */
  readonly started: string;
}

export interface Recording extends Job {
  readonly type: "stream" | "batch";
  readonly size: number;
  /** Empty for a recorded query, or if unknown. */
  readonly task: string;
}

export interface Replay extends Job {
  readonly task: string;
  /** Empty if the replay used a live query. */
  readonly recording: string;
}

export interface TaskName {
  readonly id: string;
  readonly type: "stream" | "batch";
}

export interface Loaded {
  readonly recordings: readonly Recording[];
  readonly replays: readonly Replay[];
  readonly tasks: readonly TaskName[];
}

const SHARED = ["status", "error", "date", "started"] as const;
const fields = (names: readonly string[]): string =>
  `?limit=-1${names.map((name) => `&fields=${name}`).join("")}`;

export async function load(signal?: AbortSignal): Promise<Loaded> {
  const [{ recordings }, { replays }, { tasks }] = await Promise.all([
    get<Pick<Loaded, "recordings">>(
      `/recordings${fields([...SHARED, "type", "size", "task"])}`,
      signal,
    ),
    get<Pick<Loaded, "replays">>(`/replays${fields([...SHARED, "task", "recording"])}`, signal),
    get<Pick<Loaded, "tasks">>(`/tasks${fields(["type"])}`, signal),
  ]);
  return { recordings, replays, tasks };
}

export const STATUS_ICONS: Readonly<Record<Job["status"], StatusIconName>> = {
  running: "waiting",
  finished: "told",
  failed: "refused",
};

/** Returns "took 1 min" or "for 20 s", or an empty string if the start time is unknown. */
export function lengthOf({ status, started, date }: Job, now: number): string {
  const from = Date.parse(started);
  if (Number.isNaN(from)) return "";
  return status === "running"
    ? `for ${formatDuration(now - from)}`
    : `took ${formatDuration(Date.parse(date) - from)}`;
}

/** "640 B", "1.2 MB". */
export function bytes(count: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = count < 1000 ? 0 : Math.min(Math.floor(Math.log10(count) / 3), units.length - 1);
  const value = count / 1000 ** power;
  return `${value.toFixed(power > 0 && value < 10 ? 1 : 0)} ${units[power]}`;
}
