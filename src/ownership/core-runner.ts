/**
 * Runs the state machine (`core.ts`) on the clock.
 *
 * Inputs are applied immediately, and outputs are performed together at the end of the tick. A
 * thousand events published at once thus need only a few batches and one commit. Process stalls are
 * measured here and subtracted from the active time.
 */

import { SHARED_TICK_MS } from "#cluster/limits.ts";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { CoreComponents } from "./components.ts";
import type { OwnershipCore } from "./core.ts";
import { STALL_MIN_MS } from "./limits.ts";
import type { Output } from "./outputs.ts";

interface CoreRunnerDeps {
  readonly clock: Clock;
  readonly log: Log;
  perform(output: Output): void;
  /** Called after the outputs of a tick were performed. */
  flushed(): void;
}

export class CoreRunner {
  readonly #core: OwnershipCore;
  readonly #deps: CoreRunnerDeps;
  /** Inputs that arrived while the core was running. */
  readonly #later: ((parts: CoreComponents) => void)[] = [];
  #running = false;
  #flushSet = false;
  #tickAt: number;
  #stalledMs = 0;
  /** When the last stall was detected, in monotonic ms. */
  #resumedAt = Number.NEGATIVE_INFINITY;
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer: Cancel = () => {};
  #cancelTick: Cancel = () => {};
  #closed = false;

  constructor(core: OwnershipCore, deps: CoreRunnerDeps) {
    this.#core = core;
    this.#deps = deps;
    this.#tickAt = deps.clock.monoMs();
  }

  /** For reading. Changes go through `input`. */
  get parts(): CoreComponents {
    return this.#core.parts;
  }

  get hasQueuedInputs(): boolean {
    return this.#later.length > 0;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  get stalledMs(): number {
    return this.#stalledMs;
  }

  /** Starts the heartbeat that detects stalls. */
  open(): void {
    this.#tickAt = this.#deps.clock.monoMs();
    this.#cancelTick = everyAligned(this.#deps.clock, SHARED_TICK_MS, () => this.#tick());
  }

  /** Performs the last outputs, and ignores all further inputs. */
  close(): void {
    this.#core.closing();
    this.#flush();
    this.#closed = true;
    this.#cancelTick();
    this.#cancelTimer();
  }

  /**
   * Applies an input, or queues it if the core is running. Accepting an event can publish another
   * one.
   */
  input(run: (parts: CoreComponents) => void): void {
    if (this.#closed) return;
    this.#later.push(run);
    if (this.#running) return;
    this.#running = true;
    try {
      this.#checkStall();
      for (let next = this.#later.shift(); next !== undefined; next = this.#later.shift()) {
        next(this.#core.at(this.now()));
      }
    } finally {
      this.#running = false;
    }
    if (this.#flushSet) return;
    this.#flushSet = true;
    queueMicrotask(() => {
      this.#flushSet = false;
      if (!this.#closed) this.#flush();
    });
  }

  /**
   * Applies an input and returns its result, even during shutdown. It is never called from within
   * the core.
   */
  respond<T>(run: (parts: CoreComponents) => T): T {
    const answers: T[] = [];
    this.input((parts) => answers.push(run(parts)));
    const [answer = run(this.#core.at(this.now()))] = answers;
    return answer;
  }

  hasStalledSince(monoMs: number): boolean {
    // The heartbeat may not have run yet since the process resumed.
    return this.#resumedAt >= monoMs || this.#lateMs() > STALL_MIN_MS;
  }

  /** Returns the active time: monotonic ms, excluding process stalls. */
  now(): number {
    return this.#deps.clock.monoMs() - this.#stalledMs;
  }

  #tick(): void {
    this.#checkStall();
    this.#tickAt = this.#deps.clock.monoMs();
  }

  /** Returns how far the heartbeat is overdue. */
  #lateMs(): number {
    return this.#deps.clock.monoMs() - this.#tickAt - SHARED_TICK_MS;
  }

  /** Detects a stall from a late heartbeat, and reports it to the core before any other input. */
  #checkStall(): void {
    const late = this.#lateMs();
    if (late <= STALL_MIN_MS) return;
    this.#tickAt = this.#deps.clock.monoMs();
    this.#resumedAt = this.#tickAt;
    this.#stalledMs += late;
    this.#deps.log.warn("the process did not run for a while", { duration_ms: Math.round(late) });
    this.#core.at(this.now()).dispatch.wokeUp(late);
  }

  #flush(): void {
    const { flushed, perform } = this.#deps;
    this.#core.at(this.now());
    for (const output of this.#core.flush()) perform(output);
    for (const output of this.#core.flushWaiting()) perform(output);
    flushed();
    this.#armTimer();
  }

  #armTimer(): void {
    const at = this.#core.parts.timers.nextAt() ?? Number.POSITIVE_INFINITY;
    if (at === this.#timerAt) return;
    // Reset the timer even for a later time, because that is much cheaper than a needless wake-up.
    this.#cancelTimer();
    this.#timerAt = at;
    if (at === Number.POSITIVE_INFINITY) return;
    this.#cancelTimer = this.#deps.clock.after(Math.max(0, at - this.now()), () => {
      this.#timerAt = Number.POSITIVE_INFINITY;
      // Stall arithmetic can round down, so never tick before the requested time.
      this.input(({ timers }) => {
        const now = this.now();
        const due = now < at && at - now < 1 ? at : now;
        this.#core.at(due);
        timers.runDue(due);
      });
    });
  }
}
