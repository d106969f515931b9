/**
 * Remembers whether a handler's templates fit its events. Where one does not, another text is sent: the alert's trace says so,
 * and the handler shows as broken until one fits.
 */

import type { Outcome } from "#alert/outcome.ts";

export class TemplateStatus {
  readonly #flaws: () => readonly string[];
  /** `undefined`: nobody has asked yet. */
  #problem: string | undefined;

  /** `flaws`: what is known to be wrong whatever the event. */
  constructor(flaws: () => readonly string[]) {
    this.#flaws = flaws;
  }

  /** Empty when all is well. */
  get problem(): string {
    this.#problem ??= this.#flaws().join("; ");
    return this.#problem;
  }

  async track(send: (misfit: (problem: string) => void) => Promise<Outcome>): Promise<Outcome> {
    let misfits: Set<string> | undefined;
    const outcome = await send((problem) => {
      misfits ??= new Set();
      misfits.add(problem);
    });
    if (outcome.kind !== "sent") return outcome;
    if (misfits === undefined) {
      // The configuration may have been mended since.
      if (this.#problem !== "") this.#problem = undefined;
      return outcome;
    }
    this.#problem = [...misfits].join("; ");
    const { note = "" } = outcome;
    const instead = `with another text, as a template does not fit: ${this.#problem}`;
    return { kind: "sent", note: note === "" ? instead : `${note}; ${instead}` };
  }
}
