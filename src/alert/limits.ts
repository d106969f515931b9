/**
 * Limits and timeouts for alerts and their delivery. Constants that end in `_MS` are milliseconds.
 */

import { DAY_MS, HOUR_MS } from "#lib/time-units.ts";

/** The limits of one handler's queue. */
export interface DeliveryLimits {
  /** Deferred notifications are released only while fewer than this many are queued. */
  readonly waitingMax: number;
  /** Maximum concurrent requests to one receiver. */
  readonly inFlightMax: number;
  /** Timeout for one attempt. It is shorter than the 60 s after which another owner takes over. */
  readonly attemptTimeoutMs: number;
  /** A receiver that has throttled every request for this long counts as failing. */
  readonly ageMaxMs: number;
  /** How long a replaced or removed handler may keep sending its queued events. */
  readonly drainMs: number;
}

export const DELIVERY_LIMITS: DeliveryLimits = {
  waitingMax: 5_000,
  inFlightMax: 64,
  attemptTimeoutMs: 30_000,
  ageMaxMs: HOUR_MS,
  drainMs: 10_000,
};

/** Tuning parameters of `delivery/queue/rate-limiter.ts`. */
export const RATE_LIMITS = {
  /**
   * The initial concurrency for a new receiver. A fast receiver reaches the maximum after four
   * round trips.
   */
  windowFirst: 6,
  /** The concurrency doubles if the receiver has not responded for this long. */
  widenMs: 250,
  /** The default pause if the receiver specifies none, and the maximum that it grows to. */
  pauseMs: 1_000,
  pauseMaxMs: 60_000,
  /** The longest `Retry-After` that is honored. */
  askedMaxMs: 300_000,
  /** Safety factor on the measured gap between requests, to allow for network jitter. */
  margin: 1.02,
  /** A gap above this multiple of the requested pause is trusted only with enough accepted requests. */
  plausibleGap: 1.25,
  samplesMin: 8,
  /**
   * After this many consecutive successes, a shorter gap is tried. The count grows while trials
   * fail.
   */
  patienceMin: 16,
  patienceMax: 256,
  /** A trial also starts after this long, if responses are rare. */
  patienceMs: 30_000,
  faster: 0.75,
  /** The smallest factor by which a trial shortens the gap, reached after successful trials. */
  fastest: 0.25,
  /** Shorter waits are treated as zero. */
  leastMs: 0.01,
  /** A shorter gap turns rate limiting off. */
  gapMinMs: 5,
  /** The maximum gap, so that throttling caused by other senders cannot stall the queue. */
  gapMaxMs: 5_000,
  /** The minimum gap if the receiver accepted nothing between two throttled requests. */
  gapAnewMs: 100,
  /** After this long without requests, the measurement of the rate starts again. */
  idleMs: 1_000,
  /** The learned rate is forgotten after this long without requests. */
  rememberedMs: 600_000,
};

/** One in this many requests goes to the oldest notification, regardless of its level. */
export const OLDEST_FIRST_EVERY = 4;

/** Idle receiver queues are removed each time the number of queues has grown by this much. */
export const QUEUES_SWEEP_AT = 256;

/**
 * A handler's first failure is logged immediately. Further failures are summarized at this
 * interval.
 */
export const FAILURES_LOG_MS = 60_000;

/**
 * How long a failure stays visible after another member has sent the event. A member that fails
 * every time thus stays unhealthy, while a single failure clears.
 */
export const OWN_FAILURE_MS = 120_000;

/** How often a closed inline topic is checked for unsent events. */
export const DRAIN_CHECK_MS = 100;

/**
 * After this many consecutive failures, a handler's queued notifications fail without an attempt.
 */
export const CONSECUTIVE_FAILURES = 10;

/** Maximum series of kind-specific counters. Further series are not counted. */
export const KIND_COUNTS_MAX = 1_000;

/** Maximum events in one grouped notification. */
export const GROUP_EVENTS_MAX = 1_000;

/** The maximum `wait` and `interval` of a group. */
export const GROUP_TIME_MAX_MS = HOUR_MS;

/** After a takeover, an overdue group waits this long to collect its events. */
export const GROUP_GATHER_MS = 100;

/**
 * Maximum deleted topics, and alerts per topic, that are remembered. Their alerts are sent again if
 * the task is redefined.
 */
export const DELETED_TASK_ALERTS_MAX = 1_000;

