/** The focus returns to the place where a form was opened, and is not lost with what was pressed. */

import { useEffect, useLayoutEffect, useRef } from "preact/hooks";

/** The button that opens a form may be gone before the form is there. */
let last: EventTarget | null = null;
document.addEventListener("focusin", ({ target }) => {
  last = target;
});

/** Call it in the form before anything there takes the focus. */
export function useFocusBack(): void {
  const opener = useRef(last);
  // A key may close the form before later effects are there.
  useLayoutEffect(
    () => () => {
      const { current } = opener;
      // The page is drawn by then.
      requestAnimationFrame(() => {
        const isLost = document.activeElement === null || document.activeElement === document.body;
        if (isLost && current instanceof HTMLElement) sameAs(current)?.focus();
      });
    },
    [],
  );
}

/** Gives a form the focus before it is seen, so that it takes the first key. */
export function useFirstFocus(
  find: () => HTMLElement | null | undefined,
  inputs: readonly unknown[] = [],
): void {
  useLayoutEffect(() => find()?.focus(), inputs);
}

/** Call it where a press may take away what was pressed, as the end of a silence does: the focus stays in the page's content. */
export function useFocusKept(): void {
  useEffect(
    () => () =>
      void requestAnimationFrame(() => {
        const isGone = last instanceof HTMLElement && !last.isConnected;
        if (isGone && document.activeElement === document.body) {
          document.getElementById("main")?.focus({ preventScroll: true });
        }
      }),
    [],
  );
}

/** A button that gave way to its form is another one afterwards, with the same words. */
function sameAs(opener: HTMLElement): HTMLElement | undefined {
  if (opener.isConnected) return opener;
  const words = opener.textContent;
  const all = document.querySelectorAll<HTMLElement>("main button, main a");
  return [...all].find(({ textContent }) => textContent === words);
}
