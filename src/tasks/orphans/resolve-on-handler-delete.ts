/**
 * Sends receivers the ends of alerts about which they would get nothing more, because their handler is deleted or changed.
 *
 * People who move a task and its handler to another topic delete the old handler before the next data comes, with which the task
 * would end its alerts in the old topic. An alert that goes on is ended at its receiver when another receiver takes that one's
 * place. Tools define a handler anew by deleting it first, so a deletion alone does not end these alerts.
 */

import type { HandlerSpec } from "#alert/handler.ts";
import type { AlertStory, StoryOutcome } from "#alert/history/timeline.ts";
import { INFO } from "#alert/level.ts";
import { DELETED_HANDLER_KEPT_MS } from "#alert/limits.ts";
import type { HandlerDefinitions, HandlerEdit, TopicReads } from "#alert/ports.ts";
import type { Former } from "#delivery/handler-registry.ts";
import type { FormerReceivers } from "#delivery/resolve-on-receiver-change.ts";
import type { Clock } from "#lib/clock.ts";
import { FAREWELL_MAX_MS, GONE_POLL_MS } from "../limits.ts";
import type { OpenAlert, OpenAlerts } from "./open-alerts.ts";
import type { StuckAlerts } from "./orphaned-alerts.ts";

export interface FarewellsParts {
  readonly handlers: HandlerDefinitions;
  readonly reads: Pick<TopicReads, "event" | "events" | "owners" | "stories">;
  /** The story of an alert as this member knows it; `undefined`: it knows nothing. */
  readonly story: (topic: string, id: string) => AlertStory | undefined;
  readonly openAlerts: Pick<OpenAlerts, "end" | "whole">;
  readonly stuck: Pick<StuckAlerts, "learn" | "whyLeft">;
  readonly former: Pick<FormerReceivers, "of" | "replaced">;
  readonly clock: Clock;
}

/** A handler that was deleted a moment ago, and the alerts that it notified of and that go on. */
interface Deleted {
  readonly former: Former;
  readonly heard: readonly OpenAlert[];
  readonly at: number;
}

/** The same definitions, whose edits let handlers take their leave. */
export function withFarewells(parts: FarewellsParts): HandlerDefinitions {
  const { clock, former, handlers } = parts;
  const deleted = new Map<string, Deleted>();
  const keyOf = (topic: string, id: string): string => JSON.stringify([topic, id]);
  const forgetOld = (): void => {
    for (const [key, { at }] of deleted) {
      if (clock.monoMs() - at < DELETED_HANDLER_KEPT_MS) return;
      deleted.delete(key);
    }
  };
  return {
    list: (topic) => handlers.list(topic),
    topics: () => handlers.topics(),
    get: (topic, id) => handlers.get(topic, id),
    check: (spec, force) => handlers.check(spec, force),
    async create(spec, force): Promise<HandlerEdit> {
      const edit = await handlers.create(spec, force);
      forgetOld();
      const key = keyOf(spec.topic, spec.id);
      const before = deleted.get(key);
      if (before === undefined || edit.kind !== "done") return edit;
      deleted.delete(key);
      await replaced(before, spec, parts);
      return edit;
    },
    async replace(topic, id, spec, force): Promise<HandlerEdit> {
      const [old, before] = [handlers.get(topic, id), former.of(topic, id)];
      const edit = await handlers.replace(topic, id, spec, force);
      const isSame = old?.kind === spec.kind && Bun.deepEquals(old.options, spec.options);
      if (edit.kind !== "done" || before === undefined || isSame) return edit;
      const { heard } = await alertsOf(topic, id, parts);
      await replaced({ former: before, heard }, spec, parts);
      return edit;
    },
    async delete(topic, id, force): Promise<HandlerEdit> {
      if (handlers.get(topic, id) === undefined) return handlers.delete(topic, id, force);
      const before = former.of(topic, id);
      const { heard, left } = await alertsOf(topic, id, parts);
      await endLeft(topic, id, left, parts);
      const edit = await handlers.delete(topic, id, force);
      forgetOld();
      const goOn = heard.filter((alert) => !left.includes(alert));
      if (edit.kind === "done" && before !== undefined && goOn.length > 0) {
        deleted.set(keyOf(topic, id), { former: before, heard: goOn, at: clock.monoMs() });
      }
      return edit;
    },
  };
}

