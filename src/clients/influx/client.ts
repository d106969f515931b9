/**
 * A client for InfluxDB 1, 2 and 3: ping, query, streamed query, write.
 *
 * The version is configured or found out once. The client remembers nothing else but counters and names of buckets, so
 * all that talk to one cluster may share it.
 */

import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { listAt, textAt } from "#lib/formats/json-access.ts";
import type { Dbrp } from "#model/dbrp.ts";
import type { LinePrecision } from "#model/line-protocol/format.ts";
import { createDatabase } from "./ddl.ts";
import {
  type InfluxCounters,
  InfluxError,
  InfluxHttp,
  type InfluxHttpOptions,
  type InfluxRequest,
  lines,
  readText,
  refusal,
} from "./influx-http.ts";
import { ANSWER_BYTES_MAX, CHUNK_ROWS, GZIP_BYTES_MIN } from "./limits.ts";
import { type InfluxResult, type InfluxSeries, parseAnswer } from "./result.ts";
import {
  bucketsOf,
  databaseOf,
  type Generation,
  generationOf,
  placeInBucket,
  placeInDatabase,
  type WritePlace,
} from "./versions.ts";

export interface InfluxClientOptions extends InfluxHttpOptions {
  /** 0: found out by `/ping` before the first query or write. Default 1. */
  readonly version?: 0 | Generation;
  /** Of InfluxDB 2, by name or ID. Without one points are written as to 1.x, and a Flux script must name its own. */
  readonly organization?: string;
  /** Of write bodies. */
  readonly compression?: "gzip" | "none";
}

/** Where a write goes. */
export interface WriteTarget {
  readonly db: string;
  readonly rp: string;
  readonly precision: LinePrecision | string;
  readonly consistency: string;
}

/** A Flux script and for whom it runs; names or IDs that are "" are left out. */
export interface FluxRequest {
  readonly script: string;
  readonly org: string;
  readonly orgId: string;
  /** RFC 3339. */
  readonly now: string;
}

export class InfluxClient {
  readonly #options: InfluxClientOptions;
  readonly #http: InfluxHttp;
  #generation: Generation | undefined;
  /** Buckets that were found to stand for a database and retention policy. */
  readonly #buckets = new Map<string, string>();

  /** Throws `TypeError` when a URL is not one. */
  constructor(options: InfluxClientOptions, clock: Clock) {
    this.#options = options;
    this.#http = new InfluxHttp(options, clock);
  }

  get counters(): InfluxCounters {
    return this.#http.counters;
  }

  /** The version of the first URL that answers. */
  async ping(signal?: AbortSignal): Promise<string> {
    return await this.#http.send(
      { method: "GET", path: "/ping", params: {} },
      signal,
      async (response) => {
        if (this.#generationIn(response) === undefined) throw await refusal(response);
        return response.headers.get("X-Influxdb-Version") ?? "";
      },
    );
  }

