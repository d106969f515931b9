/** Limits and timeouts of replication. */

/**
 * Tombstone retention. A member that was offline for longer replaces its table with a peer's
 * instead of merging.
 */
export const TOMBSTONE_MS = 7 * 24 * 60 * 60 * 1000;
/**
 * Maximum number and total size of the definitions on one sync page. A single definition may exceed
 * the size.
 */
export const SYNC_PAGE_MAX = 500;
export const SYNC_PAGE_BYTES = 1024 * 1024;
/** Timeout for one sync page. */
export const SYNC_TIMEOUT_MS = 10_000;
/** Timeout for probing an owner before an edit. */
export const PROBE_TIMEOUT_MS = 2000;
/** Timeout for a member to store a pushed edit, and the number of attempts. */
export const PUSH_TIMEOUT_MS = 3000;
export const PUSH_TRIES = 3;
/** Poll interval and overall timeout while waiting for a new member to catch up. */
export const EQUAL_PAUSE_MS = 50;
export const EQUAL_MAX_MS = 30_000;
/**
 * Maximum topics on a page of checksums, and approximate maximum size of a page of event states.
 */
export const DIGEST_PAGE_MAX = 2_000;
export const STATE_PAGE_BYTES = 256 * 1024;
/** Maximum pages of event states fetched in one sync. The rest follows in the next sync. */
export const STATE_PAGES_MAX = 1_000;
/**
 * How long resolved events are included in checksums. It is shorter than their retention by more
 * than any plausible clock skew.
 */
export const COMPARED_FOR_MS = 21 * 60 * 60 * 1000;
/** Timeout for one page of checksums or event states. */
export const STATE_TIMEOUT_MS = 10_000;
/** Maximum number of events read from another member for one API request. */
export const READ_EVENTS_MAX = 20_000;
/** How long the inline topics of other members are cached. */
export const INLINE_FRESH_MS = 500;
/** Timeout for a read from another member, and for fetching event states before tasks start. */
export const READ_TIMEOUT_MS = 1_000;
/**
 * Before tasks start, event states are refreshed from at most this many members, and at most once
 * per `REFRESH_MIN_MS`.
 */
export const REFRESH_MEMBERS_MAX = 16;
export const REFRESH_MIN_MS = 500;
/** Delay before a failed sync is retried. */
export const SYNC_RETRY_MS = 2000;
/** Delay before a failed write of definitions is retried. */
export const WRITE_RETRY_MS = 1000;
/** Minimum interval between writes of the last sync time. Must be far below `TOMBSTONE_MS`. */
export const CONTACT_EVERY_MS = 60 * 60 * 1000;
/** Maximum number of cluster tasks and templates, including tombstones. */
export const CLUSTER_TASKS_MAX = 10_000;
/** Maximum encoded length of one cluster task or template, in characters. */
export const CLUSTER_TASK_LENGTH_MAX = 4 * 1024 * 1024;
/** How long an edit of a cluster task or shared record waits for all live members to apply it. */
export const REPLICATE_WAIT_MS = 2000;
/**
 * Maximum number of shared records of all kinds, including tombstones. A sync transfers the whole
 * table if any record differs, which is tens of megabytes at this limit.
 */
export const SHARED_ROWS_MAX = 100_000;
/**
 * A returning member gets its tasks back after it has been alive for this multiple of
 * `delay-per-member`.
 */
export const RETURN_DELAYS = 3;
/** Timeout for a member's task report. At startup, all members are queried within this time. */
export const RUNNERS_TIMEOUT_MS = 1_000;
/** Timeout for a member to apply a configuration change, which may restart a service. */
export const SETTINGS_TIMEOUT_MS = 10_000;
/** Timeout for reading the state of a task from another member. */
export const TASK_READ_TIMEOUT_MS = 2_000;
/** Maximum time for which a removed member keeps running its tasks while others start them. */
export const TASK_HANDOVER_MS = 3_000;
/** If a removal has not happened within this time, the member takes its tasks back. */
export const REMOVAL_FORGOTTEN_MS = 20_000;
/** A starting task does not refresh topic states that were fetched within this time. */
export const FRESH_STATES_MS = 2_000;
