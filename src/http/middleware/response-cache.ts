/**
 * Shares one answer among all clients that send the same request, so a hundred open pages cost little more than one.
 *
 * A client that sends `Cache-Control: max-age=1` accepts an answer that another client got within the last second. Answers to
 * such requests have an `ETag`. A client that sends this tag back gets status 304, without a body, when nothing has changed. All
 * other clients get a new answer, byte for byte as without this class.
 */

import { seesKeys } from "#auth/permissions.ts";
import type { Clock } from "#lib/clock.ts";
import { SHARED_ANSWERS_MAX, SHARED_MS } from "../limits.ts";
import { answerText, UNPACKED } from "../response.ts";
import type { Call } from "../route.ts";

/** For the routes' documentation. */
export const NOT_CHANGED = {
  304: "nothing has changed since the answer whose ETag was sent as If-None-Match",
} as const;

interface Answer {
  readonly text: string;
  readonly etag: string;
  /** Made when the first client wants it. */
  packed?: Uint8Array<ArrayBuffer>;
}

export class SharedAnswers {
  readonly #clock: Clock;
  /** By request; each answer stays as long as other clients may get it. */
  readonly #recent = new Map<string, Promise<Answer>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `make` gives the whole answer, status 200. */
  async answer(call: Call, make: () => Response | Promise<Response>): Promise<Response> {
    const { headers } = call.request;
    if (!headers.has("cache-control") && !headers.has("if-none-match")) return make();
    const answer = await (this.#known(call) ?? this.#make(call, make));
    if (headers.get("if-none-match") === answer.etag) {
      return new Response(null, { status: 304, headers: { ETag: answer.etag } });
    }
    if (headers.get("accept-encoding")?.includes("gzip") !== true) {
      return answerText(answer.text, { headers: { ETag: answer.etag } });
    }
    answer.packed ??= Bun.gzipSync(answer.text, { level: 1 });
    const packed = { ETag: answer.etag, "Content-Encoding": "gzip", [UNPACKED]: "1" };
    return answerText(answer.packed, { headers: packed });
  }

  #known(call: Call): Promise<Answer> | undefined {
    const age = /\bmax-age=(\d+)/.exec(call.request.headers.get("cache-control") ?? "");
    return Number(age?.[1] ?? 0) * 1000 >= SHARED_MS ? this.#recent.get(keyOf(call)) : undefined;
  }

  #make(call: Call, make: () => Response | Promise<Response>): Promise<Answer> {
    const answer = read(make);
    const key = keyOf(call);
    // A password in the address is not kept longer than its request.
    if (call.query.has("p") || this.#recent.size >= SHARED_ANSWERS_MAX) return answer;
    const forget = (): void => {
      if (this.#recent.get(key) === answer) this.#recent.delete(key);
    };
    this.#recent.set(key, answer);
    this.#clock.after(SHARED_MS, forget);
    answer.catch(forget);
    return answer;
  }
}

async function read(make: () => Response | Promise<Response>): Promise<Answer> {
  const text = await (await make()).text();
  return { text, etag: `W/"${Bun.hash(text).toString(36)}"` };
}

function keyOf({ uri, query, user }: Call): string {
  return `${seesKeys(user) ? "" : "without keys "}${uri}?${query}`;
}
