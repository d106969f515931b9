/**
 * Finds the alerts in the history that notified someone on call, with their acknowledgement and
 * recovery times.
 *
 * An alert lasts from OK to OK. The history is read newest first, so an alert's recovery is seen
 * before its start.
 */

import { distinctTitle } from "#alert/alert-title.ts";
import { ruleOf } from "#alert/alert-view.ts";
import {
  assigneesOf,
  type HistoryAssignee,
  type HistoryEvent,
  outcomeOf,
} from "#alert/history/entry.ts";
import type { IncidentGroup, IncidentGroupOf } from "#alert/incident-groups.ts";
import { type Level, OK } from "#alert/level.ts";

/** A notification to a person on call. */
export interface PersonNotification {
  /** ID of the person. */
  readonly who: string;
  /** The 0-based index of the contact method. */
  readonly way: number;
  /** Wall-clock time, ms. */
  readonly atMs: number;
}

export interface Interruption {
  readonly topic: string;
  readonly id: string;
  readonly taskName: string;
  readonly rule: string;
  readonly group: IncidentGroup;
  /** The highest level reached. */
  readonly level: Level;
  /** The message of the first event that notified someone. */
  readonly message: string;
  /** Absent if the message reads well as it is. */
  readonly title?: string;
  /** The start, in ms of data time. */
  readonly beganMs: number;
  /**
   * The recovery, in ms of data time. Absent if the alert is still firing or its end is unknown.
   */
  readonly overMs?: number;
  /** Sorted oldest first. */
  readonly notices: readonly PersonNotification[];
  /** The first acknowledgement after the first notification. */
  readonly assignee?: HistoryAssignee;
  /** The people who took the alert over afterwards. */
  readonly successors?: readonly HistoryAssignee[];
  readonly notes?: readonly string[];
}

/**
 * Returns the person and contact method behind a handler, or `undefined` if it is not an on-call
 * handler.
 */
export type PersonOf = (
  topic: string,
  handler: string,
) => Omit<PersonNotification, "atMs"> | undefined;

/** An alert whose beginning has not been read yet. */
interface Track {
  overMs?: number;
  level: Level;
  message: string;
  taskName: string;
  beganMs: number;
  /** The earliest event that notified someone, which decides the rule and the group. */
  notified?: HistoryEvent;
  readonly notices: PersonNotification[];
  readonly assignees: NonNullable<HistoryEvent["assignees"]>[number][];
  /** At least one handler has sent it. */
  wasSent: boolean;
}

export class InterruptionReader {
  readonly #personOf: PersonOf;
  readonly #groupOf: IncidentGroupOf;
  readonly #tracks = new Map<string, Track & Pick<Interruption, "topic" | "id">>();
  readonly #interruptions: Interruption[] = [];
  /** The start times of alerts that went only to other handlers, in ms. */
  readonly #others: number[] = [];

  constructor(personOf: PersonOf, groupOf: IncidentGroupOf) {
    this.#groupOf = groupOf;
    this.#personOf = personOf;
  }

  add(event: HistoryEvent): void {
    const { topic, id, level, previousLevel, dataTime, taskName } = event;
    // An inhibited event has changed nothing.
    if (event.ends.some(({ stage, handler }) => stage === "inhibit" && handler === "")) return;
    const key = JSON.stringify([topic, id]);
    const begun: Track & Pick<Interruption, "topic" | "id"> = {
      topic,
      id,
      level: OK,
      message: "",
      taskName,
      beganMs: dataTime.ms,
      notices: [],
      assignees: [],
      wasSent: false,
    };
    if (level === OK) {
      this.#end(key);
      this.#tracks.set(key, { ...begun, overMs: dataTime.ms });
      return;
    }
    const track = this.#tracks.get(key) ?? begun;
    this.#tracks.set(key, track);
    track.beganMs = dataTime.ms;
    if (level > track.level) track.level = level;
    if (taskName !== "") track.taskName = taskName;
    const notices = this.#notificationsOf(event);
    track.notices.push(...notices);
    if (notices.length > 0) track.notified = event;
    track.assignees.push(...(event.assignees ?? []));
    track.wasSent ||= event.ends.some((end) => outcomeOf(end) === "told");
    if (notices.length > 0 || track.message === "") track.message = event.message;
    if (previousLevel === OK) this.#end(key);
  }

  /**
   * Returns the interruptions, newest first, and the start times of alerts that went only to other
   * handlers.
   */
  read(): { readonly wakes: readonly Interruption[]; readonly others: readonly number[] } {
    for (const key of [...this.#tracks.keys()]) this.#end(key);
    const wakes = this.#interruptions.toSorted((a, b) => firstOf(b) - firstOf(a));
    return { wakes, others: this.#others };
  }

  #notificationsOf({ topic, ends }: HistoryEvent): readonly PersonNotification[] {
    return ends.flatMap((end) => {
      const person = outcomeOf(end) === "told" ? this.#personOf(topic, end.handler) : undefined;
      return person === undefined ? [] : [{ ...person, atMs: end.atMs }];
    });
  }

  #end(key: string): void {
    const track = this.#tracks.get(key);
    this.#tracks.delete(key);
    if (track === undefined) return;
    const { notices, assignees, wasSent, notified, ...known } = track;
    const sorted = notices.toSorted((a, b) => a.atMs - b.atMs);
    const [first] = sorted;
    if (first === undefined || notified === undefined) {
      if (wasSent) this.#others.push(track.beganMs);
      return;
    }
    const [assignee, ...successors] = assigneesOf(assignees).filter(
      ({ atMs }) => atMs >= first.atMs,
    );
    const rule = ruleOf(notified.topic, notified);
    const title = distinctTitle({ ...notified, rule });
    this.#interruptions.push({
      ...known,
      rule,
      ...(title !== undefined && { title }),
      group: this.#groupOf(notified.topic, notified),
      notices: sorted,
      ...(assignee === undefined ? {} : { assignee }),
      ...(successors.length > 0 && { successors }),
    });
  }
}

/** The time of the first notification. */
export const firstOf = ({ notices }: Interruption): number => notices[0]?.atMs ?? 0;
