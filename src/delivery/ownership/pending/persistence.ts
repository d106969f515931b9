/**
 * Decides which events and completions go to disk; `journal.ts` writes their rows.
 *
 * An event is written when it has to wait: at once by the owner that is to send it and cannot begin, or when no other live owner
 * holds it; by every owner when it is not sent after a moment. So events that wait survive the end of all members together, and
 * events that are sent at once cost no disk. Completions are always written; those that other members know, too, once per beat.
 */

import { DISK_RETRY_MS } from "#alert/limits.ts";
import { SHARED_TICK_MS } from "#cluster/limits.ts";
import type { HeapTimer } from "#lib/timer-heap.ts";
import type { Host } from "../components.ts";
import { REMOVAL_WAIT_MS, SAFE_WAIT_MS, SHARED_ROWS_MAX, TOLD_WITHIN_MS } from "../limits.ts";
import type { CompletionEntry } from "../protocol/peer-messages.ts";
import type { WriteEnd } from "./journal.ts";
import type { Held, Work } from "./pending-event.ts";

type PersistenceHost = Host<"completions" | "dispatch" | "events" | "journal">;

export class Persistence {
  readonly #host: PersistenceHost;
  /** Events without a row, the oldest first; looked at by a timer. */
  #watched: Held[] = [];
  #timer: HeapTimer | undefined;
  /** Events that this member became an owner of and that `storeWaiting` has not seen. */
  #taken: Held[] = [];
  #removalTimer: HeapTimer | undefined;
  #releasing = false;
  #retrying = false;

  constructor(host: PersistenceHost) {
    this.#host = host;
  }

  /** Writes an event that no other owner will hold. */
  storeIfAlone(held: Held): void {
    if (held.settled || held.row !== "") return;
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(held.event.topic);
    if (!held.solo && acting.some((member) => member !== self)) return;
    this.#store(held);
  }

  /** This member owns an event from now on. */
  taken(held: Held): void {
    this.#taken.push(held);
  }

  /** To be called when all sends were handed to their handlers: what did not begin by then waits. */
  storeWaiting(): void {
    if (this.#taken.length === 0) return;
    const taken = this.#taken;
    this.#taken = [];
    for (const held of taken) {
      if (held.settled || held.row !== "") continue;
      if (this.#hasToWait(held)) this.#store(held);
      else this.watch(held);
    }
  }

  /** Writes an event if nobody acknowledges it, or if it is not sent, in time. */
  watch(held: Held): void {
    if (held.settled || held.row !== "") return;
    this.#watched.push(held);
    this.#arm(this.#dueAt(held));
  }

  /** A newer completion entered the table; `isShared`: other members know it, too. */
  learned(entry: CompletionEntry, isShared: boolean): void {
    const { completions, counts, journal } = this.#host;
    const row = completions.row(entry.topic, entry.id);
    if (row !== undefined) journal.putCompletions(row, isShared);
    this.#releaseInStep();
    const evicted = completions.evict();
    if (evicted === undefined) return;
    counts.add("completion_evicted");
    journal.removeCompletions(evicted.topic, evicted.id);
  }

  /**
   * Do the collected writes wait for more? Starts the timer of removals that do: a storm settles its events one by one, and many
   * removals cost little more than one.
   */
  collects(): boolean {
    const { journal, now, timers } = this.#host;
    if (journal.isCollecting) return true;
    if (!journal.holdsRemovals) return false;
    if (this.#removalTimer?.live !== true) {
      this.#removalTimer = timers.set(now() + REMOVAL_WAIT_MS, () => journal.releaseRemovals());
    }
    return true;
  }

  /** A commit ended; returns the first generation that it should have made safe and did not. */
  written(number: number, end: WriteEnd): number | undefined {
    const { counts, journal, now, timers } = this.#host;
    if (end !== "stored") counts.add("persist_failed");
    const events = end === "stored" ? journal.eventsOf(number) : [];
    const unsafe = journal.written(number, end);
    // The events are owed to their handlers: nothing is left to do with them here.
    for (const held of events) {
      const isDone = held.role === "owner" && held.works.length === 0 && !held.settled;
      if (isDone) this.#host.events.settle(held, undefined);
    }
    if (journal.hasRefused && !this.#retrying) {
      this.#retrying = true;
      timers.set(now() + DISK_RETRY_MS, () => {
        this.#retrying = false;
        journal.retry();
      });
    }
    return unsafe;
  }

  /** Many rows of one beat cost little more than one; a beat is when this member wakes up anyway. */
  #releaseInStep(): void {
    const { journal, now, timers } = this.#host;
    if (journal.shared >= SHARED_ROWS_MAX) journal.releaseShared();
    if (this.#releasing || journal.shared === 0) return;
    this.#releasing = true;
    timers.set(nextBeat(now()), () => {
      this.#releasing = false;
      journal.releaseShared();
    });
  }

  forgetTopic(topic: string): void {
    const { completions, journal } = this.#host;
    for (const id of completions.forget(topic)) journal.removeCompletions(topic, id);
    // A kill after the answer to the deletion must not bring the events back.
    journal.releaseRemovals();
  }

  #store(held: Held): void {
    this.#host.counts.add("pending_persisted");
    this.#host.journal.putPending(held);
  }

  /** Is it this member's turn to send the event for a handler, and has nothing gone to the receiver yet? */
  #hasToWait({ works }: Held): boolean {
    return works.some((work) => this.#isWaiting(work));
  }

  #isWaiting(work: Work): boolean {
    const { sends, turns } = this.#host.dispatch;
    return work.state === "sending" ? sends.isWaiting(work) : turns.rank(work) === 0;
  }

  /** Nearly all are sent by then: one look in step with the beats serves them, not a timer each. */
  #dueAt({ receivedAt, unsafe }: Held): number {
    return unsafe === 0 ? nextBeat(receivedAt + TOLD_WITHIN_MS) : receivedAt + SAFE_WAIT_MS;
  }

  #arm(at: number): void {
    if (this.#timer?.live === true) {
      if (this.#timer.at <= at) return;
      this.#timer.live = false;
    }
    this.#timer = this.#host.timers.set(at, () => this.#look());
  }

  #look(): void {
    const now = this.#host.now();
    let next = Number.POSITIVE_INFINITY;
    this.#watched = this.#watched.filter((held) => {
      if (held.settled || held.row !== "") return false;
      const due = this.#dueAt(held);
      if (due <= now) {
        // A member that only passed the event on has done so.
        if (held.unsafe !== 0 || held.role === "owner") this.#store(held);
        return false;
      }
      next = Math.min(next, due);
      return true;
    });
    if (this.#watched.length > 0) this.#arm(next);
  }
}

function nextBeat(at: number): number {
  return at - (at % SHARED_TICK_MS) + SHARED_TICK_MS;
}
