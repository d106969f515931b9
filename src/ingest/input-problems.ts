/** The sources that an input cannot read at present, for alerts about alerting itself. */

export interface InputProblem {
  /** The source, by a name that people know. */
  readonly name: string;
  readonly problem: string;
}

export class InputProblems {
  readonly #problems = new Map<string, string>();

  /** `undefined`: the source is read. */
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
