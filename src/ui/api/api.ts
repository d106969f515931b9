/**
 * Requests to the API of the server that the page came from, by relative addresses, so that they also work below a path
 * of a reverse proxy.
 */

import { textOfHeader, WARNING_HEADER } from "#lib/http/warning-header.ts";

const ROOT = "kapacitor/v1";

/** The session's cookie counts only beside it. */
const OF_A_PAGE = { "X-Kapacitor-Page": "1" };

/** The server's refusal, in its own words; status 0 when nothing answered. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export const get = <T>(path: string, signal?: AbortSignal): Promise<T> =>
  send<T>("GET", path, undefined, signal);
/** When the signal is aborted, the request ends, and the server may stop its work. */
export const post = <T>(path: string, body: unknown, signal?: AbortSignal): Promise<T> =>
  send<T>("POST", path, body, signal);
export const put = <T>(path: string, body: unknown): Promise<T> => send<T>("PUT", path, body);
export const patch = <T>(path: string, body: unknown): Promise<T> => send<T>("PATCH", path, body);
export const remove = (path: string): Promise<void> => send<void>("DELETE", path);

/** A user's name as one part of a path. */
export const part = encodeURIComponent;

/** `locked`: it wants to know who is asking. */
export type Reach = "there" | "away" | "locked";

/** Does the server answer? Listeners are called at each change. */
export const connection = {
  reach: "there" as Reach,
  listeners: new Set<(reach: Reach) => void>(),
};

export function heard(reach: Reach): void {
  if (connection.reach === reach) return;
  connection.reach = reach;
  for (const listener of connection.listeners) listener(reach);
}

/** Changes with which the server may warn; tests and trials are sent in between. */
const DEFINITION = /^\/(tasks|alerts\/topics)\b/;

/** The server's warning about the last change, which was made nevertheless; "" when there was none. */
export const warning = { text: "", listeners: new Set<(text: string) => void>() };

export function warn(text: string): void {
  warning.text = text;
  for (const listener of warning.listeners) listener(text);
}

/** The server may send this page an answer that another one got, if it is no older than this, ms. */
const SHARED_MS = 1000;
/** Changes that are made here are seen at once. */
let changedAt = Number.NEGATIVE_INFINITY;

/** Answers that the server marked, by path: when nothing has changed, the same object is given again. */
const marked = new Map<string, { readonly etag: string; readonly answer: unknown }>();

/** Half an answer is none, and neither is the page of somebody else who stands in the way. */
function parsed(text: string): unknown {
  if (text === "") return undefined;
  try {
    return JSON.parse(text);
  } catch {
    heard("away");
    throw new Refusal(0, "Kapacitor is not responding");
  }
}

/** A proxy says that no server answers it. */
const GATEWAY: ReadonlySet<number> = new Set([502, 504]);

async function send<T>(
  method: string,
  path: string,
  body?: unknown,
  signal?: AbortSignal,
): Promise<T> {
  const isQuestion = method === "GET";
  const known = isQuestion ? marked.get(path) : undefined;
  const maySeeOld = isQuestion && performance.now() - changedAt > SHARED_MS;
  let response: Response;
  let text: string;
  try {
    response = await fetch(`${ROOT}${path}`, {
      method,
      cache: "no-store",
      headers: {
        ...OF_A_PAGE,
        ...(maySeeOld ? { "Cache-Control": `max-age=${SHARED_MS / 1000}` } : {}),
        ...(body === undefined ? {} : { "Content-Type": "application/json" }),
        ...(known === undefined ? {} : { "If-None-Match": known.etag }),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      ...(signal === undefined ? {} : { signal }),
    });
    // An answer may break off.
    text = await response.text();
  } catch {
    if (signal?.aborted === true) throw new Refusal(0, "request canceled");
    heard("away");
    throw new Refusal(0, "Kapacitor is not responding");
  }
  if (!isQuestion) changedAt = performance.now();
  if (GATEWAY.has(response.status)) {
    heard("away");
    throw new Refusal(0, "Kapacitor is not responding");
  }
  const isLocked = response.status === 401;
  // A wrong password at the door changes nothing.
  if (path !== "/sessions" || method === "GET") heard(isLocked ? "locked" : "there");
  if (response.status === 304 && known !== undefined) return known.answer as T;
  if (!response.ok) throw new Refusal(response.status, reasonIn(text) ?? response.statusText);
  if (!isQuestion && DEFINITION.test(path))
    warn(textOfHeader(response.headers.get(WARNING_HEADER) ?? ""));
  const answer = parsed(text) as T;
  const etag = response.headers.get("ETag");
  if (etag !== null) marked.set(path, { etag, answer });
  return answer;
}

/**
 * An answer that does not end, line by line, until the signal is aborted. Rejects with a `Refusal` when the server will not
 * give it, or gives no more.
 */
export async function follow(
  path: string,
  signal: AbortSignal,
  onLine: (line: string) => void,
): Promise<void> {
  try {
    const headers = { ...OF_A_PAGE, Accept: "application/json" };
    const response = await fetch(`${ROOT}${path}`, { cache: "no-store", headers, signal });
    if (response.status === 401) heard("locked");
    if (!response.ok || response.body === null) {
      const reason = reasonIn(await response.text());
      throw new Refusal(response.status, reason ?? response.statusText);
    }
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) onLine(line);
    }
  } catch (error) {
    if (error instanceof Refusal) throw error;
  }
  throw new Refusal(0, signal.aborted ? "request canceled" : "Kapacitor is not responding");
}

function reasonIn(text: string): string | undefined {
  try {
    const { error } = JSON.parse(text) as { readonly error?: string };
    return error;
  } catch {
    return undefined;
  }
}
