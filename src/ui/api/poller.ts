/**
 * Asks for the same thing again and again, without a browser: time, visibility and requests are given.
 *
 * Each request has a time limit, so a late answer delays the next one only a little. While a server is slow the limit grows, so
 * that an answer that takes long does come.
 */

/** A server that is busy is asked at most this share of the time … */
const SHARE_MAX = 0.25;
/** … but after this pause at the latest, ms. */
const PAUSE_MAX_MS = 10_000;
/** A server that is away is tried so often, ms: that costs it nothing. */
const AWAY_MS = 1_000;
/** The longest time that a request may take, ms. It doubles after each request that exceeds it. */
const LIMIT_MS = 8_000;
const LIMIT_MAX_MS = 60_000;
/** An answer may be so late before the page says how old the data is, ms. */
const GRACE_MS = 3_000;

export interface PollerParts<T> {
  readonly everyMs: number;
  /** Also asks while nobody looks. */
  readonly inBackground: boolean;
  /** When what is shown already was good; absent: nothing is. */
  readonly goodMs?: number | undefined;
  readonly load: (signal: AbortSignal) => Promise<T>;
  /** An answer, or why there is none, and when it came. */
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

  /** The age of the data if a new answer is overdue, ms; else 0. */
  get lateMs(): number {
    const ageMs = this.#parts.nowMs() - this.#goodMs;
    return ageMs > this.#parts.everyMs + GRACE_MS ? ageMs : 0;
  }

  /** Asks at once; only the newest question's answer counts. */
  ask(): void {
    if (this.#isOver) return;
    this.#cancelNext();
    this.#request?.abort();
    void this.#run();
  }

  /** The tab was hidden or is seen again. */
  looked(): void {
    if (!this.#parts.isHidden()) this.ask();
    else if (!this.#parts.inBackground) this.#cancelNext();
  }

  /** Other pollers have noticed that the server went or came back: this one should not be the last to know. */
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
