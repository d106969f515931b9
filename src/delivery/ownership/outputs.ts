/**
 * The wishes of the state machine: collected while inputs run, taken together by its shell.
 *
 * A send that the shell has not taken yet can still be taken back: nothing has gone to its receiver.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Announcement } from "./owners/announcements.ts";
import type { StoredWrite } from "./pending/journal.ts";
import type { Batch, PullRequest } from "./protocol/peer-messages.ts";

/** One thing that the shell has to do. */
export type Output =
  | {
      readonly kind: "batch";
      readonly to: MemberId;
      readonly number: number;
      readonly batch: Batch;
    }
  | {
      readonly kind: "start";
      readonly ticket: number;
      readonly event: AlertEvent;
      readonly handler: string;
      readonly mayBeSent: boolean;
    }
  | { readonly kind: "write"; readonly number: number; readonly writes: readonly StoredWrite[] }
  | { readonly kind: "pull"; readonly from: MemberId; readonly request: PullRequest }
  | { readonly kind: "announce"; readonly to: MemberId; readonly announcement: Announcement }
  /** Everything is handed over; the process may end. */
  | { readonly kind: "left" };

export class Outputs {
  #waiting: Output[] = [];
  /** Tickets of the sends among them that were not taken back: there may be thousands. */
  readonly #starts = new Set<number>();
  /** Some of those that wait were taken back. */
  #hasDropped = false;

  push(output: Output): void {
    if (output.kind === "start") this.#starts.add(output.ticket);
    this.#waiting.push(output);
  }

  /** Puts these before what waits already, but for the sends it begins with, at most so many. */
  putBehindSends(outputs: readonly Output[], most: number): void {
    if (outputs.length === 0) return;
    this.#sweep();
    let sends = 0;
    while (sends < most && this.#waiting[sends]?.kind === "start") sends++;
    this.#waiting.splice(sends, 0, ...outputs);
  }

  take(): readonly Output[] {
    this.#sweep();
    const taken = this.#waiting;
    this.#waiting = [];
    if (this.#starts.size > 0) this.#starts.clear();
    return taken;
  }

  /** Is this send among what was not taken yet? */
  hasStart(ticket: number): boolean {
    return this.#starts.has(ticket);
  }

  /** Takes a send back; false when the shell has it already. */
  dropStart(ticket: number): boolean {
    if (!this.#starts.delete(ticket)) return false;
    this.#hasDropped = true;
    return true;
  }

  #sweep(): void {
    if (!this.#hasDropped) return;
    this.#hasDropped = false;
    this.#waiting = this.#waiting.filter(
      (output) => output.kind !== "start" || this.#starts.has(output.ticket),
    );
  }
}
