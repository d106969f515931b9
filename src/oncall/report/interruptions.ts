/**
 * Finds the alerts in the history that notified people on call, with the times at which somebody took them and they ended.
 *
 * An alert lasts from OK to OK. The history is given from its latest event back, so an alert's end is known before its beginning.
 */

import { type HistoryEvent, joinHolders, outcomeOf } from "#alert/history/entry.ts";
import { type Level, OK } from "#alert/level.ts";

/** Somebody on call was notified. */
export interface Notice {
  /** ID of the person. */
  readonly who: string;
  /** In which of the person's ways; the first is 0. */
  readonly way: number;
  /** Wall-clock time, ms. */
  readonly atMs: number;
}

export interface Wake {
  readonly topic: string;
  readonly id: string;
  readonly taskName: string;
  /** The worst. */
  readonly level: Level;
  /** The message of the event by which somebody was notified first. */
  readonly message: string;
  /** By its data, ms. */
  readonly beganMs: number;
  /** The same; absent: it goes on, or nobody knows. */
  readonly overMs?: number;
  /** The first one first. */
  readonly notices: readonly Notice[];
  /** The person who took it first after that. */
  readonly holder?: { readonly who: string; readonly comment: string; readonly atMs: number };
}

/** Whom a handler notifies; `undefined`: nobody on call. */
export type PersonOf = (topic: string, handler: string) => Omit<Notice, "atMs"> | undefined;

/** An alert whose beginning has not been read yet. */
interface Track {
  overMs?: number;
  level: Level;
  message: string;
  taskName: string;
  beganMs: number;
  readonly notices: Notice[];
  readonly holders: NonNullable<HistoryEvent["holders"]>[number][];
  /** At least one handler has sent it. */
  isHeard: boolean;
}

export class WakeReader {
  readonly #personOf: PersonOf;
  readonly #tracks = new Map<string, Track & Pick<Wake, "topic" | "id">>();
  readonly #wakes: Wake[] = [];
  /** When alerts began that handlers sent, but to nobody on call, ms. */
  readonly #others: number[] = [];

  constructor(personOf: PersonOf) {
    this.#personOf = personOf;
  }

  add(event: HistoryEvent): void {
    const { topic, id, level, previousLevel, toldTime, taskName } = event;
    // An inhibited event has changed nothing.
    if (event.ends.some(({ stage }) => stage === "inhibit")) return;
    const key = JSON.stringify([topic, id]);
    const begun: Track & Pick<Wake, "topic" | "id"> = {
      topic,
      id,
      level: OK,
      message: "",
      taskName,
      beganMs: toldTime.ms,
      notices: [],
      holders: [],
      isHeard: false,
    };
    if (level === OK) {
      this.#end(key);
      this.#tracks.set(key, { ...begun, overMs: toldTime.ms });
      return;
    }
    const track = this.#tracks.get(key) ?? begun;
    this.#tracks.set(key, track);
    track.beganMs = toldTime.ms;
    if (level > track.level) track.level = level;
    if (taskName !== "") track.taskName = taskName;
    const notices = this.#noticesOf(event);
    track.notices.push(...notices);
    track.holders.push(...(event.holders ?? []));
    track.isHeard ||= event.ends.some((end) => outcomeOf(end) === "told");
    if (notices.length > 0 || track.message === "") track.message = event.message;
    if (previousLevel === OK) this.#end(key);
  }

  /** The latest first; `others`: when further alerts began, which only other handlers sent. */
  read(): { readonly wakes: readonly Wake[]; readonly others: readonly number[] } {
    for (const key of [...this.#tracks.keys()]) this.#end(key);
    const wakes = this.#wakes.toSorted((a, b) => firstOf(b) - firstOf(a));
    return { wakes, others: this.#others };
  }

  #noticesOf({ topic, ends }: HistoryEvent): readonly Notice[] {
    return ends.flatMap((end) => {
      const person = outcomeOf(end) === "told" ? this.#personOf(topic, end.handler) : undefined;
      return person === undefined ? [] : [{ ...person, atMs: end.atMs }];
    });
  }

  #end(key: string): void {
    const track = this.#tracks.get(key);
    this.#tracks.delete(key);
    if (track === undefined) return;
    const { notices, holders, isHeard, ...known } = track;
    const sorted = notices.toSorted((a, b) => a.atMs - b.atMs);
    const [first] = sorted;
    if (first === undefined) {
      if (isHeard) this.#others.push(track.beganMs);
      return;
    }
    const holder = joinHolders(holders).find(({ atMs }) => atMs >= first.atMs);
    this.#wakes.push({ ...known, notices: sorted, ...(holder === undefined ? {} : { holder }) });
  }
}

/** When somebody was notified first. */
export const firstOf = ({ notices }: Wake): number => notices[0]?.atMs ?? 0;
