/** A bar chart of the alerts that fired over time, by highest level, with the marks. */

import type { HistorySummary, Mark } from "#api/history.ts";
import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";
import { durationMs, formatTime, pluralize } from "../components/format.ts";
import { escapeHidden } from "../components/name.tsx";

const LEVELS = ["CRITICAL", "WARNING", "INFO"] as const;
/** The height of the view box. Each bar is one unit wide. */
const HEIGHT = 100;
/** The maximum number of axis labels. */
const TICKS_MAX = 8;
const STEPS = [HOUR_MS, 3 * HOUR_MS, 6 * HOUR_MS, DAY_MS, 2 * DAY_MS, 5 * DAY_MS, 10 * DAY_MS];
/** Labels beyond this fraction of the width would overflow. */
const LAST = 0.94;
/** The equivalent of `LAST` on a phone. */
const LAST_ON_PHONE = 0.82;

interface Props {
  readonly summary: HistorySummary;
  readonly marks: readonly Mark[];
}

export function Chart({ summary, marks }: Props) {
  const [from, to] = [Date.parse(summary.since), Date.parse(summary.until)];
  const step = durationMs(summary.step);
  const count = Math.max(1, Math.ceil((to - from) / step));
  const sums = summary.counts.map((one) => LEVELS.reduce((sum, level) => sum + one[level], 0));
  const largest = Math.max(1, ...sums);
  const peak = summary.counts[sums.indexOf(largest)];
  const most = topOf(sums);
  const cut = summary.counts.filter((_, i) => (sums[i] ?? 0) > most);
  const left = (at: number): number => (100 * (at - from)) / (to - from);
  const bars = (rank: number): string =>
    summary.counts
      .map((one) => {
        const below = LEVELS.slice(0, rank).reduce((sum, level) => sum + one[level], 0);
        const own = one[LEVELS[rank] ?? "INFO"];
        if (own === 0) return "";
        const x = Math.round((Date.parse(one.time) - from) / step);
        // A clipped bar keeps the proportions of its levels.
        const whole = Math.max(most, one.CRITICAL + one.WARNING + one.INFO);
        const [bottom, height] = [HEIGHT - (HEIGHT * below) / whole, (HEIGHT * own) / whole];
        return `M${x} ${bottom}h0.9v${-height}h-0.9Z`;
      })
      .join("");
  const label =
    peak === undefined
      ? "No alerts fired."
      : `${pluralize(summary.alerts, "alert")} fired, with a peak of ${largest} at ${formatTime(Date.parse(peak.time))}.`;
  return (
    <figure class="over-time">
      <span class="most">{peak === undefined ? "" : most.toLocaleString("en")}</span>
      <div>
        <svg viewBox={`0 0 ${count} ${HEIGHT}`} preserveAspectRatio="none" role="img">
          <title>{label}</title>
          {LEVELS.map((level, rank) => (
            <path key={level} class={level.toLowerCase()} d={bars(rank)} />
          ))}
        </svg>
        {cut.slice(0, CUT_MAX).map((one) => {
          const at = left(Date.parse(one.time) + step / 2);
          const sum = one.CRITICAL + one.WARNING + one.INFO;
          return (
            <span
              key={one.time}
              class={`cut-bar ${at > 90 ? "late" : ""}`}
              style={{ left: `${at}%` }}
              aria-hidden="true"
            >
              {sum.toLocaleString("en")}
            </span>
          );
        })}
        {marks.map(({ id, time, text }) => {
          const at = left(Date.parse(time));
          if (at < 0 || at > 100) return null;
          return (
            <span
              key={id}
              class={`history-mark ${at > 70 ? "late" : ""}`}
              style={{ left: `${at}%` }}
              title={formatTime(Date.parse(time))}
            >
              <span dir="auto">{escapeHidden(text)}</span>
            </span>
          );
        })}
        <p class="hours" aria-hidden="true">
          {ticksOf(from, to).map((at) => (
            <span
              key={at}
              class={left(at) > 100 * LAST_ON_PHONE ? "late" : ""}
              style={{ left: `${left(at)}%` }}
            >
              {left(at) < 100 * LAST && tick(at, to - from)}
            </span>
          ))}
        </p>
      </div>
    </figure>
  );
}

/** The maximum number of clipped bars, each of which is labelled with its count. */
const CUT_MAX = 4;
/** A bar is clipped if it is this many times higher than a typical large bar. */
const STORM = 4;

/** Returns the maximum of the y axis, ignoring outliers that would flatten the other bars. */
export function topOf(sums: readonly number[]): number {
  const sorted = sums.toSorted((a, b) => b - a);
  const largest = sorted[0] ?? 1;
  const usual = sorted[Math.min(CUT_MAX, Math.floor(sorted.length / 10) + 1)] ?? largest;
  return sorted.find((sum) => sum <= STORM * usual) ?? largest;
}

/** Returns full hours or midnights in the browser's time zone. */
function ticksOf(from: number, to: number): readonly number[] {
  const step = STEPS.find((one) => (to - from) / one <= TICKS_MAX) ?? (to - from) / TICKS_MAX;
  const first = new Date(from);
  first.setHours(0, 0, 0, 0);
  const ticks: number[] = [];
  for (const at = first; at.getTime() < to; ) {
    if (at.getTime() >= from) ticks.push(at.getTime());
    // Step by calendar days, because daylight saving time changes their length.
    if (step >= DAY_MS) at.setDate(at.getDate() + step / DAY_MS);
    else at.setTime(at.getTime() + step);
  }
  return ticks;
}

function tick(at: number, length: number): string {
  const date = new Date(at);
  if (length <= 2 * DAY_MS) return `${String(date.getHours()).padStart(2, "0")}:00`;
  return date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });
}
