/**
 * Reads bodies of line protocol into points, fast.
 *
 * Idea: senders repeat themselves, so every line is first compared with what is expected: the series that
 * followed last time (series-table.ts) and the field layout this series had last time
 * (layout.ts). When both match, no string is made and numbers are converted while they are
 * scanned. Lines that do not match exactly go to the complete reader (line.ts), which also words the errors and
 * renews the expectation.
 *
 * A body is read whole before any point leaves, because one bad line means that nothing is written. A
 * cursor reads it in slices, so that a large body does not hold up its thread.
 */

import { markLength, readUserText, TextError } from "#lib/formats/user-text.ts";
import { type Time, truncateTime } from "#lib/time.ts";
import { KEY_BYTES_MAX, LINE_ERRORS_MAX, LINE_QUOTED_MAX } from "../limits.ts";
import { Point } from "../point.ts";
import {
  type MeasurementCount,
  rememberLayout,
  type SeriesEntry,
  type SeriesSpace,
  type SeriesTable,
} from "../series-table.ts";
import { type FieldValue, internShape, type Shape } from "../shape.ts";
import { NO_VALUES, recoded, shownText, UNKNOWN } from "./bytes.ts";
import { type LinePrecision, PRECISION_NS } from "./format.ts";
import { FieldLayout, selectFields } from "./layout.ts";
import { LeftFields } from "./lazy-fields.ts";
import { lineEnd, type ParsedLine, parseLine, parsePlainKey, skipBlank } from "./line.ts";
import { POWERS } from "./number.ts";
import { OTHERS_LATER, type PointCursor, type Wants } from "./point-cursor.ts";
import { readFields, scanKey } from "./scan.ts";
import { sameBytes } from "./words.ts";

export interface ReadOptions {
  readonly db: string;
  readonly rp: string;
  readonly precision: LinePrecision;
  /** The time of lines without one; cut down to the precision. */
  readonly now: Time;
  /** Where parts of the body have times of their own, instead of `now`. */
  readonly times?: PartTimes | undefined;
  readonly wants?: Wants;
  /** Bad lines are left out and named, good ones count: for senders that cannot repeat what was refused. */
  readonly keepsGood?: boolean | undefined;
}

/** A body put together of parts: where each ends, in order, and when it was written, ms since 1970. */
export interface PartTimes {
  readonly ends: readonly number[];
  readonly ms: readonly number[];
}

export interface ReadResult {
  /** Good lines, also those nobody wanted. */
  readonly points: number;
  /** One message per bad line, in order. Not empty: the body must be refused as a whole. */
  readonly errors: readonly string[];
}

export class LineProtocolReader {
  readonly #table: SeriesTable;

  constructor(table: SeriesTable) {
    this.#table = table;
  }

  /** Reads a body and emits its wanted points in order, or none when any line is bad. */
  read(body: Uint8Array, options: ReadOptions, emit: (point: Point) => void): ReadResult {
    const { points, lines, errors } = this.readAll(body, options);
    if (errors.length === 0) for (const point of points) emit(point);
    return { points: lines, errors };
  }

  /** Reads a body at once. `points` are the wanted ones; they are not to be used when there are errors. */
  readAll(
    body: Uint8Array,
    options: ReadOptions,
  ): { points: readonly Point[]; lines: number; errors: readonly string[] } {
    const cursor = this.open(body, options);
    while (!cursor.next(Number.MAX_SAFE_INTEGER));
    return cursor;
  }

  /** A reader of one body in slices. The body must not change until it is done. */
  open(body: Uint8Array, options: ReadOptions): LineProtocolCursor {
    return new LineProtocolCursor(this.#table.space(options.db, options.rp), body, options);
  }
}

/**
 * Smaller bodies are copied here to be read, with a newline behind them: views of its own for each are felt by bodies of one
 * line. Nobody else reads before `next` is done.
 */
const SMALL_BYTES = 2_048;
const SMALL = new Uint8Array(SMALL_BYTES);
const SMALL_VIEW = new DataView(SMALL.buffer);

/** Long lines take long, whatever they hold. */
const STEP_BYTES_MAX = 256 * 1024;

const NEWLINE = 10;
const RETURN = 13;
const SPACE = 32;
const HASH = 35;
const ZERO = 48;
/** Times this far from 1970 (ms) are left to the exact reader's range check. */
const SAFE_MS = 9_223_372_036_853;

export class LineProtocolCursor implements PointCursor {
  /** Wanted points so far, in order. Complete, and valid, when `next` said true and `errors` is empty. */
  readonly points: Point[] = [];
  readonly errors: string[] = [];
  /** Good lines so far. */
  lines = 0;
  /** Lines that were no UTF-8 and were read as Windows-1252. */
  recoded = 0;
  bad = 0;
  firstBad = 0;

