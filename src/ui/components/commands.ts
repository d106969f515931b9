/** Builds shell-quoted CLI commands for users to copy. */

import { shellWord } from "#lib/formats/shell-word.ts";

/** A handler definition, as used in files and the API. */
export interface Definition {
  readonly topic: string;
  readonly id: string;
  readonly kind: string;
  readonly match?: string;
  readonly options: Readonly<Record<string, unknown>> | null;
  readonly group?: unknown;
  readonly keep?: unknown;
  /** The escalation delay, such as `15m`. The handler is skipped if the alert is acknowledged. */
  readonly after?: string | undefined;
  /** The interval at which the handler repeats until the alert is acknowledged. */
  readonly repeat?: string | undefined;
}

/** Returns the command that defines the handler. */
export function handlerCommand(definition: Definition): string {
  const file = shellWord(`${definition.id}.json`);
  return `printf '%s' ${shellWord(JSON.stringify(definition))} > ${file}\nkapacitor define-topic-handler ${file}`;
}
