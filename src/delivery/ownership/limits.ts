/** Bounds and waits of alert ownership, with units and reasons. */

/**
 * Unsettled events kept per member (outbox and pending together); beyond it the oldest is dropped and counted. As many notices wait
 * for one peer; what it misses its next pull repairs.
 */
export const HELD_MAX = 200_000;
/** Keys of settled events remembered to recognise late copies; the oldest are forgotten. */
export const RECENT_KEYS_MAX = 65_536;
/** (topic, event ID) pairs whose last completions are kept; the longest untouched are forgotten. */
export const COMPLETION_IDS_MAX = 200_000;
/** Topics, or handlers of members, in tables that start anew beyond it and are learned again. */
export const CACHED_MAX = 20_000;

/** Events waiting for one peer, no more than half of them unsettled; beyond it those that are settled go and are counted. */
export const PEER_EVENTS_MAX = 2 * HELD_MAX;
/** So many sends are begun before messages go to other members. */
export const SENDS_AHEAD_MAX = 8;
/**
 * An event that the first owner is likely to raise as well waits so long for its word, before its other producers send it, ms.
 */
export const FIRST_WORD_WAIT_MS = 50;
/** So many events may wait for that, or because their producer goes its own way; further ones are taken at once. */
export const KEPT_BACK_MAX = 10_000;
/** After it missed one, the first owner is waited for once it has said so many of a topic's events in a row. */
export const WORDS_AFTER_MISS = 16;
/** Notices, completions or topics in one message, events, and a guess of bytes, well below the frame limit. */
export const PAGE_MAX = 2000;
export const BATCH_EVENTS_MAX = 500;
export const BATCH_BYTES_MAX = 4 * 1024 * 1024;
/** Batches on the wire to one peer before the first is acknowledged. */
export const BATCHES_IN_FLIGHT_MAX = 4;
/** … and when only notices are to be sent. */
export const NOTICE_BATCHES_IN_FLIGHT_MAX = 16;
/** Notices follow others after this, ms, unless events go: nobody waits for one that precisely. */
export const NOTICES_PAUSE_MS = 5;
/** Retry of a batch that failed: doubles between these, ms. The first one is within the grace of the next in rank. */
export const RESEND_MIN_MS = 30;
export const RESEND_MAX_MS = 2000;

/** Pages of a pull asked for in a row; the rest comes with the next sync. */
export const PULL_PAGES_MAX = 100;
/** A failed pull is tried again after this, while sends wait for it, ms. */
export const PULL_RETRY_MS = 100;
/**
 * Members learn of a change this far apart, ms. So long (never longer than `delay-per-member`) a pull holds sends back, each owner
 * leaves those before it to show that they act, and a closed topic of a task passes everything on.
 */
export const GRACE_MS = 1000;
/** … and so long at most they wait for each other after a start, or a change of the members; who joined, for its handlers. */
export const SETTLE_WAIT_MAX_MS = 5000;

/** HOLD extends others' waits up to this many times `delay-per-member`. */
export const HOLD_CAP_DELAYS = 6;
/** HOLD is repeated this many times per `delay-per-member`. */
export const HOLDS_PER_DELAY = 3;
/** … of so many works; of further ones that wait for their receivers at least once in `HOLD_TRUST_DELAYS`. */
export const HOLDS_AT_ONCE_MAX = 1000;
/** An owner whose queue for a handler moves is trusted for so many delays to work on all that it has for it. */
export const HOLD_TRUST_DELAYS = 3;

