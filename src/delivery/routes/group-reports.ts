/** Reports the alerts that wait in the groups of routes. */

import { RULES_TOPIC } from "#alert/event.ts";
import type { Level } from "#alert/level.ts";
import type { Waiting } from "#alert/waits.ts";
import type { DeliveryContext } from "../context.ts";
import type { FailedNotification } from "../retry/receiver-backoff.ts";
import { FIRING, type GroupEntry } from "./group-entry.ts";
import type { GroupFlusher } from "./group-flusher.ts";
import { type GroupTarget, planOf } from "./group-plan.ts";
import type { RouteGroups } from "./route-groups.ts";

/** The alerts of one group that wait at one integration for the same reason. */
export interface GroupWait extends Waiting {
  readonly handler: string;
  readonly group: string;
  readonly count: number;
}

type Counts = Readonly<Record<"version" | "due" | "news" | "silenced" | "inhibited", number>>;

export class GroupReports {
  readonly #context: DeliveryContext;
  readonly #routeGroups: RouteGroups;
  readonly #flusher: GroupFlusher;
  /** Health checks and metrics ask often, and a large group may stay muted for days. */
  readonly #counts = new WeakMap<GroupEntry, Counts>();

  constructor(context: DeliveryContext, routeGroups: RouteGroups, flusher: GroupFlusher) {
    this.#context = context;
    this.#routeGroups = routeGroups;
    this.#flusher = flusher;
  }

  waits(): readonly GroupWait[] {
    if (!this.#context.ownership.isHomeOwner(RULES_TOPIC)) return [];
    return [...this.#routeGroups.groups.all()]
      .flatMap((group) => (group.isQuiet ? [] : this.#routeGroups.targetsOf(group)))
      .flatMap((target) => this.#waitsOf(target));
  }

  *failed(): Iterable<FailedNotification> {
    const { clock, ownership } = this.#context;
    if (!ownership.isHomeOwner(RULES_TOPIC)) return;
    for (const { firstFailedAt, handler } of this.#routeGroups.records.all()) {
      if (firstFailedAt === undefined) continue;
      yield { topic: RULES_TOPIC, handler, ageMs: clock.monoMs() - firstFailedAt };
    }
  }

  /** Returns when the handler last sent a firing alert, in Unix ms. */
  sentMs(topic: string, id: string, handler: string): number | undefined {
    const { records } = this.#routeGroups;
    for (const { groups, hash } of this.#routeGroups.grouped(topic, id)) {
      const entries = groups.map((group) => records.get(group.id, handler)?.entry);
      const sent = entries.find((entry) => entry?.alerts.get(hash) === FIRING);
      if (sent !== undefined) return sent.sentMs;
    }
    return undefined;
  }

  /** True if the last message of any integration had the alert as firing at this level. */
  hasSent(topic: string, id: string, wanted: Level): boolean {
    const { records } = this.#routeGroups;
    return this.#routeGroups
      .grouped(topic, id)
      .some(
        ({ groups, hash, level = wanted }) =>
          level >= wanted &&
          groups
            .flatMap((group) => records.of(group.id))
            .some(({ entry }) => entry.alerts.get(hash) === FIRING),
      );
  }

  #count(target: GroupTarget): Counts {
    const { clock, routing, silences } = this.#context;
    const { entry } = target.record;
    const version =
      target.group.version + silences.changesUntil(clock.now()) + routing.inhibitionVersion;
    const known = this.#counts.get(entry);
    if (known?.version === version) return known;
    const { others, sent } = planOf(this.#context, target);
    const muted = (stage: string): number =>
      others.filter(
        ({ alert, isNews, mutedBy }) => isNews && alert.isFiring && mutedBy?.stage === stage,
      ).length;
    const news = sent.filter(({ isNews }) => isNews).length;
    const counts = {
      version,
      news,
      due: sent.length,
      silenced: muted("silence"),
      inhibited: muted("inhibit"),
    };
    this.#counts.set(entry, counts);
    return counts;
  }

  #waitsOf(target: GroupTarget): readonly GroupWait[] {
    const { group, record } = target;
    const { failure, handler } = record;
    const { due, inhibited, news, silenced } = this.#count(target);
    const flushMs = Math.max(0, group.flushAt - this.#context.clock.monoMs());
    const waits: readonly Omit<GroupWait, "group" | "handler">[] = [
      { reason: "silence", count: silenced },
      { reason: "inhibition", count: inhibited },
      failure === undefined
        ? { reason: "group", count: this.#flusher.isSending(record) ? 0 : news, nextMs: flushMs }
        : { reason: failure, count: news || due, nextMs: this.#flusher.retryMs(record) },
    ];
    return waits
      .filter(({ count }) => count > 0)
      .map((wait) => ({ ...wait, handler, group: group.key }));
  }
}
