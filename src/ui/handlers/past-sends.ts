/**
 * Finds the handlers that have sent notifications according to the alert history. The server's
 * counters start at zero, so after a restart it reports every handler as `unused`.
 */

import type { RequestQuery } from "#api/endpoints.ts";
import type { HandlerHealth } from "#api/handlers.ts";
import type { HistoryEvent } from "#api/history.ts";

/** The maximum number of topics per request, which bounds the length of the URL. */
const BATCH_SIZE = 50;
/** A handler that has sent nothing in this many pages of its topics' history stays `unused`. */
const PAGES_MAX = 5;

export interface SendsPage {
  readonly events: readonly Pick<HistoryEvent, "topic" | "handlers">[];
  readonly next: string;
}

export const handlerKey = (topic: string, handler: string): string =>
  JSON.stringify([topic, handler]);

/** Returns the `handlerKey` of each of the handlers that has sent a notification. */
export async function findPastSenders(
  handlers: readonly HandlerHealth[],
  load: (query: RequestQuery<"GET /alerts/history">) => Promise<SendsPage>,
): Promise<ReadonlySet<string>> {
  const senders = new Set<string>();
  const byTopic = [...Map.groupBy(handlers, ({ topic }) => topic)];
  for (let start = 0; start < byTopic.length; start += BATCH_SIZE) {
    let remaining = byTopic.slice(start, start + BATCH_SIZE);
    let after = "";
    for (let page = 0; page < PAGES_MAX && remaining.length > 0; page++) {
      const { events, next } = await load({
        topic: remaining.map(([topic]) => topic),
        limit: 1000,
        after,
      });
      for (const key of events.flatMap(sendersOf)) senders.add(key);
      if (next === "") break;
      after = next;
      // Drop finished topics, so that a noisy topic does not fill the following pages.
      remaining = remaining.filter(([topic, all]) =>
        all.some(({ handler }) => !senders.has(handlerKey(topic, handler))),
      );
    }
  }
  return senders;
}

function sendersOf({ topic, handlers }: SendsPage["events"][number]): readonly string[] {
  return handlers
    .filter(({ outcome }) => outcome === "told")
    .map(({ handler }) => handlerKey(topic, handler));
}

/** Changes the health of past senders from `unused` to `ok`. */
export function withPastSends(
  handlers: readonly HandlerHealth[],
  senders: ReadonlySet<string>,
): readonly HandlerHealth[] {
  return handlers.map((one) =>
    one.health === "unused" && senders.has(handlerKey(one.topic, one.handler))
      ? { ...one, health: "ok" }
      : one,
  );
}
