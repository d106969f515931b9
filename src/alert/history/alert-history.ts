/**
 * Records this member's alert history and reads it in pages.
 *
 * A read scans the parts that overlap the requested time range, newest first, and yields to the
 * event loop in between.
 */

import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { yieldToEventLoop } from "#lib/yield.ts";
import type { AlertEvent } from "../events/event.ts";
import {
  HISTORY_NAMES_MAX,
  HISTORY_RECALLED_MAX,
  HISTORY_STEP_ENTRIES,
  HISTORY_STEP_PARTS,
} from "../limits.ts";
import { compileEventMatch, type EventMatch } from "../options/match.ts";
import type { Action } from "./action.ts";
import {
  comparePositions,
  decodeEntry,
  type EndOf,
  endKey,
  type HistoryAssignee,
  type HistoryEntry,
  type HistoryEvent,
  historyKey,
  isActionLine,
  mergeAssignees,
} from "./entry.ts";
import { HistoryLog, type LogBatch, type LogCursor, type ReadablePart } from "./history-log.ts";
import { LastAttempts } from "./last-attempts.ts";
import { headOfLine, idOfLine, type LineHead, withTime } from "./line-head.ts";
import type {
  ActionQuery,
  Coverage,
  HistoryPage,
  HistoryQuery,
  HistoryReads,
  HistoryStore,
} from "./ports.ts";
import { HistoryRecorder } from "./recorder.ts";

export interface AlertHistoryDeps {
  readonly store: HistoryStore;
  readonly clock: Clock;
  readonly log: Log;
  /** Returns this member's ID. */
  self(): string;
  /** How long entries are kept, in ms. 0 disables the history. */
  readonly retentionMs: number;
  /** Maximum size on disk, in characters. */
  readonly lengthMax: number;
}

export class AlertHistory implements HistoryReads {
  readonly #clock: Clock;
  readonly #retentionMs: number;
  readonly #log: HistoryLog;
  /**
   * For each query filter, the parts known to have no match. The web UI repeats the same queries.
   */
  readonly #without = new Map<string, Set<number>>();
  /** Maximum size on disk, in characters. */
  readonly lengthMax: number;
  readonly recorder: HistoryRecorder;
  readonly lastAttempts: LastAttempts;

  /** Throws `StorageError`. */
  constructor(deps: AlertHistoryDeps) {
    this.#clock = deps.clock;
    this.#retentionMs = deps.retentionMs;
    this.lengthMax = deps.lengthMax;
    this.#log = new HistoryLog(deps);
    this.recorder = new HistoryRecorder({
      clock: deps.clock,
      self: () => deps.self(),
      add: (entry) => this.#log.add(entry),
    });
    this.lastAttempts = new LastAttempts({
      parts: () => this.#log.parts(),
      pause: () => this.#pause(),
      self: () => deps.self(),
    });
  }

  open(): void {
    this.#log.open();
  }

  close(): Promise<void> {
    return this.#log.close();
  }

  get isEnabled(): boolean {
    return this.#retentionMs > 0;
  }

  /** See `HistoryLog`. */
  flush(): Promise<void> {
    return this.#log.flush();
  }

  /** See `HistoryLog`. */
  linesAfter(cursor: LogCursor): Promise<LogBatch> {
    return this.#log.linesAfter(cursor);
  }

