/**
 * The HTTP client of the CLI.
 *
 * Credentials come from the URL: `user:password@` becomes Basic authentication, and `?u=…&p=…` is
 * added to every request. Responses are validated where their properties are read, so an
 * incompatible server causes an error instead of wrong output.
 */

import { errorCode, errorMessage } from "#lib/errors.ts";
import { encodeJson, parseJson } from "#lib/formats/json.ts";
import { ERROR_CODE_HEADER } from "#lib/http/error-code.ts";
import { textOfHeader, WARNING_HEADER } from "#lib/http/warning-header.ts";
import { isRecord } from "#lib/is-record.ts";
import { UrlError } from "../errors.ts";

/** The server rejected a request or is unreachable. `status` is 0 if there was no response. */
export class ApiError extends Error {
  override name = "ApiError";
  readonly status: number;
  /** The server's `ApiErrorCode`, or the system's error code if there was no response. */
  readonly code: string | undefined;

  constructor(
    status: number,
    message: string,
    options: ErrorOptions & { readonly code?: string | undefined } = {},
  ) {
    super(message, options);
    this.code = options.code;
    this.status = status;
  }
}

export type JsonRecord = Readonly<Record<string, unknown>>;
export type Query = Readonly<Record<string, string | readonly string[]>>;

const ROOT = "/kapacitor/v1";

/** The page size of list requests. */
const PAGE_ROWS = 100;

/** Timeout of the probe that checks whether a port expects TLS. */
const TLS_PROBE_TIMEOUT_MS = 2_000;

/** Guards against a server whose pagination never ends. */
const PAGES_MAX = 100_000;

export interface ApiOptions {
  readonly url: string;
  readonly skipVerify: boolean;
  /** Appended to the error message when the server is unreachable. */
  readonly hint?: string;
  /** Called with the warning header of a successful response. */
  readonly warn?: (text: string) => Promise<void>;
  /** The default is no timeout. */
  readonly requestTimeoutMs?: number | undefined;
}

interface RequestOptions {
  readonly body?: unknown;
  readonly signal?: AbortSignal;
  readonly accept?: string | undefined;
  /** `false` disables the runtime's idle timeout of five minutes. */
  readonly timeout?: false;
}

/** Set by servers that support `restart=true`. */
const RESTARTED_HEADER = "X-Kapacitor-Restarted";

export class ApiClient {
  /** For example `http://host:9092`, without credentials. */
  readonly origin: string;
  readonly #authorization: string | undefined;
  readonly #credentials: readonly (readonly [string, string])[];
  readonly #skipVerify: boolean;
  readonly #requestTimeoutMs: number | undefined;
  readonly #hint: string;
  readonly #warn: ApiOptions["warn"];

