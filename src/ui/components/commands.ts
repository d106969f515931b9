/** Commands to copy, safe whatever names hold. */

import { shellWord } from "#lib/formats/shell-word.ts";

/** A handler as files and the API have it. */
export interface Definition {
  readonly topic: string;
  readonly id: string;
  readonly kind: string;
  readonly match?: string;
  readonly options: Readonly<Record<string, unknown>> | null;
  readonly group?: unknown;
  readonly keep?: unknown;
  /** The handler notifies only if nobody has the alert after this time: `15m`. */
  readonly after?: string | undefined;
  /** The handler notifies again after each such time, until somebody has the alert. */
  readonly repeat?: string | undefined;
}

/** Defines a handler. */
export function handlerCommand(definition: Definition): string {
  const file = shellWord(`${definition.id}.json`);
  return `printf '%s' ${shellWord(JSON.stringify(definition))} > ${file}\nkapacitor define-topic-handler ${file}`;
}
