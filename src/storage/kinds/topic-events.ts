/**
 * The table of event states, with one row per topic and event ID, so that an update writes only one
 * row.
 *
 * The key is the JSON-quoted topic, a NUL and the ID, which is unambiguous for any names.
 */

import type { EventState } from "#alert/event.ts";
import type { Level } from "#alert/level.ts";
import { fromBigInt } from "#lib/int64.ts";
import { nanosText, timeFromNanos } from "#lib/time.ts";
import { StorageError, type TableCodec } from "../store.ts";
import { encodeIncident, readIncident } from "./incident-text.ts";

export interface TopicEvent {
  readonly topic: string;
  readonly state: EventState;
}

export const topicEvents: TableCodec<TopicEvent> = {
  name: "topic_events",
  encode: ({ topic, state }) =>
    JSON.stringify({
      topic,
      id: state.id,
      message: state.message,
      details: state.details,
      time: nanosText(state.time.ms, state.time.ns),
      toldTime: state.dataTime && nanosText(state.dataTime.ms, state.dataTime.ns),
      duration: String(state.duration),
      level: state.level,
      // Absent in rows from standalone members and older releases.
      raisedAt: state.raisedAt,
      raisedBy: state.raisedBy,
      // Absent in rows from older releases.
      tags: state.tags,
      task: state.task,
      name: state.name,
      shownIn: state.shownIn,
      category: state.category,
      noRecoveries: state.noRecoveries,
      incident: state.incident && encodeIncident(state.incident),
    }),
  decode: (text) => {
    const row = JSON.parse(text) as Record<string, unknown>;
    const { topic, id, message, details, level } = row;
    const texts = [topic, id, message, details].every((value) => typeof value === "string");
    if (!texts || ![0, 1, 2, 3].includes(level as number)) {
      throw new StorageError("stored topic event of an unknown form");
    }
    return {
      topic: topic as string,
      state: {
        id: id as string,
        message: message as string,
        details: details as string,
        time: timeFromNanos(BigInt(String(row["time"]))),
        duration: fromBigInt(BigInt(String(row["duration"]))),
        level: level as Level,
        ...dataTimeIn(row),
        ...stampOf(row),
        ...tagsOf(row),
        ...textOf(row, "task"),
        ...textOf(row, "name"),
        ...textOf(row, "shownIn"),
        ...textOf(row, "category"),
        ...(row["noRecoveries"] === true ? { noRecoveries: true } : {}),
        ...incidentOf(row),
      },
    };
  },
};

function dataTimeIn({ toldTime: dataTime }: Record<string, unknown>): Pick<EventState, "dataTime"> {
  return dataTime === undefined ? {} : { dataTime: timeFromNanos(BigInt(String(dataTime))) };
}

function stampOf({ raisedAt, raisedBy }: Record<string, unknown>): Partial<EventState> {
  if (raisedAt === undefined && raisedBy === undefined) return {};
  if (typeof raisedAt !== "number" || typeof raisedBy !== "string") {
    throw new StorageError("stored topic event with a stamp of an unknown form");
  }
  return { raisedAt, raisedBy };
}

function tagsOf({ tags }: Record<string, unknown>): Pick<EventState, "tags"> {
  if (tags === undefined) return {};
  const isRecord = typeof tags === "object" && tags !== null;
  if (!isRecord || !Object.values(tags).every((value) => typeof value === "string")) {
    throw new StorageError("stored topic event with tags of an unknown form");
  }
  return { tags: tags as Record<string, string> };
}

function textOf(
  row: Record<string, unknown>,
  key: "task" | "name" | "shownIn" | "category",
): Partial<EventState> {
  const { [key]: text } = row;
  if (text === undefined) return {};
  if (typeof text !== "string") {
    throw new StorageError(`stored topic event with a ${key} of an unknown form`);
  }
  return { [key]: text };
}

function incidentOf({ incident }: Record<string, unknown>): Pick<EventState, "incident"> {
  return incident === undefined ? {} : { incident: readIncident(incident) };
}

/** Rows of one topic share this prefix. */
export function topicPrefix(topic: string): string {
  return `${JSON.stringify(topic)}\u0000`;
}

export function topicEventKey(topic: string, id: string): string {
  return topicPrefix(topic) + id;
}
