/**
 * Wire format of alert timelines: `[event ID, [[time in ns, level]…], [[handler, outcome, reason,
 * time in ns]…]]`.
 */

import type { AlertTimeline, PlannedStep, TimelineOutcome } from "#alert/history/timeline.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { wireList, wireText } from "#cluster/rpc/define-call.ts";
import { type Time, timeFromNanos, timeToNanos } from "#lib/time.ts";

/** Sanity limit. A real timeline has up to 16 evaluations and a few handlers. */
const PARTS_MAX = 10_000;

const nanos = ({ ms, ns }: Time): string => String(timeToNanos(ms, ns));
const readTime = (input: unknown): Time => timeFromNanos(BigInt(wireText(input, "time")));

export function encodeTimeline([id, { changes, handlers }]: readonly [
  string,
  AlertTimeline,
]): unknown {
  return [
    id,
    changes.map(({ time, level }) => [nanos(time), level]),
    handlers.map(({ handler, outcome, reason, at }) => [handler, outcome, reason, nanos(at)]),
  ];
}

/** The timeline properties that list planned notifications. */
const STEPS = ["next", "spared"] as const;

/**
 * Encodes planned notifications by event ID. They are sent in separate properties because older
 * releases expect a timeline to have exactly three items.
 */
export function encodePlanned(timelines: ReadonlyMap<string, AlertTimeline> | undefined): object {
  const planned = STEPS.map((name) => {
    const steps = [...(timelines ?? [])].flatMap(([id, { [name]: of }]) =>
      of === undefined ? [] : [[id, of.map(({ handler, at }) => [handler, nanos(at)])]],
    );
    return [name, steps] as const;
  });
  return Object.fromEntries(planned.filter(([, steps]) => steps.length > 0));
}

export function withPlanned(
  timelines: readonly unknown[],
  response: Readonly<Record<string, unknown>>,
): ReadonlyMap<string, AlertTimeline> {
  const found = new Map(timelines.map(readTimeline));
  for (const name of STEPS) {
    const planned = response[name];
    for (const item of planned === undefined ? [] : wireList(planned, name, timelines.length)) {
      const [given, steps] = wireList(item, "planned", 2);
      const id = wireText(given, "id");
      const timeline = found.get(id);
      if (timeline === undefined) continue;
      found.set(id, { ...timeline, [name]: wireList(steps, "steps", PARTS_MAX).map(readStep) });
    }
  }
  return found;
}

function readStep(input: unknown): PlannedStep {
  const [handler, at] = wireList(input, "step", 2);
  return { handler: wireText(handler, "handler"), at: readTime(at) };
}

function readTimeline(input: unknown): readonly [id: string, timeline: AlertTimeline] {
  const [id, changes, handlers] = wireList(input, "story", 3);
  return [
    wireText(id, "id"),
    {
      changes: wireList(changes, "changes", PARTS_MAX).map((item) => {
        const [time, level] = wireList(item, "change", 2);
        return { time: readTime(time), level: readLevel(level) };
      }),
      handlers: wireList(handlers, "handlers", PARTS_MAX).map((item) => {
        const [handler, outcome, reason, at] = wireList(item, "end", 4);
        return {
          handler: wireText(handler, "handler"),
          // An unknown outcome from a newer release is passed through unchanged.
          outcome: wireText(outcome, "outcome") as TimelineOutcome,
          reason: wireText(reason, "reason"),
          at: readTime(at),
        };
      }),
    },
  ];
}
