/**
 * Tracks incoming calls. Each gets exactly one response, unless the caller has cancelled it or
 * timed out.
 *
 * Empty responses are batched into one frame.
 */

import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { WireError } from "../ports.ts";
import {
  decodePayload,
  encodeDoneFrame,
  encodePayload,
  encodeRpcFrame,
  PATIENT,
  type RpcFrame,
  type RpcHeader,
} from "./codec.ts";
import type { Call } from "./define-call.ts";
import { DEADLINE_MAX_MS, IN_FLIGHT_MAX, PATIENT_MAX } from "./limits.ts";
import { RpcError, UNKNOWN_CALL } from "./rpc-error.ts";

export interface ServedCallsHost {
  readonly clock: Clock;
  callByNumber(number: number): Call | undefined;
  /** Handles a request. Throwing or rejecting sends an error response. */
  answer(call: Call, payload: unknown): unknown | Promise<unknown>;
  send(frame: Uint8Array): void;
  /** True if the peer supports `done` frames, which respond to several calls at once. */
  readsDone(): boolean;
  count(counter: string): void;
}

export class ServedCalls {
  readonly #host: ServedCallsHost;
  /** Deadlines of the calls being handled, by call number. Cancelled calls are deleted. */
  readonly #answering = new Map<number, number>();
  /** Finished calls whose empty response has not been sent yet. */
  #done: number[] = [];

  constructor(host: ServedCallsHost) {
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#answering.size === 0 && this.#done.length === 0;
  }

  /** Throws `WireError` if the peer reuses the number of an in-flight call. */
  take(frame: RpcFrame): void {
    if (this.#answering.has(frame.call)) throw new WireError(`call ${frame.call} is repeated`);
    const call = this.#host.callByNumber(frame.type);
    if (call === undefined) {
      this.#refuse(frame.call, new WireError(`${UNKNOWN_CALL} ${frame.type}`));
      return;
    }
    if (this.#answering.size >= IN_FLIGHT_MAX) {
      this.#host.count("rpc_calls_refused_full");
      this.#refuse(frame.call, new RpcError("busy", `${call.name}: too many calls in flight`));
      return;
    }
    const patience = frame.deadlineMs === 0 ? DEADLINE_MAX_MS : frame.deadlineMs;
    this.#answering.set(frame.call, this.#host.clock.monoMs() + patience);
    let result: unknown;
    try {
      result = this.#answer(call, frame);
    } catch (error) {
      this.#finish(frame.call, "refusal", error);
      return;
    }
    if (!(result instanceof Promise)) {
      this.#finish(frame.call, "answer", result);
      return;
    }
    void result.then(
      (answer) => this.#finish(frame.call, "answer", answer),
      (error) => this.#finish(frame.call, "refusal", error),
    );
  }

  /** Handles a one-way message, which gets no response. */
  takeOneWay(frame: RpcFrame): void {
    const call = this.#host.callByNumber(frame.type);
    if (call === undefined) {
      this.#host.count("rpc_unknown_one_way");
      return;
    }
    try {
      const result = this.#answer(call, frame);
      if (result instanceof Promise) result.catch(() => this.#host.count("rpc_one_way_failed"));
    } catch {
      this.#host.count("rpc_one_way_failed");
    }
  }

  /** Called when the peer cancels a call. */
  cancel(call: number): void {
    this.#answering.delete(call);
  }

  /**
   * Frees the slots of calls that are past their deadline, in case the peer's cancel frame never
   * arrived.
   */
  expire(): void {
    if (this.#answering.size === 0) return;
    const now = this.#host.clock.monoMs();
    for (const [call, until] of this.#answering) {
      if (until > now) continue;
      this.#answering.delete(call);
      this.#host.count("rpc_answers_expired");
    }
  }

  /** Called when the connection has closed. */
  forget(): void {
    this.#answering.clear();
  }

  /** Sends the batched empty responses. */
  sendDone(): void {
    if (this.#done.length === 0) return;
    const calls = this.#done;
    this.#done = [];
    if (this.#host.readsDone()) {
      this.#host.send(encodeDoneFrame(calls));
      return;
    }
    for (const call of calls) {
      this.#host.send(encodeRpcFrame({ kind: "answer", call, type: 0, deadlineMs: 0 }, "null"));
    }
  }

  #answer(call: Call, frame: RpcFrame): unknown | Promise<unknown> {
    return this.#host.answer(call, call.parseRequest(decodePayload(frame.payload, call.exact)));
  }

  /** Sends the result of a call, unless the call was cancelled or has expired. */
  #finish(call: number, kind: "answer" | "refusal", result: unknown): void {
    if (!this.#answering.delete(call)) {
      this.#host.count("rpc_answers_unwanted");
      return;
    }
    if (kind === "refusal") {
      this.#refuse(call, result);
      return;
    }
    const isPatient = result === PATIENT;
    if (isPatient || result == null) {
      this.#done.push(call);
      // A delayed ack is otherwise sent with the next frame or on the next tick.
      if (!isPatient || this.#done.length >= PATIENT_MAX) this.sendDone();
      return;
    }
    try {
      const header: RpcHeader = { kind, call, type: 0, deadlineMs: 0 };
      this.#host.send(encodeRpcFrame(header, encodePayload(result)));
    } catch (error) {
      this.#refuse(call, error);
    }
  }

  /**
   * Sends an error response. An invalid payload is a permanent error, while other handler errors
   * are retryable.
   */
  #refuse(call: number, error: unknown): void {
    this.#host.count("rpc_calls_refused");
    const busy =
      error instanceof RpcError ? error.reason === "busy" : !(error instanceof WireError);
    const header: RpcHeader = { kind: "refusal", call, type: 0, deadlineMs: 0 };
    this.#host.send(encodeRpcFrame(header, encodePayload({ error: errorMessage(error), busy })));
  }
}
