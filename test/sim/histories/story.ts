/** Prints a violation as a timeline of levels, disturbances and requests. */

import { OK } from "#alert/level.ts";
import type { History } from "./history.ts";
import { TICK_MS } from "./plan.ts";
import type { Violation } from "./promises.ts";
import type { Notification } from "./receivers.ts";

const LEVELS = ["OK", "INFO", "WARNING", "CRITICAL"] as const;

type Line = readonly [atMs: number, text: string];

export function headline({ promise, text, histories }: Violation): string {
  return `${promise}: ${histories.map(({ name }) => name).join(", ") || "the run"}: ${text}`;
}

export function storyOf(histories: readonly History[]): string {
  const lines = new Set(
    histories
      .flatMap((history) => [...linesOf(history)])
      .sort(([a], [b]) => a - b)
      .map(([atMs, text]) => `${(atMs / 1_000).toFixed(3).padStart(9)}  ${text}`),
  );
  return [`  ${JSON.stringify(histories[0]?.handler)}`, ...lines].join("\n");
}

function* linesOf({ attempts, episodes, series }: History): Iterable<Line> {
  for (const [tick, level] of series.levels.entries()) {
    const isChange = level !== (series.levels[tick - 1] ?? OK);
    if (isChange) yield [tick * TICK_MS, `${series.host} becomes ${LEVELS[level]}`];
  }
  for (const { kind, atMs, forMs, ...rest } of episodes) {
    const what = `${kind} ${Object.values(rest).join(" ")}`;
    yield [atMs, `* ${what}`];
    if (forMs > 0) yield [atMs + forMs, `* end of ${what}`];
  }
  for (const attempt of attempts) yield [attempt.atMs, requestText(attempt)];
}

function requestText({ member, receiver, host, level, tick, group, fault }: Notification): string {
  const inGroup = group === undefined ? "" : `, in a group that is ${LEVELS[group.level]}`;
  const event = `${host} ${LEVELS[level]} of tick ${tick ?? "?"}`;
  return `    member ${member} -> ${receiver}: ${event}${inGroup}${fault ? ` (${fault})` : ""}`;
}