/** Another definition has taken the handler's place. */
async function replaced(
  { former, heard }: Omit<Deleted, "at">,
  { topic, id }: HandlerSpec,
  { clock, former: receivers, reads }: FarewellsParts,
): Promise<void> {
  if (heard.length === 0) return;
  // Some may have ended since a handler was deleted.
  const now = new Map((await reads.events(topic, INFO))?.map((state) => [state.id, state]));
  const ended = heard.filter(({ state }) => !now.has(state.id));
  for (const { state } of ended) now.set(state.id, (await reads.event(topic, state.id)) ?? state);
  const told = receivers.replaced({
    former,
    successor: id,
    heard: heard.map(({ state }) => now.get(state.id) ?? state),
    why: `The handler ${former.identity.id} notifies somebody else now.`,
  });
  // A slow receiver does not hold up the change.
  await Promise.race([
    told,
    new Promise<void>((resolve) => void clock.after(FAREWELL_MAX_MS, resolve)),
  ]);
}

/** Open alerts that the handler notified of; `left`: those that no task will end. */
async function alertsOf(
  topic: string,
  handler: string,
  { handlers, openAlerts, reads, story, stuck }: FarewellsParts,
): Promise<{ readonly heard: readonly OpenAlert[]; readonly left: readonly OpenAlert[] }> {
  const states = (await reads.events(topic, INFO)) ?? [];
  if (states.length === 0) return { heard: [], left: [] };
  const stories = await reads.stories(topic);
  const ids = new Set(["", ...handlers.list(topic).map(({ id }) => id)]);
  const outcomeAt = ({ state: { id } }: OpenAlert): StoryOutcome | undefined => {
    const known = stories?.get(id) ?? story(topic, id);
    // Where nothing is remembered, it may have notified.
    if (known === undefined) return "told";
    const own = known.handlers.find((one) => one.handler === handler)?.outcome;
    // The handler may have had another ID; people on call have some with a colon.
    const isGone = (id: string): boolean => !ids.has(id) && !id.includes(":");
    return own ?? known.handlers.find((one) => isGone(one.handler))?.outcome;
  };
  const open = states.map((state) => openAlerts.whole({ topic, state }));
  await stuck.learn(open);
  const wanted = open.filter((alert) => (outcomeAt(alert) ?? "unwanted") !== "unwanted");
  return {
    heard: open.filter((alert) => outcomeAt(alert) === "told"),
    left: wanted.filter((alert) => stuck.whyLeft(alert) !== ""),
  };
}

async function endLeft(
  topic: string,
  handler: string,
  left: readonly OpenAlert[],
  parts: FarewellsParts,
): Promise<void> {
  const reasons = Map.groupBy(left, (alert) => parts.stuck.whyLeft(alert));
  for (const [why, alerts] of reasons) {
    await parts.openAlerts.end(alerts, `The handler ${handler} was deleted, and ${why}.`);
  }
  if (reasons.size > 0) await told(topic, parts);
}

/** Waits a while: the handler sends what it holds when it goes, and its receiver may not answer. */
async function told(topic: string, { clock, reads }: FarewellsParts): Promise<void> {
  const end = clock.monoMs() + FAREWELL_MAX_MS;
  while (clock.monoMs() < end) {
    const owners = await reads.owners(topic);
    if (owners.every(({ duties }) => (duties?.pending ?? 0) === 0)) return;
    await new Promise<void>((resolve) => void clock.after(GONE_POLL_MS, resolve));
  }
}
