/** The common part of all routes that receive points: limits for bodies and concurrent writes, permissions, and error answers. */

import type { RefusedPoints, SentChunk, WriteChunk, WriteOutcome } from "#engine/ports.ts";
import { routeOf } from "#ingest/subscriptions/write-dedup.ts";
import { errorMessage } from "#lib/errors.ts";
import { pointText } from "#model/point-text.ts";
import { SeriesTable } from "#model/series-table.ts";
import { ApiError, overloaded } from "../errors.ts";
import {
  TOLD_ERRORS_MAX,
  TRACED_BYTES_MAX,
  TRACED_POINTS_MAX,
  WRITE_BODY_BYTES_MAX,
  WRITES_IN_FLIGHT_MAX,
} from "../limits.ts";
import { httpCounters } from "../metrics/http-counters.ts";
import { WRITTEN } from "../response.ts";
import type { Call } from "../route.ts";
import type { HttpServices } from "../services.ts";
import { authorizeWrite } from "./authenticate.ts";
import { readBody, releaseBody, unpack } from "./body.ts";

/** Finds the database and policy of a body, and the unit of its times; throws `ApiError` when the request does not name them. */
export type Aim = (
  call: Call,
  services: HttpServices,
  body: Uint8Array,
) => Pick<WriteChunk, "db" | "rp" | "precision">;

export interface WriteForm {
  readonly aim: Aim;
  /** Makes line protocol or points of what was sent; throws `ApiError`. Default: it is line protocol, perhaps packed. */
  readonly read?: (call: Call, sent: Uint8Array) => Written | Promise<Written>;
  /** Failures as the senders of this way know them. */
  readonly told: (error: ApiError) => ApiError;
}

/** Line protocol, or points that are none. */
export type Written = Pick<SentChunk, "mark" | "open" | "size"> | Uint8Array;

/** Writes at work per set of services, so that two servers in one process do not share a bound. */
const inFlight = new WeakMap<HttpServices, { count: number }>();

/** Makes the answer to a failed write, and logs errors that are no deliberate refusal. */
function writeFailure(error: unknown, services: HttpServices): ApiError {
  if (error instanceof ApiError) return error;
  services.log.error("write failed", { service: "http", err: error });
  return new ApiError(500, errorMessage(error));
}

/**
 * Writes a request's body. A body that is on its way takes no place: senders that stall must not keep others out. Throws
 * `ApiError`.
 */
export async function takeWrite(
  call: Call,
  services: HttpServices,
  { aim, read = readLines, told }: WriteForm,
): Promise<Response> {
  // One function for all: each that waits within another is felt by bodies of one line.
  const atWork = writesAtWork(services);
  let sent: Uint8Array | undefined;
  try {
    checkPlace(atWork);
    const arrived = await readBody(call.request, WRITE_BODY_BYTES_MAX);
    checkPlace(atWork);
    atWork.count++;
    sent = arrived;
    const made = read(call, sent);
    const written = made instanceof Promise ? await made : made;
    const isLines = written instanceof Uint8Array;
    const body = isLines ? written : sent;
    if (body.length === 0) return WRITTEN;
    const { db, rp, precision } = aim(call, services, body);
    authorizeWrite(call.user, db);
    const chunk = isLines ? { db, rp, precision, body } : { db, rp, ...written };
    if (services.settings.writeTracing) trace(chunk, services);
    const { engine, subscriptions } = services;
    const { doubled } = subscriptions;
    const outcome =
      "open" in chunk
        ? await engine.take(chunk)
        : doubled.isOpen
          ? await doubled.write(routeOf(call.query), chunk, (one) => engine.write(one))
          : await engine.write(chunk);
    if (body !== sent) releaseBody(body);
    if (outcome.kind !== "written") throw refusalOf(outcome);
    if (outcome.recoded !== undefined) tellRecoded(outcome.recoded, call, services);
    if (outcome.refused !== undefined) throw partRefused(outcome.refused);
    return WRITTEN;
  } catch (error) {
    throw told(writeFailure(error, services));
  } finally {
    if (sent !== undefined) {
      releaseBody(sent);
      atWork.count--;
    }
  }
}

