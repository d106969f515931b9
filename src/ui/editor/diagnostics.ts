/** The server's word on the script as it is being written. */

import { useEffect, useState } from "preact/hooks";
import { get, post } from "../api/api.ts";
import type { Vetted, Words } from "./answers.ts";

/** Typing rests so long before the script is looked at, ms. */
const REST_MS = 200;

export interface VettedText extends Vetted {
  /** The text that was looked at. */
  readonly text: string;
}

/** Undefined until the first answer. An empty script has no faults yet. */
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

/** Asked for once: they change with the program. */
export function useWords(): Words | undefined {
  const [words, setWords] = useState<Words>();
  useEffect(() => {
    get<Words>("/scripts/words").then(setWords, () => {});
  }, []);
  return words;
}
