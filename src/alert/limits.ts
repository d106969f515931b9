/**
 * Bounds of alert delivery. Every wait is finite and every queue has a size; what happens at the bound is said
 * here and counted where it happens.
 */

/** Sizes and times of one handler's queue. */
export interface DeliveryLimits {
  /** Events that a handler is owed go out as long as no more wait for it; the others follow. */
  readonly waitingMax: number;
  /** Requests to one receiver under way at the same time; of a handler without a named receiver, events of different IDs. */
  readonly inFlightMax: number;
  /** Time limit of one attempt, ms. Shorter than the wait after which another owner takes over (60 s). */
  readonly attemptTimeoutMs: number;
  /** A receiver that has put off everything for so long has failed, ms. */
  readonly ageMaxMs: number;
  /** The time that a replaced or removed handler has to send the events it holds, ms. */
  readonly drainMs: number;
}

export const DELIVERY_LIMITS: DeliveryLimits = {
  waitingMax: 5_000,
  inFlightMax: 64,
  attemptTimeoutMs: 30_000,
  ageMaxMs: 3_600_000,
  drainMs: 10_000,
};

/** The numbers by which `delivery/queue/rate-limiter.ts` finds the rate that a receiver accepts. */
export const PACE_LIMITS = {
  /**
   * Requests side by side to a receiver that nothing is known of. One that takes few refuses these of a burst and no more; one
   * that takes all has all places in use after four round trips.
   */
  windowFirst: 6,
  /** A receiver that has neither answered nor refused for so long is given twice as many, ms: longer than an answer takes. */
  widenMs: 250,
  /** A pause when the receiver names none, and the longest one it comes to when it takes nothing, ms. */
  pauseMs: 1_000,
  pauseMaxMs: 60_000,
  /** The longest pause a receiver may ask for, ms; then it is asked again. */
  askedMaxMs: 300_000,
  /** Requests begin this much further apart than measured: what is sent on time may arrive a little early. */
  margin: 1.02,
  /** After so many answers in a row a gap this much shorter is tried, ever more seldom while that is refused. */
  patienceMin: 16,
  patienceMax: 256,
  /** … or after the answers of so long, ms, whichever is fewer. */
  patienceMs: 30_000,
  faster: 0.75,
  /** … and this much after trials that went well. */
  fastest: 0.25,
  /** Nobody waits for less, ms. */
  leastMs: 0.01,
  /** A gap below this is none, ms. */
  gapMinMs: 5,
  /** The longest gap, ms: who takes less asks for pauses, and refusals that others cause must not slow down all. */
  gapMaxMs: 5_000,
  /** The least gap to a receiver that took nothing between two refusals, ms. */
  gapAnewMs: 100,
  /** After a second without requests a receiver that counts has forgotten some, ms. */
  idleMs: 1_000,
  /** Knowledge counts for so long after the last request, ms. */
  rememberedMs: 600_000,
};

/** One turn of so many is that of the event that has waited longest, whatever its level. */
export const TURNS_OLDEST = 4;

/** Lines that nobody uses any more are looked for whenever there are so many more. */
export const LINES_SWEEP_AT = 256;

/** The first failure of a handler is logged at once; further ones are counted and logged together this often, ms. */
export const FAILURES_LOG_MS = 60_000;

/**
 * An event that one member failed to send and another sent may be that one's trouble alone. The failure counts for so long, ms:
 * a member that fails with each event stays in trouble, one that failed once does not.
 */
export const OWN_FAILURE_MS = 120_000;

/** The time between two checks whether a closed inline topic still has events to send, ms. */
export const LEAVING_LOOK_MS = 100;

/** After so many attempts of a handler that failed in a row, of whatever IDs, what waits for its receiver fails with them. */
export const TROUBLE_FAILURES = 10;

/** Series of statistics that handler kinds count beside their queues; further ones are not counted. */
export const KIND_COUNTS_MAX = 1_000;

/** Events in one message of a group, at most: more than anybody reads, less than a service's largest body. */
export const GROUP_EVENTS_MAX = 1_000;

/** Tags that a group is put together by. */
export const GROUP_TAGS_MAX = 16;

/** The longest `wait` and `interval` of a group, ms: a message that may come later than that is a report. */
export const GROUP_TIME_MAX_MS = 60 * 60 * 1000;