/** An event no other owner acknowledged within this is written to disk, so that `settled` does not hang, ms. */
export const SAFE_WAIT_MS = 250;
/** An event that is not sent by then is written to disk by every owner, ms: a receiver that is well has answered. */
export const TOLD_WITHIN_MS = 1000;
/** Rows that are collected while others are being written; a larger commit would hold up points. */
export const ROWS_COLLECTED_MAX = 256;
/** The time for which removals of settled events are collected, ms. A kill in this time lets their events be sent again. */
export const REMOVAL_WAIT_MS = 5;
/** Rows of completions that others know, too, kept back to be written together; at this number they are. */
export const SHARED_ROWS_MAX = 1000;
/** On leaving, sends in flight may end within this; then they are passed on, ms. */
export const LEAVE_MAX_MS = 10_000;

/** A member that handed over to be removed, and was not, takes part again after this, ms. */
export const REMOVAL_MAX_MS = 30_000;

/** Stall detection: how late a beat may be, ms. */
export const STALL_MIN_MS = 500;
/** Wait for the answer to a question or an announcement, ms. */
export const CALL_TIMEOUT_MS = 2000;

/**
 * Wait for the answer to a batch, ms: well below `delay-per-member`, so that a repeat still arrives before the next owner
 * acts.
 */
export function batchTimeoutMs(delayMs: number): number {
  return Math.min(5000, Math.max(500, delayMs / 2));
}

/**
 * Inline topics of one member that are shared with others, some 200 bytes each: ten times the tasks that a member is made
 * for. Further ones are sent by each member by itself.
 */
export const INLINE_TOPICS_MAX = 1_000_000;
/** Withdrawn topics remembered for members that missed it; beyond it they get the whole list. */
export const WITHDRAWN_KEPT_MAX = 1000;
/** An announcement that failed is repeated after this, ms. */
export const ANNOUNCE_RETRY_MS = 500;
/**
 * An inline topic that others run too sends nothing for this long after it was opened here, ms: meanwhile everybody
 * learns of it, and what they sent before that is known here.
 */
export const INLINE_QUIET_MS = 500;

/** Members that got a changed script have left its former handlers and know of each other after this time, ms. */
export const INLINE_MEET_MS = GRACE_MS + 2 * INLINE_QUIET_MS;
/** Pause between looks whether its sends have ended, ms; they get `LEAVE_MAX_MS`. */
export const INLINE_DRAIN_LOOK_MS = 200;

/**
 * Event IDs of which this member knows what it raised last, some 300 bytes each; beyond it the one raised longest ago is
 * forgotten, and a late point of that ID notifies nobody.
 */
export const RAISED_IDS_MAX = 50_000;
/** Events of an ID at one time, or late after each other, that are distinguished; beyond it a repeat may be sent again. */
export const RAISED_AT_ONCE_MAX = 1_000;

/**
 * So long after a start an event of an ID may be older than what the topic knows because a sender or broker gives points again, ms.
 */
export const DOUBTFUL_FOR_MS = 15_000;

/** An event that is not later than the one before it counts as so much later, ms: a notification that is sent late fits between. */
export const LATE_ROOM_MS = 1;
/** … where its time is so much earlier, ms, and its level another one: 500 repeated notifications fit between. */
export const CLOCK_BACK_MS = 1_000;
export const REPEATS_ROOM_MS = 100;

/** Event IDs whose producers are remembered; beyond it all are forgotten and learned anew. */
export const LEAD_IDS_MAX = 100_000;
/**
 * The part of `delay-per-member` for which an event is kept whose producer disagrees with others. The rest is left so that the
 * next owner learns of the event before it acts, also where a lost packet held the event up.
 */
export const KEPT_SHARE = 0.8;
/** A lead that repeats a level is waited for until its usual time between repeats has passed so many times. */
export const REPEAT_PATIENCE = 1.5;

/** Stamps this far ahead are reserved on disk; a start goes on after them, ms. */
export const HLC_RESERVE_MS = 5_000;
/** Stamps that are too far ahead are warned of at most this often, ms. */
export const HLC_WARN_EVERY_MS = 60_000;
/** Topics that a member with a wrong clock deleted; beyond it the oldest entry is forgotten. */
export const HLC_FLOORS_MAX = 10_000;
