/** Serializes edits of shared records (people, rotas, swaps, recurring silences), and their results. */

import type { Read } from "./input/validation.ts";
import { type Saved, SharedRecordError } from "./shared-records.ts";

export type EditResult<T> =
  | {
      readonly kind: "done";
      readonly value: T;
      /** API addresses of members that do not know it yet. */
      readonly unreached: readonly string[];
    }
  | Refused;

/** An edit that is refused before anything is saved. */
export interface Refused {
  readonly kind: "refused";
  readonly reason: "invalid" | "unknown" | "in use" | "full";
  readonly error: string;
}

/** The record that an edit saves; none when all is as it is to be. */
export interface Saving<T> {
  readonly kind: "saving";
  readonly value: T;
  readonly saved: Promise<Saved> | undefined;
}

/** Edits come one after the other, as each keeps what the one before has made. */
export class Edits {
  readonly #nowMs: () => number;
  #last: Promise<unknown> = Promise.resolve();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  async edit<Given, T>(
    read: Read<Given>,
    decide: (given: Given, nowMs: number) => Saving<T> | Refused,
  ): Promise<EditResult<T>> {
    if (!read.ok) return refused("invalid", read.error);
    const { value: given } = read;
    const deciding = this.#last.then(async () => {
      const decided = decide(given, this.#nowMs());
      if (decided.kind === "refused") return decided;
      return { value: decided.value, saved: await decided.saved };
    });
    this.#last = deciding.catch(() => {});
    try {
      const end = await deciding;
      if ("kind" in end) return end;
      const unreached = (await end.saved?.everywhere()) ?? [];
      return { kind: "done", value: end.value, unreached };
    } catch (error) {
      if (!(error instanceof SharedRecordError)) throw error;
      return refused("full", error.message);
    }
  }
}

export function saving<T>(value: T, saved?: Promise<Saved>): Saving<T> {
  return { kind: "saving", value, saved };
}

export function refused(reason: Refused["reason"], error: string): Refused {
  return { kind: "refused", reason, error };
}
