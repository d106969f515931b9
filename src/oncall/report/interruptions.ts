/**
 * Finds the alerts in the history that notified someone on call, with their acknowledgement and
 * recovery times.
 *
 * An alert lasts from OK to OK. The history is read newest first, so an alert's recovery is seen
 * before its start.
 */

import { distinctTitle } from "#alert/alert-title.ts";
import { ruleOf } from "#alert/alert-view.ts";
import type { Action } from "#alert/history/action.ts";
import type { HistoryAssignee, HistoryEvent } from "#alert/history/entry.ts";
import {
  assigneesIn,
  type RecordEntry,
  recordOf,
  undeliveredIn,
} from "#alert/history/firing-record.ts";
import { actionTaker, recordedGroup } from "#alert/history/firings.ts";
import type { IncidentGroup, IncidentGroupOf } from "#alert/incident-groups.ts";
import { type Level, OK } from "#alert/level.ts";

/** A notification to a person on call. */
export interface PersonNotification {
  /** ID of the person. */
  readonly who: string;
  /** The 0-based index of the contact method. */
  readonly way: number;
  /** The person's name and the method's kind at that time, if they were recorded. */
  readonly name?: string;
  readonly kind?: string;
  /** Absent if the person was paged by name. */
  readonly rota?: string;
  /** Wall-clock time, ms. */
  readonly atMs: number;
  /** The page counts for the incident and its rota, but the person was not notified. */
  readonly isUndelivered?: true;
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
 * Returns the person and contact method behind a page, or `undefined` if the report does not cover
 * it.
 */
export type PersonOf = (
  topic: string,
  handler: string,
  details: RecordEntry["details"],
) => Omit<PersonNotification, "atMs"> | undefined;

/** An alert whose beginning has not been read yet. */
interface Track {
  overMs?: number;
  taskName: string;
  /** Newest first, without the recovery. */
  readonly events: HistoryEvent[];
}

export class InterruptionReader {
  readonly #personOf: PersonOf;
  readonly #groupOf: IncidentGroupOf;
  readonly #tracks = new Map<string, Track>();
  readonly #takeActions: (first: HistoryEvent) => readonly Action[];
  readonly #interruptions: Interruption[] = [];
  /** The start times of alerts that went only to other handlers, in ms. */
  readonly #others: number[] = [];

  constructor(personOf: PersonOf, groupOf: IncidentGroupOf, actions: readonly Action[] = []) {
    this.#takeActions = actionTaker(actions);
    this.#groupOf = groupOf;
    this.#personOf = personOf;
  }

  add(event: HistoryEvent): void {
    const { topic, id, level, previousLevel, dataTime, taskName } = event;
    // An inhibited event has changed nothing.
    if (event.ends.some(({ stage, handler }) => stage === "inhibit" && handler === "")) return;
    const key = JSON.stringify([topic, id]);
    if (level === OK) {
      this.#end(key);
      this.#tracks.set(key, { taskName, events: [], overMs: dataTime.ms });
      return;
    }
    const track = this.#tracks.get(key) ?? { taskName, events: [] };
    this.#tracks.set(key, track);
    track.events.push(event);
    if (taskName !== "") track.taskName = taskName;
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

  #end(key: string): void {
    const track = this.#tracks.get(key);
    this.#tracks.delete(key);
    const events = track?.events.toReversed() ?? [];
    const [start] = events;
    if (track === undefined || start === undefined) return;
    const { id, topic, dataTime } = start;
    const actions = this.#takeActions(start);
    const record = recordOf({ events, actions });
    const sent = record.filter(({ verb }) => verb === "paged");
    const undelivered = undeliveredIn(record);
    const pages = sent.flatMap((page) => {
      const { atMs, details, level } = page;
      const person = this.#personOf(topic, details.handler ?? "", details);
      const failure = undelivered.has(page) && ({ isUndelivered: true } as const);
      return person === undefined ? [] : { level, notice: { ...person, atMs, ...failure } };
    });
    const [first] = pages;
    if (first === undefined) {
      if (sent.length > 0) this.#others.push(dataTime.ms);
      return;
    }
    // The first event that paged someone decides the rule and the group.
    const notified = events.find(({ level }) => level === first.level) ?? start;
    const [assignee, ...successors] = assigneesIn(
      record.filter(({ atMs, details }) => atMs >= first.notice.atMs || details.cause === "kept"),
    );
    const { overMs, taskName } = track;
    const rule = ruleOf(topic, notified);
    const title = distinctTitle({ ...notified, rule });
    const recorded = overMs === undefined ? undefined : recordedGroup(actions);
    const notes = record.flatMap(({ details, verb }) =>
      verb === "not-reached" ? [] : (details.text ?? []),
    );
    this.#interruptions.push({
      topic,
      id,
      taskName,
      rule,
      level: events.reduce((worst: Level, { level }) => (level > worst ? level : worst), OK),
      message: notified.message,
      beganMs: dataTime.ms,
      ...(overMs !== undefined && { overMs }),
      ...(title !== undefined && { title }),
      group: recorded ?? this.#groupOf(topic, notified),
      notices: pages.map(({ notice }) => notice),
      ...(assignee && { assignee }),
      ...(successors.length > 0 && { successors }),
      ...(notes.length > 0 && { notes }),
    });
  }
}

/** The time of the first notification. */
export const firstOf = ({ notices }: Interruption): number => notices[0]?.atMs ?? 0;

export function delivered(notices: readonly PersonNotification[]): readonly PersonNotification[] {
  return notices.filter(({ isUndelivered }) => !isUndelivered);
}