/** A group that is late already, because another owner left it behind, waits this long for all of its events, ms. */
export const GROUP_GATHER_MS = 100;

/** Topics of deleted tasks whose alerts go on elsewhere, and alerts of each; handlers do not notify again of further ones. */
export const LEFT_ALERTS_MAX = 1_000;

/** Deleted topics whose older events are recognized by their stamps; beyond it the one deleted longest ago is forgotten. */
export const DELETED_TOPICS_MAX = 10_000;

/** Events kept until ownership is attached at start; beyond it the oldest is dropped and counted. */
export const EARLY_EVENTS_MAX = 10_000;

/**
 * A recovered event is forgotten this long after every member knows of it, ms. How often that is looked for, ms, and how many are
 * forgotten in one go: after a start that may be most of them.
 */
export const RECOVERED_KEPT_MS = 24 * 60 * 60 * 1000;
export const RECOVERED_LOOK_MS = 5 * 60 * 1000;
export const RECOVERED_AT_ONCE = 1_000;

/** An alert that comes back so soon after its recovery is the same incident, ms. */
export const INCIDENT_RETURNS_MS = 5 * 60 * 1000;

/** Characters of the name and of the comment of an acknowledgement; longer ones are refused. */
export const ACK_TEXT_MAX = 1_000;

/** Calls that an acknowledgement remembers, the last ones: Twilio repeats a request within a minute. */
export const ACK_CALLS_MAX = 20;

/** Acknowledgements that members keep, some 400 bytes each; further ones are refused. */
export const ACKS_MAX = 20_000;

/** An acknowledgement is forgotten this long after its alert was over, ms. How often that is looked for, ms. */
export const ACK_KEPT_MS = 24 * 60 * 60 * 1000;
export const ACKS_SWEEP_MS = 60 * 60 * 1000;

/** Data that is older on its arrival does not say when an incident began for those who are on call, ms. */
export const DATA_DELAY_MAX_MS = 10 * 60 * 1000;

/** A wall clock that is set back by more was wrong, ms. */
export const CLOCK_JUMP_MS = 2_000;

/** After a longer time between two checks the process did not run, ms; and the time in which it hears then what is over. */
export const PROCESS_PAUSE_MS = 3_000;
export const CATCH_UP_MS = 5_000;

/** The longest `after` and `repeat`, ms: longer than anybody waits. */
export const ESCALATION_TIME_MAX_MS = 7 * 24 * 60 * 60 * 1000;

/** The shortest `repeat`, ms. */
export const REPEAT_MIN_MS = 10_000;

/** People that members know, rotas, and turns that somebody took over; further ones are refused. A company of some thousands. */
export const PEOPLE_MAX = 5_000;
export const ROTAS_MAX = 1_000;
export const SWAPS_MAX = 20_000;

/** Characters of a rota as members keep it: a hundred people, and what held of it before. */
export const ROTA_LENGTH_MAX = 256 * 1024;

/** People of one rota, ways of a person, and absences of one; more are refused. */
export const ROTA_PEOPLE_MAX = 100;
export const WAYS_MAX = 20;
export const AWAY_MAX = 100;

/** Characters of a person's name. */
export const PERSON_NAME_MAX = 100;

/** The longest `after` of a way, ms: nobody waits longer for a colleague. */
export const WAY_AFTER_MAX_MS = 24 * 60 * 60 * 1000;

/**
 * Past turns are known for so long, ms: a year, as reports go back. A rota or person that is edited all the time is known for
 * so many edits.
 */
export const ONCALL_PAST_KEPT_MS = 366 * 24 * 60 * 60 * 1000;
export const ONCALL_VERSIONS_MAX = 100;

/** The longest time for which turns are planned and shown at once, ms; who is next is looked for as far ahead. */
export const ONCALL_AHEAD_MAX_MS = 100 * 24 * 60 * 60 * 1000;

/** Gaps, absences and people who cannot be notified are named so long before, ms: time to ask a colleague. */
export const ONCALL_WARNED_MS = 7 * 24 * 60 * 60 * 1000;

/** Rotas whose turns are counted without letting others work: some milliseconds. */
export const ROTAS_AT_ONCE = 4;