  readonly #space: SeriesSpace;
  readonly #body: Uint8Array;
  #ownView: DataView | undefined;
  readonly #precision: LinePrecision;
  #now: Time;
  readonly #times: PartTimes | undefined;
  #part = -1;
  readonly #wants: Wants | undefined;
  readonly #keepsGood: boolean;
  /** Behind the last newline of what is read: scans may run to here without asking for the end. */
  readonly #fastEnd: number;
  #counts: Map<MeasurementCount, number> | undefined;
  #counted: MeasurementCount | undefined;
  #run = 0;
  #at = 0;
  /** Where what is being read begins in the body. */
  #shift = 0;
  #left: LeftFields | undefined;
  /** Time of the line just read, set by `#stamp`. */
  #ms = 0;
  #ns = 0;
  /** The bytes that this time was read from, with the end of their line; 0 bytes when it had no time stamp. */
  #stampAt = 0;
  #stampSize = 0;

  constructor(space: SeriesSpace, body: Uint8Array, options: ReadOptions) {
    const { precision, now } = options;
    this.#space = space;
    const text = this.#utf8Body(body);
    this.#body = text;
    this.#at = markLength(text);
    this.#precision = precision;
    this.#now = precision === "ns" ? now : truncateTime(now.ms, now.ns, PRECISION_NS[precision]);
    this.#times = options.times;
    this.#wants = options.wants;
    this.#keepsGood = options.keepsGood === true;
    this.#fastEnd = text.length < SMALL_BYTES ? text.length + 1 : text.lastIndexOf(NEWLINE) + 1;
  }

  get #view(): DataView {
    const { buffer, byteOffset, byteLength } = this.#body;
    this.#ownView ??= new DataView(buffer, byteOffset, byteLength);
    return this.#ownView;
  }

