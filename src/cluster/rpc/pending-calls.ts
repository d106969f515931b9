/** Tracks outgoing calls until they get a response, time out, or lose their connection. */

import type { Cancel, Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { decodePayload, encodeRpcFrame, type RpcHeader } from "./codec.ts";
import type { Call } from "./define-call.ts";
import { DEADLINE_MAX_MS, IN_FLIGHT_MAX } from "./limits.ts";
import { RpcError } from "./rpc-error.ts";

export interface OutgoingCall {
  readonly call: Call;
  readonly payload: string;
  readonly timeoutMs: number;
  readonly resolve: (answer: unknown) => void;
  readonly reject: (error: RpcError) => void;
}

interface InFlight extends Pick<OutgoingCall, "call" | "resolve" | "reject"> {
  /** Deadline in monotonic ms. */
  readonly until: number;
}

export interface PendingCallsHost {
  readonly clock: Clock;
  /** False when the frame could not be queued. */
  send(frame: Uint8Array): boolean;
  /** Called when a call has ended, which frees capacity for another. */
  onRoom(): void;
  count(counter: string): void;
}

export class PendingCalls {
  readonly #host: PendingCallsHost;
  readonly #inFlight = new Map<number, InFlight>();
  #nextCall = 1;
  /** When the timeout timer fires next, in monotonic ms. Never later than the earliest deadline. */
  #lookAt = Number.POSITIVE_INFINITY;
  #cancelLook: Cancel = () => {};

  constructor(host: PendingCallsHost) {
    this.#host = host;
  }

  get isEmpty(): boolean {
    return this.#inFlight.size === 0;
  }

  get hasRoom(): boolean {
    return this.#inFlight.size < IN_FLIGHT_MAX;
  }

  /** The caller must check `hasCapacity` first. */
  start({ call, payload, timeoutMs, resolve, reject }: OutgoingCall): void {
    const number = this.#takeNumber();
    const deadlineMs = Math.min(Math.max(1, Math.ceil(timeoutMs)), DEADLINE_MAX_MS);
    const header: RpcHeader = { kind: "call", call: number, type: call.number, deadlineMs };
    let frame: Uint8Array;
    try {
      frame = encodeRpcFrame(header, payload);
    } catch (error) {
      reject(new RpcError("too-large", errorMessage(error)));
      return;
    }
    if (!this.#host.send(frame)) {
      reject(new RpcError("full", `${call.name}: too many bytes are waiting`));
      return;
    }
    const until = this.#host.clock.monoMs() + deadlineMs;
    this.#inFlight.set(number, { call, resolve, reject, until });
    this.#lookBy(until);
  }

  /** Completes a call with the peer's response. */
  settle(number: number, kind: "answer" | "refusal", answer: Uint8Array): void {
    const waiting = this.#inFlight.get(number);
    if (waiting === undefined) {
      this.#host.count("rpc_answers_late");
      return;
    }
    this.#inFlight.delete(number);
    const { call, resolve, reject } = waiting;
    try {
      const payload = decodePayload(answer, call.exact);
      if (kind === "refusal") reject(refusalOf(payload));
      else resolve(call.parseAnswer(payload));
    } catch (error) {
      this.#host.count("rpc_bad_answers");
      reject(new RpcError("answered", `${call.name}: bad answer: ${errorMessage(error)}`));
    }
    this.#host.onRoom();
  }

  /** Rejects all in-flight calls because the connection has closed. */
  fail(why: string): void {
    const failed = [...this.#inFlight.values()];
    this.#inFlight.clear();
    this.#cancelLook();
    for (const { call, reject } of failed) {
      reject(new RpcError("lost", `${call.name}: connection lost: ${why}`));
    }
  }

  /**
   * All calls share one timer. It is not cancelled on a response, because almost all calls finish
   * long before their deadline.
   */
  #lookBy(at: number): void {
    if (at >= this.#lookAt) return;
    this.#cancelLook();
    this.#lookAt = at;
    const wait = Math.max(0, at - this.#host.clock.monoMs());
    this.#cancelLook = this.#host.clock.after(wait, () => this.#expireCalls());
  }

  #expireCalls(): void {
    this.#lookAt = Number.POSITIVE_INFINITY;
    const now = this.#host.clock.monoMs();
    for (const [number, { until }] of [...this.#inFlight]) if (until <= now) this.#expire(number);
    let next = Number.POSITIVE_INFINITY;
    for (const { until } of this.#inFlight.values()) next = Math.min(next, until);
    if (next < Number.POSITIVE_INFINITY) this.#lookBy(next);
  }

  #expire(number: number): void {
    const waiting = this.#inFlight.get(number);
    if (waiting === undefined) return;
    this.#inFlight.delete(number);
    this.#host.count("rpc_calls_timed_out");
    this.#host.send(encodeRpcFrame({ kind: "cancel", call: number, type: 0, deadlineMs: 0 }, ""));
    waiting.reject(new RpcError("timeout", `${waiting.call.name}: no answer in time`));
    this.#host.onRoom();
  }

  #takeNumber(): number {
    while (this.#inFlight.has(this.#nextCall)) this.#advance();
    const number = this.#nextCall;
    this.#advance();
    return number;
  }

  #advance(): void {
    this.#nextCall = this.#nextCall === 0xffffffff ? 1 : this.#nextCall + 1;
  }
}

function refusalOf(payload: unknown): RpcError {
  if (typeof payload !== "object" || payload === null || !("error" in payload)) {
    return new RpcError("answered", "refused without a reason");
  }
  const busy = "busy" in payload && payload.busy === true;
  return new RpcError(busy ? "busy" : "answered", String(payload.error));
}