/** Maximum topic deletions remembered for discarding older events. The oldest is evicted first. */
export const DELETED_TOPICS_MAX = 10_000;

/** Maximum events buffered during startup. Beyond that, the oldest is dropped and counted. */
export const EARLY_EVENTS_MAX = 10_000;

/**
 * How long a resolved alert is kept after all members know of its recovery, followed by the
 * interval and batch size of the cleanup.
 */
export const RECOVERED_KEPT_MS = DAY_MS;
export const RECOVERED_SWEEP_MS = 60_000;
export const RECOVERED_AT_ONCE = 1_000;

/** This many of a topic's newest resolved alerts stay in memory. The others are only on disk. */
export const RECOVERED_IN_MEMORY = 1_000;

/** An alert that fires again this soon after its recovery continues the same incident. */
export const INCIDENT_RETURNS_MS = 5 * 60 * 1000;

/** Maximum characters in an acknowledgement's name or comment. */
export const ACK_TEXT_MAX = 1_000;

/** Maximum phone calls remembered per acknowledgement, to detect Twilio's repeated requests. */
export const ACK_CALLS_MAX = 20;

/** Maximum stored acknowledgements, at about 400 bytes each. Further ones are rejected. */
export const ACKS_MAX = 20_000;

/** How long an acknowledgement is kept after its alert is resolved, and the cleanup interval. */
export const ACK_KEPT_MS = DAY_MS;
export const ACKS_SWEEP_MS = HOUR_MS;

/** How long an acknowledgement lasts if the assignee made it during their time off. */
export const ACK_DURING_TIME_OFF_MS = HOUR_MS;

/** A contact method that has failed for this long is passed over. Shorter outages wake nobody. */
export const CONTACT_FAILING_MS = 10_000;

/** The shortest delay before a call or text message that was not delivered is sent again. */
export const UNDELIVERED_RETRY_MS = 5 * 60 * 1000;

/** The default `group` of calls and text messages to a person. */
export const PHONE_BUNDLE_WAIT_MS = 2_000;
export const PHONE_BUNDLE_INTERVAL_MS = 60_000;

/** How long a push message to a person waits for more alerts, and how many leave in that interval. */
export const PUSH_BUNDLE_WAIT_MS = 300;
export const PUSH_BURST = 5;

/** Maximum stored reports of undelivered calls and text messages. The oldest is evicted. */
export const DELIVERY_FAILURES_MAX = 1_000;

/** The longest time between the start of a notification and the timestamp in its failure report. */
export const DELIVERY_FAILURE_MATCH_MS = 10_000;

/** A backward step of the wall clock larger than this counts as a clock jump. */
export const CLOCK_JUMP_MS = 2_000;

/**
 * A gap between ticks longer than this counts as a process pause. The member then waits
 * `CATCH_UP_MS` to learn which alerts were resolved.
 */
export const PROCESS_PAUSE_MS = 3_000;
export const CATCH_UP_MS = 5_000;

/** The maximum `after` and `repeat`. */
export const ESCALATION_TIME_MAX_MS = 7 * DAY_MS;

/** The minimum `repeat`. */
export const REPEAT_MIN_MS = 10_000;

/** Maximum people, rotas and swaps. Further ones are rejected. */
export const PEOPLE_MAX = 5_000;
export const ROTAS_MAX = 1_000;
export const SWAPS_MAX = 20_000;

/** Maximum characters in a stored rota, including its earlier revisions. */
export const ROTA_LENGTH_MAX = 256 * 1024;

/** Maximum characters in a person's name. */
export const PERSON_NAME_MAX = 100;

/** The maximum `after` of a contact method. */
export const CONTACT_AFTER_MAX_MS = DAY_MS;

/** How long past shifts are kept for reports, and the maximum revisions per rota or person. */
export const ONCALL_PAST_KEPT_MS = 366 * DAY_MS;
export const ONCALL_VERSIONS_MAX = 100;

/** How far ahead shifts are computed, both for display and to find the next person on call. */
export const ONCALL_AHEAD_MAX_MS = 100 * DAY_MS;

/** A swap ends at most this far ahead, so that one can begin a full year ahead. */
export const SWAP_AHEAD_MAX_MS = 400 * DAY_MS;

/** People are told of an edit that moves one of their shifts within this time. */
export const MOVED_SHIFTS_MS = 28 * DAY_MS;

/** Coverage gaps and unreachable people are reported this long in advance. */
export const ONCALL_WARNED_MS = 7 * DAY_MS;

