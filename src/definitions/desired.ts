/** The definitions that should exist. */

import type { Definition, Kind } from "./definition.ts";

/** A definition from the files. `complete` fills in omitted settings from the server's version. */
export interface DesiredDefinition {
  readonly kind: Kind;
  readonly key: string;
  /** The relative path without extension. For a rule task, the rule file and the task ID. */
  readonly path: string;
  /** Generated from a rule file. */
  readonly isRule?: boolean;
  complete(actual: Definition | undefined): Definition;
}
