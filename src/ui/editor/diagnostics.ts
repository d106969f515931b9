/** Validates the script on the server while the user types. */

import { useEffect, useState } from "preact/hooks";
import type { ScriptWords, VetResult } from "#api/scripts.ts";
import { call } from "../api/api.ts";

const DEBOUNCE_MS = 200;

export interface VetResultWithText extends VetResult {
  /** The script that was validated. */
  readonly text: string;
}

/** Returns undefined until the first response, and for an empty script. */
export function useDiagnostics(text: string): VetResultWithText | undefined {
  const [vetResult, setVetResult] = useState<VetResultWithText>();
  useEffect(() => {
    if (text.trim() === "") return undefined;
    const controller = new AbortController();
    const update = async (): Promise<void> => {
      const found = await call("POST /scripts/vet", {
        query: { fixes: true },
        body: { script: text },
        signal: controller.signal,
      }).catch(() => undefined);
      if (found !== undefined && !controller.signal.aborted) setVetResult({ ...found, text });
    };
    const timer = setTimeout(update, vetResult === undefined ? 0 : DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [text]);
  return text.trim() === "" ? undefined : vetResult;
}

/** Loads the completion data once, because it does not change while the server runs. */
export function useVocabulary(): ScriptWords | undefined {
  const [words, setWords] = useState<ScriptWords>();
  useEffect(() => {
    call("GET /scripts/words").then(setWords, () => {});
  }, []);
  return words;
}
