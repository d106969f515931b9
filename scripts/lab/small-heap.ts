/**
 * Environment for processes that simulate large clusters. It makes the garbage collector run after
 * the heap grows by 25% instead of 100%, which costs a few seconds and saves a gigabyte.
 */

/** Simulations with at least this many members use this environment. */
export const LARGE = 300;

export const SMALL_HEAP = { BUN_JSC_forceRAMSize: String(512 * 1024 * 1024) } as const;
