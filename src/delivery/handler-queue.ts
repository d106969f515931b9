/**
 * The notifications of one handler: each is tried once, when its turn before the receiver comes.
 *
 * Notifications of one ID go out one after another in the order given; different IDs go out side by side, as their turns come
 * in the line before the receiver (`delivery/queue/receiver-queue.ts`), which other handlers share. A receiver that only wants less has
 * not failed: the notification takes its place in the line again. A failed notification ends here: another owner tries it, or
 * it is owed and tried again from there. Where a receiver answers nothing at all, the notifications that wait for it fail with
 * the rest, without a try of their own.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { Handler } from "#alert/handler.ts";
import type { Level } from "#alert/level.ts";
import { type DeliveryLimits, TROUBLE_FAILURES } from "#alert/limits.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import { Attempt } from "./attempt.ts";
import { HandlerHealth } from "./handler-health.ts";
import type { EndReason, Notification } from "./notification.ts";
import type { QueueEntry } from "./queue/priority.ts";
import type { ReceiverQueue, ReceiverQueues } from "./queue/receiver-queue.ts";

/** A handler's work since it was attached. All but `waiting`, `inFlight` and `lastError` only grow. */
export interface DeliveryCounters {
  sent: number;
  /** The receiver refused them for good. */
  failed: number;
  /** They failed for now: another owner tries them, or they are owed. */
  retried: number;
  /** Attempts that the receiver put off because it wants less. */
  slowed: number;
  /** Left over when the handler was removed. */
  dropped: number;
  /** Now waiting for their turn. */
  waiting: number;
  /** Attempts under way now. */
  inFlight: number;
  /** The reason of the last attempt that failed, without secrets; empty when none did. */
  lastError: string;
}

export interface HandlerQueueDeps {
  readonly handler: Handler;
  readonly clock: Clock;
  readonly log: Log;
  readonly limits: DeliveryLimits;
  readonly lines: ReceiverQueues;
}

interface Job {
  readonly notification: Notification;
  readonly cameAt: number;
  /** The place of the first notification of its ID, until its turn comes. */
  place: { readonly line: ReceiverQueue; readonly turn: QueueEntry } | undefined;
  /** In flight. */
  attempt: Attempt | undefined;
  isCancelled: boolean;
}

const REMOVED: Outcome = { kind: "retry", error: "the handler was removed" };

