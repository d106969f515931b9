/** Links the pending events of each alert in stamp order, so that they can be forwarded in order. */

import { keyOf } from "../dedup/event-sequencer.ts";
import { compareStamps } from "../stamp.ts";
import type { PendingEvent } from "./pending-event.ts";

export class AlertChains {
  readonly #newest = new Map<string, PendingEvent>();

  add(pending: PendingEvent): void {
    const key = keyOf(pending.event);
    let older = this.#newest.get(key);
    while (older !== undefined && compareStamps(older.stamp, pending.stamp) > 0) {
      pending.newer = older;
      older = older.older;
    }
    pending.older = older;
    if (older !== undefined) older.newer = pending;
    if (pending.newer === undefined) this.#newest.set(key, pending);
    else pending.newer.older = pending;
  }

  remove(pending: PendingEvent): void {
    const { event, newer, older } = pending;
    if (older !== undefined) older.newer = newer;
    if (newer !== undefined) newer.older = older;
    else if (older !== undefined) this.#newest.set(keyOf(event), older);
    else this.#newest.delete(keyOf(event));
    pending.older = undefined;
    pending.newer = undefined;
  }
}
