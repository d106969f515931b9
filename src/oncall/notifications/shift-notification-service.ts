/**
 * Sends shift reminders and swap notifications, each once.
 *
 * Every owner of the notification topic submits each one when it is due, and `Ownership` ensures
 * that only one member sends it, as for alerts. A late notification is still sent until it expires.
 */

import type { AlertEvent } from "#alert/event.ts";
import { INFO } from "#alert/level.ts";
import { NOTICES_LOOK_MS, NOTICES_PLAN_MS, SWAP_NOTICE_MS } from "#alert/limits.ts";
import { type Cancel, type Clock, everyAligned } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import { formatTime } from "#lib/time.ts";
import { DAY_MS } from "#lib/time-units.ts";
import type { RosterService } from "../directory-service.ts";
import type { PersonDefinition } from "../person.ts";
import type { Rota } from "../rota.ts";
import { unhurried } from "../shifts.ts";
import { type Named, type Notice, swapNotices, turnNotices } from "./shift-notification.ts";
import { noticeEvent } from "./shift-notification-event.ts";

/** Implemented by the alert service. */
export interface NoticeSender {
  /** True if this member is an owner of the notification topic. */
  readonly isOwner: boolean;
  /**
   * Sends an event through the person's first contact method, deduplicated across owners. Returns
   * false if it must be retried later.
   */
  send(person: string, event: AlertEvent): boolean;
}

export interface NoticeParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly sender: NoticeSender;
  readonly oncall: {
    readonly roster: RosterService;
    people(): readonly PersonDefinition[];
    rotas(): readonly Rota[];
  };
}

export class NoticeService {
  readonly #parts: NoticeParts;
  #planned: readonly Notice[] = [];
  /** When `#planned` was computed, in monotonic ms. */
  #plannedMs = Number.NEGATIVE_INFINITY;
  #isPlanning = false;
  /** The IDs of submitted notifications, with their expiry times. */
  readonly #asked = new Map<string, number>();
  #cancel: Cancel = () => {};

  constructor(parts: NoticeParts) {
    this.#parts = parts;
    parts.oncall.roster.onChange(() => {
      this.#plannedMs = Number.NEGATIVE_INFINITY;
    });
  }

  open(): void {
    this.#cancel = everyAligned(this.#parts.clock, NOTICES_LOOK_MS, () => void this.look());
  }

  close(): void {
    this.#cancel();
  }

  async look(): Promise<void> {
    const { clock, log, sender } = this.#parts;
    if (!sender.isOwner || this.#isPlanning) return;
    if (clock.monoMs() - this.#plannedMs >= NOTICES_PLAN_MS) {
      this.#isPlanning = true;
      this.#plannedMs = clock.monoMs();
      try {
        this.#planned = await this.#plan();
      } catch (error) {
        log.error("turns and swaps are not announced", { err: errorMessage(error) });
      }
      this.#isPlanning = false;
    }
    const nowMs = clock.now().ms;
    for (const notice of this.#planned) {
      const isDue = notice.from <= nowMs && nowMs < notice.until;
      if (!isDue || this.#asked.has(notice.id)) continue;
      if (sender.send(notice.who, eventOf(notice))) this.#asked.set(notice.id, notice.until);
    }
  }

  async #plan(): Promise<readonly Notice[]> {
    const { clock, oncall } = this.#parts;
    const { roster } = oncall;
    const nowMs = clock.now().ms;
    for (const [id, until] of this.#asked) if (until <= nowMs) this.#asked.delete(id);
    const people = oncall.people();
    const named = namesOf(people);
    const notices = roster
      .changedSwaps(nowMs - SWAP_NOTICE_MS)
      .flatMap((swap) => swapNotices(roster, swap, named));
    const span = { from: nowMs, until: nowMs + DAY_MS + 2 * NOTICES_PLAN_MS };
    for await (const { id } of unhurried(oncall.rotas(), clock)) {
      notices.push(...turnNotices(roster, id, span, named));
    }
    const known = new Set(people.map(({ id }) => id));
    return notices.filter(({ who }) => known.has(who));
  }
}

function eventOf({ id, rota, who, at, until, message }: Notice): AlertEvent {
  const tags = { rota, person: who, until: formatTime(until, 0) };
  return noticeEvent({ id, time: { ms: at, ns: 0 }, level: INFO, message, tags });
}

function namesOf(people: readonly PersonDefinition[]): Named {
  const known = new Map(people.map((person) => [person.id, person]));
  return {
    nameOf: (id) => known.get(id)?.name ?? (id === "" ? "Somebody" : id),
    zoneOf: (id) => known.get(id)?.zone ?? "UTC",
  };
}
