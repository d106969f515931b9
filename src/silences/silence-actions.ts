/** Describes the start or the early end of a silence as actions on the alerts that it mutes. */

import type { ActionDraft } from "#alert/history/ports.ts";
import { INFO } from "#alert/level.ts";
import type { Topics } from "#alert/ports.ts";
import type { Time } from "#lib/time.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { coverageOf, type Silence, silenceStatus } from "./silence.ts";

export interface SilenceUpdate {
  readonly before: Silence | undefined;
  readonly silence: Silence;
  /** False if another member made the change. */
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
  // A member that was away does not know which alerts were firing at the time.
  if (isActive === wasActive || (!isOwn && now.ms - sinceMs > MINUTE_MS)) return [];
  const action = isActive
    ? ({
        verb: "silenced",
        details: { who: silence.author, untilMs: Math.floor(silence.ends.ms) },
      } as const)
    : ({ verb: "unsilenced", details: {} } as const);
  const key = `${action.verb} ${silence.id}`;
  const covers = coverageOf(silence);
  return topics.list("", INFO).flatMap(({ id: topic }) =>
    (topics.events(topic, INFO) ?? [])
      .filter((state) => state.shownIn === undefined || state.shownIn === topic)
      .filter((state) => covers({ tags: {}, ...state, topic }))
      .map((state) => ({ ...action, atMs: now.ms, key, state, topic })),
  );
}
