/**
 * Sends the alerts that no task raises to the global receivers: alerts that Prometheus posts, and
 * health alerts. A task's alerts get there through its inline topic instead.
 *
 * Only `global-once` turns this on, because without it these alerts would be sent twice wherever a
 * topic handler already has the same receiver.
 */

import type { AlertEvent } from "#alert/events/event.ts";
import { globalHandlers, globalOptionsOf } from "#alert/handlers/global-handlers.ts";
import type { HandlerServices } from "#alert/handlers/handler.ts";
import type { HandlerKinds } from "#alert/handlers/handler-kinds.ts";
import type { EventMatch } from "#alert/options/match.ts";
import { HEALTH_TOPIC, RULES_TOPIC } from "#alert/topics/topic-table.ts";
import type { Attaching } from "../receivers/handler-registry.ts";
import type { GlobalHandlerDedup } from "./global-handler-dedup.ts";

export interface GlobalTopicHandlersDeps extends Attaching {
  readonly kinds: HandlerKinds;
  readonly services: HandlerServices;
  readonly globalDedup: GlobalHandlerDedup;
}

/** The task name that marks an event without a task, by topic. */
const SOURCES = { [RULES_TOPIC]: "", [HEALTH_TOPIC]: HEALTH_TOPIC };

export const OTHER_SOURCE = "its task notifies global receivers";

export class GlobalTopicHandlers {
  readonly #deps: GlobalTopicHandlersDeps;
  #attached: readonly string[] = [];

  constructor(deps: GlobalTopicHandlersDeps) {
    this.#deps = deps;
  }

  /** Attaches and detaches handlers to match the configuration. */
  sync(): void {
    const { kinds, services, attach, detach } = this.#deps;
    const globals = globalHandlers(kinds, services, []);
    // A colon is not allowed in the ID of a defined handler.
    const wanted = new Map(
      globals.isOnce ? globals.kinds.map((kind) => [`global:${kind.kind}`, kind]) : [],
    );
    for (const [topic, task] of Object.entries(SOURCES)) {
      for (const id of this.#attached) if (!wanted.has(id)) detach(topic, id);
      for (const [id, kind] of wanted) {
        const options = globalOptionsOf(services, kind) ?? null;
        // Options come from the configuration, so a handler that has any is attached again.
        if (this.#attached.includes(id) && options === null) continue;
        const spec = { topic, id, kind: kind.kind, match: "", options };
        const checked = kinds.check(spec);
        const match = this.#matchOf(topic, id, task);
        const own = { match, global: "once" } as const;
        attach(spec, checked.ok ? { ok: true, handler: { ...checked.handler, ...own } } : checked);
      }
    }
    this.#attached = [...wanted.keys()];
  }

  #matchOf(topic: string, id: string, task: string): EventMatch {
    const unlessDuplicate = this.#deps.globalDedup.unlessInTopic(topic, id, (other) =>
      this.#attached.includes(other),
    );
    // Copies that `publish` and `aggregate` handlers make come from a task's alerts.
    const isOwn = ({ taskName, name, hops }: AlertEvent): boolean =>
      taskName === task && name !== "" && hops === 0;
    return (event, previousLevel) =>
      isOwn(event) ? unlessDuplicate(event, previousLevel) : { kind: "differs", why: OTHER_SOURCE };
  }
}