/** The number of rotas whose shifts are computed before yielding to the event loop. */
export const ROTAS_AT_ONCE = 4;

/**
 * How often due shift reminders are checked, and how often they are planned again without a change.
 */
export const SHIFT_REMINDERS_TICK_MS = 10_000;
export const SHIFT_REMINDERS_PLAN_MS = 10 * 60 * 1000;

/** A swap, an edit of a rota or a handoff is announced only within this time. */
export const SWAP_NOTIFICATION_MS = HOUR_MS;

/** How often on-call records older than `ONCALL_PAST_KEPT_MS` are deleted. */
export const ONCALL_SWEEP_MS = 6 * HOUR_MS;

/** Maximum alerts in the trace. The alert that was first seen longest ago is evicted. */
export const TRACED_IDS_MAX = 10_000;

/** Maximum evaluations traced per alert. */
export const TRACE_EVALUATIONS_MAX = 16;

/** Maximum steps traced per evaluation. Later steps are omitted. */
export const TRACE_STEPS_MAX = 64;

/** Maximum distinct step texts that are interned. */
export const TRACE_TEXTS_MAX = 4_096;

/**
 * Maximum steps in the whole trace, at about 20 bytes each. Beyond that, whole alerts are evicted.
 */
export const TRACE_ALL_STEPS_MAX = 500_000;

/** Maximum unexpired silences. Further ones are rejected. */
export const SILENCES_MAX = 10_000;

/** Maximum expired silences that are kept. Those with the earliest planned end are evicted. */
export const SILENCES_KEPT_MAX = 10_000;

/** How long a silence is kept after its planned end. It is longer than any plausible clock skew. */
export const SILENCE_KEPT_MS = 7 * DAY_MS;

/** How often silences check whether the clock was set back. */
export const SILENCES_CLOCK_MS = 1_000;

/** How often old silences are deleted. */
export const SILENCES_SWEEP_MS = 10 * 60 * 1000;

/** Maximum matchers per silence. */
export const SILENCE_MATCHERS_MAX = 64;

/** Maximum recurring silences. */
export const RECURRING_SILENCES_MAX = 500;

/** Maximum characters in the JSON of a recurring silence. */
export const RECURRING_SILENCE_LENGTH_MAX = 64 * 1024;

/**
 * Each occurrence of a recurring silence is created this long in advance, so that members of older
 * releases get it in time.
 */
export const RECURRING_SILENCES_AHEAD_MS = DAY_MS;

/** How often recurring silences create their next occurrences. */
export const RECURRING_SILENCES_TICK_MS = 10 * 60 * 1000;

/** Maximum characters in a silence's matchers, author and comment together. */
export const SILENCE_TEXT_MAX = 66_000;

/** Timeout for a test notification. */
export const HANDLER_TEST_MS = 10_000;

/**
 * Maximum events queued for all `keep: all` handlers, at about 2 KiB each. Beyond that, the oldest
 * is dropped.
 */
export const ORDERED_EVENTS_MAX = 50_000;

/**
 * How long a recovery, or any event of a `keep: all` handler, is retried. Time under a silence does
 * not count.
 */
export const DEFERRED_AGE_MAX_MS = 7 * DAY_MS;

/** How often the reconciler checks timers and retries. */
export const RECONCILE_TICK_MS = 500;

/** The backoff for an unreachable receiver doubles from this minimum to the maximum. */
export const BACKOFF_MIN_MS = 1_000;
export const BACKOFF_MAX_MS = 60_000;

/**
 * An event that fails this often while others succeed is a suspect. See
 * `delivery/retry/receiver-backoff.ts`.
 */
export const SUSPECT_TRIES = 3;

/** A deferred event whose outcome is still unknown after this long is sent again. */
export const IN_FLIGHT_MAX_MS = 2 * HOUR_MS;

/** How long a deleted handler's records are kept, in case it is defined again. */
export const DELETED_HANDLER_KEPT_MS = 10 * 60 * 1000;

/**
 * Maximum marks, including tombstones. The oldest are evicted, and a new mark that is older than
 * all others is rejected.
 */
export const MARKS_MAX = 10_000;

/** Maximum characters in a mark's text or author. */
export const MARK_TEXT_MAX = 1_000;

/** Messages and receiver errors are truncated to this many characters in the history. */
export const HISTORY_TEXT_MAX = 2_000;

/** An event's tags are omitted from the history if their JSON is longer than this. */
export const HISTORY_TAGS_MAX = 8_000;

