/**
 * Converts fields on demand that were only validated during parsing. For each point of a body, it
 * stores the layout and the offset of the fields.
 *
 * Converting numbers is a quarter of the cost of parsing a line, and few points raise an event, so
 * an alert converts most fields only when it raises one.
 */

import { Point } from "../point.ts";
import type { FieldValue } from "../shape.ts";
import { UNKNOWN } from "./bytes.ts";
import type { FieldLayout } from "./layout.ts";
import { readFields } from "./scan.ts";

const NEWLINE = 10;

export class LazyFields {
  readonly #body: Uint8Array;
  readonly #view: DataView;
  /** Offset after the last newline. Scanners need no bounds checks before it. */
  readonly #end: number;
  readonly #layouts: (FieldLayout | undefined)[] = [];
  readonly #offsets: number[] = [];

  constructor(body: Uint8Array) {
    this.#body = body;
    this.#view = new DataView(body.buffer, body.byteOffset, body.byteLength);
    this.#end = body.lastIndexOf(NEWLINE) + 1;
  }

  /** Records that the fields of point `index` start at offset `at`. */
  add(index: number, layout: FieldLayout, at: number): void {
    while (this.#layouts.length < index) {
      this.#layouts.push(undefined);
      this.#offsets.push(0);
    }
    this.#layouts.push(layout);
    this.#offsets.push(at);
  }

  /** Returns the point with all fields of its line, or `undefined` if it has no lazy fields. */
  whole({ series, timeMs, timeNs }: Point, index: number): Point | undefined {
    const layout = this.#layouts[index];
    if (layout === undefined) return undefined;
    const { shape } = layout;
    const all = layout.select(true);
    const at = this.#offsets[index] as number;
    const values = new Array<FieldValue>(shape.names.length);
    const end = readFields(this.#body, this.#view, at, this.#end, all, values);
    if (end === UNKNOWN) {
      // The last line has no trailing newline, so parse a copy that has one.
      const tail = new Uint8Array(this.#body.length - at + 1);
      tail.set(this.#body.subarray(at));
      tail[tail.length - 1] = NEWLINE;
      readFields(tail, new DataView(tail.buffer), 0, tail.length, all, values);
    }
    return new Point(series, shape, values, timeMs, timeNs);
  }
}
