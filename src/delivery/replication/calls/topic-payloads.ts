/**
 * Wire format of a topic's event states: `[id, message, details, time in ns, duration in ns,
 * level]`. Nanosecond values are sent as strings.
 */

import type { EventState } from "#alert/event.ts";
import type { TopicInfo } from "#alert/ports.ts";
import { readLevel } from "#alert/replication/calls/wire-level.ts";
import { WireError } from "#cluster/ports.ts";
import { wireCount, wireList, wireRecord, wireText } from "#cluster/rpc/define-call.ts";
import { readMember } from "#cluster/rpc/wire-member.ts";
import { errorMessage } from "#lib/errors.ts";
import { fromBigInt } from "#lib/int64.ts";
import { timeFromNanos, timeToNanos } from "#lib/time.ts";
import { encodeIncident, readIncident } from "#storage/kinds/incident-text.ts";

export function encodeState(state: EventState): unknown {
  const { id, message, details, time, duration, level } = state;
  return [id, message, details, String(timeToNanos(time.ms, time.ns)), String(duration), level];
}

export function readState(input: unknown): EventState {
  const [id, message, details, time, duration, level] = wireList(input, "state", 6);
  return {
    id: wireText(id, "id"),
    message: wireText(message, "message"),
    details: wireText(details, "details"),
    time: timeFromNanos(readNanos(time)),
    duration: fromBigInt(BigInt.asIntN(64, readNanos(duration))),
    level: readLevel(level),
  };
}

/** Encodes when and where the event was raised as `[timestamp, member]`, or 0 if unknown. */
function encodeRaised({ raisedAt, raisedBy }: EventState): unknown {
  return raisedAt === undefined || raisedBy === undefined ? 0 : [raisedAt, raisedBy];
}

function readRaised(input: unknown): Pick<EventState, "raisedAt" | "raisedBy"> {
  if (input === 0 || input === undefined) return {};
  const [raisedAt, raisedBy] = wireList(input, "raised", 2);
  return { raisedAt: wireCount(raisedAt, "stamp"), raisedBy: readMember(raisedBy) };
}

/**
 * Encodes the optional properties of states as parallel arrays. They are kept outside the state
 * tuples because older releases neither send nor accept them there.
 */
export function encodeExtras(states: readonly EventState[]): {
  readonly tags?: unknown;
  readonly tasks?: unknown;
  readonly names?: unknown;
  readonly shownIn?: unknown;
  readonly incidents?: unknown;
  readonly toldTimes?: unknown;
  readonly raised?: unknown;
  readonly noRecoveries?: unknown;
  readonly categories?: unknown;
} {
  const hasTags = states.some(({ tags }) => tags !== undefined);
  const hasTasks = states.some(({ task }) => task !== undefined);
  const hasNames = states.some(({ name }) => name !== undefined);
  const hasShownIn = states.some(({ shownIn }) => shownIn !== undefined);
  const hasIncidents = states.some(({ incident }) => incident !== undefined);
  const hasDataTimes = states.some(({ dataTime }) => dataTime !== undefined);
  const isAnyRaised = states.some(({ raisedAt }) => raisedAt !== undefined);
  return {
    ...(hasTags ? { tags: states.map(({ tags }) => tags ?? 0) } : {}),
    ...(hasTasks ? { tasks: states.map(({ task }) => task ?? 0) } : {}),
    ...(hasNames ? { names: states.map(({ name }) => name ?? 0) } : {}),
    ...(hasShownIn ? { shownIn: states.map(({ shownIn }) => shownIn ?? 0) } : {}),
    ...(hasIncidents
      ? { incidents: states.map(({ incident }) => incident && encodeIncident(incident)) }
      : {}),
    ...(hasDataTimes
      ? { toldTimes: states.map(({ dataTime: at }) => at && String(timeToNanos(at.ms, at.ns))) }
      : {}),
    ...(isAnyRaised ? { raised: states.map(encodeRaised) } : {}),
    ...(states.some(({ category }) => category)
      ? { categories: states.map(({ category }) => category ?? 0) }
      : {}),
    ...(states.some(({ noRecoveries }) => noRecoveries)
      ? { noRecoveries: states.map(({ noRecoveries }) => noRecoveries ?? 0) }
      : {}),
  };
}

export function withExtras(
  states: readonly EventState[],
  raw: Readonly<Record<string, unknown>>,
): readonly EventState[] {
  const extra = (name: string): readonly unknown[] | undefined =>
    raw[name] === undefined ? undefined : wireList(raw[name], name, states.length);
  const [tags, tasks, names] = [extra("tags"), extra("tasks"), extra("names")];
  const [shownIn, incidents] = [extra("shownIn"), extra("incidents")];
  const [toldTimes, raised] = [extra("toldTimes"), extra("raised")];
  const [noRecoveries, categories] = [extra("noRecoveries"), extra("categories")];
  const texts = [tasks, names, shownIn, categories];
  const isPlain = [...texts, tags, incidents, toldTimes, raised, noRecoveries].every(
    (values) => values === undefined,
  );
  if (isPlain) return states;
  return states.map((state, i) => ({
    ...state,
    ...readTags(tags?.[i]),
    ...readText(tasks?.[i], "task"),
    ...readText(names?.[i], "name"),
    ...readText(shownIn?.[i], "shownIn"),
    ...readText(categories?.[i], "category"),
    ...incidentOf(incidents?.[i]),
    ...dataTimeIn(toldTimes?.[i]),
    ...readRaised(raised?.[i]),
    ...(noRecoveries?.[i] === true ? { noRecoveries: true } : {}),
  }));
}

function readText(
  input: unknown,
  key: "task" | "name" | "shownIn" | "category",
): Partial<EventState> {
  return input === 0 || input === undefined ? {} : { [key]: wireText(input, key) };
}

function readTags(input: unknown): Pick<EventState, "tags"> {
  if (input === 0 || input === undefined) return {};
  const tags = Object.entries(wireRecord(input, "tags"));
  return { tags: Object.fromEntries(tags.map(([key, tag]) => [key, wireText(tag, "tag")])) };
}

function dataTimeIn(input: unknown): Pick<EventState, "dataTime"> {
  if (input === null || input === undefined) return {};
  return { dataTime: timeFromNanos(readNanos(input)) };
}

function incidentOf(input: unknown): Pick<EventState, "incident"> {
  if (input === null || input === undefined) return {};
  try {
    return { incident: readIncident(input) };
  } catch (error) {
    throw new WireError(errorMessage(error));
  }
}

export function encodeTopic({ id, level, collected }: TopicInfo): unknown {
  return [id, level, collected];
}

export function readTopic(input: unknown): TopicInfo {
  const [id, level, collected] = wireList(input, "topic", 3);
  return {
    id: wireText(id, "topic"),
    level: readLevel(level),
    collected: wireCount(collected, "collected"),
  };
}

/** Sanity limit, longer than any int64. */
const DIGITS_MAX = 24;

function readNanos(input: unknown): bigint {
  const text = wireText(input, "nanoseconds");
  if (text.length > DIGITS_MAX || !/^-?\d+$/.test(text)) throw new WireError("bad nanoseconds");
  return BigInt(text);
}