  /** The body, or its text in UTF-8 when it is marked as UTF-16, which PowerShell makes of what it saves. */
  #utf8Body(body: Uint8Array): Uint8Array {
    const isMarked =
      (body[0] === 0xff && body[1] === 0xfe) || (body[0] === 0xfe && body[1] === 0xff);
    if (!isMarked) return body;
    try {
      return new TextEncoder().encode(readUserText(body, "body"));
    } catch (error) {
      if (!(error instanceof TextError)) throw error;
      this.bad = this.errors.push(error.message);
      return new Uint8Array(0);
    }
  }

  /** Reads on until about `linesMax` more lines are read, fewer when they are long; true when the body is done. */
  next(linesMax: number): boolean {
    const { length } = this.#body;
    const isSmall = length < SMALL_BYTES;
    if (isSmall) {
      SMALL.set(this.#body);
      SMALL[length] = NEWLINE;
    }
    const body = isSmall ? SMALL : this.#body;
    const view = isSmall ? SMALL_VIEW : this.#view;
    let left = linesMax;
    const until = Math.min(length, this.#at + STEP_BYTES_MAX);
    while (this.#at < until && left-- > 0) {
      const at = this.#at;
      if (body[at] === NEWLINE) {
        this.#at = at + 1;
        continue;
      }
      const end = at < this.#fastEnd ? this.#fast(body, view, at, this.#fastEnd) : UNKNOWN;
      if (end !== UNKNOWN) this.#at = end;
      else if (at < this.#fastEnd || !this.#fastTail(at)) this.#slow(at);
    }
    if (this.#at < length) return false;
    this.#finish();
    return true;
  }

  /** The last line of a body that does not end in a newline: the same with one. */
  #fastTail(at: number): boolean {
    const tail = new Uint8Array(this.#body.length - at + 1);
    tail.set(this.#body.subarray(at));
    tail[tail.length - 1] = NEWLINE;
    this.#shift = at;
    this.#stampSize = 0;
    const end = this.#fast(tail, new DataView(tail.buffer), 0, tail.length);
    this.#shift = 0;
    this.#stampSize = 0;
    if (end !== tail.length) return false;
    this.#at = this.#body.length;
    return true;
  }

  /**
   * Reads the line at `at` if it is as expected and returns where the next one starts, or `UNKNOWN` with
   * nothing done. `end` lies behind a newline, so scans over digits need no bound.
   */
  #fast(body: Uint8Array, view: DataView, at: number, end: number): number {
    const entry = this.#entry(body, view, at, end);
    const layout = entry?.layout;
    if (entry === undefined || layout === undefined) return UNKNOWN;
    const wanted = this.#wants === undefined ? true : this.#wants(entry.series);
    const selection = layout.select(wanted);
    const size = selection.shape.names.length;
    const values = size === 0 ? NO_VALUES : new Array<FieldValue>(size);
    const fieldsAt = at + entry.length + 1;
    const fieldsEnd = readFields(body, view, fieldsAt, end, layout, selection, values);
    if (fieldsEnd === UNKNOWN) {
      return this.#otherLayout(body, view, fieldsAt, end, entry, wanted);
    }
    const next = this.#stamp(body, view, fieldsEnd, end);
    if (next === UNKNOWN) return UNKNOWN;
    if (wanted !== false) {
      if (selection.leaves) this.#leave(layout, fieldsAt);
      this.points.push(new Point(entry.series, selection.shape, values, this.#ms, this.#ns));
    }
    this.#count(entry);
    return next;
  }

  /** Notes where the fields of the next point stand. */
  #leave(layout: FieldLayout, at: number): void {
    this.#left ??= new LeftFields(this.#body);
    this.#left.add(this.points.length, layout, this.#shift + at);
  }

  whole(index: number): Point {
    const point = this.points[index] as Point;
    return this.#left?.whole(point, index) ?? point;
  }

  /** The fields are not as last time: tries the other layouts of the measurement. */
  #otherLayout(
    body: Uint8Array,
    view: DataView,
    at: number,
    end: number,
    entry: SeriesEntry,
    wanted: boolean | readonly string[],
  ): number {
    for (const layout of entry.measurement.layouts) {
      if (layout === entry.layout) continue;
      const selection = layout.select(wanted);
      const values = new Array<FieldValue>(selection.shape.names.length);
      const fieldsEnd = readFields(body, view, at, end, layout, selection, values);
      if (fieldsEnd === UNKNOWN) continue;
      const next = this.#stamp(body, view, fieldsEnd, end);
      if (next === UNKNOWN) return UNKNOWN;
      entry.layout = layout;
      if (wanted !== false) {
        if (selection.leaves) this.#leave(layout, at);
        this.points.push(new Point(entry.series, selection.shape, values, this.#ms, this.#ns));
      }
      this.#count(entry);
      return next;
    }
    return UNKNOWN;
  }

  /** The entry whose key stands at `at`, by guess or by look-up; `undefined` when it is new or not plain. */
  #entry(body: Uint8Array, view: DataView, at: number, end: number): SeriesEntry | undefined {
    const guess = this.#space.last?.next;
    if (
      guess !== undefined &&
      at + guess.length < end &&
      body[at + guess.length] === SPACE &&
      sameBytes(guess.view, guess.at, view, at, guess.length)
    ) {
      this.#space.last = guess;
      return guess.plain ? guess : undefined;
    }
    const keyEnd = scanKey(body, at, end);
    if (keyEnd === UNKNOWN) return undefined;
    const size = keyEnd - at;
    const entry = this.#space.find(view, at, size) ?? this.#newEntry(body, view, at, size);
    if (entry === undefined) return undefined;
    this.#follow(entry);
    return entry.plain ? entry : undefined;
  }

  /** A new series among known measurements: its fields are expected to be as those of the others. */
  #newEntry(body: Uint8Array, view: DataView, at: number, size: number): SeriesEntry | undefined {
    const first = body[at] as number;
    if (first <= SPACE || first === HASH || size > KEY_BYTES_MAX) return undefined;
    const key = parsePlainKey(body.subarray(at, at + size + 1), size);
    return key === undefined ? undefined : this.#space.add(view, at, size, key);
  }

  #follow(entry: SeriesEntry): void {
    const { last } = this.#space;
    if (last !== undefined) last.next = entry;
    this.#space.last = entry;
  }

  #count(entry: SeriesEntry): void {
    this.lines += 1;
    const { count } = entry.measurement;
    if (count !== this.#counted) this.#endRun(count);
    this.#run += 1;
  }

  #endRun(next: MeasurementCount | undefined): void {
    if (this.#counted !== undefined) {
      this.#counts ??= new Map();
      this.#counts.set(this.#counted, (this.#counts.get(this.#counted) ?? 0) + this.#run);
    }
    this.#counted = next;
    this.#run = 0;
  }

  #finish(): void {
    if (this.bad > LINE_ERRORS_MAX && this.errors.length === LINE_ERRORS_MAX) {
      this.errors.push(`${this.bad - LINE_ERRORS_MAX} more lines could not be parsed`);
    }
    const isGood = this.errors.length === 0 || this.#keepsGood;
    if (this.#counts === undefined) {
      if (isGood && this.#counted !== undefined) this.#counted.points += this.#run;
      this.#counted = undefined;
      return;
    }
    this.#endRun(undefined);
    if (isGood) for (const [count, n] of this.#counts) count.points += n;
    this.#counts.clear();
  }

  /**
   * Reads what stands between the fields and the newline into `#ms` and `#ns` and returns where the next
   * line starts; `UNKNOWN` for all but a plain time stamp or none.
   */
  #stamp(body: Uint8Array, view: DataView, from: number, end: number): number {
    const size = this.#stampSize;
    // Senders give all points of one collection the same time.
    if (size > 0 && from + size <= end && sameBytes(view, this.#stampAt, view, from, size)) {
      return from + size;
    }
    this.#stampSize = 0;
    if (body[from] !== SPACE) return this.#unstamped(body, from);
    const next = this.#newStamp(body, from + 1);
    if (next === UNKNOWN) return UNKNOWN;
    this.#stampAt = from;
    this.#stampSize = next - from;
    return next;
  }

  #newStamp(body: Uint8Array, start: number): number {
    let i = start;
    let head = 0;
    for (let d = (body[i] as number) - ZERO; d >= 0 && d <= 9; d = (body[i] as number) - ZERO) {
      if (i - start < 13) head = head * 10 + d;
      else break;
      i += 1;
    }
    const tailStart = i;
    let tail = 0;
    for (let d = (body[i] as number) - ZERO; d >= 0 && d <= 9; d = (body[i] as number) - ZERO) {
      tail = tail * 10 + d;
      i += 1;
    }
    const next = body[i] === NEWLINE ? i + 1 : afterReturn(body, i);
    if (next === UNKNOWN || i === start || i - start > 19) return UNKNOWN;
    return this.#setTime(head, tail, i - tailStart) ? next : UNKNOWN;
  }

  /** A line without a time stamp has that of its body. */
  #unstamped(body: Uint8Array, from: number): number {
    if (this.#times !== undefined) this.#turnTo(this.#times, from);
    this.#ms = this.#now.ms;
    this.#ns = this.#now.ns;
    return body[from] === NEWLINE ? from + 1 : afterReturn(body, from);
  }

  /** Lines without a time have that of their part. */
  #turnTo({ ends, ms }: PartTimes, at: number): void {
    let part = Math.max(0, this.#part);
    while (part + 1 < ends.length && (ends[part] as number) <= at) part += 1;
    if (part === this.#part) return;
    this.#part = part;
    this.#now = { ms: ms[part] ?? this.#now.ms, ns: 0 };
  }

  /** Splits head · 10^tailDigits + tail units into ms and ns; false when that may leave the range. */
  #setTime(head: number, tail: number, tailDigits: number): boolean {
    if (this.#precision === "ns") {
      const unit = POWERS[6 - tailDigits] as number;
      this.#ms = Math.floor(head / unit);
      this.#ns = (head - this.#ms * unit) * (POWERS[tailDigits] as number) + tail;
      return this.#ms < SAFE_MS;
    }
    if (tailDigits > 2) return false;
    const count = head * (POWERS[tailDigits] as number) + tail;
    if (this.#precision === "u") {
      this.#ms = Math.floor(count / 1_000);
      this.#ns = (count - this.#ms * 1_000) * 1_000;
    } else {
      this.#ms = count * ((PRECISION_NS[this.#precision] as number) / 1_000_000);
      this.#ns = 0;
    }
    return this.#ms < SAFE_MS;
  }

  /** Reads one line the complete way: blank lines, comments, everything new, everything bad. */
  #slow(at: number): void {
    const body = this.#body;
    const end = lineEnd(body, at);
    this.#at = end + 1;
    const start = skipBlank(body, at, end);
    if (start >= end || body[start] === HASH) return;
    // An unfinished quote takes the newline at the very end into the line; it is no part of it.
    let stop = body[end - 1] === NEWLINE ? end - 1 : end;
    if (body[stop - 1] === RETURN) stop -= 1;
    if (stop <= start) return;
    const sent = body.subarray(start, stop);
    const inUtf8 = recoded(sent);
    const line = inUtf8 ?? sent;
    const parsed = parseLine(line, this.#precision);
    if (typeof parsed === "string") {
      this.#refuse(start, line, parsed);
      return;
    }
    if (parsed.time === undefined && this.#times !== undefined) this.#turnTo(this.#times, start);
    const entry = inUtf8 === undefined ? this.#known(start, parsed) : this.#recodedEntry(parsed);
    const shape = internShape(parsed.names, parsed.types);
    this.#learn(entry, shape, parsed);
    this.#emitParsed(entry, shape, parsed);
    this.#count(entry);
  }

  #refuse(start: number, line: Uint8Array, reason: string): void {
    if (this.bad++ === 0) this.firstBad = start;
    if (this.errors.length < LINE_ERRORS_MAX) this.errors.push(badLine(line, reason));
    if (!this.#keepsGood) return;
    // An open quote takes the lines behind it along, which may be good.
    const end = this.#body.indexOf(NEWLINE, start);
    if (end >= 0 && end < this.#at) this.#at = end + 1;
  }

  #known(start: number, parsed: ParsedLine): SeriesEntry {
    const space = this.#space;
    const entry =
      space.find(this.#view, start, parsed.keyEnd) ??
      space.add(this.#view, start, parsed.keyEnd, parsed.key);
    if (space.last !== entry) this.#follow(entry);
    return entry;
  }

  /** The bytes as they were sent are not remembered: they may mean another text in UTF-8. */
  #recodedEntry({ key }: ParsedLine): SeriesEntry {
    this.recoded += 1;
    return this.#space.internKey(key);
  }

  #learn(entry: SeriesEntry, shape: Shape, parsed: ParsedLine): void {
    const keys = parsed.rawKeys;
    if (keys === undefined) return;
    const known = entry.measurement.layouts.find((layout) => layout.matches(shape, keys));
    entry.layout = known ?? new FieldLayout(shape, keys);
    rememberLayout(entry.measurement, entry.layout);
  }

  #emitParsed(entry: SeriesEntry, shape: Shape, parsed: ParsedLine): void {
    const wanted = this.#wants === undefined ? true : this.#wants(entry.series);
    if (wanted === false) return;
    const { ms, ns } = parsed.time ?? this.#now;
    if (wanted === true || wanted.includes(OTHERS_LATER)) {
      this.points.push(new Point(entry.series, shape, parsed.values, ms, ns));
      return;
    }
    const selection = selectFields(shape, wanted);
    const values = parsed.values.filter((_, i) => (selection.slots[i] as number) >= 0);
    this.points.push(new Point(entry.series, selection.shape, values, ms, ns));
  }
}

/** Where the next line starts when this one ends at `at` as those of Windows do, else `UNKNOWN`. */
function afterReturn(body: Uint8Array, at: number): number {
  return body[at] === RETURN && body[at + 1] === NEWLINE ? at + 2 : UNKNOWN;
}

function badLine(line: Uint8Array, reason: string): string {
  const text = shownText(line, 0, Math.min(line.length, LINE_QUOTED_MAX));
  return `unable to parse '${text}${line.length > LINE_QUOTED_MAX ? "…" : ""}': ${reason}`;
}