function refusalOf(outcome: Exclude<WriteOutcome, { readonly kind: "written" }>): ApiError {
  return outcome.kind === "malformed"
    ? new ApiError(400, withAdvice(outcome.errors), "text")
    : overloaded("the backlog of unprocessed points is full, try again later");
}

/** Common mistakes in lines that people write by hand, each with a hint. The hint follows the error text, which clients know. */
const ADVICE: readonly (readonly [mistake: RegExp, advice: string])[] = [
  [/parse '[{[]/, "this is JSON; points are in line protocol: cpu,host=web1 usage=95.3"],
  [/: invalid boolean$/, 'a text stands in double quotes: state="up"'],
  [/: bad timestamp$/, "a time is a whole number of nanoseconds; with &precision=s of seconds"],
  [
    /^unable to parse '[^' ]*, .*: missing tag key$/,
    "no space follows a comma: cpu,host=web1 usage=95.3",
  ],
];

function withAdvice(errors: readonly string[]): string {
  const advice = ADVICE.find(([mistake]) => errors.some((error) => mistake.test(error)))?.[1];
  return [...errors, ...(advice === undefined ? [] : [`hint: ${advice}`])].join("\n");
}

/** Senders do not repeat what was answered like this, and should not: the rest was taken. */
function partRefused({ count, errors }: RefusedPoints): ApiError {
  const told = errors.slice(0, TOLD_ERRORS_MAX).join("\n");
  return new ApiError(
    400,
    `${count} points were refused, the others were accepted:\n${told}`,
    "text",
  );
}

function writesAtWork(services: HttpServices): { count: number } {
  const known = inFlight.get(services);
  if (known !== undefined) return known;
  const fresh = { count: 0 };
  inFlight.set(services, fresh);
  return fresh;
}

/** Throws 503 when there is no place for another one. */
function checkPlace(atWork: { readonly count: number }): void {
  if (atWork.count < WRITES_IN_FLIGHT_MAX) return;
  throw overloaded(`too many writes at once, at most ${WRITES_IN_FLIGHT_MAX} are taken`);
}

/** Line protocol, packed or not. */
function readLines({ request }: Call, sent: Uint8Array): Uint8Array | Promise<Uint8Array> {
  const isPacked = request.headers.get("content-encoding") === "gzip";
  return isPacked ? unpack(sent, WRITE_BODY_BYTES_MAX) : sent;
}

/** Nobody sees from a 204 that the letters of a sender were guessed. */
function tellRecoded(lines: number, call: Call, services: HttpServices): void {
  const sender = call.sender();
  if (!httpCounters(services).countRecoded(lines, sender)) return;
  services.log.warn(
    "lines that are not UTF-8 are read as Windows-1252; let the sender write UTF-8",
    {
      service: "http",
      host: sender,
      lines,
    },
  );
}

/** `write-tracing`: what is written is in the log, its beginning at least. */
function trace(chunk: SentChunk | WriteChunk, services: HttpServices): void {
  const { db, rp } = chunk;
  const [text, left] = "open" in chunk ? tracedPoints(chunk, services) : tracedLines(chunk);
  services.log.info("write body received by handler", {
    service: "http",
    db,
    rp,
    body: text,
    ...(left > 0 ? { "bytes-left-out": left } : {}),
  });
}

type Traced = readonly [text: string, bytesLeftOut: number];

function tracedLines({ body }: WriteChunk): Traced {
  const shown = body.subarray(0, TRACED_BYTES_MAX);
  return [new TextDecoder().decode(shown), body.length - shown.length];
}

function tracedPoints({ db, rp, open }: SentChunk, { clock }: HttpServices): Traced {
  const space = new SeriesTable().space(db, rp);
  const cursor = open({ space, wants: () => true, now: clock.now() });
  try {
    cursor.next(TRACED_POINTS_MAX);
  } catch (error) {
    return [errorMessage(error), 0];
  }
  return [cursor.points.map(pointText).join("\n").slice(0, TRACED_BYTES_MAX), 0];
}
