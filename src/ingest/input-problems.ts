/** Tracks the sources that an input currently cannot read, for health alerts. */

export interface InputProblem {
  /** The source's display name. */
  readonly name: string;
  readonly problem: string;
}

export class InputProblems {
  readonly #problems = new Map<string, string>();

  /** Sets a source's problem. `undefined` clears it. */
  set(name: string, problem: string | undefined): void {
    if (problem === undefined) this.#problems.delete(name);
    else this.#problems.set(name, `cannot be read: ${problem}`);
  }

  clear(): void {
    this.#problems.clear();
  }

  list(): readonly InputProblem[] {
    return [...this.#problems].map(([name, problem]) => ({ name, problem }));
  }
}
