/**
 * Tracks whether a handler's templates render. If one fails, a fallback text is sent, and the
 * handler is shown as broken until a render succeeds.
 */

import type { Outcome } from "#alert/outcome.ts";

export class TemplateStatus {
  readonly #staticErrors: () => readonly string[];
  /** `undefined` until it is first computed. */
  #problem: string | undefined;

  /** `staticErrors` returns the errors that occur for every event. */
  constructor(staticErrors: () => readonly string[]) {
    this.#staticErrors = staticErrors;
  }

  /** The template error, or an empty string. */
  get problem(): string {
    this.#problem ??= this.#staticErrors().join("; ");
    return this.#problem;
  }

  async track(
    send: (onTemplateError: (problem: string) => void) => Promise<Outcome>,
  ): Promise<Outcome> {
    let misfits: Set<string> | undefined;
    const outcome = await send((problem) => {
      misfits ??= new Set();
      misfits.add(problem);
    });
    if (outcome.kind !== "sent") return outcome;
    if (misfits === undefined) {
      // The configuration may have been fixed since.
      if (this.#problem !== "") this.#problem = undefined;
      return outcome;
    }
    this.#problem = [...misfits].join("; ");
    const { note = "" } = outcome;
    const instead = `with another text, as a template does not fit: ${this.#problem}`;
    return { kind: "sent", note: note === "" ? instead : `${note}; ${instead}` };
  }
}
