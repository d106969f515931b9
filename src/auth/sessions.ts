/**
 * Web UI sessions, identified by random tokens.
 *
 * They are kept only in memory, so users sign in again after a restart. A session ends when it is
 * idle, when its user is deleted, or when the password changes.
 */

import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { SESSION_IDLE_MS, SESSIONS_MAX } from "./limits.ts";

const TOKEN_BYTES = 32;

interface Session {
  readonly name: string;
  /** The password hash at sign-in, to detect a password change. */
  readonly hash: string;
  untilMs: number;
}

export class Sessions {
  readonly #clock: Clock;
  readonly #random: Random;
  /** By token, least recently used first. */
  readonly #sessions = new Map<string, Session>();

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  /** Returns a new token, evicting the least recently used session if necessary. */
  open(name: string, hash: string): string {
    const [oldest] = this.#sessions.keys();
    if (this.#sessions.size >= SESSIONS_MAX && oldest !== undefined) this.#sessions.delete(oldest);
    const token = Buffer.from(this.#random.bytes(TOKEN_BYTES)).toString("base64url");
    this.#sessions.set(token, { name, hash, untilMs: this.#expiry() });
    return token;
  }

  /** Looks up a session and extends it. Returns `undefined` if it is unknown or expired. */
  use(token: string): Omit<Session, "untilMs"> | undefined {
    const session = this.#sessions.get(token);
    if (session === undefined) return undefined;
    this.#sessions.delete(token);
    if (session.untilMs < this.#clock.monoMs()) return undefined;
    session.untilMs = this.#expiry();
    this.#sessions.set(token, session);
    return session;
  }

  close(token: string): void {
    this.#sessions.delete(token);
  }

  #expiry(): number {
    return this.#clock.monoMs() + SESSION_IDLE_MS;
  }
}