  /** Rejects when nobody answers. What answers `/ping` in its own way is taken for 1.x. */
  async generation(signal?: AbortSignal): Promise<Generation> {
    const { version = 1 } = this.#options;
    const known = version === 0 ? this.#generation : version;
    if (known !== undefined) return known;
    const ping = { method: "GET", path: "/ping", params: {} } as const;
    return await this.#http.send(ping, signal, async (response) => {
      await response.body?.cancel();
      const told = this.#generationIn(response);
      // One that refuses now may say more later.
      if (told !== undefined || response.status === 404) this.#generation = told ?? 1;
      return told ?? 1;
    });
  }

  #generationIn(response: Response): Generation | undefined {
    return generationOf(response, (this.#options.token ?? "") !== "");
  }

  /** Runs statements and returns one result for each. For answers that are small. */
  async query(statement: string, signal?: AbortSignal): Promise<readonly InfluxResult[]> {
    const params = { db: "", q: statement };
    return await this.#http.send(
      { method: "POST", path: "/query", params },
      signal,
      async (response) => {
        if (response.status !== 200) throw await refusal(response);
        const answer = parseAnswer(await readText(response, ANSWER_BYTES_MAX));
        if (!answer.ok) throw new InfluxError(answer.error, 200);
        return answer.results;
      },
    );
  }

  /**
   * Runs one SELECT and hands over its series in pieces of at most `CHUNK_ROWS` rows while they arrive. Rows
   * of one series come in several pieces with equal name and tags, one after the other. Once a piece was
   * handed over no other URL is tried. `source` is what it reads from, which InfluxDB 2 and 3 want to know beforehand.
   */
  async queryStream(
    statement: string,
    take: (series: InfluxSeries) => void | Promise<void>,
    signal?: AbortSignal,
    source?: Dbrp,
  ): Promise<void> {
    const params = {
      ...(await this.#databaseFor(source, signal)),
      q: statement,
      chunked: "true",
      chunk_size: String(CHUNK_ROWS),
    };
    await this.#http.send({ method: "POST", path: "/query", params }, signal, async (response) => {
      if (response.status !== 200) throw await refusal(response);
      let taken = false;
      try {
        for await (const text of lines(response)) {
          const answer = parseAnswer(text);
          if (!answer.ok) throw new InfluxError(answer.error, 200);
          for (const { series } of answer.results) for (const one of series) await take(one);
          taken = true;
        }
      } catch (error) {
        if (!taken || error instanceof InfluxError) throw error;
        const text = `answer broke off: ${errorMessage(error)}`;
        throw new InfluxError(text, response.status, { cause: error });
      }
    });
  }

  async #databaseFor(
    source: Dbrp | undefined,
    signal: AbortSignal | undefined,
  ): Promise<Readonly<Record<string, string>>> {
    const generation = await this.generation(signal);
    if (source === undefined || generation === 1) return { db: "" };
    return generation === 2 ? { db: source.db, rp: source.rp } : { db: databaseOf(source) };
  }

  /**
   * Runs a Flux script by the 2.x API and hands over its answer, annotated CSV, in pieces of any length while it
   * arrives. Once a piece was handed over no other URL is tried.
   */
  async fluxStream(
    { script, org: named, orgId, now }: FluxRequest,
    take: (text: string) => void | Promise<void>,
    signal?: AbortSignal,
  ): Promise<void> {
    if ((await this.generation(signal)) === 3) {
      throw new InfluxError("InfluxDB 3 has no Flux; use `query` with InfluxQL", 400);
    }
    const org = named === "" && orgId === "" ? (this.#options.organization ?? "") : named;
    const dialect = { header: true, delimiter: ",", annotations: ["datatype", "group", "default"] };
    const request: InfluxRequest = {
      method: "POST",
      path: "/api/v2/query",
      params: { ...(org === "" ? {} : { org }), ...(orgId === "" ? {} : { orgID: orgId }) },
      headers: { "Content-Type": "application/json", Accept: "application/csv" },
      body: new TextEncoder().encode(JSON.stringify({ query: script, type: "flux", now, dialect })),
    };
    await this.#http.send(request, signal, async (response) => {
      if (response.status !== 200) throw await refusal(response);
      const decoder = new TextDecoder();
      let taken = false;
      try {
        for await (const chunk of response.body ?? []) {
          await take(decoder.decode(chunk, { stream: true }));
          taken = true;
        }
        await take(decoder.decode());
      } catch (error) {
        if (!taken || error instanceof InfluxError) throw error;
        const text = `answer broke off: ${errorMessage(error)}`;
        throw new InfluxError(text, response.status, { cause: error });
      }
    });
  }

  /** Writes lines of line protocol. */
  async write(target: WriteTarget, lines: Uint8Array, signal?: AbortSignal): Promise<void> {
    const generation = await this.generation(signal);
    const { organization = "" } = this.#options;
    const { precision } = target;
    if (generation === 2 && organization !== "") {
      await this.#writeToBucket(target, organization, lines, signal);
      return;
    }
    const place = generation === 3 ? placeInDatabase(databaseOf(target), precision) : undefined;
    await this.#writeTo(place ?? placeOf(target), lines, signal);
  }

  /** The likeliest bucket first; which one is there is remembered. */
  async #writeToBucket(
    target: WriteTarget,
    organization: string,
    lines: Uint8Array,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const key = JSON.stringify([target.db, target.rp]);
    const known = this.#buckets.get(key);
    const buckets = known === undefined ? bucketsOf(target) : [known];
    for (const [i, bucket] of buckets.entries()) {
      const place = placeInBucket(bucket, organization, target.precision);
      try {
        await this.#writeTo(place ?? placeOf(target), lines, signal);
        this.#buckets.set(key, bucket);
        return;
      } catch (error) {
        const isAbsent = error instanceof InfluxError && error.status === 404;
        if (isAbsent) this.#buckets.delete(key);
        if (!isAbsent || i === buckets.length - 1) throw error;
      }
    }
  }

  async #writeTo(
    { path, params }: WritePlace,
    lines: Uint8Array,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const zip = this.#options.compression !== "none" && lines.length >= GZIP_BYTES_MIN;
    const request: InfluxRequest = {
      method: "POST",
      path,
      params,
      headers: {
        "Content-Type": "application/octet-stream",
        ...(zip ? { "Content-Encoding": "gzip" } : {}),
      },
      body: zip ? Bun.gzipSync(new Uint8Array(lines)) : lines,
    };
    await this.#http.send(request, signal, async (response) => {
      // A later generation may stand there by now.
      if (response.status === 404) this.#generation = undefined;
      if (response.status !== 204 && response.status !== 200) throw await refusal(response);
      await response.body?.cancel();
    });
  }

  /** Makes a database, and its retention policy if one is named, where writing does not do that by itself. */
  async createDatabase(which: Dbrp, signal?: AbortSignal): Promise<void> {
    const generation = await this.generation(signal);
    if (generation === 1) await this.query(createDatabase(which.db, which.rp), signal);
    if (generation === 2) await this.#createBucket(bucketsOf(which)[0] ?? which.db, signal);
  }

  async #createBucket(name: string, signal: AbortSignal | undefined): Promise<void> {
    const { organization = "" } = this.#options;
    if (organization === "") {
      throw new InfluxError("a bucket can be made only with organization in [[influxdb]]", 400);
    }
    const asked = { method: "GET", path: "/api/v2/orgs", params: { org: organization } } as const;
    const orgs = await this.#http.send(asked, signal, jsonOf);
    const orgID = textAt(listAt(orgs, "orgs")[0], "id") || organization;
    const request: InfluxRequest = {
      method: "POST",
      path: "/api/v2/buckets",
      params: {},
      headers: { "Content-Type": "application/json" },
      body: new TextEncoder().encode(JSON.stringify({ orgID, name, retentionRules: [] })),
    };
    await this.#http.send(request, signal, async (response) => {
      // It is there already.
      if (response.status === 422) await response.body?.cancel();
      else await jsonOf(response);
    });
  }
}

async function jsonOf(response: Response): Promise<unknown> {
  if (!response.ok) throw await refusal(response);
  return JSON.parse(await readText(response, ANSWER_BYTES_MAX));
}

function placeOf({ db, rp, precision, consistency }: WriteTarget): WritePlace {
  return { path: "/write", params: { consistency, db, precision, rp } };
}
