/**
 * Events that an earlier start left of tasks that do not run: their handlers are in the script, so they wait on disk until the
 * task runs again. Elsewhere an event without a handler is settled.
 */

import type { PendingRow } from "../ports.ts";

export class ClosedTopics {
  readonly #rows = new Map<string, readonly PendingRow[]>();

  /** Keeps the events of closed topics, and returns the others. */
  keep(rows: readonly PendingRow[], isClosed: (topic: string) => boolean): readonly PendingRow[] {
    const byTopic = Map.groupBy(rows, ({ event }) => event.topic);
    for (const [topic, kept] of byTopic) if (isClosed(topic)) this.#rows.set(topic, kept);
    return rows.filter(({ event }) => !this.#rows.has(event.topic));
  }

  /** Events of a topic, or of one ID of it, in the order in which they came; they are not kept any longer. */
  take(topic: string, id?: string): readonly PendingRow[] {
    const rows = this.#rows.get(topic);
    if (rows === undefined) return [];
    const { taken = [], left = [] } = Object.groupBy(rows, ({ event }) =>
      id === undefined || event.id === id ? "taken" : "left",
    );
    if (left.length === 0) this.#rows.delete(topic);
    else this.#rows.set(topic, left);
    return taken;
  }
}