  /** Adds another member's line, unless it has expired here. That member's clock is `aheadMs` ahead. */
  copy(line: string, head: LineHead, aheadMs: number): void {
    const atMs = head.atMs - aheadMs;
    if (atMs < this.#oldestMs) return;
    const own = aheadMs === 0 ? line : withTime(line, head, atMs);
    this.#log.add({ kind: "copy", line: own, timeMs: head.timeMs, atMs });
  }

  async coverage(): Promise<Pick<Coverage, "completeSinceMs" | "sinceMs">> {
    const parts = await this.#log.parts();
    const sinceMs = this.#oldestIn(parts);
    if (sinceMs === undefined) return {};
    const whole = parts.filter(({ isThinned }) => !isThinned);
    if (whole.length === parts.length) return { sinceMs };
    const thinnedMs = parts.reduce(
      (ms, one) => (one.isThinned ? Math.max(ms, one.writtenMs) : ms),
      0,
    );
    return { sinceMs, completeSinceMs: Math.max(thinnedMs, this.#oldestIn(whole) ?? 0) };
  }

  /** Returns the wall-clock time of the oldest entry, in ms. */
  #oldestIn(parts: readonly ReadablePart[]): number | undefined {
    // Copies can put the oldest entry into any part, but its data is usually the oldest too.
    const [byWriting] = parts.toSorted((a, b) => a.writtenMs - b.writtenMs);
    const [byData] = parts.toSorted((a, b) => a.fromMs - b.fromMs);
    const lines = [byWriting, byData].flatMap((part) => part?.lines() ?? []);
    const times = lines.flatMap((line) => headOfLine(line)?.atMs ?? []);
    return times.length === 0 ? undefined : Math.max(this.#oldestMs, Math.min(...times));
  }

  /** Returns this member's actions, oldest first. */
  async readActions(query: ActionQuery): Promise<readonly Action[]> {
    const { ids, includesOlderEvents, sinceMs, topics } = query;
    const isRecent = (positionMs: number, atMs: number): boolean =>
      positionMs >= sinceMs || (includesOlderEvents === true && atMs >= sinceMs);
    const filter = lineFilterOf(query);
    const without = this.#partsWithout(`actions ${filter.key}`);
    const parts = (await this.#log.parts()).filter(
      ({ id, toMs, writtenMs }) =>
        isRecent(toMs, writtenMs) && (id === undefined || !without?.has(id)),
    );
    const [ofTopics, ofIds, oldestMs] = [new Set(topics), new Set(ids), this.#oldestMs];
    const found = new Map<string, Action>();
    for (const [i, part] of parts.entries()) {
      if (i > 0 && i % HISTORY_STEP_PARTS === 0) await this.#pause();
      const lines = part.lines().filter((line) => isActionLine(line) && filter.test(line));
      if (lines.length === 0 && part.id !== undefined) without?.add(part.id);
      for (const entry of lines.map(entryIn)) {
        if (entry?.kind !== "action") continue;
        const { atMs, id, key, time, topic } = entry.action;
        if (!isRecent(time.ms, atMs) || atMs < oldestMs) continue;
        if ((topics.length > 0 && !ofTopics.has(topic)) || (ids.length > 0 && !ofIds.has(id)))
          continue;
        const name = JSON.stringify([topic, id, key]);
        if (!found.has(name)) found.set(name, entry.action);
      }
    }
    return [...found.values()].sort((a, b) => a.atMs - b.atMs);
  }

  get #oldestMs(): number {
    return this.#clock.now().ms - this.#retentionMs;
  }

  /** See `HistoryLog`. */
  get overflows(): number {
    return this.#log.overflows;
  }

  counters(): Readonly<Record<string, number>> {
    return this.#log.counters();
  }

  /**
   * Calls `take` with the last events from before this start, grouped by alert and oldest first.
   * This lets alert lists show notifications from before a restart.
   */
  async recall(
    take: (topic: string, id: string, events: readonly HistoryEvent[]) => void,
  ): Promise<void> {
    const everything = { topics: [], ids: [], levels: [], match: "" };
    const ever = { sinceMs: Number.NEGATIVE_INFINITY, untilMs: Number.POSITIVE_INFINITY };
    const { events } = await this.read({ ...everything, ...ever, limit: HISTORY_RECALLED_MAX });
    const byId = Map.groupBy(events, ({ topic, id }) => JSON.stringify([topic, id]));
    let left = HISTORY_STEP_ENTRIES;
    for (const some of byId.values()) {
      const [last] = some;
      if (last !== undefined) take(last.topic, last.id, some.toReversed());
      left -= some.length;
      if (left > 0) continue;
      left = HISTORY_STEP_ENTRIES;
      await this.#pause();
    }
  }

  async read(query: HistoryQuery): Promise<HistoryPage> {
    const { limit } = query;
    const untilMs = Math.min(query.untilMs, (query.after?.time.ms ?? Number.MAX_VALUE) + 1);
    const parts = (await this.#log.parts())
      .filter(({ fromMs, toMs }) => toMs >= query.sinceMs && fromMs <= untilMs)
      .sort((a, b) => b.toMs - a.toMs);
    const found = new Found(query, this.#clock, this.#retentionMs);
    const without = this.#partsWithout(found.filter.key);
    let read = 0;
    for (const part of parts) {
      // The page is already full of events that are newer than this part.
      if (found.countAfter(part.toMs) > limit) break;
      if (part.id !== undefined && without?.has(part.id) === true) continue;
      if (read++ > 0 && read % HISTORY_STEP_PARTS === 0) await this.#pause();
      if (!found.take(part) && part.id !== undefined) without?.add(part.id);
    }
    const events = found.events();
    return { events: events.slice(0, limit), isWhole: events.length <= limit };
  }

  /** Returns `undefined` for a query without name filters. */
  #partsWithout(names: string): Set<number> | undefined {
    if (names === "") return undefined;
    const known = this.#without.get(names) ?? new Set();
    // Reinsert the key, so that the least recently used one is evicted first.
    this.#without.delete(names);
    this.#without.set(names, known);
    for (const oldest of this.#without.keys()) {
      if (this.#without.size <= HISTORY_NAMES_MAX) break;
      this.#without.delete(oldest);
    }
    return known;
  }

  #pause(): Promise<void> {
    return yieldToEventLoop(this.#clock);
  }
}

/** Collects the events that match a query. */
class Found {
  readonly #query: HistoryQuery;
  readonly #matches: (event: HistoryEvent) => boolean;
  readonly filter: LineFilter;
  readonly #oldestMs: number;
  readonly #events = new Map<string, HistoryEvent>();
  readonly #ends = new Map<string, EndOf[]>();
  readonly #assignees = new Map<string, HistoryAssignee[]>();

  constructor(query: HistoryQuery, clock: Clock, retentionMs: number) {
    this.#query = query;
    this.#matches = matcherOf(query, clock);
    this.filter = lineFilterOf(query);
    this.#oldestMs = clock.now().ms - retentionMs;
  }

  /** Scans a part. Returns false if no entry matches the name filters. */
  take(part: ReadablePart): boolean {
    let hasAny = false;
    for (const line of part.lines()) {
      if (isActionLine(line) || !this.filter.test(line)) continue;
      hasAny = true;
      const entry = entryIn(line);
      if (entry?.kind === "event") this.#takeEvent(entry.event);
      else if (entry?.kind === "assignee") {
        const { who, comment, atMs } = entry.assignee;
        const key = historyKey(entry.assignee);
        this.#assignees.set(key, [...(this.#assignees.get(key) ?? []), { who, comment, atMs }]);
      } else if (entry?.kind === "end") {
        const { end } = entry;
        this.#takeEnd(end);
        if (end.inlineTopic !== undefined) this.#takeEnd({ ...end, topic: end.inlineTopic });
      }
    }
    return hasAny;
  }

  /** Counts the events that are newer than `ms`. */
  countAfter(ms: number): number {
    if (this.#events.size <= this.#query.limit) return 0;
    let count = 0;
    for (const { time } of this.#events.values()) if (time.ms > ms) count++;
    return count;
  }

  /** Returns the events in list order, with their outcomes. */
  events(): readonly HistoryEvent[] {
    return [...this.#events.entries()]
      .map(([key, event]) => {
        const assignees = this.#assignees.get(key);
        const whole = { ...event, ends: this.#endsOf(key) };
        return assignees === undefined ? whole : { ...whole, assignees: mergeAssignees(assignees) };
      })
      .sort(comparePositions);
  }

  #takeEvent(event: HistoryEvent): void {
    const { sinceMs, untilMs, after } = this.#query;
    const { time, atMs } = event;
    if (time.ms < sinceMs || time.ms >= untilMs || atMs < this.#oldestMs) return;
    if (after !== undefined && comparePositions(event, after) <= 0) return;
    if (!this.#matches(event)) return;
    const key = historyKey(event);
    const known = this.#events.get(key);
    if (known === undefined || isEarlier(event, known)) this.#events.set(key, event);
  }

  #takeEnd(end: EndOf): void {
    const key = historyKey(end);
    const known = this.#ends.get(key);
    if (known === undefined) this.#ends.set(key, [end]);
    else known.push(end);
  }

  #endsOf(key: string): HistoryEvent["ends"] {
    const ends = this.#ends.get(key) ?? [];
    // A member can copy an outcome just before it records the same one itself.
    const isCopy = (end: EndOf, i: number): boolean => {
      const before = ends.findLast(({ handler }, at) => at < i && handler === end.handler);
      return before !== undefined && endKey(before) === endKey(end);
    };
    return ends
      .sort((a, b) => a.atMs - b.atMs)
      .filter((end, i) => !isCopy(end, i))
      .map(({ stage, handler, verdict, reason, atMs, by }) => {
        return { stage, handler, verdict, reason, atMs, by };
      });
  }
}

/** Rules out lines without decoding them. */
interface LineFilter {
  /** Identifies the filter in caches. Empty if every line passes. */
  readonly key: string;
  test(line: string): boolean;
}

function lineFilterOf(query: Pick<HistoryQuery, "ids" | "topics" | "values">): LineFilter {
  const quote = (texts: readonly string[] = []) => texts.map((text) => JSON.stringify(text));
  const [ids, topics, values] = [quote(query.ids), quote(query.topics), quote(query.values)];
  const wanted = new Set(ids);
  if (ids.length > 0) return { key: `ids ${ids}`, test: (line) => wanted.has(idOfLine(line)) };
  return {
    key: topics.length + values.length === 0 ? "" : `topics ${topics} values ${values}`,
    test: (line) =>
      values.every((value) => line.includes(value)) &&
      (topics.length === 0 || topics.some((topic) => line.includes(topic))),
  };
}

/** An event may be recorded again after a restart. The first record wins. */
function isEarlier(event: HistoryEvent, known: HistoryEvent): boolean {
  const [isChange, wasChange] = [event, known].map((one) => one.level !== one.previousLevel);
  return isChange === wasChange ? event.atMs < known.atMs : isChange === true;
}

/** Returns `undefined` for a corrupt line, so that the rest of the part stays readable. */
function entryIn(line: string): HistoryEntry | undefined {
  try {
    return decodeEntry(line);
  } catch {
    return undefined;
  }
}

function matcherOf(
  { topics, ids, levels, match }: HistoryQuery,
  clock: Clock,
): (event: HistoryEvent) => boolean {
  const expression = compileEventMatch(match, clock);
  const [ofTopics, ofIds, ofLevels] = [new Set(topics), new Set(ids), new Set(levels)];
  return (event) =>
    // An event that is in two topics is listed once, unless the query names the inline topic.
    (ofTopics.size === 0 ? event.shownIn === undefined : ofTopics.has(event.topic)) &&
    (ofIds.size === 0 || ofIds.has(event.id)) &&
    (ofLevels.size === 0 || ofLevels.has(event.level)) &&
    (match === "" || isMatch(expression, event));
}

/** Evaluates a match expression against the event's tags, fields, level, task and duration. */
function isMatch(expression: EventMatch, event: HistoryEvent): boolean {
  const { topic, id, level, message, tags, fields, name, taskName, duration, time } = event;
  const asked: AlertEvent = {
    kind: "raised",
    topic,
    id,
    level,
    message,
    tags,
    fields,
    name,
    taskName,
    duration,
    time,
    details: "",
    category: "",
    group: "",
    recoverable: true,
    series: null,
    hops: 0,
  };
  return expression(asked, event.previousLevel).kind === "matches";
}
