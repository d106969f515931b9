/** Bounds of what users define, each with its reason. */

/** Files of one folder that are read; a folder with more is refused as a whole. */
export const LOAD_FILES_MAX = 20_000;

/** Tasks of the load directory that are defined at once: together they take hardly longer than one, which waits for the disk. */
export const TASKS_AT_ONCE = 16;

/** Pause before handlers that were refused (a member is down, or not upgraded) are tried again, so many times … */
export const LOAD_RETRY_MS = 30_000;
export const LOAD_RETRIES_MAX = 20;
/** … and from then on, ms: an upgrade may take a day. */
export const LOAD_LATER_MS = 10 * 60_000;

/** Longest ID in UTF-16 units. IDs become keys, URL paths and topic names. */
export const ID_LENGTH_MAX = 1024;

/** Rows, and keys alone, that are read in one go when many are: some half a millisecond of work. */
export const ROWS_AT_ONCE = 64;
export const KEYS_AT_ONCE = 1_000;

/**
 * Characters of scripts after which a slice of such rows ends: each client that reads a list slowly has one in memory. A script
 * may be 8 Mi characters long.
 */
export const SLICE_LENGTH_MAX = 256 * 1024;

/** A deletion is lasting after this time. Deployment tools delete a task and define it again. */
export const DELETION_WAIT_MS = 10 * 60_000;
/** After a start, members connect and tasks are loaded before an overdue deletion takes effect. */
export const DELETION_START_MS = 3_000;
/** Members resolve the alerts of one deleted task this far apart, so that only the first sends. */
export const DELETION_TURN_MS = 250;
/** A member remembers this long what it has resolved, for members that were down at the time. */
export const DELETION_KEPT_MS = 7 * 24 * 60 * 60_000;

/** Pause between looks at the alerts of deleted rules that are still open. */
export const GONE_LOOK_MS = 15_000;
/** Members that delete the same rule at one time end its alerts one after the other: the next one finds nothing to end. */
export const GONE_TURN_MS = 2_000;
/** The handlers of a deleted task retry its recoveries for this long. */
export const GONE_TELL_MAX_MS = 60 * 60_000;
/** Interval at which a deletion checks whether pending notifications were sent. */
export const GONE_POLL_MS = 50;
/** So many alerts are named in the log whose end was not accepted. */
export const GONE_NAMED_MAX = 20;
/** Members that open the handlers of a deleted task know of each other after this time. */
export const GONE_MEET_MS = 1_000;
/** After `DELETION_WAIT_MS`, an alert waits this long for a similar rule whose query still fails. */
export const GONE_WAIT_MAX_MS = 10 * 60_000;

/** A deleted handler stays for so long at most while it sends the ends of alerts that no task will end. */
export const FAREWELL_MAX_MS = 3_000;

/** Other members are asked again whether they have a task after this time, ms; answers are kept for so many tasks. */
export const STUCK_FRESH_MS = 30_000;
export const STUCK_TASKS_MAX = 10_000;

/** An alert that another program sends without its end lasts so long, as in Alertmanager. */
export const RECEIVED_LAST_MS = 5 * 60_000;
/** A sender has repeated all alerts that last after this time: Prometheus does so after one to two minutes. */
export const RECEIVED_AGAIN_MS = 150_000;
/** Messages of a sender that are closer can have waited together. */
export const RECEIVED_APART_MS = 10_000;
/** Posts of such alerts that wait, each with up to 16 MiB. A sender has one under way, so this is enough for many senders. */
export const RECEIVED_WAITING_MAX = 64;
/** States of such alerts that are asked for together. */
export const RECEIVED_AT_ONCE = 64;
