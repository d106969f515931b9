/**
 * An alert event: one occurrence, as raised by an alert node and delivered to handlers.
 *
 * Plain data: events cross the engine port, RPC and the disk. `encodeEvent` is the JSON form for those
 * (not the form handlers post; that is `alertData` in `alert/data.ts`).
 */

import { type DurationNs, fromBigInt, type Int64 } from "#lib/int64.ts";
import { nanosText, type Time, timeFromNanos } from "#lib/time.ts";
import { type Cell, everyCell, type Row } from "#model/result.ts";
import type { FieldType, FieldValue } from "#model/shape.ts";
import type { Incident } from "./incident.ts";
import type { Level } from "./level.ts";

export interface AlertEvent {
  readonly topic: string;
  /** In a topic of the alert node's own: the one that its script names, which people know. It gets the same event. */
  readonly shownIn?: string;
  /** Event ID, e.g. `cpu:host=h1`. */
  readonly id: string;
  readonly message: string;
  readonly details: string;
  /** Data time; of two events of an ID the later one is the news. */
  readonly time: Time;
  /** The data time where `time` is a later one: a late point made news. */
  readonly toldTime?: Time;
  readonly duration: DurationNs;
  readonly level: Level;
  /** Measurement. */
  readonly name: string;
  readonly taskName: string;
  readonly category: string;
  /** Group ID text; `nil` when ungrouped. */
  readonly group: string;
  readonly tags: Readonly<Record<string, string>>;
  readonly fields: Readonly<Record<string, FieldValue>>;
  /** Types of the fields, so that templates print a whole float as a float. Absent: derived from the values. */
  readonly fieldTypes?: Readonly<Record<string, FieldType>>;
  readonly recoverable: boolean;
  /** Rows for `data.series`. */
  readonly series: readonly Row[] | null;
  /** The number of `publish` handlers that it passed through; bounds publish cycles. */
  readonly hops: number;
  /**
   * Stamp of the hybrid clock of the member that raised it, larger is later, and that member; both absent when it was
   * raised by a member alone, on a topic of one member, or by an earlier release.
   */
  readonly raisedAt?: number;
  readonly raisedBy?: string;
  /** Its points come from a divided source: no other member raises it, but the one that reads that part after this one. */
  readonly isDivided?: boolean;
  /** The event is sent late, by this handler alone: something stood in the way when it was raised. */
  readonly owedTo?: string;
  /** Set with `owedTo`, except by members of release 1.0.0 and older. */
  readonly resend?: Resend;
  /** The event is a reminder by that handler: its receiver knows the alert, and would forget it. */
  readonly isReminder?: boolean;
  /** The person who has the alert. Such an event reports this to a service that keeps incidents, and is sent as a reminder. */
  readonly takenBy?: string;
  /** The task that raised the alert, where somebody has ended it: the task begins anew with what the alert was about. */
  readonly endedOf?: string;
  /** The address of its web page, where `[http] public-url` says how people reach those; set for handlers, where it is sent. */
  readonly url?: string;
  /** Opens its answer page without a login; set as `url` is, and never stored. */
  readonly ackUrl?: string;
  /** A digest, made where it is sent: the events that it names, each with the level before. */
  readonly parts?: readonly { readonly event: AlertEvent; readonly previousLevel: Level }[];
}

/** What the member that raised a late event knew. */
export interface Resend {
  /** The `time` of the event that it repeats. */
  readonly time: Time;
  /** The receiver may have accepted another level after the notification with this key. */
  readonly unsureAfter?: Time;
}

/** Earlier than any event. */
export const BEFORE_ALL: Time = { ms: Number.MIN_SAFE_INTEGER, ns: 0 };

/** A topic's memory of one event ID. */
export interface EventState {
  readonly id: string;
  readonly message: string;
  readonly details: string;
  readonly time: Time;
  /** As in the event; absent in states of earlier releases. */
  readonly toldTime?: Time;
  readonly duration: DurationNs;
  readonly level: Level;
  /** The event's stamp, if it has one. */
  readonly raisedAt?: number;
  readonly raisedBy?: string;
  /** The event's tags; absent in states of members of an earlier release and in what these stored. */
  readonly tags?: AlertEvent["tags"];
  /** ID of the task that raised it; absent as the tags are. */
  readonly task?: string;
  /** Its measurement; absent as the tags are. */
  readonly name?: string;
  /** As in the event; absent as the tags are. */
  readonly shownIn?: string;
  /** For inhibition. Absent if it is empty, and as the tags are. */
  readonly category?: string;
  /** Set when the alert node has `.noRecoveries()`; absent in states of earlier releases. */
  readonly noRecoveries?: true;
  /** The last one of the ID; absent where there was none, where it begins with this event, and as above. */
  readonly incident?: Incident;
}

/** True for events of an alert node with `.noRecoveries()`. Aggregates have no task. */
export function hasNoRecoveries({ recoverable, taskName }: AlertEvent): boolean {
  return !recoverable && taskName !== "";
}

export function stateOf(event: AlertEvent, incident?: Incident): EventState {
  const { id, message, details, time, duration, level, raisedAt, raisedBy } = event;
  const { tags, taskName: task, name, shownIn, toldTime } = event;
  // Members are added one by one: each event makes a state, and copies of objects cost more.
  const state: { -readonly [K in keyof EventState]: EventState[K] } = {
    id,
    message,
    details,
    time,
    duration,
    level,
    tags,
    task,
    name,
  };
  if (shownIn !== undefined) state.shownIn = shownIn;
  if (event.category !== "") state.category = event.category;
  if (toldTime !== undefined) state.toldTime = toldTime;
  if (hasNoRecoveries(event)) state.noRecoveries = true;
  if (raisedAt !== undefined && raisedBy !== undefined) {
    state.raisedAt = raisedAt;
    state.raisedBy = raisedBy;
  }
  if (incident !== undefined) state.incident = incident;
  return state;
}

