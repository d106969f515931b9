/**
 * Limits the concurrent requests of handlers, in total and per receiver.
 *
 * The runtime runs at most 256 requests per process and queues the rest. Without this limit, hung
 * receivers would eventually block all other handlers and InfluxDB writes. The fewer slots are free,
 * the fewer each receiver may have, and the last third is kept for receivers that have none. Requests
 * to a receiver wait in FIFO order until a slot is free or their attempt times out.
 */

import { RECEIVER_REQUESTS_MAX, RECEIVER_REQUESTS_SHARE, REQUESTS_MAX } from "../limits.ts";

interface Receiver {
  active: number;
  /** The receiver's own limit. */
  max: number;
  readonly waiting: Set<() => void>;
}

export class RequestGate {
  readonly #receivers = new Map<string, Receiver>();
  /** Receivers with waiting requests, in round-robin order. */
  readonly #waitingReceivers = new Set<Receiver>();
  readonly #max: number;
  readonly #receiverMax: number;
  readonly #receiverShare: number;
  #active = 0;

  /**
   * The limit per receiver is `receiverMax`, and drops to `receiverShare` once half of all slots are in
   * use.
   */
  constructor(
    max = REQUESTS_MAX,
    receiverMax = RECEIVER_REQUESTS_MAX,
    receiverShare = Math.min(receiverMax, RECEIVER_REQUESTS_SHARE),
  ) {
    this.#max = max;
    this.#receiverMax = receiverMax;
    this.#receiverShare = receiverShare;
  }

  /**
   * Takes a slot, immediately (`undefined`) or when the promise resolves. Call `release`
   * afterwards. If the signal aborts, this throws or rejects without taking a slot. `max` is the
   * receiver's own limit, which holds until the receiver is idle.
   */
  acquire(name: string, signal: AbortSignal, max = this.#receiverMax): Promise<void> | undefined {
    signal.throwIfAborted();
    const receiver = this.#receiver(name);
    receiver.max = Math.min(receiver.max, max);
    if (receiver.waiting.size > 0 || !this.#mayStart(receiver))
      return this.#wait(name, receiver, signal);
    this.#start(receiver);
    return undefined;
  }

  release(name: string): void {
    const receiver = this.#receivers.get(name);
    if (receiver === undefined) return;
    receiver.active--;
    this.#active--;
    this.#deleteIfIdle(name, receiver);
    this.#startWaiting();
  }

  get counts(): { readonly active: number; readonly waiting: number; readonly receivers: number } {
    let waiting = 0;
    for (const receiver of this.#waitingReceivers) waiting += receiver.waiting.size;
    return { active: this.#active, waiting, receivers: this.#receivers.size };
  }

  #wait(name: string, receiver: Receiver, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        signal.removeEventListener("abort", onAbort);
        resolve();
      };
      const onAbort = (): void => {
        receiver.waiting.delete(begin);
        if (receiver.waiting.size === 0) this.#waitingReceivers.delete(receiver);
        this.#deleteIfIdle(name, receiver);
        reject(signal.reason);
      };
      signal.addEventListener("abort", onAbort, { once: true });
      receiver.waiting.add(begin);
      this.#waitingReceivers.add(receiver);
    });
  }

  #receiver(name: string): Receiver {
    let receiver = this.#receivers.get(name);
    if (receiver === undefined) {
      receiver = { active: 0, max: this.#receiverMax, waiting: new Set() };
      this.#receivers.set(name, receiver);
    }
    return receiver;
  }

  #mayStart(receiver: Receiver): boolean {
    if (this.#active >= this.#max || receiver.active >= receiver.max) return false;
    if (this.#active < this.#max / 2 || receiver.active === 0) return true;
    return this.#active < (this.#max * 2) / 3 && receiver.active < this.#receiverShare;
  }

  #start(receiver: Receiver): void {
    receiver.active++;
    this.#active++;
  }

  /**
   * Starts one request per receiver, so that a backlog for one receiver does not starve the others.
   */
  #startWaiting(): void {
    for (const receiver of this.#waitingReceivers) {
      if (this.#active >= this.#max) return;
      const [begin] = receiver.waiting;
      if (begin === undefined || !this.#mayStart(receiver)) continue;
      receiver.waiting.delete(begin);
      this.#waitingReceivers.delete(receiver);
      if (receiver.waiting.size > 0) this.#waitingReceivers.add(receiver);
      this.#start(receiver);
      begin();
    }
  }

  #deleteIfIdle(name: string, receiver: Receiver): void {
    if (receiver.active === 0 && receiver.waiting.size === 0) this.#receivers.delete(name);
  }
}