export class HandlerQueue {
  readonly #deps: HandlerQueueDeps;
  readonly health: HandlerHealth;
  /** Where the receiver has no name. */
  #ownLine: ReceiverQueue | undefined;
  /** The first that came stands first. */
  readonly #jobs = new Map<Notification, Job>();
  /** By ID; the first of each is in flight or has a place in the line. */
  readonly #ids = new Map<string, Job[]>();
  /** Attempts of any ID that failed since the receiver last gave an answer to act on. */
  #failures = 0;
  #isClosing = false;
  #idle: (() => void) | undefined;
  readonly #counters: Omit<DeliveryCounters, "waiting" | "inFlight"> = {
    sent: 0,
    failed: 0,
    retried: 0,
    slowed: 0,
    dropped: 0,
    lastError: "",
  };

  constructor(parts: HandlerQueueDeps) {
    this.#deps = parts;
    this.health = new HandlerHealth(parts.clock, parts.log);
  }

  /** The age of the oldest notification that has not ended, ms; 0 when there is none. */
  get waitedMs(): number {
    const [oldest] = this.#jobs.values();
    return oldest === undefined ? 0 : this.#deps.clock.monoMs() - oldest.cameAt;
  }

  counters(): Readonly<DeliveryCounters> {
    let inFlight = 0;
    for (const job of this.#jobs.values()) if (job.attempt !== undefined) inFlight++;
    return { ...this.#counters, waiting: this.#jobs.size - inFlight, inFlight };
  }

  enqueue(notification: Notification): void {
    if (this.#isClosing) {
      this.#drop(notification);
      return;
    }
    const { id, level } = notification;
    const job: Job = {
      notification,
      cameAt: this.#deps.clock.monoMs(),
      place: undefined,
      attempt: undefined,
      isCancelled: false,
    };
    this.#jobs.set(notification, job);
    const jobs = this.#ids.get(id);
    if (jobs === undefined) this.#ids.set(id, [job]);
    else jobs.push(job);
    this.worsened(id, level);
  }

  /** Something newer of an ID has this level: what goes before it must not hold it up. */
  worsened(id: string, level: Level): void {
    const first = this.#ids.get(id)?.[0];
    if (first !== undefined && first.attempt === undefined) this.#enter(first, level);
  }

  /** Its receiver has not begun with it: what it put off, it has not taken. */
  isWaiting(notification: Notification): boolean {
    const job = this.#jobs.get(notification);
    return job !== undefined && job.attempt === undefined;
  }

  /** Notifications that the receiver has not begun with. */
  waiting(): readonly Job[] {
    return [...this.#jobs.values()].filter(({ attempt }) => attempt === undefined);
  }

  /** The line before the receiver as it is called now. */
  get line(): ReceiverQueue {
    const { handler, limits, lines } = this.#deps;
    const name = handler.receiver?.() ?? "";
    if (name !== "") return lines.of(name);
    this.#ownLine ??= lines.own(limits.inFlightMax);
    return this.#ownLine;
  }

  /** Takes it back; `ended` is not called for it. */
  cancel(notification: Notification): void {
    const job = this.#jobs.get(notification);
    if (job === undefined) return;
    job.isCancelled = true;
    this.#jobs.delete(notification);
    // The one in flight is taken out when its attempt ends.
    if (job.attempt !== undefined) job.attempt.stop("cancelled");
    else this.#leave(job);
  }

  /** Hands over what is not in flight, oldest first, to the handler that takes the place of this one. */
  release(): readonly Notification[] {
    const waiting = this.waiting();
    // The last first, so that none moves up to be sent.
    for (const { notification } of waiting.toReversed()) this.cancel(notification);
    return waiting.map(({ notification }) => notification);
  }

  /** Takes no more, lets what is held go on for the drain time, then gives it up and closes the handler. */
  async close(): Promise<void> {
    this.#isClosing = true;
    if (this.#jobs.size > 0) await this.#drained();
    const left = [...this.#jobs.keys()];
    for (const notification of left.toReversed()) this.cancel(notification);
    for (const notification of left) this.#drop(notification);
    this.health.close();
    await this.#deps.handler.close?.();
  }

  #drained(): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#deps.clock.after(this.#deps.limits.drainMs, resolve);
      this.#idle = () => {
        cancel();
        resolve();
      };
    });
  }

  #drop(notification: Notification): void {
    this.#counters.dropped++;
    notification.ended(REMOVED, "dropped");
  }

  /** Waits for its turn, which may come within this call. A notification that waits already only moves up, to a worse level. */
  #enter(job: Job, level: Level, number?: number): void {
    const { place } = job;
    if (place !== undefined && place.turn.level >= level) return;
    if (place !== undefined) place.turn.isOver = true;
    const { line } = this;
    job.place = { line, turn: line.enter(level, () => this.#start(job), number) };
    line.run();
  }

  /** Its turn has come. */
  #start(job: Job): void {
    const { notification, place } = job;
    job.place = undefined;
    const { line } = this;
    if (place?.line !== line) {
      // The configuration names another receiver by now.
      this.#enter(job, notification.level);
      return;
    }
    const delivery = notification.delivery();
    if (delivery === undefined) {
      this.#end(job, SENT, "left out");
      return;
    }
    const { clock, handler, limits } = this.#deps;
    notification.begun?.(delivery);
    const begunAt = line.begin();
    job.attempt = new Attempt(clock, limits.attemptTimeoutMs, (outcome) => {
      job.attempt = undefined;
      line.end(begunAt, outcome);
      if (job.isCancelled) this.#leave(job);
      else this.#answered(job, outcome, { ...place, event: delivery.event });
      line.run();
    });
    job.attempt.begin(handler, delivery);
  }

  #answered(
    job: Job,
    outcome: Outcome,
    { event, turn }: { readonly event: AlertEvent; readonly turn: QueueEntry },
  ): void {
    if (outcome.kind === "sent") {
      this.#failures = 0;
      this.#counters.sent++;
      this.health.worked();
      this.#end(job, outcome, "sent");
      return;
    }
    const { error, kind } = outcome;
    this.#counters.lastError = error;
    if (outcome.kind === "failed") {
      this.#failures = 0;
      this.#counters.failed++;
      this.health.failed(event, error, "will not retry");
      // Recorded as sent, so that neither a retry nor another owner repeats it.
      this.#end(job, { kind: "sent", note: error }, "failed");
      return;
    }
    if (this.#isPutOff(job, outcome)) {
      this.#counters.slowed++;
      if (kind === "slower") this.health.slowed(error, this.#jobs.size);
      else this.health.failed(event, error);
      this.#enter(job, turn.level, turn.number);
      return;
    }
    this.#failures = kind === "rejected" ? 0 : this.#failures + 1;
    this.#counters[kind === "rejected" ? "failed" : "retried"]++;
    this.health.failed(event, error);
    this.#end(job, outcome, "failed");
    if (this.#failures < TROUBLE_FAILURES) return;
    for (const waiting of this.waiting().toReversed()) this.#end(waiting, outcome, "failed");
  }

  /** Does the receiver say when it takes more? One that has taken nothing for long is not well. */
  #isPutOff({ cameAt }: Job, outcome: Exclude<Outcome, { kind: "sent" }>): boolean {
    if (outcome.kind === "rejected" || outcome.kind === "failed") return false;
    if (outcome.kind === "retry" && (outcome.afterMs ?? 0) <= 0) return false;
    const { clock, limits } = this.#deps;
    return Math.min(clock.monoMs() - cameAt, this.line.refusingMs()) < limits.ageMaxMs;
  }

  #end(job: Job, outcome: Outcome, why: EndReason): void {
    this.#jobs.delete(job.notification);
    // The next notification of the ID must see this outcome.
    job.notification.ended(outcome, why);
    this.#leave(job);
  }

  /** The next of its ID takes its place. */
  #leave(job: Job): void {
    if (job.place !== undefined) job.place.turn.isOver = true;
    job.place = undefined;
    const { id } = job.notification;
    const jobs = this.#ids.get(id) ?? [];
    const at = jobs.indexOf(job);
    if (at >= 0) jobs.splice(at, 1);
    const [next] = jobs;
    if (next === undefined) this.#ids.delete(id);
    else if (at === 0) this.#enter(next, next.notification.level);
    if (this.#jobs.size === 0) this.#idle?.();
  }
}
