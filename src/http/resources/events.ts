/**
 * `/alerts/events`: the alerts of all topics, with the outcome at each handler. An extension.
 *
 * Outcomes and earlier levels come from the members that saw the event, and are null or empty if
 * none of them responds. Details are omitted; the route for a single event has them.
 */

import { dataTimeOf, type EventState } from "#alert/event.ts";
import type { AlertTimeline, HandlerEnd } from "#alert/history/timeline.ts";
import { levelName, OK } from "#alert/level.ts";
import type { HandlerHealth } from "#alert/ports.ts";
import { coverageOf, type Silence, silenceStatus } from "#alert/silences/silence.ts";
import type { HandlerOutcome, ListedEvent } from "#api/topics.ts";
import { formatGoDuration, parseInfluxDuration } from "#lib/duration.ts";
import { errorMessage } from "#lib/errors.ts";
import { formatTime } from "#lib/time.ts";
import { badRequest } from "../errors.ts";
import { EVENTS_LISTED_MAX } from "../limits.ts";
import { compactJsonResponse, type Sent } from "../response.ts";
import { route } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { ackJson } from "./acks.ts";
import { levelOf } from "./topics.ts";

export const events = [
  route("GET /alerts/events", async (call, services) => {
    const minLevel = levelOf(call.query["min-level"] || "OK");
    const sinceMs = services.clock.now().ms - recoveredMs(call.query.recovered ?? "");
    const isWanted = (state: EventState): boolean =>
      state.level >= minLevel ||
      (state.level === OK && dataTimeOf(state).ms >= sinceMs && Number(state.duration) > 0);
    const found = await findAlerts(call.query.pattern ?? "", isWanted, services);
    found.sort((a, b) => b.state.level - a.state.level || b.beganMs - a.beganMs);
    const levels: Record<string, number> = {};
    for (const { state } of found) {
      const name = levelName(state.level);
      levels[name] = (levels[name] ?? 0) + 1;
    }
    const topics = new Set(found.flatMap(({ topic, nodes }) => [topic, ...nodes]));
    const timelines = await timelinesOf(topics, services);
    const show = presenter(services, timelines);
    const shown = found.slice(0, EVENTS_LISTED_MAX);
    await services.orphans.learn(shown.filter(({ state }) => state.level !== OK));
    const listed = shown.map(show);
    return compactJsonResponse({ total: found.length, levels, events: listed });
  }),
];

export interface ListedAlert {
  readonly topic: string;
  /**
   * The inline topics that have the same event. Their handlers may run on members that do not own
   * this topic.
   */
  readonly nodes: readonly string[];
  readonly state: EventState;
  readonly beganMs: number;
}

/** Reads the alerts of the matching topics across the cluster. */
export async function findAlerts(
  pattern: string,
  isWanted: (state: EventState) => boolean,
  { openAlerts, topicReads: reads }: HttpServices,
): Promise<ListedAlert[]> {
  try {
    const known = await reads.list(pattern, OK);
    const all = await Promise.all(
      known.map(async ({ id }) => ({ id, states: (await reads.events(id, OK)) ?? [] })),
    );
    const found = new Map<string, ListedAlert & { readonly nodes: string[] }>();
    for (const { id: topic, states } of all) {
      for (const state of states) {
        if (!isWanted(state)) continue;
        const beganMs = dataTimeOf(state).ms - Number(state.duration) / 1e6;
        const whole = openAlerts.whole({ topic, state });
        found.set(nameOf(topic, state), { ...whole, nodes: [], beganMs });
      }
    }
    // An event in both an inline topic and the script's named topic is listed only under the named
    // one.
    for (const [name, { topic, state }] of found) {
      const twin =
        state.shownIn === undefined ? undefined : found.get(nameOf(state.shownIn, state));
      if (twin?.state.level !== state.level) continue;
      twin.nodes.push(topic);
      found.delete(name);
    }
    return [...found.values()];
  } catch (error) {
    throw badRequest(`invalid pattern: ${errorMessage(error)}`);
  }
}

