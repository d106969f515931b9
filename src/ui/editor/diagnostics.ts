/** Validates the script on the server while the user types. */

import { useEffect, useState } from "preact/hooks";
import { get, post } from "../api/api.ts";
import type { Vetted, Words } from "./answers.ts";

const REST_MS = 200;

export interface VettedText extends Vetted {
  /** The script that was validated. */
  readonly text: string;
}

/** Returns undefined until the first response, and for an empty script. */
export function useVetted(text: string): VettedText | undefined {
  const [vetted, setVetted] = useState<VettedText>();
  useEffect(() => {
    if (text.trim() === "") return undefined;
    const gone = new AbortController();
    const look = async (): Promise<void> => {
      const found = await post<Vetted>("/scripts/vet", { script: text }, gone.signal).catch(
        () => undefined,
      );
      if (found !== undefined && !gone.signal.aborted) setVetted({ ...found, text });
    };
    const timer = setTimeout(look, vetted === undefined ? 0 : REST_MS);
    return () => {
      clearTimeout(timer);
      gone.abort();
    };
  }, [text]);
  return text.trim() === "" ? undefined : vetted;
}

/** Loads the completion data once, because it does not change while the server runs. */
export function useWords(): Words | undefined {
  const [words, setWords] = useState<Words>();
  useEffect(() => {
    get<Words>("/scripts/words").then(setWords, () => {});
  }, []);
  return words;
}
