/**
 * An alert event, as raised by an alert node and delivered to handlers.
 *
 * Events are plain data, because they are sent over RPC and stored. `encodeEvent` produces that
 * internal form. The JSON that handlers send is in `alert/data.ts`.
 */

import { type DurationNs, fromBigInt, type Int64 } from "#lib/int64.ts";
import { nanosText, type Time, timeFromNanos } from "#lib/time.ts";
import { type Cell, everyCell, type Row } from "#model/result.ts";
import type { FieldType, FieldValue } from "#model/shape.ts";
import type { Escalating } from "./escalating.ts";
import type { GroupNotification } from "./group-notification.ts";
import type { Incident } from "./incident.ts";
import type { LabelOrigin } from "./label-origins.ts";
import { type Level, OK } from "./level.ts";
import { type Annotations, annotationsIn, descriptiveFields } from "./revision.ts";
import type { StoredDefinition } from "./stored-definition.ts";

/** The topic for the alerts of Prometheus rules. Handlers select events by their labels. */
export const RULES_TOPIC = "prometheus";

export interface AlertEvent {
  readonly topic: string;
  /** For an event in an inline topic: the script's named topic, which gets the same event. */
  readonly shownIn?: string;
  /** Event ID, e.g. `cpu:host=h1`. */
  readonly id: string;
  readonly message: string;
  readonly details: string;
  /** The data timestamp, which orders the events of an alert. */
  readonly time: Time;
  /** The original data timestamp, if `time` was moved forward to order a late point. */
  readonly dataTime?: Time;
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
  /**
   * The field types, so that templates print whole floats as floats. Inferred from the values if
   * absent.
   */
  readonly fieldTypes?: Readonly<Record<string, FieldType>>;
  readonly recoverable: boolean;
  /** Rows for `data.series`. */
  readonly series: readonly Row[] | null;
  /**
   * The number of `publish` handlers that the event has passed through. It limits publish cycles.
   */
  readonly hops: number;
  /**
   * The hybrid clock timestamp and the member that raised the event. Both are absent for standalone
   * members, local topics and older releases.
   */
  readonly raisedAt?: number;
  readonly raisedBy?: string;
  /**
   * The alert's event before this one, as far as the raising member knew. An owner that has missed
   * it still evaluates `changed()` correctly. It is set only in a cluster.
   */
  readonly previous?: { readonly time: Time; readonly level: Level } | undefined;
  /**
   * True if the points come from a partitioned source, so that only one member raises the event.
   */
  readonly isDivided?: boolean;
  /**
   * Set if the event comes from periods that its rule had missed. Programs get each such event, and
   * people one summary. An event for nobody only restores the alert's state.
   */
  readonly caughtUpFor?: "programs" | "people" | "nobody";
  /** The partition of the point that raised the event. It is known only within this process. */
  readonly part?: number | undefined;
  /** Set on a late event: the ID of the only handler that sends it. */
  readonly resendTo?: string;
  /** Set with `resendTo`, except by members of release 1.0.0 and older. */
  readonly resend?: Resend;
  /** Set with `resendTo`, except on an event that was reordered. It is not encoded as a property. */
  readonly attempt?: Attempt;
  /** True if the event only refreshes an alert that the receiver would otherwise expire. */
  readonly isReminder?: boolean;
  /**
   * The assignee, in an event that forwards an acknowledgement to an incident service. Such an
   * event also has `isReminder`.
   */
  readonly takenBy?: string;
  /** In a manual recovery: the task that raised the alert, which then resets the alert's state. */
  readonly endedOf?: string;
  /** In a silent recovery: the firing event, which keeps escalating. See `escalating.ts`. */
  readonly escalating?: Escalating;
  /** In the firing event of a posted alert: how long its sender vouched for it. */
  readonly expiry?: Expiry;
  /** The URL of the alert's page, based on `[http] public-url`. It is set just before sending. */
  readonly url?: string;
  /** The acknowledgement link. It is set just before sending, and never stored. */
  readonly ackUrl?: string;
  /** In a digest: the events that it contains, each with its previous level. */
  readonly parts?: readonly { readonly event: AlertEvent; readonly previousLevel: Level }[];
  /** In a notification of a route in `alertmanager.yml`: the whole alert group. */
  readonly groupNotification?: GroupNotification;
}

/** The `endsAt` of a posted alert, in Unix ms, and how far ahead it was when the alert arrived. */
export interface Expiry {
  readonly atMs: number;
  readonly lifetimeMs: number;
  /** The post had no `endsAt`, so the end comes from `resolve_timeout`. */
  readonly isTimeout?: true;
  /** The alert's previous firing was held until now, so receivers had no time to get its recovery. */
  readonly isAfterHold?: true;
}

