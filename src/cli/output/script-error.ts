/**
 * A script that the server refuses, shown with the line at fault and what may help.
 *
 * The API answers with one line of text. The script is at hand here, so it is evaluated once more: the fault
 * whose text the server has answered knows its place and a hint. When none has that text (the server is of
 * another version, or knows more), the words `line L char C` in it are the place; without them the text
 * stands alone.
 */

import { ApiFailure } from "../api-client/api.ts";
import { DetailedError } from "../command.ts";

export interface ScriptAtHand {
  readonly text: string;
  readonly template: boolean;
  /** Values of vars in the API's JSON. */
  readonly vars?: unknown;
}

/** Runs a request that sends a script; a refusal of it becomes a `DetailedError` where a place is known. */
export async function withScriptExcerpt<T>(
  script: ScriptAtHand | undefined,
  request: () => Promise<T>,
): Promise<T> {
  try {
    return await request();
  } catch (error) {
    if (script === undefined || !(error instanceof ApiFailure)) throw error;
    const { excerptOf } = await import("../scripts/script-excerpt.ts");
    const excerpt = await excerptOf(script, error.message);
    if (excerpt === "") throw error;
    throw new DetailedError(error.message, excerpt, { cause: error });
  }
}
