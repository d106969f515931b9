/**
 * One request to the API of a cloud or an orchestrator, bounded in time and size.
 *
 * Several servers of one API are asked in turn until one answers; an answer that is an error is final. Error texts name
 * server, path and what it said, never a header or a query.
 */

import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { parseJson } from "#lib/formats/json.ts";
import { textAt } from "#lib/formats/json-access.ts";
import { boundedText } from "../bounded-text.ts";
import { CLOUD_ANSWER_BYTES_MAX, CLOUD_ANSWER_MS_MAX } from "../limits.ts";
import { troubleText } from "../send-error.ts";
import type { TlsContents } from "../tls-files.ts";

/** It answered, but with an error. */
export class CloudRefusal extends Error {
  override name = "CloudRefusal";
  readonly status: number;
  /** Of the answer, whole. */
  readonly body: string;

  constructor(message: string, { status, body }: { status: number; body: string }) {
    super(message);
    this.status = status;
    this.body = body;
  }
}

export interface CloudRequest {
  /** `unix:PATH` of a socket, or what comes before the path in a URL. */
  readonly server: string;
  /** With query. */
  readonly path: string;
  readonly method?: "GET" | "POST" | "PUT";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly tls?: TlsContents & { readonly serverName?: string };
}

export interface CloudAnswer {
  readonly headers: Headers;
  readonly text: string;
}

export interface Asking {
  readonly clock: Clock;
  readonly signal?: AbortSignal;
}

/** Rejects with `CloudRefusal` for an error status, with `Error` when there was no answer. */
export async function askCloud(
  { server, path, method = "GET", headers = {}, body, tls }: CloudRequest,
  { clock, signal }: Asking,
): Promise<CloudAnswer> {
  const late = new AbortController();
  const cancel = clock.after(CLOUD_ANSWER_MS_MAX, () =>
    late.abort(new Error(`no answer within ${CLOUD_ANSWER_MS_MAX / 1000}s`)),
  );
  const both = signal === undefined ? late.signal : AbortSignal.any([signal, late.signal]);
  const isSocket = server.startsWith("unix:");
  const base = isSocket ? "http://localhost" : server.replace(/\/+$/, "");
  const shown = `${method} ${isSocket ? server : base}${path.split("?")[0]}`;
  try {
    const answer = await fetch(`${base}${path}`, {
      method,
      headers,
      signal: both,
      redirect: "error",
      ...(body === undefined ? {} : { body }),
      ...(tls === undefined ? {} : { tls }),
      ...(isSocket ? { unix: server.slice("unix:".length).replace(/^\/\//, "") } : {}),
    });
    const text = await boundedText(answer, CLOUD_ANSWER_BYTES_MAX);
    if (answer.ok) return { headers: answer.headers, text };
    const { status } = answer;
    throw new CloudRefusal(`${shown}: ${status}: ${reasonIn(text)}`, { status, body: text });
  } catch (error) {
    if (error instanceof CloudRefusal) throw error;
    const why = both.aborted ? errorMessage(both.reason) : troubleText(error);
    throw new Error(`${shown}: ${why}`, { cause: error });
  } finally {
    cancel();
  }
}

/** The same for an answer in JSON. */
export async function askCloudJson(request: CloudRequest, asking: Asking): Promise<unknown> {
  const { text } = await askCloud(request, asking);
  const parsed = parseJson(text);
  if (parsed.ok) return parsed.value;
  throw new Error(`${request.server}${request.path.split("?")[0]}: the answer is no JSON`);
}

/** Asks one server after the other until one answers, be it with an error. */
export async function askAny<T>(
  servers: readonly string[],
  ask: (server: string) => Promise<T>,
): Promise<T> {
  let last: unknown = new Error("no server is configured");
  for (const server of servers) {
    try {
      return await ask(server);
    } catch (error) {
      if (error instanceof CloudRefusal) throw error;
      last = error;
    }
  }
  throw last;
}

const REASON_LENGTH_MAX = 300;

/** The reason in an error's text: `message` where it is JSON, else the beginning. */
function reasonIn(text: string): string {
  const parsed = parseJson(text);
  const said = parsed.ok ? textAt(parsed.value, "message") : "";
  return (said || text).trim().slice(0, REASON_LENGTH_MAX) || "no reason given";
}
