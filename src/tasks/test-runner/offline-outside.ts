/**
 * The outside of an offline run: takes everything, writes it down, and reaches nobody.
 *
 * Queries are read and printed by the real parts and find nothing; points for InfluxDB and posts are kept as
 * text; files of `sideload` are those that a case brings. In a strict run names that no configuration gives
 * (an InfluxDB, an endpoint) are refused as by a daemon without any; a lenient one takes every name, since the
 * configuration of the recording's origin is not at hand.
 */

import { BatchQuery } from "#clients/influx/batch-query.ts";
import type {
  BatchSource,
  FluxSpec,
  HttpPoster,
  IoPorts,
  OpenPromQuery,
  OpenQuery,
  PointSink,
  PointSinkSpec,
  PointTarget,
  PointWriter,
  PostEndpoint,
  PostRequest,
  PostResponse,
  PromSpec,
  QuerySpec,
  Scaler,
  ScalerSource,
  ScalerSpec,
  SideloadFiles,
  SideloadSource,
  UdfSource,
} from "#engine/io-ports.ts";
import { formatTickDuration } from "#lib/duration.ts";
import { formatTime } from "#lib/time.ts";

/** Scripts that name one are refused before it is opened: no configuration says what it is. */
const NO_UDFS: UdfSource = {
  open: ({ name }) => {
    throw new Error(`no such UDF ${name}`);
  },
  caughtUp: () => undefined,
};

export class OfflineOutside implements IoPorts {
  readonly queries: OfflineQueries;
  readonly points: OfflinePoints;
  readonly posts: OfflinePosts;
  readonly sideloads = new OfflineSideloads();
  readonly udfs = NO_UDFS;
  readonly scalers: OfflineScalers;

  constructor(isStrict: boolean) {
    this.queries = new OfflineQueries(isStrict);
    this.points = new OfflinePoints(isStrict);
    this.posts = new OfflinePosts(isStrict);
    this.scalers = new OfflineScalers(isStrict);
  }
}

class OfflineQueries implements BatchSource {
  readonly jitterMs = 0;
  /** Texts asked; of Flux scripts their `now`, of PromQL with the time asked about. */
  readonly asked: string[] = [];
  readonly #isStrict: boolean;

  constructor(isStrict: boolean) {
    this.#isStrict = isStrict;
  }

  query({ text, dimensions, fill, cluster }: QuerySpec): OpenQuery {
    checkCluster(cluster, this.#isStrict);
    const query = new BatchQuery(text, { dimensions, fill });
    return {
      sources: this.#isStrict ? query.sources : [],
      run: async ({ start, stop, groupOffset }) => {
        this.asked.push(query.text(start, stop, groupOffset));
      },
    };
  }

  flux({ cluster }: FluxSpec): ReturnType<BatchSource["flux"]> {
    checkCluster(cluster, this.#isStrict);
    return {
      run: async ({ ms, ns }) => {
        this.asked.push(formatTime(ms, ns));
      },
    };
  }

  prom({ text, cluster }: PromSpec): OpenPromQuery {
    if (this.#isStrict && cluster !== "") {
      throw new Error(`no [[prometheus]] ${JSON.stringify(cluster)} is configured`);
    }
    return {
      run: async ({ time, steps }) => {
        const points =
          steps === undefined
            ? ""
            : ` (${steps.count} points, ${formatTickDuration(steps.distance)} apart)`;
        this.asked.push(`${formatTime(time.ms, time.ns)}${points} ${text}`);
        return undefined;
      },
    };
  }
}

function checkCluster(cluster: string, isStrict: boolean): void {
  if (isStrict && cluster !== "") {
    throw new Error(`no InfluxDB ${JSON.stringify(cluster)} is configured`);
  }
}

class OfflinePoints implements PointWriter {
  /** `db.rp precision consistency: line`. */
  readonly lines: string[] = [];
  readonly #isStrict: boolean;

  constructor(isStrict: boolean) {
    this.#isStrict = isStrict;
  }

  open({ cluster }: PointSinkSpec): PointSink {
    checkCluster(cluster, this.#isStrict);
    const counters = {
      points_written: 0,
      write_errors: 0,
      points_refused: 0,
      points_overflowed: 0,
      points_abandoned: 0,
    };
    return {
      counters,
      add: (target, line) => {
        counters.points_written++;
        this.lines.push(`${targetText(target)}: ${line}`);
        return true;
      },
      close: () => Promise.resolve(),
    };
  }
}

function targetText({ db, rp, precision, consistency }: PointTarget): string {
  return [`${db}.${rp}`, precision, consistency].filter((text) => text !== "").join(" ");
}

class OfflinePosts implements HttpPoster {
  readonly requests: PostRequest[] = [];
  /** The answer to every request. */
  answer: PostResponse = { status: 204, body: "" };
  readonly #isStrict: boolean;

  constructor(isStrict: boolean) {
    this.#isStrict = isStrict;
  }

  endpoint(name: string): PostEndpoint | undefined {
    return this.#isStrict ? undefined : { url: `http://${name}`, headers: {}, rowTemplate: "" };
  }

  post(request: PostRequest): Promise<PostResponse> {
    this.requests.push(request);
    return Promise.resolve(this.answer);
  }
}

/** One number of copies for whatever is asked about. */
class OfflineScalers implements ScalerSource {
  copies = 1;
  readonly #isStrict: boolean;

  constructor(isStrict: boolean) {
    this.#isStrict = isStrict;
  }

  open({ target, cluster }: ScalerSpec): Scaler {
    if (this.#isStrict && cluster !== "") {
      throw new Error(`no [[${target}]] ${JSON.stringify(cluster)} is configured`);
    }
    return {
      duty: () => "alone",
      size: () => Promise.resolve(this.copies),
      resize: () => Promise.resolve(),
      done() {},
      times: () => Promise.resolve(new Map()),
      close() {},
    };
  }
}

/** One set of files, whatever the source. */
class OfflineSideloads implements SideloadSource {
  readonly files = new Map<string, Readonly<Record<string, unknown>>>();

  open(): SideloadFiles {
    return { version: 1, file: (path) => this.files.get(path), close() {} };
  }
}

/** A post in one line. */
export function postLine({ url, headers, body, timeoutMs }: PostRequest): string {
  const named = Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
  const limit = timeoutMs === 0 ? [] : [`${timeoutMs}ms`];
  return [url, ...limit, ...named, body.trimEnd()].join(" | ");
}
