/**
 * Alerts whose task was deleted while they were open. The handlers in its script sent their end, because nobody else would have,
 * but in the topic that the script names the alerts go on. When the task is defined anew, these handlers have to notify of them
 * again.
 */

import type { EventState } from "#alert/event.ts";
import { OK } from "#alert/level.ts";
import { LEFT_ALERTS_MAX } from "#alert/limits.ts";

export class LeftAlerts {
  /** By the topic of the script's own handlers: event IDs. */
  readonly #ids = new Map<string, Set<string>>();

  /** The topic is deleted. `levelOf`: of an event in another one. */
  deleted(
    topic: string,
    states: readonly EventState[],
    levelOf: (topic: string, id: string) => number | undefined,
  ): void {
    const left = states.filter(
      ({ id, level, shownIn }) =>
        level === OK && shownIn !== undefined && (levelOf(shownIn, id) ?? OK) !== OK,
    );
    if (left.length === 0) return;
    // The task may have been deleted before, and have had no data since.
    const ids = new Set([...left.map(({ id }) => id), ...(this.#ids.get(topic) ?? [])]);
    this.#ids.delete(topic);
    this.#ids.set(topic, new Set([...ids].slice(0, LEFT_ALERTS_MAX)));
    if (this.#ids.size <= LEFT_ALERTS_MAX) return;
    const [oldest = ""] = this.#ids.keys();
    this.#ids.delete(oldest);
  }

  /** The topic is about to know the alert again: true once for each that it was left with. */
  takesUp(topic: string, { id, level }: EventState): boolean {
    if (this.#ids.size === 0) return false;
    const ids = this.#ids.get(topic);
    if (ids?.delete(id) !== true) return false;
    if (ids.size === 0) this.#ids.delete(topic);
    return level !== OK;
  }
}
