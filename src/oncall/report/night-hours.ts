/** Decides whom an alert woke: anyone who was notified at night in their own time zone. */

import { localTime } from "#lib/zones/wall-time.ts";
import type { PersonDefinition } from "../person.ts";
import type { Interruption, PersonNotification } from "./interruptions.ts";

/** The start and end of the night, in minutes after midnight. */
const [FROM, UNTIL] = [22 * 60, 8 * 60];

export type People = ReadonlyMap<string, Pick<PersonDefinition, "name" | "zone">>;

/** `zone` is the fallback for a person who has been deleted. */
export function isAtNight(
  { who, atMs }: PersonNotification,
  people: People,
  zone: string,
): boolean {
  const { minute } = localTime(people.get(who)?.zone ?? zone, atMs);
  return minute >= FROM || minute < UNTIL;
}

/** Each person once, in the order in which they were woken. */
export function wokenBy(
  interruption: Interruption,
  people: People,
  zone: string,
): readonly string[] {
  const woken = interruption.notices.filter((notification) =>
    isAtNight(notification, people, zone),
  );
  return [...new Set(woken.map(({ who }) => who))];
}
