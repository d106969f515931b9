/** Types with which each command declares its positional arguments, for shell completion. */

/** Kinds of IDs that the shell fetches from the server through `__complete`. */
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

/** One positional: a path, free text, an ID, or one of a list of choices. */
export type Positional = "file" | "directory" | "text" | IdKind | readonly string[];

/** The positionals of a command, in order. */
export interface Positionals {
  readonly each: readonly Positional[];
  /** The kind of any further positionals. */
  readonly rest?: Positional;
}

/** With `verbs`, the first positional is a subcommand that determines the rest. */
export type CommandPositionals =
  | Positionals
  | { readonly verbs: Readonly<Record<string, Positionals>> };

export const NO_POSITIONALS: Positionals = { each: [] };

/** Values of `-type`. */
export const TASK_TYPES = ["stream", "batch"] as const;
