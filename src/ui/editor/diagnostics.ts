/** Validates the script on the server while the user types. */

import { useEffect, useState } from "preact/hooks";
import { get, post } from "../api/api.ts";
import type { ScriptVocabulary, VetResult } from "./responses.ts";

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
    const look = async (): Promise<void> => {
      const found = await post<VetResult>(
        "/scripts/vet",
        { script: text },
        controller.signal,
      ).catch(() => undefined);
      if (found !== undefined && !controller.signal.aborted) setVetResult({ ...found, text });
    };
    const timer = setTimeout(look, vetResult === undefined ? 0 : DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [text]);
  return text.trim() === "" ? undefined : vetResult;
}

/** Loads the completion data once, because it does not change while the server runs. */
export function useVocabulary(): ScriptVocabulary | undefined {
  const [words, setWords] = useState<ScriptVocabulary>();
  useEffect(() => {
    get<ScriptVocabulary>("/scripts/words").then(setWords, () => {});
  }, []);
  return words;
}
