/**
 * Shapes of results: one field with the name that the script gives it, of whatever type the
 * function gives.
 */

import { type FieldType, internShape, type Shape } from "#model/shape.ts";

export class ResultShapes {
  readonly #name: string;
  /** Caches the last type, which rarely changes. */
  #type: FieldType | undefined = undefined;
  #shape: Shape | undefined = undefined;

  constructor(name: string) {
    this.#name = name;
  }

  of(type: FieldType): Shape {
    if (this.#shape === undefined || type !== this.#type) {
      this.#type = type;
      this.#shape = internShape([this.#name], [type]);
    }
    return this.#shape;
  }
}
