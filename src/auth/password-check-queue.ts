/**
 * Passwords are checked one after the other, however many ask.
 *
 * bcrypt keeps a thread of the pool busy, and the same pool flushes the disk that alerts wait for. So one check runs at a
 * time, and addresses take turns: a guesser holds up nobody but himself. Within an address, names that were just
 * given a wrong password come last, and few of them may wait, because each guess costs as much as a right password.
 */

import type { Clock } from "#lib/clock.ts";
import { CHECKS_WAITING_MAX, GUESS_MS, GUESSED_NAMES_MAX, GUESSES_WAITING_MAX } from "./limits.ts";

interface Check {
  readonly name: string;
  run(): Promise<void>;
}

interface Line {
  readonly first: Check[];
  /** Of names with a wrong password lately. */
  readonly last: Check[];
}

export class PasswordLine {
  readonly #clock: Clock;
  /** By address, in the order of their turns. */
  readonly #lines = new Map<string, Line>();
  /** Address and name of wrong passwords, and until when they count. */
  readonly #guessed = new Map<string, number>();
  #isBusy = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs the check when it is its turn; `undefined` when too many of this address wait already. */
  check(address: string, name: string, run: () => Promise<boolean>): Promise<boolean> | undefined {
    const line = this.#lines.get(address) ?? { first: [], last: [] };
    const isGuess = this.#isGuessed(address, name);
    const waiting = isGuess ? line.last : line.first;
    if (waiting.length >= CHECKS_WAITING_MAX) return undefined;
    if (isGuess && waiting.filter((other) => other.name === name).length >= GUESSES_WAITING_MAX)
      return undefined;
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    waiting.push({
      name,
      run: async () => {
        try {
          const isRight = await run();
          if (!isRight) this.#remember(address, name);
          resolve(isRight);
        } catch (error) {
          reject(error);
        }
      },
    });
    this.#lines.set(address, line);
    void this.#work();
    return promise;
  }

  async #work(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (let check = this.#next(); check !== undefined; check = this.#next()) await check.run();
    this.#isBusy = false;
  }

  #next(): Check | undefined {
    for (const [address, line] of this.#lines) {
      this.#lines.delete(address);
      const check = line.first.shift() ?? line.last.shift();
      if (line.first.length + line.last.length > 0) this.#lines.set(address, line);
      if (check !== undefined) return check;
    }
    return undefined;
  }

  #isGuessed(address: string, name: string): boolean {
    return (this.#guessed.get(`${address} ${name}`) ?? 0) > this.#clock.monoMs();
  }

  #remember(address: string, name: string): void {
    if (this.#guessed.size >= GUESSED_NAMES_MAX) this.#guessed.clear();
    this.#guessed.set(`${address} ${name}`, this.#clock.monoMs() + GUESS_MS);
  }
}
