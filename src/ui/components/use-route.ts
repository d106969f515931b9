/**
 * The address says what is shown: what people choose on a page (a filter, a search, a time) stands in it, and is read from
 * there. So a copied address shows others the same, and Back leads to what was shown.
 */

import { useEffect, useMemo, useState } from "preact/hooks";
import { changed, type Place, placeOf } from "./route.ts";

const listeners = new Set<(hash: string) => void>();
/** Some browsers refuse to change an address more often than a hundred times in half a minute, ms. */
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

/** Changes words of the address, without a step in the browser's history. */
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