/** Which attempt of its handler a late event is. */
export interface Attempt {
  /** A deferred event is skipped if the handler has sent it meanwhile, and a repeat is not. */
  readonly kind: "deferred" | "repeat";
  /** Starts at 1, and counts both kinds. */
  readonly number: number;
}

/** Extra information in a late event, from the member that raised it. */
export interface Resend {
  /** The `time` of the event that it repeats. */
  readonly time: Time;
  /** Set if it is unknown which level the receiver has after the notification with this key. */
  readonly unsureAfter?: Time;
  /** The former receiver to notify. Other owners lack it if it was used only beyond a partition. */
  readonly former?: StoredDefinition;
  /** Set for the recovery of an alert that was sent, although `match` now rejects it. */
  readonly ignoresMatch?: true;
}

/** Earlier than any event. */
export const BEFORE_ALL: Time = { ms: Number.MIN_SAFE_INTEGER, ns: 0 };

/** The latest state of one alert in a topic. */
export interface EventState {
  readonly id: string;
  readonly message: string;
  readonly details: string;
  readonly time: Time;
  /** See `AlertEvent`. Absent in states from older releases. */
  readonly dataTime?: Time;
  readonly duration: DurationNs;
  readonly level: Level;
  /** The event's hybrid clock timestamp, if it has one. */
  readonly raisedAt?: number;
  readonly raisedBy?: string;
  /** The event's tags. Absent in states from older releases. */
  readonly tags?: AlertEvent["tags"];
  /** The ID of the task that raised the event. Absent in states from older releases. */
  readonly task?: string;
  /** The measurement. Absent in states from older releases. */
  readonly name?: string;
  /** See `AlertEvent`. Absent in states from older releases. */
  readonly shownIn?: string;
  /** The category, for inhibition. Absent if it is empty, and in states from older releases. */
  readonly category?: string;
  /** Set when the alert node has `.noRecoveries()`; absent in states of earlier releases. */
  readonly noRecoveries?: true;
  /** See `AlertEvent`. */
  readonly escalating?: Escalating;
  /**
   * The alert's latest incident. Absent if there is none, if it begins with this event, or in
   * states from older releases.
   */
  readonly incident?: Incident;
  /** Only in routed topics, after the tags or the task of a firing alert have changed. */
  readonly origins?: readonly LabelOrigin[];
  /** See `AlertEvent`. */
  readonly expiry?: Expiry;
  /** The newest annotations of a Prometheus alert, or a script's description and links. */
  readonly fields?: Annotations;
  /** When the texts and fields last changed without an event, in Unix ms. */
  readonly revisedAt?: number;
}

/** True for events of an alert node with `.noRecoveries()`. Aggregates have no task. */
export function hasNoRecoveries({ recoverable, taskName }: AlertEvent): boolean {
  return !recoverable && taskName !== "";
}

/** False for a recovery or an acknowledgement, and for a digest that has nothing else. */
export function needsAnswer({ level, parts, takenBy }: AlertEvent): boolean {
  return parts?.some(({ event }) => needsAnswer(event)) ?? (level !== OK && takenBy === undefined);
}

export function stateOf(event: AlertEvent, incident?: Incident): EventState {
  const { id, message, details, time, duration, level, raisedAt, raisedBy } = event;
  const { tags, taskName: task, name, shownIn, dataTime } = event;
  // Properties are assigned one by one, because this runs for every event and spreads are slower.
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
  if (dataTime !== undefined) state.dataTime = dataTime;
  if (hasNoRecoveries(event)) state.noRecoveries = true;
  if (event.escalating !== undefined) state.escalating = event.escalating;
  if (raisedAt !== undefined && raisedBy !== undefined) {
    state.raisedAt = raisedAt;
    state.raisedBy = raisedBy;
  }
  if (incident !== undefined) state.incident = incident;
  if (event.expiry !== undefined) state.expiry = event.expiry;
  const isAnnotated = event.expiry !== undefined || event.topic === RULES_TOPIC;
  const fields = isAnnotated ? annotationsIn(event.fields) : descriptiveFields(event.fields);
  if (fields !== undefined) state.fields = fields;
  return state;
}

/** Converts a state to an event, which has no fields or series. */
export function eventOf(
  topic: string,
  {
    tags = {},
    name = "",
    task = "",
    incident: _,
    origins: _origins,
    revisedAt: _at,
    noRecoveries,
    ...known
  }: EventState,
): AlertEvent {
  const unknown = { category: "", group: "", fields: {}, series: null, hops: 0 };
  return { ...unknown, ...known, topic, tags, name, taskName: task, recoverable: !noRecoveries };
}

/** Returns the data timestamp at which a firing alert last left OK. */
export function firingSince({ incident, time }: Pick<EventState, "incident" | "time">): Time {
  return incident?.back ?? incident?.since ?? time;
}

/** Like `firingSince`, but an alert's first event has the time that users see. */
export function startOf(state: Pick<EventState, "incident" | "time" | "dataTime">): Time {
  return state.incident === undefined ? dataTimeOf(state) : firingSince(state);
}

