/**
 * Implements `global-once`: a global handler skips an event that another handler sends to the same
 * receiver. That handler can be in the script, in its named topic, or in a topic that the event is
 * published to. With `route-topics`, it also skips the alerts of routed topics.
 */

import type { AlertEvent } from "#alert/events/event.ts";
import { type Level, OK } from "#alert/level.ts";
import { type EventMatch, MATCHES_ALL } from "#alert/options/match.ts";
import { LEFT_TO_ROUTES } from "#alert/traces/trace-reasons.ts";
import type { DeliveryContext } from "../context.ts";
import type { ActiveHandler } from "../receivers/active-handler.ts";

interface DedupContext extends Pick<DeliveryContext, "clock" | "routing"> {
  readonly registry: Pick<DeliveryContext["registry"], "findToSend" | "of">;
}

export class GlobalHandlerDedup {
  readonly #context: DedupContext;

  constructor(context: DedupContext) {
    this.#context = context;
  }

  /**
   * Returns the match for the global handler `id` of an inline topic. `named` is the script's named
   * topic, or an empty string.
   */
  unless(own: string, named: string, id: string): EventMatch {
    return this.#unlessSentBy(own, id, (event, level) => this.#others(event, level, named, id));
  }

  /** Like `unless`, for a global handler that is attached to a named topic. */
  unlessInTopic(topic: string, id: string, isGlobal: (id: string) => boolean): EventMatch {
    // If two global handlers have the same receiver, the first one sends.
    const isSkipped = (other: string): boolean => isGlobal(other) && other >= id;
    return this.#unlessSentBy(topic, id, (event, level) =>
      this.#ofTopic(event, level, new Set(), isSkipped),
    );
  }

  #unlessSentBy(
    own: string,
    id: string,
    others: (event: AlertEvent, previousLevel: Level) => Iterable<ActiveHandler>,
  ): EventMatch {
    return (event, previousLevel) => {
      // Checked for each event, so that events which the other handler's `match` rejects are sent.
      const handler = this.#context.registry.findToSend(own, id);
      // An alert that the receiver got before its topic was routed still needs its recovery.
      const isOpen = (handler?.log.records.get(event.id)?.sentLevel ?? OK) !== OK;
      if (!isOpen && this.#context.routing.replacesGlobals(event.shownIn ?? own, event.tags))
        return { kind: "differs", why: LEFT_TO_ROUTES };
      const left = new Set(handler?.receivers({ event, previousLevel }));
      if (left.size === 0) return MATCHES_ALL(event, previousLevel);
      for (const other of others(event, previousLevel)) {
        const { identity } = other;
        for (const receiver of other.receivers({ event, previousLevel })) left.delete(receiver);
        if (left.size > 0) continue;
        const why = `the handler ${identity.id} of topic ${identity.topic} notifies the same receiver`;
        return { kind: "differs", why };
      }
      return MATCHES_ALL(event, previousLevel);
    };
  }

  *#others(event: AlertEvent, level: Level, named: string, id: string): Iterable<ActiveHandler> {
    for (const other of this.#context.registry.of(event.topic)) {
      // If two global handlers have the same receiver, the first one sends.
      if (other.identity.id === id) break;
      if (this.#sends(other, event, level)) yield other;
    }
    if (named !== "") yield* this.#ofTopic({ ...event, topic: named }, level, new Set());
  }

  *#ofTopic(
    event: AlertEvent,
    level: Level,
    seen: Set<string>,
    isSkipped = (_id: string) => false,
  ): Iterable<ActiveHandler> {
    if (seen.has(event.topic)) return;
    seen.add(event.topic);
    for (const handler of this.#context.registry.of(event.topic)) {
      if (isSkipped(handler.identity.id) || !this.#sends(handler, event, level)) continue;
      yield handler;
      for (const topic of handler.passesTo) {
        yield* this.#ofTopic({ ...event, topic, hops: event.hops + 1 }, level, seen);
      }
    }
  }

  /**
   * True if the handler sends the event immediately. A handler that waits for `after`, or for
   * its person to be on call, does not count.
   */
  #sends(
    { identity, match, escalation: steps }: ActiveHandler,
    event: AlertEvent,
    previousLevel: Level,
  ): boolean {
    if (match(event, previousLevel).kind !== "matches") return false;
    if (steps?.onCall === undefined) return (steps?.afterMs() ?? 0) <= 0;
    const [first] = steps.onCall.chain
      .orderAt(this.#context.clock.now().ms)
      .stages.filter(({ lanes }) => lanes.length > 0);
    const method = first?.lanes
      .flatMap(([step]) => step?.methods ?? [])
      .find(({ handler }) => handler === identity.id);
    return method !== undefined && method.afterMs + steps.afterMs() <= 0;
  }
}
