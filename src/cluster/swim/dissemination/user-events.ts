/**
 * User events (NOTE records): best-effort messages from other modules that are broadcast by gossip
 * and deduplicated.
 *
 * The sequence number starts at the boot time in seconds, so a restarted process continues above
 * its earlier numbers. A wrong clock can at worst cause an event to be lost.
 */

import { USER_EVENT_BYTES_MAX, type UserEvent } from "../../messages/note.ts";
import type { MemberId } from "../../ports.ts";
import type { Core } from "../core.ts";
import { ReplayWindow } from "../packets/replay-window.ts";
import type { Gossip } from "./gossip.ts";

/**
 * Maximum number of origins tracked for deduplication. Beyond it the state is reset, so an event
 * may be delivered twice.
 */
const ORIGINS_MAX = 10_000;

export class UserEvents {
  readonly #core: Core;
  readonly #gossip: Gossip;
  /** Sequence numbers received, by origin. */
  readonly #received = new Map<MemberId, ReplayWindow>();
  #counter: number;

  constructor(core: Core, gossip: Gossip) {
    this.#core = core;
    this.#gossip = gossip;
    this.#counter = Number(BigInt.asUintN(31, core.boot >> 26n));
  }

  send(noteKind: number, bytes: Uint8Array): void {
    const core = this.#core;
    if (bytes.length > USER_EVENT_BYTES_MAX) {
      core.count("notes-too-large");
      return;
    }
    // Drop the event if there are no peers. It must not be delivered to members that join later.
    if (core.table.live.length === 0) {
      core.count("notes-alone");
      return;
    }
    this.#broadcast({ kind: "note", noteKind, origin: core.id, counter: ++this.#counter, bytes });
  }

  receive(event: UserEvent): void {
    const { noteKind, origin, bytes } = event;
    if (origin === this.#core.id || !this.#isNew(event)) return;
    this.#broadcast(event);
    this.#core.out.push({ kind: "note", noteKind, origin, bytes });
  }

  #broadcast(event: UserEvent): void {
    this.#gossip.broadcast(event, `note ${event.origin} ${event.counter}`, true);
  }

  #isNew({ origin, counter }: UserEvent): boolean {
    let window = this.#received.get(origin);
    if (window === undefined) {
      if (this.#received.size >= ORIGINS_MAX) this.#received.clear();
      window = new ReplayWindow(0n);
      this.#received.set(origin, window);
    }
    return window.accept(counter);
  }
}
