/** Is somebody about to press something in here? Then nothing may move under the pointer or the focus. */

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

/** After a touch there is no pointer that could leave, ms. */
const TOUCH_MS = 5000;

export function useHold(box: RefObject<HTMLElement | null>): boolean {
  const [isHeld, setHeld] = useState(false);
  useEffect(() => {
    const { current } = box;
    if (current === null) return undefined;
    let isOver = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    // A button that was pressed with the mouse keeps the focus when the pointer has left.
    const look = (): void => {
      const hasFocus = current.querySelector(":focus-visible") !== null;
      setHeld(isOver || hasFocus || timer !== undefined);
    };
    const point = ({ type, pointerType }: PointerEvent): void => {
      if (pointerType !== "touch") isOver = type !== "pointerleave";
      else if (type !== "pointerleave") {
        clearTimeout(timer);
        timer = setTimeout(() => {
          timer = undefined;
          look();
        }, TOUCH_MS);
      }
      look();
    };
    const later = (): void => void setTimeout(look);
    const pointed = ["pointerenter", "pointerdown", "pointerleave"] as const;
    for (const type of pointed) current.addEventListener(type, point);
    for (const type of ["focusin", "focusout"]) current.addEventListener(type, later);
    return () => {
      clearTimeout(timer);
      for (const type of pointed) current.removeEventListener(type, point);
      for (const type of ["focusin", "focusout"]) current.removeEventListener(type, later);
    };
  }, [box]);
  useFixedTop(box, isHeld);
  return isHeld;
}

/** Parts that come or go above the rows must not move them either. */
function useFixedTop(box: RefObject<HTMLElement | null>, isHeld: boolean): void {
  const follow = useRef<() => void>(undefined);
  useLayoutEffect(() => {
    const { current } = box;
    if (current === null || !isHeld) return undefined;
    const topNow = (): number => current.getBoundingClientRect().top + scrollY;
    let top = topNow();
    const keep = (): void => {
      const now = topNow();
      if (now !== top) scrollBy(0, now - top);
      top = now;
    };
    follow.current = keep;
    // The frame shows its warnings without rendering the list.
    const observer = new ResizeObserver(keep);
    observer.observe(document.body);
    // The browser keeps rows in place by itself, but not at the top of the page; both together would be too much.
    const { style } = document.documentElement;
    style.overflowAnchor = "none";
    return () => {
      follow.current = undefined;
      observer.disconnect();
      style.overflowAnchor = "";
    };
  }, [box, isHeld]);
  useLayoutEffect(() => follow.current?.());
}