  /** Throws `UrlError`. */
  constructor(options: ApiOptions) {
    const url = readUrl(options.url);
    this.origin = url.origin;
    this.#skipVerify = options.skipVerify;
    this.#warn = options.warn;
    this.#requestTimeoutMs = options.requestTimeoutMs;
    this.#hint = options.hint === undefined ? "" : `; ${options.hint}`;
    this.#authorization =
      url.username === ""
        ? undefined
        : `Basic ${btoa(`${decodeURIComponent(url.username)}:${decodeURIComponent(url.password)}`)}`;
    this.#credentials = ["u", "p"].flatMap((name) => {
      const value = url.searchParams.get(name);
      return value === null ? [] : [[name, value] as const];
    });
  }

  /** `path` is relative to the API root, or is the `href` of a link from the server. */
  async get(path: string, query: Query = {}, signal?: AbortSignal): Promise<JsonRecord> {
    return record(await this.#json("GET", path, query, undefined, signal));
  }

  async post(path: string, body: unknown): Promise<unknown> {
    return this.#json("POST", path, {}, body);
  }

  async patch(path: string, body: unknown): Promise<unknown> {
    return this.#json("PATCH", path, {}, body);
  }

  async put(path: string, body: unknown): Promise<unknown> {
    return this.#json("PUT", path, {}, body);
  }

  /**
   * Updates and restarts a running task, atomically if the server supports that. With `force`, the
   * task starts even if a service that it uses is disabled.
   */
  async restart(path: string, body: unknown, force: boolean): Promise<unknown> {
    const forced: Query = force ? { force: "true" } : {};
    const response = await this.#send("PATCH", path, { ...forced, restart: "true" }, { body });
    if (response.headers.has(RESTARTED_HEADER)) return this.#read(response);
    await this.patch(path, { status: "disabled" });
    return this.#json("PATCH", path, forced, { status: "enabled" });
  }

  async delete(path: string): Promise<void> {
    await this.#json("DELETE", path, {});
  }

  /** Like `get`, but returns `undefined` for a 404. */
  async find(path: string, query: Query = {}): Promise<JsonRecord | undefined> {
    try {
      return await this.get(path, query);
    } catch (error) {
      if (error instanceof ApiError && error.status === 404) return undefined;
      throw error;
    }
  }

  /** Fetches all pages of a list. `key` is the property of the response that holds the rows. */
  async list(path: string, key: string, query: Query): Promise<readonly JsonRecord[]> {
    const rows: JsonRecord[] = [];
    for (let page = 0; page < PAGES_MAX; page++) {
      const offset = String(page * PAGE_ROWS);
      const response = await this.get(path, { ...query, limit: String(PAGE_ROWS), offset });
      const found = records(response, key);
      rows.push(...found);
      if (found.length < PAGE_ROWS) return rows;
    }
    throw new Error(`the server returned too many pages of ${key}`);
  }

  /** Fetches the raw response body. */
  async bytes(path: string): Promise<{ readonly bytes: Uint8Array; readonly headers: Headers }> {
    const response = await this.#send("GET", path, {});
    return { bytes: await response.bytes(), headers: response.headers };
  }

  /** Passes the body to the callback in chunks until it ends or the signal is aborted. */
  async stream(
    path: string,
    options: {
      readonly query: Query;
      readonly signal: AbortSignal;
      readonly accept?: string | undefined;
    },
    onChunk: (text: string) => void,
  ): Promise<void> {
    const { query, signal, accept } = options;
    try {
      const response = await this.#send("GET", path, query, { signal, accept, timeout: false });
      const decoder = new TextDecoder();
      for await (const chunk of response.body ?? [])
        onChunk(decoder.decode(chunk, { stream: true }));
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /**
   * Streams a large body to the callback. `received` is less than `total` if the download was cut
   * short. Without a Content-Length, a download that is cut short throws `ApiError`.
   */
  async download(
    path: string,
    onChunk: (bytes: Uint8Array, total: number | undefined) => void,
  ): Promise<{ readonly received: number; readonly total: number }> {
    const response = await this.#send("GET", path, {});
    const announced = response.headers.get("content-length");
    const total = announced === null ? undefined : Number(announced);
    let received = 0;
    try {
      for await (const piece of chunks(response)) {
        received += piece.length;
        onChunk(piece, total);
      }
    } catch (error) {
      if (!(error instanceof ApiError) || total === undefined) throw error;
    }
    return { received, total: total ?? received };
  }

  async #json(
    method: string,
    path: string,
    query: Query,
    body?: unknown,
    signal?: AbortSignal,
  ): Promise<unknown> {
    const given = signal === undefined ? { body } : { body, signal };
    return this.#read(await this.#send(method, path, query, given));
  }

  async #read(response: Response): Promise<unknown> {
    const text = await response.text();
    if (text.trim() === "") return undefined;
    const parsed = parseJson(text);
    if (!parsed.ok) throw new ApiError(response.status, `invalid response: ${parsed.error}`);
    return parsed.value;
  }

  async #send(
    method: string,
    path: string,
    query: Query,
    extra: RequestOptions = {},
  ): Promise<Response> {
    const response = await this.#fetch(method, this.#url(path, query), extra);
    const warning = response.headers.get(WARNING_HEADER);
    if (warning !== null) await this.#warn?.(textOfHeader(warning));
    if (response.ok) return response;
    const text = failureText(response.status, await response.text());
    const isAnonymous = this.#authorization === undefined && this.#credentials.length === 0;
    const name = response.status === 401 && isAnonymous ? `; ${this.#credentialsHint()}` : "";
    const code = response.headers.get(ERROR_CODE_HEADER) ?? undefined;
    throw new ApiError(response.status, text + name, { code });
  }

  #credentialsHint(): string {
    const { protocol, host } = new URL(this.origin);
    return `pass credentials in -url or KAPACITOR_URL: ${protocol}//USER:PASSWORD@${host}`;
  }

  async #fetch(
    method: string,
    url: string,
    { body, accept, ...extra }: RequestOptions,
  ): Promise<Response> {
    const timeMax = this.#requestTimeoutMs;
    const signal = timeMax === undefined ? extra.signal : AbortSignal.timeout(timeMax);
    try {
      return await fetch(url, {
        method,
        headers: {
          "User-Agent": "KapacitorClient",
          ...(accept === undefined ? {} : { Accept: accept }),
          ...(this.#authorization === undefined ? {} : { Authorization: this.#authorization }),
          ...(body === undefined ? {} : { "Content-Type": "application/json" }),
        },
        ...(body === undefined ? {} : { body: encodeJson(body) }),
        ...(signal === undefined ? {} : { signal }),
        ...(extra.timeout === undefined ? {} : { timeout: extra.timeout }),
        ...(this.#skipVerify ? { tls: { rejectUnauthorized: false } } : {}),
      });
    } catch (error) {
      const reason = reasonOf(error, this.origin);
      const remedy = (await schemeHint(this.origin, reason)) ?? this.#hint;
      const trust = /certificate/i.test(reason)
        ? "; to trust its certificate authority, set SSL_CERT_FILE=ca.pem"
        : "";
      const message = `cannot reach ${this.origin}: ${reason}${trust}${remedy}`;
      // A message that already suggests a fix needs no second hint.
      const hasFix = remedy !== "" || new URL(this.origin).port === "";
      throw new ApiError(0, message, { cause: error, code: hasFix ? undefined : errorCode(error) });
    }
  }

  #url(path: string, query: Query): string {
    const pairs = new URLSearchParams();
    for (const [name, value] of Object.entries(query)) {
      for (const each of typeof value === "string" ? [value] : value) pairs.append(name, each);
    }
    for (const [name, value] of this.#credentials) pairs.append(name, value);
    const full = path.startsWith("/kapacitor/") ? path : ROOT + path;
    const text = pairs.toString();
    return text === "" ? this.origin + full : `${this.origin}${full}?${text}`;
  }
}

/**
 * Yields the chunks of a body. Read errors become `ApiError`, to distinguish them from errors in
 * the consumer.
 */
async function* chunks(response: Response): AsyncGenerator<Uint8Array> {
  const reader = response.body?.getReader();
  if (reader === undefined) return;
  try {
    for (;;) {
      const { value } = await reader.read().catch((cause: unknown) => {
        throw new ApiError(200, `the response was cut short: ${errorMessage(cause)}`, { cause });
      });
      if (value === undefined) return;
      yield value;
    }
  } finally {
    await reader.cancel().catch(() => {});
  }
}

function reasonOf(error: unknown, origin: string): string {
  const { hostname, port } = new URL(origin);
  switch (errorCode(error)) {
    case "ECONNREFUSED":
      return `connection refused${port === "" ? `; the default port is 9092: http://${hostname}:9092` : ""}`;
    case "ENOTFOUND":
      return `unknown host ${hostname}`;
    default:
      return errorMessage(error).replace(/\.? For more information, pass .*$/s, "");
  }
}

/**
 * Suggests the other URL scheme if that would work. A TLS port closes plain HTTP connections
 * without a response.
 */
async function schemeHint(origin: string, reason: string): Promise<string | undefined> {
  const { protocol, host } = new URL(origin);
  if (protocol === "https:") {
    return reason.includes("TLS handshake")
      ? `; the port does not use TLS: use http://${host}`
      : undefined;
  }
  if (!/closed unexpectedly/.test(reason)) return undefined;
  const signal = AbortSignal.timeout(TLS_PROBE_TIMEOUT_MS);
  const probe = { method: "HEAD", signal, tls: { rejectUnauthorized: false } };
  const speaksTls = await fetch(`https://${host}${ROOT}/ping`, probe).then(
    () => true,
    () => false,
  );
  return speaksTls ? `; the port expects TLS: use https://${host}` : undefined;
}

function readUrl(text: string): URL {
  if (!/^https?:\/\//i.test(text)) {
    const scheme = /^([a-z][a-z0-9+.-]*):/i.exec(text)?.[1] ?? "";
    throw new UrlError(
      `Unsupported protocol scheme: ${scheme}, your address must start with http:// or https://`,
    );
  }
  if (!URL.canParse(text)) throw new UrlError(`invalid URL: ${text}`);
  return new URL(text);
}

function failureText(status: number, body: string): string {
  const parsed = parseJson(body);
  if (parsed.ok && typeof parsed.value === "object" && parsed.value !== null) {
    const error: unknown = Reflect.get(parsed.value, "error");
    if (typeof error === "string" && error !== "") return error;
  }
  return `invalid response: code ${status}: body: ${body}`;
}

/** Escapes one path segment. */
export function pathPart(text: string): string {
  return encodeURIComponent(text);
}

export function record(value: unknown): JsonRecord {
  if (isRecord(value)) {
    return Object.fromEntries(Object.entries(value));
  }
  throw new ApiError(200, "invalid response: an object was expected");
}

export function records(from: JsonRecord, key: string): readonly JsonRecord[] {
  const value = from[key];
  if (value === null || value === undefined) return [];
  if (!Array.isArray(value)) throw new ApiError(200, `invalid response: ${key} is not a list`);
  return value.map(record);
}

/** A property as a string; empty if it is missing. */
export function text(from: JsonRecord, key: string): string {
  const value = from[key];
  return value === undefined || value === null ? "" : String(value);
}

export function link(from: JsonRecord): string {
  return text(record(from["link"]), "href");
}