/** The time between two checks for due notices of turns and swaps, ms; and between two plans of them when nothing changes. */
export const NOTICES_LOOK_MS = 10_000;
export const NOTICES_PLAN_MS = 10 * 60 * 1000;

/** People are notified of a swap that was changed so long ago at most, ms: members may have been away. */
export const SWAP_NOTICE_MS = 60 * 60 * 1000;

/** The time between two removals of on-call records older than `ONCALL_PAST_KEPT_MS`, ms. */
export const ONCALL_SWEEP_MS = 6 * 60 * 60 * 1000;

/** Event IDs whose evaluations are remembered for "why was I not paged"; the one first seen longest ago goes first. */
export const TRACED_IDS_MAX = 10_000;

/** Evaluations remembered per event ID. */
export const TRACE_EVALUATIONS_MAX = 16;

/** Steps remembered per evaluation; later ones are left out. */
export const TRACE_STEPS_MAX = 64;

/** Different things that steps say, which are kept once; beyond it they are kept anew. */
export const TRACE_TEXTS_MAX = 4_096;

/** Steps remembered in all, about 20 bytes each; beyond it whole IDs are forgotten, as above. */
export const TRACE_ALL_STEPS_MAX = 500_000;

/** Silences that are not expired; making more is refused. */
export const SILENCES_MAX = 10_000;

/** Expired silences still remembered; beyond it those that were to end first are forgotten. */
export const SILENCES_KEPT_MAX = 10_000;

/** A silence is forgotten this long after its planned end, ms: longer than clocks of members differ. */
export const SILENCE_KEPT_MS = 7 * 24 * 60 * 60 * 1000;

/** The time between two checks whether the clock was set back, which would move the end of silences, ms. */
export const SILENCES_CLOCK_MS = 1_000;

/** The time between two removals of silences that are to be forgotten, ms. */
export const SILENCES_SWEEP_MS = 10 * 60 * 1000;

/** Matchers of one silence; more are refused. */
export const SILENCE_MATCHERS_MAX = 64;

/** Plans that repeat silences; each is looked at every ten minutes. */
export const SILENCE_PLANS_MAX = 500;

/** Characters of a plan as JSON: some hundred hosts by name. */
export const SILENCE_PLAN_LENGTH_MAX = 64 * 1024;

/** So long before it begins is a plan's silence made, ms: members that do not know plans have it in time. */
export const SILENCE_PLANS_AHEAD_MS = 24 * 60 * 60 * 1000;

/** The time between two checks whether plans must make their next silences, ms. */
export const SILENCE_PLANS_LOOK_MS = 10 * 60 * 1000;

/** Characters of a matcher, of an author and of a comment; longer ones are refused. */
export const SILENCE_TEXT_MAX = 1_000;

/** A test message that takes longer is reported as not accepted, ms. */
export const HANDLER_TEST_MS = 10_000;

/**
 * Events that handlers are owed, the newest of an ID or all; beyond it the one that is owed longest is given up. About 2 KiB
 * each: all series of a large installation may be silenced at once.
 */
export const ORDERED_EVENTS_MAX = 50_000;

/**
 * The end of an alert is owed for so long, ms, as is each event to a handler that wants all: nobody mends a receiver for a week and
 * waits for the news of its first day. The time of silences does not count.
 */
export const DEFERRED_AGE_MAX_MS = 7 * 24 * 60 * 60 * 1000;

/** The time between two checks whether owed events can be sent, ms. */
export const RECONCILE_TICK_MS = 500;

/** A receiver that could not be reached is tried with one owed event after this pause, which doubles up to the longest, ms. */
export const BACKOFF_MIN_MS = 1_000;
export const BACKOFF_MAX_MS = 60_000;

/** An event that failed so often while others were accepted is a suspect (`delivery/retry/receiver-backoff.ts`). */
export const SUSPECT_TRIES = 3;

/** An owed event whose outcome is not known after so long is sent again, ms: twice as long as anybody goes on trying. */
export const IN_FLIGHT_MAX_MS = 2 * 60 * 60 * 1000;

/** A deleted handler may be defined again within this time, ms: alerts that wait for it are kept. */
export const DELETED_HANDLER_KEPT_MS = 10 * 60 * 1000;

/**
 * Marks in the history, removed ones among them; beyond it the earliest are forgotten, and one that is earlier than all is
 * refused. Where every deployment is marked, they last for months.
 */
