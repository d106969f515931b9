/**
 * Decides which events and completions are written to disk. `journal.ts` does the writing.
 *
 * An event is written immediately if the sending owner has to queue it, or if no other live owner
 * has it. Every owner writes it if it is still unsent after a second. Waiting events thus survive a
 * crash of all members, and promptly sent events cost no write. Completions are always written, and
 * replicated ones are batched per heartbeat.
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
  /** The events that have no row yet, oldest first. A timer checks them. */
  #watched: Held[] = [];
  #timer: HeapTimer | undefined;
  /** The newly accepted events that `storeWaiting` has not checked yet. */
  #taken: Held[] = [];
  #removalTimer: HeapTimer | undefined;
  #releasing = false;
  #retrying = false;

  constructor(host: PersistenceHost) {
    this.#host = host;
  }

  /** Writes an event if no other owner will have it. */
  storeIfAlone(held: Held): void {
    if (held.settled || held.row !== "") return;
    const { rankings, self } = this.#host;
    const { acting } = rankings.of(held.event.topic);
    if (!held.solo && acting.some((member) => member !== self)) return;
    this.#store(held);
  }

  /** Called when this member becomes an owner of the event. */
  taken(held: Held): void {
    this.#taken.push(held);
  }

  /**
   * Writes the new events whose request has not started. Call it after the sends were handed to
   * their handlers.
   */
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

  /** Writes the event later, unless it is acknowledged and sent in time. */
  watch(held: Held): void {
    if (held.settled || held.row !== "") return;
    this.#watched.push(held);
    this.#arm(this.#dueAt(held));
  }

  /** Stores a new completion. `isShared` means that other members have it too. */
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
   * True if the buffered writes should wait for more. Deletions are batched by a timer, because a
   * storm settles its events one by one.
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

  /**
   * Records the end of a commit. If it failed, returns the first generation that it left unsafe.
   */
  written(number: number, end: WriteEnd): number | undefined {
    const { counts, journal, now, timers } = this.#host;
    if (end !== "stored") counts.add("persist_failed");
    const events = end === "stored" ? journal.eventsOf(number) : [];
    const unsafe = journal.written(number, end);
    // These events are deferred and now on disk, so they can be settled.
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

  /** Writes the buffered completions on the next heartbeat, when the process wakes up anyway. */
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
    // Delete the rows now, so that a crash after the topic's deletion cannot restore its events.
    journal.releaseRemovals();
  }

  #store(held: Held): void {
    this.#host.counts.add("pending_persisted");
    this.#host.journal.putPending(held);
  }

  /**
   * True if it is this member's turn for one of the event's sends, but the request has not started.
   */
  #hasToWait({ event, works }: Held): boolean {
    // If all members die, the first one back must not skip a change of level that was waiting.
    const isBehind = works.some((work) => work.lane.works[0] !== work);
    if (isBehind && this.#host.ports.levelBefore(event) !== event.level) return true;
    return works.some((work) => this.#isWaiting(work));
  }

  #isWaiting(work: Work): boolean {
    const { sends, turns } = this.#host.dispatch;
    return work.state === "sending" ? sends.isWaiting(work) : turns.rank(work) === 0;
  }

  /** Aligns the check with the heartbeat, so that events do not need a timer each. */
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
        // A watcher needs no row once an owner has the event.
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
