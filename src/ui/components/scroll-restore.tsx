/** Back leads to where one was in a list: as far down, at the link that led away. */

import type { ComponentChildren } from "preact";
import { placeOf } from "./route.ts";

/** Kept by the browser with each step of its history. */
interface Step {
  readonly step: number;
  /** The address of the step before. */
  readonly from: string;
}

interface Left {
  readonly scrolled: number;
  /** The link that led away, and how far it stood from the top of the window. */
  readonly link: string;
  readonly top: number;
}

const left = new Map<number, Left>();
/** Lists come late and in parts; whoever waits longer looks for himself, ms. */
const PATIENCE_MS = 3000;
/** Rows get their real height only when they come near the window, so the link must rest for some frames. */
const RESTING_FRAMES = 5;

const stepNow = (): Step | null => history.state as Step | null;

let last = "";

/** Called once, when the pages begin. */
export function rememberWays(): void {
  history.scrollRestoration = "manual";
  last = location.hash;
  if (stepNow() === null) begin("");
  document.addEventListener("click", leave, true);
  addEventListener("hashchange", arrive);
}

function begin(from: string): void {
  // A time is a number that no earlier load of the pages in this tab has used.
  history.replaceState({ step: Date.now() + Math.random(), from } satisfies Step, "");
}

function leave({ target }: MouseEvent): void {
  const link = target instanceof Element ? target.closest<HTMLElement>('a[href^="#"]') : null;
  const step = stepNow();
  last = location.hash;
  if (link === null || step === null) return;
  const { top } = link.getBoundingClientRect();
  left.set(step.step, { scrolled: scrollY, link: link.getAttribute("href") ?? "", top });
}

function arrive(): void {
  const step = stepNow();
  if (step === null) {
    begin(last);
    scrollTo(0, 0);
  } else {
    const place = left.get(step.step);
    if (place !== undefined) void restore(place);
  }
  last = location.hash;
}

async function restore({ scrolled, link, top }: Left): Promise<void> {
  const until = performance.now() + PATIENCE_MS;
  const moved = new AbortController();
  const { signal } = moved;
  for (const event of ["wheel", "touchstart", "keydown", "pointerdown", "hashchange"])
    addEventListener(event, () => moved.abort(), { signal, passive: true });
  let resting = 0;
  let shown: HTMLElement | undefined;
  while (resting < RESTING_FRAMES && performance.now() < until) {
    await new Promise(requestAnimationFrame);
    if (signal.aborted) return;
    const found = document.querySelector<HTMLElement>(`main a[href="${CSS.escape(link)}"]`);
    if (shown === undefined) scrollTo(0, scrolled);
    if (found === null) continue;
    const before = scrollY;
    scrollBy(0, found.getBoundingClientRect().top - top);
    resting = found === shown && scrollY === before ? resting + 1 : 0;
    if (found !== shown) found.focus({ preventScroll: true });
    shown = found;
  }
  moved.abort();
}

/** To the list that one came from, as it was; else to all of it. */
export function WayBack({ page, children }: { page: string; children: ComponentChildren }) {
  const from = stepNow()?.from ?? "";
  const isKnown = from !== "" && placeOf(from).page === page;
  const back = (event: Event): void => {
    if (!isKnown) return;
    event.preventDefault();
    history.back();
  };
  return (
    <a class="back" href={isKnown ? from : `#${page}`} onClick={back}>
      ← {children}
    </a>
  );
}
