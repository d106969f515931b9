/** Renames one field of each point. An existing field with the new name is replaced. */

import type { Point } from "#model/point.ts";
import { type FieldValue, internShape, type Shape } from "#model/shape.ts";

export class FieldRenamer {
  readonly #field: string;
  readonly #as: string;
  #from: Shape | undefined;
  #to: Shape | undefined;
  #sources: readonly number[] = [];

  constructor(field: string, as: string) {
    this.#field = field;
    this.#as = as;
  }

  rename(point: Point): { readonly shape: Shape; readonly values: readonly FieldValue[] } {
    if (this.#field === this.#as) return point;
    if (point.shape !== this.#from) this.#learn(point.shape);
    const values = this.#sources.map((slot) => point.values[slot] as FieldValue);
    return { shape: this.#to ?? point.shape, values };
  }

  #learn(shape: Shape): void {
    const at = shape.slot(this.#field);
    const sources = shape.names
      .map((_, slot) => slot)
      .filter((slot) => shape.names[slot] !== this.#as);
    this.#from = shape;
    this.#sources = sources;
    this.#to = internShape(
      sources.map((slot) => (slot === at ? this.#as : (shape.names[slot] as string))),
      sources.flatMap((slot) => shape.types[slot] ?? []),
    );
  }
}