export const MARKS_MAX = 10_000;

/** Characters of a mark's text and of its maker's name; longer ones are refused. */
export const MARK_TEXT_MAX = 1_000;

/** Characters of a message or of a receiver's words in the history; what is longer is cut there. */
export const HISTORY_TEXT_MAX = 2_000;

/** Characters of an event's tags as JSON in the history; larger ones are left out there. */
export const HISTORY_TAGS_MAX = 8_000;

/** Characters of an event's fields in the history; where they are more, none is kept there. */
export const HISTORY_FIELDS_MAX = 500;

/**
 * Event IDs that recovered and that the recorder remembers; beyond it those that recovered more than an hour ago are forgotten.
 */
export const HISTORY_RECOVERED_MAX = 10_000;

/** The history is written so long after something came, ms: a kill loses no more of it. */
export const HISTORY_DELAY_MS = 1_000;

/** Entries written in one go; the others follow at once, so that nothing else waits for more than some milliseconds. */
export const HISTORY_STEP_ENTRIES = 1_000;

/** Entries that wait to be written; beyond it further ones are lost and counted. A storm of a whole installation. */
export const HISTORY_WAITING_MAX = 200_000;

/**
 * Characters of a part of the history, which is written anew with each of its entries: small enough for that, and large enough
 * for months to be a few thousand.
 */
export const HISTORY_PART_LENGTH = 64 * 1024;

/** Parts read without letting others work: about two milliseconds. */
export const HISTORY_STEP_PARTS = 4;

/** The time between two removals of parts that are too old, ms. */
export const HISTORY_SWEEP_MS = 10 * 60 * 1000;

/** Events in one page of the history; more are refused. */
export const HISTORY_PAGE_MAX = 1_000;

/** Events that are read at once where all are needed: some megabytes, and less than 100 ms of work. */
export const HISTORY_READ_MAX = 10_000;

/** Events that a start takes from the history into the trace, in the background: the alerts of a large installation's bad day. */
export const HISTORY_RECALLED_MAX = HISTORY_READ_MAX;

/** Names for which it is remembered which parts of the history lack them; beyond it those asked for longest ago are forgotten. */
export const HISTORY_NAMES_MAX = 100;

/**
 * An alert that goes on in another topic is raised there when its end has been sent in the old one: so often that is checked, …
 */
export const MOVED_LOOK_MS = 20;
/** … and after this time it is raised in any case, ms. */
export const MOVED_WAIT_MAX_MS = 2_000;

/** A receiver that is left may accept no end of its alerts for so long, ms: then the new receiver is notified of them … */
export const FORMER_RECEIVER_WAIT_MS = 3_000;
/** … with such a pause before an end that failed is sent again, ms. */
export const FORMER_RECEIVER_RETRY_MS = 500;
/** Ends that are begun in one turn of the event loop. */
export const FORMER_RECEIVER_BATCH = 20;

/** Records that the reconciler or the sweep evaluates before it yields to the event loop. */
export const RECONCILE_SLICE = 1_000;
/** The time between two sweeps of the notification log, ms. */
export const SWEEP_INTERVAL_MS = 60_000;
/** Outcomes are collected for this long before they are written, ms. A kill may repeat them. */
export const LOG_WRITE_DELAY_MS = 5;
/** Writes that the disk refused are retried after this time, ms. */
export const DISK_RETRY_MS = 1_000;
/** A repeat that another owner finds due may be this early, ms. */
export const TIMER_TOLERANCE_MS = 2_000;
/** Beyond this difference, another member's time of a notification is not believed, ms. */
export const CLOCK_SKEW_MS = 60_000;
/** An event that has been queued for this long is checked for inhibition again, ms. */
export const INHIBIT_QUEUED_AFTER_MS = 15_000;
/** A shorter request cannot be overtaken by another member's next one, ms. */
export const OVERLAP_MIN_MS = 1_000;
/** After overlapping requests of two members, the other's outcome is known within this time, ms. */
export const OVERLAP_CHECK_MS = 2_000;
/** The shortest time between two refreshes of an alert, ms. */
export const REFRESH_MIN_MS = 1_000;
/** With `persist-topics = false`, timers wait this long after a start for their alerts, ms. */
export const STATELESS_RECORD_KEPT_MS = 60 * 60 * 1000;
