/**
 * Errors in the configuration. Nothing was started, and a new attempt fails until somebody has corrected them.
 *
 * The message is complete, a line for each mistake. A mistake in the file names file, line, column, section and key and
 * says what was expected; mistakes of the environment and of values that contradict each other keep the original's texts.
 */

import type { Place } from "./toml/locate.ts";

export interface ConfigErrorOptions {
  /** The key as in the file, with its sub-tables: `headers.x`. */
  readonly key?: string;
  readonly section?: string;
  /** The origin of the value: a file with line and column, or an environment variable. */
  readonly source?: string;
  readonly place?: Place | undefined;
  /** The message without the words for what the start was doing; the message when absent. */
  readonly brief?: string;
}

export class ConfigError extends Error {
  override name = "ConfigError";
  readonly section: string | undefined;
  readonly key: string | undefined;
  readonly source: string | undefined;
  readonly place: Place | undefined;
  readonly brief: string;

  constructor(message: string, options: ConfigErrorOptions = {}) {
    super(message);
    this.section = options.section;
    this.key = options.key;
    this.source = options.source;
    this.place = options.place;
    this.brief = options.brief ?? message;
  }

  /** Every mistake on its own. */
  get mistakes(): readonly ConfigError[] {
    return [this];
  }
}

class ConfigErrors extends ConfigError {
  readonly #mistakes: readonly ConfigError[];

  constructor(mistakes: readonly ConfigError[]) {
    super(mistakes.map(({ message }) => message).join("\n"), {
      brief: mistakes.map(({ brief }) => brief).join("\n"),
    });
    this.#mistakes = mistakes;
  }

  override get mistakes(): readonly ConfigError[] {
    return this.#mistakes;
  }
}

/** Throws all mistakes as one, in the order of the file; returns when there are none. */
export function throwMistakes(mistakes: readonly ConfigError[]): void {
  const last = Number.MAX_SAFE_INTEGER;
  const sorted = mistakes.toSorted(
    (a, b) =>
      (a.place?.line ?? last) - (b.place?.line ?? last) ||
      (a.place?.column ?? last) - (b.place?.column ?? last),
  );
  const [first] = sorted;
  if (first !== undefined) throw sorted.length === 1 ? first : new ConfigErrors(sorted);
}

/** A place in the configuration: section, list index, key, sub-key. */
export type ConfigPath = readonly (string | number)[];

/** A value that its field refuses; the loader turns it into a `ConfigError` with file and line. */
export class FieldError extends Error {
  override name = "FieldError";
  readonly path: ConfigPath;
  /** `unrelated-key` is an unknown key that resembles no key of its table. */
  readonly code: "unknown-section" | "unrelated-key" | undefined;

  constructor(path: ConfigPath, message: string, code?: FieldError["code"]) {
    super(message);
    this.path = path;
    this.code = code;
  }
}
