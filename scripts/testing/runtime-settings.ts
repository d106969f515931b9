/** Runtime settings that trade memory for CPU time in the short processes of the default tier. */

export const UNIT_TEST_SETTINGS: Readonly<Record<string, string>> = {
  // Quick tests end before the top JIT tier and inlining pay off.
  BUN_JSC_useFTLJIT: "0",
  BUN_JSC_maximumInliningDepth: "1",
  // By default, garbage is collected after a few megabytes, and also on a timer.
  BUN_JSC_largeHeapSize: String(128 * 2 ** 20),
  BUN_GC_TIMER_DISABLE: "1",
  // Other test processes keep the cores busy, so more collector threads only add coordination.
  BUN_JSC_numberOfGCMarkers: "1",
  BUN_JSC_useConcurrentGC: "0",
  // Memory that is returned to the system splits huge pages, and costs page faults in the next test.
  BUN_JSC_decommitUnusedMarkedBlockPages: "0",
  MIMALLOC_PURGE_DELAY: "-1",
  MIMALLOC_PURGE_HOLES: "0",
  MIMALLOC_PURGE_HOLES_MIN_INTERVAL: "10000",
  // Bun turns transparent huge pages off. They save most page faults and many TLB misses.
  MIMALLOC_ALLOW_THP: "1",
  // Huge pages need no thread that touches them in advance.
  BUN_JSC_useWarmUpMarkedBlocks: "0",
};
