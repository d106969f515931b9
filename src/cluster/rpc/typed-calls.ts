/**
 * Type-safe wrappers around the untyped `Rpc` port.
 *
 * The casts are safe because the connection has already validated each payload with the call's own
 * parser.
 */

import type { MemberId, Rpc } from "../ports.ts";
import type { Call } from "./define-call.ts";

/** Registers the handler for a call. The handler receives the parsed request. */
export function serve<Request>(
  rpc: Rpc,
  call: Call<Request, unknown>,
  handler: (from: MemberId, request: Request) => unknown | Promise<unknown>,
): void {
  rpc.handle(call.name, (from, payload) => handler(from, payload as Request));
}

/** Like `callPeer`, over a one-off connection to an address. */
export function callAddress<Response>(
  rpc: Rpc,
  call: Call<unknown, Response>,
  address: string,
  { payload, timeoutMs }: { readonly payload: unknown; readonly timeoutMs: number },
): Promise<Response> {
  return rpc.callAddress(address, call.name, payload, timeoutMs) as Promise<Response>;
}

/** Calls a member and returns the parsed response. `payload` must already be in wire format. */
export function callPeer<Response>(
  rpc: Rpc,
  call: Call<unknown, Response>,
  to: MemberId,
  options: { readonly payload: unknown; readonly timeoutMs: number },
): Promise<Response> {
  return rpc.call(to, call.name, options.payload, options.timeoutMs) as Promise<Response>;
}
