/** Parts that are far from the screen need not exist: they leave their height, and come back when somebody scrolls there. */

import type { RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";

/** The distance from the screen within which a part exists. */
const MARGIN = "800px";

export interface Near<E extends HTMLElement> {
  readonly box: RefObject<E | null>;
  readonly isNear: boolean;
  /** The height of the part that stood there last, px; 0 when none did. */
  readonly height: number;
}

export function useNear<E extends HTMLElement>(isNearAtFirst: boolean): Near<E> {
  const box = useRef<E>(null);
  const [isNear, setNear] = useState(isNearAtFirst);
  const height = useRef(0);
  useEffect(() => {
    const { current } = box;
    if (current === null) return undefined;
    const observer = new IntersectionObserver(
      ([entry]) => {
        if (entry === undefined) return;
        // A part with the focus stays, wherever it is.
        const isKept = current.contains(document.activeElement);
        if (!entry.isIntersecting && !isKept) height.current = entry.boundingClientRect.height;
        setNear(entry.isIntersecting || isKept);
      },
      { rootMargin: MARGIN },
    );
    observer.observe(current);
    return () => observer.disconnect();
  }, []);
  return { box, isNear, height: height.current };
}
