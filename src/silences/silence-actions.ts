/** Describes the start, a new end or the early end of a silence as actions on its alerts. */

import type { OwnedEvent } from "#alert/event.ts";
import type { ActionDetails } from "#alert/history/action.ts";
import type { ActionDraft } from "#alert/history/ports.ts";
import { INFO, type Level, OK } from "#alert/level.ts";
import type { Topics } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Time } from "#lib/time.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import type { SilenceDefinitions } from "./feature.ts";
import { coverageOf, type Silence, silenceStatus } from "./silence.ts";

export interface SilenceUpdate {
  readonly before: Silence | undefined;
  readonly silence: Silence;
  /** False if another member made the change, or if the silence has started on schedule. */
  readonly isOwn: boolean;
}

/** Every member calls this for its own topics, so the keys depend only on the silence. */
export function silenceActions(
  { before, isOwn, silence }: SilenceUpdate,
  topics: Pick<Topics, "events" | "list">,
  now: Time,
): readonly ActionDraft[] {
  const isActive = silenceStatus(silence, now) === "active";
  const wasActive = before !== undefined && silenceStatus(before, now) === "active";
  const sinceMs = (isActive ? silence.starts : silence.ends).ms;
  const hasNewEnd = isActive && wasActive && before.ends.ms !== silence.ends.ms;
  // A member that was away does not know which alerts were firing at the time, and only the member
  // that has changed the end knows when it did.
  const isCurrent = isOwn || (!hasNewEnd && now.ms - sinceMs <= MINUTE_MS);
  if ((isActive === wasActive && !hasNewEnd) || !isCurrent) return [];
  const { changedBy: who } = silence;
  const details = { ...detailsOf(silence), ...(hasNewEnd && { cause: "changed" }) };
  const action = isActive
    ? ({ verb: "silenced", details } as const)
    : ({ verb: "unsilenced", details: who ? { who } : {} } as const);
  const key = `${action.verb} ${silence.id}${hasNewEnd ? ` ${now.ms} ${silence.ends.ms}` : ""}`;
  const covers = coverageOf(silence);
  return topics.list("", INFO).flatMap(({ id: topic }) =>
    (topics.events(topic, INFO) ?? [])
      .filter((state) => state.shownIn === undefined || state.shownIn === topic)
      .filter((state) => covers({ tags: {}, ...state, topic }))
      .map((state) => ({ ...action, atMs: now.ms, key, state, topic })),
  );
}

/** Returns the action for an alert that begins to fire during a silence. */
export function mutedStartAction(
  event: OwnedEvent,
  previousLevel: Level,
  silences: Pick<SilenceDefinitions, "get" | "matching">,
  clock: Clock,
): ActionDraft | undefined {
  const { kind, level, time, topic, shownIn = topic } = event;
  if (previousLevel !== OK || level === OK || kind === "late" || shownIn !== topic)
    return undefined;
  const [id] = silences.matching(event, 1);
  const silence = id === undefined ? undefined : silences.get(id);
  if (silence === undefined) return undefined;
  // Nobody has acted at this moment.
  const details = { author: silence.author, untilMs: Math.floor(silence.ends.ms) };
  const key = `muted ${time.ms}.${time.ns}`;
  return { topic, state: event, atMs: clock.now().ms, key, verb: "silenced", details };
}

function detailsOf({ author, changedBy: who, ends }: Silence): ActionDetails {
  return { ...(who && { who }), ...(author !== who && { author }), untilMs: Math.floor(ends.ms) };
}
