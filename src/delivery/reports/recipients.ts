/** Lists who would be notified of an alert, by any mechanism. It sends and changes nothing. */

import type { RaisedEvent } from "#alert/events/event.ts";
import { receiverName } from "#alert/handlers/receiver-name.ts";
import type { Recipient, Sender } from "#alert/handlers/recipient.ts";
import { OK } from "#alert/level.ts";
import { type MatchVerdict, matchValues } from "#alert/options/match.ts";
import { isInlineTopicId, RULES_TOPIC } from "#alert/topics/topic-table.ts";
import { formatSteps } from "#domain/escalation-steps.ts";
import type { DeliveryContext } from "../context.ts";
import { forecast } from "../decision/forecast.ts";
import { startEscalation } from "../escalation/timers.ts";
import { LogRecord } from "../log/record.ts";
import type { ActiveHandler } from "../receivers/active-handler.ts";
import { testEventOf } from "../receivers/handler-tests.ts";

/** A handler that an alert comes to, with the event as that handler gets it. */
export interface Path {
  readonly handler: ActiveHandler;
  readonly event: RaisedEvent;
  /** Computed on first use, because a rota needs a forecast. */
  readonly recipient: Recipient;
  /** The handler that has published the alert to this one's topic. */
  readonly via?: Path | undefined;
}

function pathTo(
  context: DeliveryContext,
  handler: ActiveHandler,
  event: RaisedEvent,
  via?: Path,
  routeWaitMs?: number,
): Path {
  let known: Recipient | undefined;
  return {
    handler,
    event,
    via,
    get recipient(): Recipient {
      known ??= recipientOf(context, handler, event, routeWaitMs);
      return known;
    },
  };
}

export function recipientsOf(context: DeliveryContext, event: RaisedEvent): readonly Recipient[] {
  return pathsOf(context, event).map(({ recipient }) => recipient);
}

/** The handlers in a script are known only if this member runs its task. */
export function pathsOf(
  context: DeliveryContext,
  event: RaisedEvent,
  byTask = scriptHandlers(context),
): readonly Path[] {
  const inline =
    byTask.get(event.taskName)?.filter(({ identity }) => identity.shownIn === event.topic) ?? [];
  const ofScript = inline.map((handler) =>
    pathTo(context, handler, { ...event, topic: handler.log.topic, shownIn: event.topic }),
  );
  return [...ofTopic(context, event, new Set()), ...ofScript];
}

/** Returns the inline handlers by task. It visits all handlers, so many calls should share its result. */
export function scriptHandlers({
  registry,
}: DeliveryContext): ReadonlyMap<string | undefined, readonly ActiveHandler[]> {
  const inline = registry.all().filter(({ identity }) => isInlineTopicId(identity.topic));
  return Map.groupBy(inline, ({ identity }) => identity.topic.split(":")[1]);
}

function* ofTopic(
  context: DeliveryContext,
  event: RaisedEvent,
  seen: Set<string>,
  via?: Path,
): Generator<Path> {
  const { registry, routing } = context;
  if (seen.has(event.topic)) return;
  seen.add(event.topic);
  const isListed = ({ escalation }: ActiveHandler): boolean => escalation?.onCall === undefined;
  // A topic without alerts has no handlers for rotas yet, so those of `prometheus` stand in.
  for (const handler of routing.isRouted(event.topic)
    ? registry.of(RULES_TOPIC).filter(isListed)
    : []) {
    const { routed } = handler;
    const route = routed && routing.routeOf(routed, event.topic, event);
    if (!route) continue;
    const waitMs = routed.groups || routed.pages ? route.groupWaitMs : 0;
    yield pathTo(context, handler, event, via, waitMs);
  }
  for (const handler of registry.of(event.topic).filter((one) => isListed(one) && !one.routed)) {
    const path = pathTo(context, handler, event, via);
    yield path;
    if (handler.passesTo.length === 0 || path.recipient.isNotified === false) continue;
    for (const topic of handler.passesTo)
      yield* ofTopic(context, { ...event, topic, hops: event.hops + 1 }, seen, path);
  }
}

export function senderOf({ clock }: DeliveryContext, handler: ActiveHandler): Sender {
  const error = handler.whyUnsendable(testEventOf(handler, clock));
  return { receiverKey: handler.receiverKey, error };
}

const NOBODY: MatchVerdict = { kind: "differs", why: "nobody is on call" };

/** `routeWaitMs` is given for a handler that a route leads to. */
function recipientOf(
  context: DeliveryContext,
  handler: ActiveHandler,
  event: RaisedEvent,
  routeWaitMs?: number,
): Recipient {
  const { id, kind, spec, topic } = handler.identity;
  const isOnCall = handler.checked?.kind.onCall !== undefined;
  // The handlers of the people have the match and the delays of an on-call handler.
  const acting = isOnCall
    ? context.registry.of(topic).find(({ escalation }) => escalation?.onCall?.id === id)
    : handler;
  const waitMs = routeWaitMs ?? (spec?.group == null ? 0 : (acting?.checked?.group?.waitMs ?? 0));
  const afterMs = waitMs + (acting?.escalation?.afterMs() ?? 0);
  const people = isOnCall ? peopleOf(context, handler, event, waitMs) : [];
  const matched = handler.routed
    ? ({ kind: "matches" } as const)
    : (acting?.match(event, OK) ?? NOBODY);
  const verdict = matched.kind === "matches" && isOnCall && people.length === 0 ? NOBODY : matched;
  const onCall = handler.checked?.kind.onCall?.(handler.checked.options);
  const steps = [
    ...(onCall?.isShortForm === false ? formatSteps(onCall.steps, onCall.loops) : []),
    ...(acting?.escalation?.onCall?.chain.fallbackSteps() ?? []),
  ];
  const condition = spec?.match ?? "";
  return {
    topic,
    handler: id,
    kind,
    isNotified: verdict.kind === "error" ? undefined : verdict.kind === "matches",
    reason:
      verdict.kind === "error" ? verdict.error : (verdict.kind === "differs" && verdict.why) || "",
    condition,
    values: matchValues(condition, event),
    afterMs,
    sender: senderOf(context, handler),
    people: verdict.kind === "differs" ? [] : people,
    ...(steps.length > 0 && { steps }),
  };
}

/** Forecasts the escalation of a new alert, and lists the first page of each person. */
function peopleOf(
  context: DeliveryContext,
  { identity }: ActiveHandler,
  given: RaisedEvent,
  waitMs: number,
): Recipient["people"] {
  const nowMs = context.clock.now().ms;
  // Without an ID, the alert has no earlier notifications or acknowledgements.
  const event = { ...given, id: "" };
  const subjects = context.registry.of(identity.topic).flatMap((handler) => {
    if (handler.escalation?.onCall?.id !== identity.id) return [];
    const record = Object.assign(new LogRecord(handler.log, event.id), { event, decided: event });
    startEscalation(context, record, event, nowMs);
    const leavesAtMs = (dueMs: number, isLaterStep = false): number =>
      isLaterStep ? dueMs : dueMs + waitMs;
    return { handler, record, leavesAtMs };
  });
  const pages = [...forecast(context, subjects, nowMs, true)]
    .map(([{ escalation, log }, atMs]) => ({
      person: escalation?.onCall?.person ?? receiverName(log.id),
      afterMs: Math.round((atMs - nowMs) / 1000) * 1000,
    }))
    .sort((a, b) => a.afterMs - b.afterMs);
  return [...Map.groupBy(pages, ({ person }) => person).values()].flatMap((own) => own.slice(0, 1));
}