/** The event that a late event repeats. */
export function originalOf({ resendTo: _, attempt: __, resend, ...event }: AlertEvent): AlertEvent {
  return { ...event, time: resend?.time ?? dataTimeOf(event) };
}

/** Like `stateOf`, but a late event gets its original time. */
export function stateShownBy(event: AlertEvent): EventState {
  return stateOf(event.resendTo === undefined ? event : { ...event, time: dataTimeOf(event) });
}

/** Returns the original data timestamp, which is the time shown to users. */
export function dataTimeOf({ time, dataTime = time }: Pick<EventState, "time" | "dataTime">): Time {
  return dataTime;
}

/** Returns the deduplication key: topic, ID, data timestamp and level. */
export function eventKey(event: Pick<AlertEvent, "topic" | "id" | "time" | "level">): string {
  return JSON.stringify([event.topic, event.id, event.time.ms, event.time.ns, event.level]);
}

/** The wire and disk format. Integers beyond 2^53 are encoded as `{"$i": "…"}`. */
export type EncodedEvent = Readonly<Record<string, unknown>>;

const big = (value: Int64): unknown => (typeof value === "bigint" ? { $i: String(value) } : value);
const unbig = (value: unknown): unknown =>
  typeof value === "object" && value !== null && "$i" in value
    ? fromBigInt(BigInt(String((value as { $i: unknown }).$i)))
    : value;

/** The fields that are NaN or infinite, as strings. They are null in the encoded `fields`. */
type NonFiniteFields = Readonly<Record<string, string>>;

export function encodeEvent(event: AlertEvent): EncodedEvent {
  const { time, dataTime, resendTo, duration, fields, series } = event;
  const encoded: Record<string, unknown> = { ...event };
  encoded["time"] = nanosText(time.ms, time.ns);
  // Stored rows and older members use other names for these two properties.
  if (dataTime !== undefined) {
    encoded["dataTime"] = undefined;
    encoded["toldTime"] = nanosText(dataTime.ms, dataTime.ns);
  }
  if (resendTo !== undefined) {
    encoded["resendTo"] = undefined;
    encoded["owedTo"] = resendTo;
  }
  if (event.attempt !== undefined) encoded["attempt"] = undefined;
  if (event.part !== undefined) encoded["part"] = undefined;
  encoded["duration"] = big(duration);
  // Non-finite numbers are rare, so the fields are copied only if they contain one.
  if (!fitJson(fields)) {
    encoded["fields"] = bigMembers(fields);
    const nonFinite = nonFiniteFields(fields);
    if (nonFinite !== undefined) encoded["wordless"] = nonFinite;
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

/** Returns the NaN and infinite fields as strings, or `undefined` if there are none. */
export function nonFiniteFields(
  fields: Readonly<Record<string, FieldValue>>,
): NonFiniteFields | undefined {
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

/** The inverse of `encodeEvent`. Throws if a time or an integer is malformed. */
export function decodeEvent(input: EncodedEvent): AlertEvent {
  const raw = input as Record<string, never>;
  const isRenamed = "toldTime" in raw || "owedTo" in raw;
  const event: Record<string, unknown> = isRenamed ? withCurrentNames(raw) : { ...input };
  event["time"] = timeFromNanos(BigInt(String(raw["time"])));
  event["duration"] = unbig(raw["duration"]);
  event["fields"] = decodeFields(raw["fields"] ?? {}, raw["wordless"]);
  event["series"] = decodeRows(raw["series"]);
  return event as unknown as AlertEvent;
}

function withCurrentNames({ toldTime, owedTo, ...rest }: EncodedEvent): Record<string, unknown> {
  return {
    ...rest,
    ...(toldTime === undefined ? {} : { dataTime: timeFromNanos(BigInt(String(toldTime))) }),
    ...(owedTo === undefined ? {} : { resendTo: String(owedTo) }),
  };
}

const isScalar = (value: unknown): boolean => typeof value !== "object" || value === null;

function decodeFields(
  fields: object,
  nonFinite: NonFiniteFields | undefined,
): AlertEvent["fields"] {
  if (nonFinite === undefined && Object.values(fields).every(isScalar))
    return fields as AlertEvent["fields"];
  const decoded = Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, unbig(value) as FieldValue]),
  );
  for (const [name, value] of Object.entries(nonFinite ?? {})) {
    if (Object.hasOwn(decoded, name)) decoded[name] = Number(value);
  }
  return decoded;
}

function decodeRows(input: unknown): readonly Row[] | null {
  if (!Array.isArray(input)) return null;
  return input.map((row: Row) =>
    row.values === undefined || row.values.every((cells) => cells.every(isScalar))
      ? row
      : { ...row, values: row.values.map((cells) => cells.map((c) => unbig(c) as never)) },
  );
}
