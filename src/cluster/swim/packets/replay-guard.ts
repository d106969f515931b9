/**
 * Replay protection for datagrams: rejects duplicates and packets from an earlier boot of the
 * sender.
 *
 * A member's replay window is stored in its table entry. Unknown senders get a window too, because
 * their packet may introduce them. The number of those windows is bounded, in case IDs are forged.
 */

import { STRANGERS_MAX } from "../../limits.ts";
import type { MemberId } from "../../ports.ts";
import type { Core } from "../core.ts";
import type { Entry } from "../table.ts";
import type { Opened } from "./packet.ts";
import { ReplayWindow } from "./replay-window.ts";

export class ReplayGuard {
  readonly #core: Core;
  readonly #strangers = new Map<MemberId, ReplayWindow>();

  constructor(core: Core) {
    this.#core = core;
  }

  /** Number of replay windows kept for unknown senders. */
  get strangers(): number {
    return this.#strangers.size;
  }

  /** Checks a verified packet for replay and records its counter. */
  judge(packet: Opened, entry: Entry | undefined): "fresh" | "old-boot" | "replay" {
    const known = entry?.profile?.boot ?? 0n;
    if (packet.boot < known) return "old-boot";
    const window = this.#windowOf(packet, entry);
    if (packet.boot < window.boot) return "old-boot";
    if (packet.boot > window.boot) window.restart(packet.boot);
    return window.accept(packet.counter) ? "fresh" : "replay";
  }

  reset(): void {
    this.#strangers.clear();
  }

  #windowOf(packet: Opened, entry: Entry | undefined): ReplayWindow {
    if (entry?.window !== undefined) return entry.window;
    const window = this.#strangers.get(packet.sender) ?? new ReplayWindow(packet.boot);
    if (entry !== undefined) {
      entry.window = window;
      this.#strangers.delete(packet.sender);
      return window;
    }
    if (this.#strangers.size >= STRANGERS_MAX && !this.#strangers.has(packet.sender)) {
      this.#core.count("strangers-forgotten", this.#strangers.size);
      this.#strangers.clear();
    }
    this.#strangers.set(packet.sender, window);
    return window;
  }
}
