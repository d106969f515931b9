/**
 * The kinds of words that may stand at each place of a command line. Every command declares its own words and options, and shell
 * completions are made from them.
 */

/** Things the server knows by ID; the running shell asks for them through `__complete`. */
export const ID_KINDS = [
  "tasks",
  "templates",
  "recordings",
  "replays",
  "topics",
  "topic-handlers",
  "service-tests",
  "users",
  "members",
  "people",
  "rotas",
  "silence-plans",
] as const;

export type IdKind = (typeof ID_KINDS)[number];

/** One place: a path, text of which nothing is known, an ID, or one of a list. */
export type Word = "file" | "directory" | "text" | IdKind | readonly string[];

/** The words of a command in order, without its options. */
export interface WordOrder {
  readonly each: readonly Word[];
  /** Any number of these may follow. */
  readonly rest?: Word;
}

/** A command's words; with `verbs` the first word is one of them and says what may follow. */
export type CommandWords = WordOrder | { readonly verbs: Readonly<Record<string, WordOrder>> };

export const NO_WORDS: WordOrder = { each: [] };

/** Values of `-type`. */
export const TASK_TYPES = ["stream", "batch"] as const;
