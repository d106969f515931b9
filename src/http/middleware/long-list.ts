/**
 * Sends lists that may have a hundred thousand rows. The rows are made one by one, and other requests have their turn in between.
 *
 * A short list is sent as a whole, byte for byte as by `answerJson`. A longer one is sent while it is made, and unpacked, so that
 * it is never in memory as a whole.
 */

import type { Clock } from "#lib/clock.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { Pace } from "#lib/yield.ts";
import { WHOLE_LIST_LENGTH_MAX } from "../limits.ts";
import { answerText, UNPACKED } from "../response.ts";

export interface LongList<Row> {
  readonly name: string;
  readonly slices: Iterable<readonly Row[]>;
  /** Makes the JSON value that the answer has for a row. */
  readonly item: (row: Row) => unknown;
  /** Members before the list … */
  readonly before?: Readonly<Record<string, unknown>>;
  /** … and behind it. */
  readonly more?: Readonly<Record<string, unknown>>;
  readonly clock: Clock;
}

/** Rejects with what the first rows throw; later ones break the answer off. */
export async function answerList<Row>(list: LongList<Row>): Promise<Response> {
  const parts = partsOf(list);
  let text = "";
  while (text.length <= WHOLE_LIST_LENGTH_MAX) {
    const part = await parts.next();
    if (part.done === true) return new Response(text);
    text += part.value;
  }
  const encoder = new TextEncoder();
  let first: string | undefined = text;
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      if (first !== undefined) {
        controller.enqueue(encoder.encode(first));
        first = undefined;
        return;
      }
      const part = await parts.next();
      if (part.done === true) controller.close();
      else controller.enqueue(encoder.encode(part.value));
    },
    async cancel() {
      await parts.return(undefined);
    },
  });
  return new Response(body, { headers: { [UNPACKED]: "1" } });
}

/** A text that is put together and may be long: it is encoded bit by bit, and not packed then. */
export class LongText {
  readonly #encoder = new TextEncoder();
  readonly #parts: Uint8Array<ArrayBuffer>[] = [];
  #last = "";

  add(text: string): void {
    this.#last += text;
    if (this.#last.length <= WHOLE_LIST_LENGTH_MAX) return;
    this.#parts.push(this.#encoder.encode(this.#last));
    this.#last = "";
  }

  answer(headers: Readonly<Record<string, string>> = {}): Response {
    if (this.#parts.length === 0) return new Response(this.#last, { headers });
    const whole = Buffer.concat([...this.#parts, this.#encoder.encode(this.#last)]);
    return answerText(whole, { headers: { ...headers, [UNPACKED]: "1" } });
  }
}

const STEP = "    ";

async function* partsOf<Row>(list: LongList<Row>) {
  const { name, slices, item, before = {}, more = {}, clock } = list;
  const pace = new Pace(clock);
  const first = Object.entries(before).map((member) => `\n${STEP}${memberText(member)},`);
  yield `{${first.join("")}\n${STEP}${encodeJson(name)}: [`;
  let isEmpty = true;
  for (const rows of slices) {
    let text = "";
    for (const row of rows) {
      const told = encodeJson(item(row), STEP.length).replaceAll("\n", `\n${STEP}${STEP}`);
      text += `${isEmpty ? "" : ","}\n${STEP}${STEP}${told}`;
      isEmpty = false;
      if (text.length > WHOLE_LIST_LENGTH_MAX) {
        yield text;
        text = "";
      }
      await pace.yieldIfDue();
    }
    yield text;
    await pace.yieldIfDue();
  }
  yield isEmpty ? "]" : `\n${STEP}]`;
  for (const member of Object.entries(more)) yield `,\n${STEP}${memberText(member)}`;
  yield "\n}";
}

function memberText([key, value]: readonly [string, unknown]): string {
  return `${encodeJson(key)}: ${encodeJson(value, STEP.length).replaceAll("\n", `\n${STEP}`)}`;
}