const nameOf = (topic: string, { id }: EventState): string => `${topic.length} ${topic}${id}`;

/** Fetches timelines from the owners, for topics that this member does not own. */
async function timelinesOf(
  topics: ReadonlySet<string>,
  { topicReads }: HttpServices,
): Promise<ReadonlyMap<string, ReadonlyMap<string, AlertTimeline>>> {
  const read = async (topic: string) =>
    [topic, (await topicReads.timelines(topic)) ?? new Map()] as const;
  return new Map(await Promise.all([...topics].map(read)));
}

function recoveredMs(text: string): number {
  if (text === "") return Number.NEGATIVE_INFINITY;
  const length = parseInfluxDuration(text);
  if (length === undefined) {
    throw badRequest(
      `invalid recovered parameter ${JSON.stringify(text)}: expected a duration such as 30m, 12h or 1d`,
    );
  }
  return Number(length) / 1e6;
}

/**
 * Returns a function that converts an event to JSON. Data shared by all events is collected once.
 */
function presenter(
  { acks, delivery, silences, orphans, clock }: HttpServices,
  timelines: ReadonlyMap<string, ReadonlyMap<string, AlertTimeline>>,
): (found: ListedAlert) => Sent<ListedEvent> {
  const now = clock.now();
  const activeSilences = silences
    .list()
    .filter((silence) => silenceStatus(silence, now) === "active")
    .map((silence: Silence) => ({ id: silence.id, covers: coverageOf(silence) }));
  const health = new Map(
    delivery.handlerHealth().map((one) => [JSON.stringify([one.topic, one.id]), one]),
  );
  return ({ topic, nodes, state }) => {
    const { id, level, message, duration, tags } = state;
    const time = dataTimeOf(state);
    const timeline = timelines.get(topic)?.get(id) ?? delivery.timeline(topic, id);
    const ack = acks.of({ topic, id }, state);
    const own = state.shownIn === undefined ? {} : { shownIn: state.shownIn };
    const matched = { topic, id, level, tags: tags ?? {}, ...own };
    const healthIn = (of: string) => (handler: string) => health.get(JSON.stringify([of, handler]));
    const outcomes = timeline?.handlers.map((end) => handlerEnd(end, healthIn(topic)));
    const known = new Set(timeline?.handlers.map(({ handler }) => handler));
    const others = nodes.flatMap(
      (node) =>
        (timelines.get(node)?.get(id) ?? delivery.timeline(node, id))?.handlers
          .filter(({ handler }) => !known.has(handler))
          .map((end) => handlerEnd(end, healthIn(node))) ?? [],
    );
    return {
      topic,
      id,
      level: levelName(level),
      message,
      time: formatTime(time.ms, time.ns),
      duration: formatGoDuration(duration),
      tags: tags ?? null,
      task: state.task ?? "",
      stuck: level === OK ? "" : orphans.why({ topic, state }),
      silence: activeSilences.find(({ covers }) => covers(matched))?.id ?? "",
      changes: (timeline?.changes ?? []).map((change) => ({
        time: formatTime(change.time.ms, change.time.ns),
        level: levelName(change.level),
      })),
      handlers: others.length === 0 ? (outcomes ?? null) : [...(outcomes ?? []), ...others],
      acknowledged: ack === undefined ? null : ackJson(ack),
      next: (timeline?.next ?? []).map(({ handler, at }) => ({
        handler,
        at: formatTime(at.ms, at.ns),
      })),
    };
  };
}

/** Reports a queued notification as `failing`, with the error, if its receiver is failing. */
function handlerEnd(
  { handler, outcome, reason, at }: HandlerEnd,
  healthOf: (handler: string) => HandlerHealth | undefined,
): HandlerOutcome {
  const failing = outcome === "waiting" ? healthOf(handler) : undefined;
  return {
    handler,
    ...(failing?.health === "failing"
      ? { outcome: "failing", reason: failing.reason }
      : { outcome, reason }),
    at: formatTime(at.ms, at.ns),
  };
}
