/**
 * Asks the query API of Prometheus, which VictoriaMetrics, Mimir, Cortex and Thanos have too.
 *
 * Series are handed over while they arrive; the end of the answer says whether any may be missing. The time limit counts what the
 * database takes, not what is done with its answer.
 */

import type { AnswerEnd, ResultSeries, Retryable, TakeSeries } from "#engine/io-ports.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { parseJson } from "#lib/formats/json.ts";
import { listAt, memberAt, textAt } from "#lib/formats/json-access.ts";
import { boundedText } from "../bounded-text.ts";
import { Pace } from "../pace.ts";
import { troubleText } from "../send-error.ts";
import type { TlsContents } from "../tls-files.ts";
import { PROM_ERROR_BYTES_MAX, PROM_NAMES_BYTES_MAX, PROM_SHOWN_LENGTH_MAX } from "./limits.ts";
import { seriesOf, singleOf } from "./series.ts";
import { SeriesSplitter } from "./series-splitter.ts";

export interface PrometheusAccess {
  /** The part of the URL before `/api/v1`. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** ms. */
  readonly timeoutMs: number;
  readonly tls: TlsContents;
}

export interface PrometheusQuestion {
  readonly path: "/api/v1/query" | "/api/v1/query_range";
  readonly params: Readonly<Record<string, string>>;
}

interface Around {
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Rejects with `Error` when there is no answer, or when it is an error; series that came before it are complete. */
export function askPrometheus(
  access: PrometheusAccess,
  { path, params }: PrometheusQuestion,
  take: TakeSeries,
  around: Around,
): Promise<AnswerEnd> {
  const { headers, timeoutMs } = access;
  const request = {
    method: "POST",
    headers: { ...headers, "Content-Type": "application/x-www-form-urlencoded" },
    // The database stops working on what nobody waits for.
    body: new URLSearchParams({ ...params, timeout: `${Math.ceil(timeoutMs)}ms` }).toString(),
  };
  return askedFor(access, path, request, around, (answer, limit) =>
    readAnswer(answer, take, limit, around.clock),
  );
}

/** Names of metrics, or of the labels that one has, among series of the last hour. Rejects as `askPrometheus`. */
export function namesInPrometheus(
  access: PrometheusAccess,
  metric: string | undefined,
  around: Around,
): Promise<readonly string[]> {
  const start = String(Math.floor(around.clock.now().ms / 1000) - 3600);
  const selector =
    metric === undefined ? {} : { "match[]": `{__name__=${JSON.stringify(metric)}}` };
  const what = metric === undefined ? "label/__name__/values" : "labels";
  const path = `/api/v1/${what}?${new URLSearchParams({ start, ...selector })}`;
  return askedFor(access, path, { headers: access.headers }, around, async (answer, limit) => {
    const parsed = parseJson(await limit.wait(boundedText(answer, PROM_NAMES_BYTES_MAX)));
    if (!parsed.ok) throw new Refusal("the answer is none of Prometheus' API");
    return listAt(parsed.value, "data").map(String);
  });
}

/**
 * The mistake that the database finds in a query, which it only reads. `undefined`: there is none, or the database has no such
 * request. Rejects when it does not answer.
 */
export async function mistakeInQuery(
  access: PrometheusAccess,
  query: string,
  around: Around,
): Promise<string | undefined> {
  const path = `/api/v1/format_query?${new URLSearchParams({ query })}`;
  try {
    await askedFor(access, path, { headers: access.headers }, around, async ({ body }) =>
      body?.cancel(),
    );
  } catch (error) {
    const { cause } = error as Error;
    if (!(cause instanceof Refusal)) throw error;
    return BAD_QUERY.exec(cause.message)?.[1];
  }
  return undefined;
}

const BAD_QUERY = /^400: bad_data: (?:invalid parameter "query": )?(.+)/s;

async function askedFor<T>(
  access: PrometheusAccess,
  path: string,
  request: BunFetchRequestInit,
  { clock, signal }: Around,
  read: (answer: Response, limit: TimeLimit) => Promise<T>,
): Promise<T> {
  const url = `${access.url.replace(/\/+$/, "")}${path}`;
  const limit = new TimeLimit(access.timeoutMs, clock, signal);
  try {
    const { tls } = access;
    const asking = fetch(url, { ...request, signal: limit.signal, redirect: "manual", tls });
    const answer = await limit.wait(asking);
    const { status } = answer;
    if (status !== 200)
      throw new Refusal(await limit.wait(refusalOf(answer)), status === 429 || status >= 500);
    return await read(answer, limit);
  } catch (error) {
    const { aborted, reason } = limit.signal;
    const isRefusal = error instanceof Refusal;
    const why = aborted && !isRefusal ? errorMessage(reason) : troubleText(error);
    const retryable = !isRefusal || error.retryable;
    throw Object.assign(new Error(`${shownUrl(url)}: ${why}`, { cause: error }), { retryable });
  } finally {
    limit.end();
  }
}

/** It answered. */
class Refusal extends Error implements Retryable {
  override name = "Refusal";
  readonly retryable: boolean;

