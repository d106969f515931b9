/**
 * User events (NOTE records): best-effort messages from other modules that are broadcast by gossip
 * and deduplicated.
 *
 * The sequence number starts at the boot time in seconds, so a restarted process continues above
 * its earlier numbers. A wrong clock can at worst cause an event to be lost.
 */

import { NOTE_BYTES_MAX, type Note } from "../../messages/note.ts";
import type { MemberId } from "../../ports.ts";
import type { Core } from "../core.ts";
import { ReplayWindow } from "../packets/replay-window.ts";
import type { Spreader } from "./gossip.ts";

/**
 * Maximum number of origins tracked for deduplication. Beyond it the state is reset, so an event
 * may be delivered twice.
 */
const ORIGINS_MAX = 10_000;

export class Notes {
  readonly #core: Core;
  readonly #spreader: Spreader;
  /** Sequence numbers received, by origin. */
  readonly #heard = new Map<MemberId, ReplayWindow>();
  #counter: number;

  constructor(core: Core, spreader: Spreader) {
    this.#core = core;
    this.#spreader = spreader;
    this.#counter = Number(BigInt.asUintN(31, core.boot >> 26n));
  }

  send(noteKind: number, bytes: Uint8Array): void {
    const core = this.#core;
    if (bytes.length > NOTE_BYTES_MAX) {
      core.count("notes-too-large");
      return;
    }
    // Drop the event if there are no peers. It must not be delivered to members that join later.
    if (core.table.live.length === 0) {
      core.count("notes-alone");
      return;
    }
    this.#spread({ kind: "note", noteKind, origin: core.id, counter: ++this.#counter, bytes });
  }

  hear(note: Note): void {
    const { noteKind, origin, bytes } = note;
    if (origin === this.#core.id || !this.#isNew(note)) return;
    this.#spread(note);
    this.#core.out.push({ kind: "note", noteKind, origin, bytes });
  }

  #spread(note: Note): void {
    this.#spreader.spread(note, `note ${note.origin} ${note.counter}`, true);
  }

  #isNew({ origin, counter }: Note): boolean {
    let window = this.#heard.get(origin);
    if (window === undefined) {
      if (this.#heard.size >= ORIGINS_MAX) this.#heard.clear();
      window = new ReplayWindow(0n);
      this.#heard.set(origin, window);
    }
    return window.accept(counter);
  }
}
