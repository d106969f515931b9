/**
 * Keeps view state, such as filters and time ranges, in the URL, so that links can be shared and
 * the Back button works.
 */

import { useEffect, useMemo, useState } from "preact/hooks";
import { changed, type Place, placeOf } from "./route.ts";

const listeners = new Set<(hash: string) => void>();
/** The retry delay for `replaceState`, which some browsers limit to 100 calls in 30 seconds. */
const AGAIN_MS = 1000;
let timer: ReturnType<typeof setTimeout> | undefined;

export function usePlace(): Place {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const move = (): void => {
      clearTimeout(timer);
      setHash(location.hash);
    };
    addEventListener("hashchange", move);
    listeners.add(setHash);
    return () => {
      removeEventListener("hashchange", move);
      listeners.delete(setHash);
    };
  }, []);
  return useMemo(() => placeOf(hash), [hash]);
}

/** Updates query parameters without adding a history entry. */
export function changePlace(place: Place, words: Readonly<Record<string, string>>): void {
  const hash = changed(place, words);
  write(hash);
  for (const listener of listeners) listener(hash);
}

function write(hash: string): void {
  clearTimeout(timer);
  try {
    history.replaceState(history.state, "", hash);
  } catch {
    timer = setTimeout(() => write(hash), AGAIN_MS);
  }
}