  constructor(message: string, retryable = false) {
    super(message);
    this.retryable = retryable;
  }
}

async function readAnswer(
  answer: Response,
  take: TakeSeries,
  limit: TimeLimit,
  clock: Clock,
): Promise<AnswerEnd> {
  const splitter = new SeriesSplitter();
  const pace = new Pace(clock);
  const decoder = new TextDecoder();
  const reader = (answer.body ?? new Blob([]).stream()).getReader();
  for (;;) {
    const { done, value } = await limit.wait(reader.read());
    if (done) break;
    for (const json of splitter.take(decoder.decode(value, { stream: true }))) {
      await take(readSeries(json));
      await pace.step();
    }
  }
  splitter.take(decoder.decode());
  return await endOf(splitter, take);
}

function readSeries(json: string): ResultSeries {
  try {
    return seriesOf(json);
  } catch (error) {
    throw new Refusal(`the answer holds what is no series: ${errorMessage(error)}`);
  }
}

async function endOf(splitter: SeriesSplitter, take: TakeSeries): Promise<AnswerEnd> {
  let around: unknown;
  try {
    around = splitter.end();
  } catch {
    throw new Refusal("the answer broke off, or is none of Prometheus' API");
  }
  if (textAt(around, "status") !== "success") throw new Refusal(reasonIn(around) || "no success");
  const single = singleOf(around);
  if (single !== undefined) await take(single);
  const warnings = listAt(around, "warnings").map(String);
  const isPartial = memberAt(around, "isPartial") === true || warnings.some(isAboutData);
  const remarks = [...warnings, ...listAt(around, "infos").map(String)];
  if (memberAt(around, "isPartial") === true) remarks.unshift("some storage did not answer");
  return { isWhole: !isPartial, remarks: remarks.map(shown) };
}

/**
 * Prometheus, Mimir and Thanos warn of data that they could not get, and of questions that may be meant differently. Only what
 * begins so is of the second sort.
 */
function isAboutData(warning: string): boolean {
  return !/^PromQL (?:info|warning): /.test(warning);
}

async function refusalOf(answer: Response): Promise<string> {
  const { status, headers } = answer;
  if (status >= 300 && status < 400) {
    await answer.body?.cancel();
    const to = shownUrl(headers.get("Location") ?? "");
    return `${status}: it sends on to ${to}; write that into url`;
  }
  const text = await boundedText(answer, PROM_ERROR_BYTES_MAX).catch(() => "");
  const parsed = parseJson(text);
  const said = parsed.ok ? reasonIn(parsed.value) : "";
  return `${status}: ${said || shown(text.trim()) || "no reason given"}`;
}

/** `bad_data: 1:5: parse error: …` */
function reasonIn(answer: unknown): string {
  const parts = [textAt(answer, "errorType"), textAt(answer, "error") || textAt(answer, "message")];
  return shown(parts.filter((part) => part !== "").join(": "));
}

function shown(text: string): string {
  return text.slice(0, PROM_SHOWN_LENGTH_MAX);
}

/** Without user, password and query. */
function shownUrl(address: string): string {
  const url = URL.parse(address);
  return url === null ? shown(address.split("?")[0] ?? "") : `${url.origin}${url.pathname}`;
}

/** Counts while somebody waits for the database. */
class TimeLimit {
  readonly signal: AbortSignal;
  readonly #late = new AbortController();
  readonly #clock: Clock;
  readonly #limitMs: number;
  #leftMs: number;

  constructor(limitMs: number, clock: Clock, stop: AbortSignal) {
    this.#limitMs = limitMs;
    this.#leftMs = limitMs;
    this.#clock = clock;
    this.signal = AbortSignal.any([stop, this.#late.signal]);
  }

  async wait<T>(awaited: Promise<T>): Promise<T> {
    const sinceMs = this.#clock.monoMs();
    const cancel = this.#clock.after(Math.max(0, this.#leftMs), () =>
      this.#late.abort(new Error(`no whole answer within ${this.#limitMs / 1000}s`)),
    );
    try {
      return await awaited;
    } finally {
      cancel();
      this.#leftMs -= this.#clock.monoMs() - sinceMs;
    }
  }

  /** Lets go of the connection, whatever is left of the answer. */
  end(): void {
    this.#late.abort(new Error("the answer is read"));
  }
}
