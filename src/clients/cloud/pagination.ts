/** Lists of clouds and orchestrators come in pages. */

import { CLOUD_PAGES_MAX } from "../limits.ts";

export interface Page<T> {
  readonly items: readonly T[];
  /** Where the next one begins; "" behind the last. */
  readonly next: string;
}

/** All items. `ask` gets where a page begins, "" for the first; `list` names it where it has no end. */
export async function allPages<T>(
  list: string,
  ask: (next: string) => Promise<Page<T>>,
): Promise<readonly T[]> {
  const all: T[] = [];
  let next = "";
  for (let count = 0; count < CLOUD_PAGES_MAX; count++) {
    const page = await ask(next);
    all.push(...page.items);
    next = page.next;
    if (next === "") return all;
  }
  throw new Error(`${list}: more than ${CLOUD_PAGES_MAX} pages`);
}
