/** The state of an alert for the person who opens the address in one of its notifications. */

import type { AckClaim } from "#alert/acks/ack-url.ts";
import { type Acknowledgement, isOfIncident } from "#alert/acks/acknowledgement.ts";
import type { EventState } from "#alert/event.ts";
import type { HandlerEnd } from "#alert/history/timeline.ts";
import { hadBegun } from "#alert/incident.ts";
import { OK } from "#alert/level.ts";
import { INCIDENT_RETURNS_MS } from "#alert/limits.ts";
import { coverageOf, type Silence, silenceStatus } from "#alert/silences/silence.ts";
import type { PlannedStep } from "#delivery/escalation/escalator.ts";
import type { Time } from "#lib/time.ts";
import { ACK_OVER_MS, ACK_SILENCE_MS } from "../limits.ts";
import type { HttpServices } from "../services.ts";

/** The person who opens the answer page. */
export interface Visitor {
  /** Distinguishes one browser from another. */
  readonly browser: string;
  /** As typed once; may be empty. */
  readonly name: string;
}

export type Situation =
  /** It is unknown, or was over more than a day ago. */
  | { readonly kind: "nothing" }
  /** The same alert has come again since; `over`: when the one of the address ended, where that is known. */
  | { readonly kind: "earlier"; readonly over: Time | undefined; readonly isOpen: boolean }
  | { readonly kind: "over"; readonly state: EventState; readonly since: Time; readonly over: Time }
  | OpenAlert;

export interface OpenAlert {
  readonly kind: "open";
  readonly state: EventState;
  readonly since: Time;
  /** Since when it has its level. */
  readonly levelSince: Time;
  readonly ack: Acknowledgement | undefined;
  /** Is it the visitor who has the alert? */
  readonly isYours: boolean;
  /** The acknowledgement that ended because the alert got worse. */
  readonly worse: Acknowledgement | undefined;
  readonly notified: readonly HandlerEnd[];
  /** The handlers that notify next. When somebody has the alert: those that would, and now do not. */
  readonly next: readonly PlannedStep[];
  readonly silence: SilenceHere;
}

export interface SilenceHere {
  /** The end of silences that cover the alert; absent: none does. */
  readonly until?: Time;
  /** One that was made here, and can be undone here. */
  readonly own?: Silence;
  /** Until when one can be made here; absent: that time has passed. */
  readonly possible?: Time;
}

export async function situationOf(
  claim: AckClaim,
  visitor: Visitor,
  services: HttpServices,
): Promise<Situation> {
  const { topic, id, time } = claim;
  const { clock, topicReads } = services;
  const state = await topicReads.event(topic, id);
  if (state === undefined) return { kind: "nothing" };
  const since = state.incident?.since ?? state.time;
  const isRecent = (over: Time): boolean => clock.now().ms - over.ms < ACK_OVER_MS;
  if (!hadBegun(state, time)) {
    const over = await endOf(claim, since, services);
    if (!isRecent(over ?? since)) return { kind: "nothing" };
    return { kind: "earlier", over, isOpen: state.level !== OK };
  }
  if (state.level === OK) {
    const over = state.incident?.over ?? state.time;
    return isRecent(over) ? { kind: "over", state, since, over } : { kind: "nothing" };
  }
  return openAlert(claim, { state, since }, visitor, services);
}

async function openAlert(
  claim: AckClaim,
  { state, since }: Pick<OpenAlert, "state" | "since">,
  visitor: Visitor,
  services: HttpServices,
): Promise<OpenAlert> {
  const { acks, delivery, topicReads } = services;
  const { topic, id } = claim;
  const story = (await topicReads.stories(topic, id))?.get(id) ?? delivery.story(topic, id);
  const ack = acks.of(claim, state);
  const last = acks.last(claim);
  const hasEnded = last?.ended === "worse" && isOfIncident(last, state);
  const change = story?.changes.at(-1);
  return {
    kind: "open",
    state,
    since,
    ack,
    levelSince: change?.level === state.level ? change.time : since,
    isYours: ack !== undefined && isOf(ack, claim, visitor),
    worse: ack === undefined && hasEnded ? last : undefined,
    notified: (story?.handlers ?? []).filter(({ handler }) => handler !== ""),
    next: (ack === undefined ? story?.next : story?.spared) ?? [],
    silence: silenceOf(claim, { state, since }, services),
  };
}

/** Is the visitor who has the alert? */
export function isOf(ack: Acknowledgement, { person }: AckClaim, { browser }: Visitor): boolean {
  return person === undefined ? ack.browser === browser : ack.isVerified && ack.who === person;
}

/** The end of the earlier incident, from the history; a later one began at `before`. */
async function endOf(
  { topic, id, time }: AckClaim,
  before: Time,
  { history }: HttpServices,
): Promise<Time | undefined> {
  const { events } = await history.read({
    topics: [topic],
    ids: [id],
    levels: [],
    match: "",
    limit: CHANGES_READ_MAX,
    sinceMs: time.ms,
    untilMs: before.ms,
  });
  const changes = events.toReversed();
  return changes.find(({ level, time: at }, i) => {
    const next = changes[i + 1]?.time ?? before;
    return level === OK && next.ms - at.ms >= INCIDENT_RETURNS_MS;
  })?.time;
}

const CHANGES_READ_MAX = 200;

/** Marks silences that were made here. */
export const MADE_HERE = "from the address in a notification";

function silenceOf(
  { topic, id }: AckClaim,
  { state, since }: Pick<OpenAlert, "state" | "since">,
  { clock, silences }: HttpServices,
): SilenceHere {
  const now = clock.now();
  const subject = { topic, id, level: state.level, tags: state.tags ?? {} };
  const covering = silences
    .list()
    .filter((one) => one.ends.ms > since.ms && coverageOf(one)(subject));
  const active = covering.filter((one) => silenceStatus(one, now) === "active");
  const [until] = active.map(({ ends }) => ends).sort((a, b) => b.ms - a.ms);
  const made = covering.filter(({ comment }) => comment === MADE_HERE);
  const limit = Math.min(now.ms + ACK_SILENCE_MS, ...made.map(({ plannedEnds }) => plannedEnds.ms));
  const own = active.find(({ comment }) => comment === MADE_HERE);
  return {
    ...(until === undefined ? {} : { until }),
    ...(own === undefined ? {} : { own }),
    ...(until === undefined && limit > now.ms ? { possible: { ms: limit, ns: 0 } } : {}),
  };
}
