/**
 * One-time tokens that authorize `member add` to add this member to a cluster.
 *
 * Members adopt each other's handlers and tasks, so a member with API authentication must not join
 * just anyone who can reach its RPC port. Encryption keys or certificates normally authenticate the
 * caller. Without them, a token is required. Tokens are short-lived and kept only in memory.
 */

import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { JOIN_TOKEN_MS, JOIN_TOKENS_MAX } from "./limits.ts";

const TOKEN_BYTES = 24;

export interface JoinToken {
  readonly token: string;
  readonly validMs: number;
}

export class JoinTokens {
  /** True if join offers without a valid token are rejected. */
  readonly isRequired: boolean;
  readonly #clock: Clock;
  readonly #random: Random;
  /** The expiry of each token, in monotonic ms, and the user who requested it. */
  readonly #issued = new Map<string, { readonly untilMs: number; readonly user: string }>();

  constructor(isRequired: boolean, clock: Clock, random: Random) {
    this.isRequired = isRequired;
    this.#clock = clock;
    this.#random = random;
  }

  issue(user = ""): JoinToken {
    const token = Buffer.from(this.#random.bytes(TOKEN_BYTES)).toString("base64url");
    const [oldest] = this.#issued.keys();
    if (this.#issued.size >= JOIN_TOKENS_MAX && oldest !== undefined) this.#issued.delete(oldest);
    this.#issued.set(token, { untilMs: this.#clock.monoMs() + JOIN_TOKEN_MS, user });
    return { token, validMs: JOIN_TOKEN_MS };
  }

  /** Validates a token and consumes it. */
  consume(token: string | undefined): boolean {
    if (!this.isRequired) return true;
    const until = token === undefined ? undefined : this.#issued.get(token)?.untilMs;
    if (token === undefined || until === undefined) return false;
    this.#issued.delete(token);
    return until > this.#clock.monoMs();
  }

  revokeIssuedTo(user: string): void {
    for (const [token, issued] of this.#issued)
      if (issued.user === user) this.#issued.delete(token);
  }
}