/** The event of a state. A state has no fields or series. */
export function eventOf(
  topic: string,
  { tags = {}, name = "", task = "", incident: _, noRecoveries, ...known }: EventState,
): AlertEvent {
  const unknown = { category: "", group: "", fields: {}, series: null, hops: 0 };
  return { ...unknown, ...known, topic, tags, name, taskName: task, recoverable: !noRecoveries };
}

/** When a firing alert last left OK, by its data. */
export function firingSince({ incident, time }: EventState): Time {
  return incident?.back ?? incident?.since ?? time;
}

/** The event that a late event repeats. */
export function originalOf({ owedTo: _, resend, ...event }: AlertEvent): AlertEvent {
  return { ...event, time: resend?.time ?? toldTimeOf(event) };
}

/** As `stateOf`, but an event that is sent late to one handler happened at its own time. */
export function stateShownBy(event: AlertEvent): EventState {
  return stateOf(event.owedTo === undefined ? event : { ...event, time: toldTimeOf(event) });
}

/** The time that people see: the one of the data. */
export function toldTimeOf({ time, toldTime = time }: Pick<EventState, "time" | "toldTime">): Time {
  return toldTime;
}

/** Identity for deduplication: the same key from several producers is one event (topic, ID, data time, level). */
export function eventKey(event: Pick<AlertEvent, "topic" | "id" | "time" | "level">): string {
  return JSON.stringify([event.topic, event.id, event.time.ms, event.time.ns, event.level]);
}

/** The wire and disk form: JSON-able, exact int64s as `{"$i": "…"}` when beyond 2^53. */
export type EncodedEvent = Readonly<Record<string, unknown>>;

const big = (value: Int64): unknown => (typeof value === "bigint" ? { $i: String(value) } : value);
const unbig = (value: unknown): unknown =>
  typeof value === "object" && value !== null && "$i" in value
    ? fromBigInt(BigInt(String((value as { $i: unknown }).$i)))
    : value;

/** Fields whose values JSON has no word for, by name; their place in `fields` is null. Left out when there are none. */
type WordlessFields = Readonly<Record<string, string>>;

export function encodeEvent(event: AlertEvent): EncodedEvent {
  const { time, toldTime, duration, fields, series } = event;
  const encoded: Record<string, unknown> = { ...event };
  encoded["time"] = nanosText(time.ms, time.ns);
  if (toldTime !== undefined) encoded["toldTime"] = nanosText(toldTime.ms, toldTime.ns);
  encoded["duration"] = big(duration);
  // Every event is written to disk, and hardly any holds a number that JSON lacks: nothing is copied for the others.
  if (!fitJson(fields)) {
    encoded["fields"] = bigMembers(fields);
    const wordless = wordlessFields(fields);
    if (wordless !== undefined) encoded["wordless"] = wordless;
  }
  if (series !== null && !everyCell(series, isSmall)) encoded["series"] = series.map(bigCells);
  return encoded;
}

const isSmall = (cell: Cell): boolean => typeof cell !== "bigint";

function fitJson(fields: Readonly<Record<string, FieldValue>>): boolean {
  for (const name in fields) {
    const value = fields[name];
    if (typeof value === "number" ? !Number.isFinite(value) : typeof value === "bigint")
      return false;
  }
  return true;
}

/** NaN and infinities, as texts; `undefined` when there are none, as for nearly every event. */
export function wordlessFields(
  fields: Readonly<Record<string, FieldValue>>,
): WordlessFields | undefined {
  let found: Record<string, string> | undefined;
  for (const name in fields) {
    const value = fields[name];
    if (typeof value !== "number" || Number.isFinite(value)) continue;
    found ??= {};
    found[name] = String(value);
  }
  return found;
}

function bigMembers(fields: Readonly<Record<string, FieldValue>>): unknown {
  return Object.fromEntries(
    Object.entries(fields).map(([k, v]) => [k, typeof v === "bigint" ? big(v) : v]),
  );
}

function bigCells(row: Row): unknown {
  const values = row.values?.map((cells) => cells.map((c) => (typeof c === "bigint" ? big(c) : c)));
  return { ...row, values };
}

/** Reads what `encodeEvent` wrote. Throws on anything else: the sender's fault, nothing was changed. */
export function decodeEvent(input: EncodedEvent): AlertEvent {
  const raw = input as Record<string, never> & EncodedEvent;
  if (typeof raw["topic"] !== "string" || typeof raw["id"] !== "string") {
    throw new Error("encoded event without topic or id");
  }
  return {
    ...(raw as unknown as AlertEvent),
    time: timeFromNanos(BigInt(String(raw["time"]))),
    ...(raw["toldTime"] === undefined
      ? {}
      : { toldTime: timeFromNanos(BigInt(String(raw["toldTime"]))) }),
    duration: unbig(raw["duration"]) as Int64,
    fields: decodeFields(raw["fields"] ?? {}, raw["wordless"]),
    series: decodeRows(raw["series"]),
  };
}

function decodeFields(fields: object, wordless: WordlessFields | undefined): AlertEvent["fields"] {
  const decoded = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, unbig(value) as FieldValue]),
  );
  for (const [name, value] of Object.entries(wordless ?? {})) {
    if (Object.hasOwn(decoded, name)) decoded[name] = Number(value);
  }
  return decoded;
}

function decodeRows(input: unknown): readonly Row[] | null {
  if (!Array.isArray(input)) return null;
  return input.map((row: Row) =>
    row.values === undefined
      ? row
      : { ...row, values: row.values.map((cells) => cells.map((c) => unbig(c) as never)) },
  );
}
