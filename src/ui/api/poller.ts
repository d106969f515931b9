/**
 * Polls a resource. The clock, tab visibility and requests are injected, so it needs no browser.
 *
 * Each request has a timeout, so that a hanging request does not stop the polling. The timeout
 * grows while the server is slow, so that a response eventually arrives.
 */

/** On a slow server, wait long enough that requests take at most this fraction of the time. */
const SHARE_MAX = 0.25;
/** The upper bound for that wait. */
const PAUSE_MAX_MS = 10_000;
/** The retry interval while the server is unreachable. */
const AWAY_MS = 1_000;
/** The initial request timeout. It doubles after each request that times out. */
const LIMIT_MS = 8_000;
const LIMIT_MAX_MS = 60_000;
/** How long a refresh may be overdue before the page warns about stale data. */
const GRACE_MS = 3_000;

export interface PollerParts<T> {
  readonly everyMs: number;
  /** Keep polling while the tab is hidden. */
  readonly inBackground: boolean;
  /** When the cached data was received, if there is any. */
  readonly goodMs?: number | undefined;
  readonly load: (signal: AbortSignal) => Promise<T>;
  /** Called with each result and the time at which it arrived. */
  readonly answered: (
    answer: { readonly data: T } | { readonly error: unknown },
    atMs: number,
  ) => void;
  readonly nowMs: () => number;
  readonly after: (delayMs: number, run: () => void) => () => void;
  readonly isHidden: () => boolean;
  readonly isAway: () => boolean;
}

export class Poller<T> {
  readonly #parts: PollerParts<T>;
  #cancelNext = (): void => {};
  #request: AbortController | undefined;
  #limitMs = LIMIT_MS;
  #goodMs: number;
  #isOver = false;

  constructor(parts: PollerParts<T>) {
    this.#parts = parts;
    this.#goodMs = parts.goodMs ?? parts.nowMs();
  }

  /** The age of the data if a refresh is overdue, or else 0. */
  get lateMs(): number {
    const ageMs = this.#parts.nowMs() - this.#goodMs;
    return ageMs > this.#parts.everyMs + GRACE_MS ? ageMs : 0;
  }

  /** Polls immediately, and discards any request in flight. */
  ask(): void {
    if (this.#isOver) return;
    this.#cancelNext();
    this.#request?.abort();
    void this.#run();
  }

  /** Call when the tab is hidden or shown. */
  looked(): void {
    if (!this.#parts.isHidden()) this.ask();
    else if (!this.#parts.inBackground) this.#cancelNext();
  }

  /** Call when any request finds that the server went down or came back. */
  reached(isThere: boolean): void {
    if (this.#request !== undefined || (this.#parts.isHidden() && !this.#parts.inBackground))
      return;
    if (isThere) this.ask();
    else this.#next(AWAY_MS);
  }

  close(): void {
    this.#isOver = true;
    this.#cancelNext();
    this.#request?.abort();
  }

  async #run(): Promise<void> {
    const { load, answered, nowMs, after } = this.#parts;
    const request = new AbortController();
    this.#request = request;
    const startMs = nowMs();
    const { promise: late, resolve: giveUp } = Promise.withResolvers<"late">();
    const cancelLimit = after(this.#limitMs, () => giveUp("late"));
    const answer = await Promise.race([
      load(request.signal).then(
        (data) => ({ data }),
        (error: unknown) => ({ error }),
      ),
      late,
    ]);
    cancelLimit();
    if (this.#isOver || this.#request !== request) return;
    this.#request = undefined;
    if (answer === "late") {
      request.abort();
      this.#limitMs = Math.min(LIMIT_MAX_MS, 2 * this.#limitMs);
      this.#next(0);
      return;
    }
    if ("data" in answer) {
      this.#goodMs = startMs;
      this.#limitMs = LIMIT_MS;
    }
    answered(answer, nowMs());
    const { everyMs, isAway } = this.#parts;
    const share = Math.min(PAUSE_MAX_MS, (nowMs() - startMs) / SHARE_MAX);
    this.#next(isAway() ? AWAY_MS : Math.max(everyMs, share));
  }

  #next(delayMs: number): void {
    this.#cancelNext();
    const { after, isHidden, inBackground } = this.#parts;
    if (isHidden() && !inBackground) return;
    this.#cancelNext = after(delayMs, () => this.ask());
  }
}