/** An event's fields are omitted from the history if they are longer than this, in characters. */
export const HISTORY_FIELDS_MAX = 500;

/** Above this many resolved alerts, the recorder forgets those resolved more than an hour ago. */
export const HISTORY_RECOVERED_MAX = 10_000;

/** How long history entries are buffered, and therefore the most that a crash can lose. */
export const HISTORY_DELAY_MS = 1_000;

/** The number of history entries that are encoded before yielding to the event loop. */
export const HISTORY_STEP_ENTRIES = 1_000;

/** Maximum buffered history entries. Further entries are dropped and counted. */
export const HISTORY_WAITING_MAX = 200_000;

/** The size of a full history part, in characters. Months of history take a few thousand parts. */
export const HISTORY_PART_LENGTH = 64 * 1024;

/** The number of history parts that are read before yielding, which takes about 2 ms. */
export const HISTORY_STEP_PARTS = 4;

/** How often expired history parts are deleted. */
export const HISTORY_SWEEP_MS = 10 * 60 * 1000;

/** Maximum events in one page of the history. */
export const HISTORY_PAGE_MAX = 1_000;

/** The page size for internal reads of the whole history. A page takes less than 100 ms. */
export const HISTORY_READ_MAX = 10_000;

/** Maximum events that are loaded from the history into the trace at startup. */
export const HISTORY_RECALLED_MAX = HISTORY_READ_MAX;

/**
 * Maximum query filters for which non-matching parts are cached. The least recently used is
 * evicted.
 */
export const HISTORY_NAMES_MAX = 100;

/**
 * An alert that moves to another topic waits for its recovery in the old one. This is the polling
 * interval.
 */
export const MIGRATION_CHECK_MS = 20;
/** The maximum time that a moved alert waits for that recovery. */
export const MIGRATION_WAIT_MAX_MS = 2_000;

/** If a former receiver accepts no recovery for this long, the new receiver is notified anyway. */
export const FORMER_RECEIVER_WAIT_MS = 3_000;

/** Acknowledgements are collected for this long before their chat messages are edited. */
export const MESSAGE_GATHER_MS = 500;
/** How often chat messages are compared with their acknowledgements, which may have expired. */
export const MESSAGE_CHECK_MS = 5_000;
/** After a restart or failover, chat messages are edited again for changes up to this age. */
export const MESSAGE_UPDATE_KEPT_MS = 3_600_000;

/** Records that the reconciler or the sweep evaluates before it yields to the event loop. */
export const RECONCILE_SLICE = 1_000;
/** The time between two sweeps of the notification log, ms. */
export const SWEEP_INTERVAL_MS = 60_000;
/** Writes that the disk refused are retried after this time, ms. */
export const DISK_RETRY_MS = 1_000;
/** Tolerance for clock differences: a repeat that another owner considers due may be this early. */
export const TIMER_TOLERANCE_MS = 2_000;
/** Another member's timestamp of a notification is ignored if it is off by more than this. */
export const CLOCK_SKEW_MS = 60_000;
/** An event that has been queued for this long is checked for inhibition again, ms. */
export const INHIBIT_QUEUED_AFTER_MS = 15_000;
/** After two members' requests have crossed, each learns of the other within this time, in ms. */
export const CROSSED_REQUEST_WINDOW_MS = 2_000;
/** The shortest time between two refreshes of an alert, ms. */
export const REFRESH_MIN_MS = 1_000;
/**
 * With `persist-topics = false`, how long after startup timers wait for their alerts to fire again.
 */
export const STATELESS_RECORD_KEPT_MS = HOUR_MS;

/**
 * A receiver's queue yields to the event loop after starting group messages with this many alerts.
 * Building all messages of a storm at once takes seconds, and other owners would take over.
 */
export const GROUPED_ALERTS_PER_SLICE = 500;
/** The request of a smaller group costs about as much as this many alerts. */
export const GROUP_REQUEST_WEIGHT = 32;

/** The first cleanup after a start. With a whole interval, frequent restarts would prevent it. */
export const FIRST_CLEANUP_MS = 60_000;

/** How long self-monitoring reports that a handler has left an invalid part out of a notification. */
export const OMISSION_REPORTED_MS = 24 * 3_600_000;

/** With more rotas and contact methods that have sent nothing, the statistics leave them all out. */
export const IDLE_CONTACT_METRICS_MAX = 1_000;
