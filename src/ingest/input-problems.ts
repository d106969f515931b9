/** Tracks the sources that an input currently cannot read, for health alerts. */

export interface InputProblem {
  /** The source's display name. */
  readonly name: string;
  readonly problem: string;
  /** True if rules miss data that no other member evaluates in their place. */
  readonly isBlind?: boolean;
}

export class InputProblems {
  readonly #problems = new Map<string, InputProblem>();

  /** Sets a source's problem. `undefined` clears it. */
  set(name: string, problem: string | undefined, isBlind = false): void {
    if (problem === undefined) this.#problems.delete(name);
    else
      this.#problems.set(name, {
        name,
        problem: `cannot be read: ${problem}`,
        ...(isBlind && { isBlind }),
      });
  }

  clear(): void {
    this.#problems.clear();
  }

  list(): readonly InputProblem[] {
    return [...this.#problems.values()];
  }
}
