/** Tracks critical alerts for the document title and for announcements. */

import type { EventList } from "../api/answers.ts";
import { many } from "../components/format.ts";
import { visible } from "../components/name.tsx";

export interface CriticalAlert {
  readonly key: string;
  readonly topic: string;
  readonly id: string;
  readonly message: string;
}

/** Returns the critical alerts that are not silenced. */
export function criticalIn(list: EventList): readonly CriticalAlert[] {
  return list.events
    .filter(({ level, silence }) => level === "CRITICAL" && silence === "")
    .map(({ topic, id, message }) => ({ key: JSON.stringify([topic, id]), topic, id, message }));
}

/** Finds the alerts that were not in the previous list. The first list yields none. */
export class News {
  #known: ReadonlySet<string> | undefined;

  of(alerts: readonly CriticalAlert[]): readonly CriticalAlert[] {
    const known = this.#known;
    this.#known = new Set(alerts.map(({ key }) => key));
    return known === undefined ? [] : alerts.filter(({ key }) => !known.has(key));
  }
}

/** Screen readers announce up to this many alerts individually, and otherwise only the count. */
const READ_MAX = 3;

export function newsWords(fresh: readonly CriticalAlert[]): string {
  if (fresh.length > READ_MAX) return `${many(fresh.length, "new critical alert")}.`;
  return fresh.map(({ message, id }) => `critical: ${visible(message || id)}.`).join(" ");
}
