/**
 * Every bound of the engine, with unit and reason, and what happens when it is reached.
 */

/** Longest the engine works before it returns to the event loop, so that gossip, RPC and the API stay prompt. */
export const SLICE_MS = 5;

/** Slices that one body takes in a row while others wait: a larger one must not hold up their alerts. */
export const JOB_TURNS_MAX = 10;

/** Pieces of work in one slice, for clocks that stand still while the engine works (tests, `kapacitor test`). */
export const SLICE_STEPS_MAX = 100_000;

/** Lines read between two looks at the clock inside a slice. */
export const SLICE_CHECK_LINES = 256;

/** Points of a batch pushed between two looks at the clock inside a slice. */
export const SLICE_CHECK_POINTS = 64;

/**
 * Points pushed into the tasks together, between two looks at the clock. Long runs keep the processor's caches
 * warm, short ones keep to the slice: a task's visit to a point takes 0.02 to 1 µs.
 */
export const RUN_POINTS_MIN = 16;
export const RUN_POINTS_MAX = 256;
/** The time that such a run should take, ms; see batch-size.ts. */
export const RUN_MS = 2;

/** Bytes of bodies accepted and not yet answered. Beyond, `write` answers `overloaded` and takes nothing. */
export const BACKLOG_BYTES_MAX = 256 * 1024 * 1024;

/** Writes accepted and not yet answered. Beyond, `write` answers `overloaded` and takes nothing. */
export const BACKLOG_WRITES_MAX = 65_536;

/**
 * Characters of lines remembered of writes whose alerts are not safe yet (a full disk). Beyond, the oldest are forgotten: when they
 * are written again, their points count again.
 */
export const UNSAFE_LINES_LENGTH_MAX = 64 * 1024 * 1024;

/** One in about this many points entering the engine is timed for `avg_exec_time_ns`. */
export const TIMED_MESSAGE_EVERY = 256;
/** Under load a point is timed at most this often, ms: it goes through all tasks alone, at the cost of a whole run. */
export const TIMED_MESSAGE_GAP_MS = 20;

/** Error lines one node may log within `ERROR_LINES_WINDOW_MS`; the rest is counted and named in the next line. */
export const ERROR_LINES_MAX = 100;
export const ERROR_LINES_WINDOW_MS = 1_000;

/** Series whose task route the fork keeps; beyond, the table of shared routes starts anew. */
export const ROUTES_MAX = 65_536;

/** Values of one sort (measurements, databases, ways to group, forms of pipelines) that tasks share; see `SharedValues`. */
export const SHARED_VALUES_MAX = 4_096;

/** Derived tag sets one node remembers per input series; beyond, they are built anew. */
export const DERIVED_SERIES_MAX = 1_024;

/** Points and batches a node may hold back for one group (join, union, combine, flatten, groupBy on batches). */
export const HELD_MESSAGES_MAX = 10_000_000;

/** Points waiting to go round through `kapacitorLoopback`. Beyond, the node drops the point and counts an error. */
export const LOOPBACK_POINTS_MAX = 1_000_000;

/** Rounds of `kapacitorLoopback` that a write's answer waits for; later rounds still run, unawaited. */
export const LOOPBACK_ROUNDS_AWAITED = 64;

/** The longest time that a stopping task may drain (posts under way), ms; its nodes drop and count the messages left after it. */
export const DRAIN_MS_MAX = 10_000;

/** Longest wait of a schedule before it looks at the wall clock again, ms, since that clock may be set. */
export const SCHEDULE_WAIT_MS_MAX = 60_000;

/** Posts of one httpPost node under way at once; of one group there is one. */
export const POSTS_UNDER_WAY_MAX = 16;

/** Messages one httpPost node holds until their post was answered. Beyond, a message is dropped and counted. */
export const POSTS_WAITING_MAX = 10_000;

/** Points one httpPost node holds in waiting batches. Beyond, a batch is dropped and counted. */
export const POST_POINTS_WAITING_MAX = 1_000_000;

/** Parsed templates kept for tasks that have the same; beyond, the table starts anew. */
export const ALERT_TEMPLATES_MAX = 1_024;

/** Groups looked at for expiry before the event loop has its turn. */
export const EXPIRY_SLICE_GROUPS = 10_000;

/** The interval at which all tasks are searched for silent groups, ms. */
export const LOOK_MS = 60_000;

/**
 * Looks of silence after which a group is over, beside any time that the script names: so many times its own longest gap,
 * at least so many, and so many where it came once and nobody knows its gap. A host that starts anew takes some minutes.
 */
export const SILENT_GAPS = 10;
export const SILENT_LOOKS_MIN = 10;
export const SILENT_LOOKS_UNKNOWN = 15 * 24 * 60;

/**
 * Silent groups of all tasks that may still come back, 0.5 to 3 KB each. Beyond, the longest silent are forgotten, if they were for
 * `SILENT_LOOKS_SOON` of their gaps.
 */
export const SILENT_GROUPS_MAX = 100_000;
export const SILENT_LOOKS_SOON = 3;

/** The health alert about evictions under memory pressure fires this long after the last, ms. */
export const EVICTION_REPORTED_MS = 15 * 60_000;

/** The table of series starts anew when it has this many more than twice of those that live: they come in so many looks. */
export const SERIES_SPARE = 20_000;
export const SERIES_LOOKS = 5;

/** Groups of one task in a snapshot. A task with more is not saved, which is logged once: writing it would take too long. */
export const SNAPSHOT_GROUPS_MAX = 100_000;

/** Points that a task may hold to be saved; with more it is not saved. */
export const SNAPSHOT_POINTS_MAX = 1_000_000;

/** Snapshots of a task that took this share of the time since the last one are taken less often. */
export const SNAPSHOT_TIME_SHARE = 0.01;

/** Idle groups that must have expired before the table of series may start anew for them. */
export const EXPIRED_SERIES_MIN = 10_000;

/** Names of fields that a task is known to look at; with more it gets all, since leaving some out costs more than it saves. */
export const FIELDS_NEEDED_MAX = 1_000;

/** The time for which an autoscale node relies on the number of copies that it has read, ms: others may change it. */
export const SCALE_KNOWN_MS = 30_000;
/** After a failure an autoscale node asks nobody about that resource for so long, ms; doubled up to the second. */
export const SCALE_RETRY_FIRST_MS = 1_000;
export const SCALE_RETRY_MAX_MS = 30_000;

/**
 * The least stretch of the past that a member reads again from a divided source, ms: nearly every series has a point in it, which
 * gives each group its level and its last value.
 */
export const TASK_MEMORY_MIN_MS = 60_000;

/** Rounds in which the texts of a series are rendered again, since the answer to a query in them may lead to another query. */
export const TEXT_QUERY_ROUNDS_MAX = 10;

/** A query that a database did not answer is asked again after this, ms, until the next one is due; doubled up to the second. */
export const QUERY_AGAIN_FIRST_MS = 1_000;
export const QUERY_AGAIN_MAX_MS = 60_000;

/** Past moments that a database in PromQL is asked about at once (Prometheus gives up to 11,000), and samples of them that are held. */
export const PAST_MOMENTS_MAX = 1_000;
export const PAST_SAMPLES_MAX = 50_000;
