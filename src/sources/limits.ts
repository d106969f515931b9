/** The limits and timeouts of queries. */

/**
 * Timeout for validating a PromQL query when a task is saved, in ms. The user is waiting for it.
 */
export const PROM_CHECK_MS = 1_000;

/**
 * After such a timeout, validation is skipped for this long, in ms, because thousands of rules may
 * be saved in a row.
 */
export const PROM_CHECK_PAUSE_MS = 30_000;
