/** Critical alerts in the tab's title, and which of them are news. */

import type { EventList } from "../api/answers.ts";
import { many } from "../components/format.ts";
import { visible } from "../components/name.tsx";

export interface CriticalAlert {
  readonly key: string;
  readonly topic: string;
  readonly id: string;
  readonly message: string;
}

/** Critical alerts that nobody has silenced. */
export function criticalIn(list: EventList): readonly CriticalAlert[] {
  return list.events
    .filter(({ level, silence }) => level === "CRITICAL" && silence === "")
    .map(({ topic, id, message }) => ({ key: JSON.stringify([topic, id]), topic, id, message }));
}

/** Says of each list which alerts the last one did not have. The first list holds no news. */
export class News {
  #known: ReadonlySet<string> | undefined;

  of(alerts: readonly CriticalAlert[]): readonly CriticalAlert[] {
    const known = this.#known;
    this.#known = new Set(alerts.map(({ key }) => key));
    return known === undefined ? [] : alerts.filter(({ key }) => !known.has(key));
  }
}

/** So many are read out; of a storm only the number. */
const READ_MAX = 3;

export function newsWords(fresh: readonly CriticalAlert[]): string {
  if (fresh.length > READ_MAX) return `${many(fresh.length, "new critical alert")}.`;
  return fresh.map(({ message, id }) => `critical: ${visible(message || id)}.`).join(" ");
}
