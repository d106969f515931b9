/**
 * Swaps, known elsewhere as schedule overrides: someone covers all or part of another person's
 * shift, and no other shift moves.
 *
 * Giving away a running shift needs the other person to accept it, so nobody is put on call while
 * asleep.
 */

import type { Clock } from "#lib/clock.ts";
import { type EditResult, type Edits, type Refused, refused, saving } from "#lib/edits.ts";
import type { Random } from "#lib/random.ts";
import type { Saved, SharedTable } from "#lib/shared-records.ts";
import { uuid4 } from "#lib/uuid.ts";
import { slotAt } from "./handoff-rule.ts";
import { SWAP_AHEAD_MAX_MS } from "./limits.ts";
import type { Swap } from "./records.ts";
import { revisionAt } from "./revisions.ts";
import type { FileSwap } from "./rota-files.ts";
import { NOBODY, presence, type ScheduleRecords } from "./schedule.ts";
import { shiftsBetween } from "./shifts.ts";

export interface SwapDraft {
  readonly rota: string;
  /** The ID of the person who covers the shift, or `NOBODY`. */
  readonly who: string;
  /** The start, in ms. Defaults to now. */
  readonly from?: number;
  /** Defaults to the end of the shift in which the swap starts. */
  readonly until?: number;
  /** The user or person who creates the swap. */
  readonly by: string;
}

export interface SwapsDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly table: SharedTable<Swap>;
  readonly records: ScheduleRecords;
  readonly edits: Edits;
  /** Returns an error that names a member which lacks the capability, or `undefined`. */
  unsupported(capabilities: readonly string[]): string | undefined;
}

export const SWAPS_TO_NOBODY = "swaps to nobody";

export class Swaps {
  readonly #deps: SwapsDeps;

  constructor(deps: SwapsDeps) {
    this.#deps = deps;
  }

  /** Returns a rota's current and future swaps, sorted by start. */
  of(rota: string): readonly Swap[] {
    const nowMs = this.#deps.clock.now().ms;
    return this.#deps.table
      .list()
      .filter((swap) => swap.rota === rota && swap.until > nowMs)
      .toSorted((a, b) => a.from - b.from);
  }

  make(draft: SwapDraft): Promise<EditResult<Swap>> {
    const { edits, random, records, table, unsupported } = this.#deps;
    return edits.edit({ ok: true, value: draft }, ({ rota, who, by, ...span }, nowMs) => {
      if (revisionAt(records.rota(rota), nowMs).value === undefined) {
        return refused("unknown", `there is no rota ${rota}`);
      }
      if (who !== NOBODY && revisionAt(records.person(who), nowMs).value === undefined) {
        const advice = who === by ? "; say who you are, or define that person" : "";
        return refused("unknown", `there is no person ${who}${advice}`);
      }
      const tooOld = who === NOBODY ? unsupported([SWAPS_TO_NOBODY]) : undefined;
      if (tooOld !== undefined) return refused("invalid", tooOld);
      const from = Math.max(nowMs, span.from ?? nowMs);
      const until = span.until ?? this.#endOfShift(rota, from);
      const problem = this.#problemOf(rota, { from, until }, nowMs);
      if (problem !== undefined) return problem;
      const isAsked = from === nowMs && by !== who && who !== NOBODY;
      const swap: Swap = {
        id: uuid4(random),
        rota,
        who,
        from,
        until,
        at: nowMs,
        by,
        ...(isAsked ? { isAsked } : {}),
      };
      return saving(swap, table.put(swap));
    });
  }

  all(): readonly Swap[] {
    return this.#deps.table.list();
  }

  get(id: string): Swap | undefined {
    return this.#deps.table.get(id);
  }

  /** Returns a warning if the person has time off during the swap, in which they are skipped. */
  warningOf({ from, until, who }: Swap): string | undefined {
    const revisions = this.#deps.records.person(who);
    for (let at = from; at < until; ) {
      const { until: next, why } = presence(revisions, at);
      if (why === "away") {
        return `${who} has time off during this swap; the next person in the rota is notified then`;
      }
      at = next;
    }
    return undefined;
  }

  /**
   * Creates those swaps of a rota's file that are not over and do not exist yet. Call it within an
   * edit.
   */
  async restore(
    rota: string,
    swaps: readonly FileSwap[],
    nowMs: number,
  ): Promise<Saved | undefined> {
    const { random, table } = this.#deps;
    const known = [
      ...this.of(rota).filter(({ isAsked }) => isAsked !== true),
      ...this.undone(rota),
    ];
    const missing = swaps
      .map((swap) => ({ ...swap, from: Math.max(nowMs, swap.from) }))
      .filter((swap) => swap.until > nowMs && !known.some((one) => isSame(one, swap, nowMs)));
    let saved: Saved | undefined;
    for (const [i, swap] of missing.entries()) {
      // Of two overlapping swaps the later one wins, so each needs its own time.
      saved = await table.put({
        ...swap,
        id: uuid4(random),
        rota,
        at: nowMs + i,
        by: "",
        isFromFile: true,
      });
    }
    return saved;
  }

  /** The current and future swaps that a file has created. */
  fromFile(rota: string): readonly Swap[] {
    return this.of(rota).filter(({ isFromFile }) => isFromFile);
  }

  /** Undoes the swaps that a file has created, unless they are listed. Call it within an edit. */
  async prune(
    rota: string,
    listed: readonly FileSwap[],
    nowMs: number,
  ): Promise<Saved | undefined> {
    let saved: Saved | undefined;
    for (const swap of this.fromFile(rota)) {
      if (listed.some((one) => isSame(one, swap, nowMs))) continue;
      saved = await this.#deps.table.put({ ...undoneAt(swap, nowMs, ""), isPruned: true });
    }
    return saved;
  }

  /** The cancelled parts of a rota's swaps. A file that lists them does not bring them back. */
  undone(rota: string): readonly FileSwap[] {
    const swaps = this.#deps.table
      .list()
      .filter((swap) => swap.rota === rota && !swap.isAsked && !swap.isPruned);
    return swaps.flatMap(({ who, undone }) => (undone === undefined ? [] : { ...undone, who }));
  }

  /** Accepts a requested takeover. */
  accept(id: string): Promise<EditResult<Swap>> {
    const { edits, table } = this.#deps;
    return edits.edit({ ok: true, value: id }, (_, nowMs) => {
      const known = table.get(id);
      if (known === undefined || known.until <= nowMs) return over(id);
      if (known.isAsked !== true) return saving(known);
      const { isAsked: _asked, ...swap } = { ...known, from: nowMs, at: nowMs };
      return saving(swap, table.put(swap));
    });
  }

  /** Undoes a swap from now on. `by` is the user who asks for it, if known. */
  end(id: string, by = ""): Promise<EditResult<Swap>> {
    const { edits, table } = this.#deps;
    return edits.edit({ ok: true, value: id }, (_, nowMs) => {
      const known = table.get(id);
      if (known === undefined || known.until <= nowMs) return over(id);
      const swap = undoneAt(known, nowMs, by);
      return saving(swap, table.put(swap));
    });
  }

  /** Returns the end of the regular shift or swap that contains `ms`. */
  #endOfShift(rota: string, ms: number): number {
    const { records } = this.#deps;
    const { value: state } = revisionAt(records.rota(rota), ms);
    const swap = records.swaps(rota).findLast(({ from, until }) => from <= ms && until > ms);
    const ends = state && slotAt(state.turn, state.zone, state.day, ms).until;
    return Math.min(ends ?? ms, swap?.until ?? Number.POSITIVE_INFINITY);
  }

  #problemOf(
    rota: string,
    { from, until }: Pick<Swap, "from" | "until">,
    nowMs: number,
  ): Refused | undefined {
    if (until <= from)
      return refused("invalid", "the swap ends before it begins, or is in the past");
    if (until > nowMs + SWAP_AHEAD_MAX_MS) {
      const days = SWAP_AHEAD_MAX_MS / (24 * 60 * 60 * 1000);
      return refused("invalid", `it ends in more than ${days} days`);
    }
    const shifts = shiftsBetween(this.#deps.records, rota, { from, until });
    if (shifts.some((shift) => shift.rota === rota && shift.turnOf !== undefined)) return undefined;
    const others = [...new Set(shifts.map((shift) => shift.rota))].filter((id) => id !== rota);
    const advice = others.length === 0 ? "" : `; the rota for them is ${others.join(", ")}`;
    return refused("invalid", `${rota} does not cover these hours${advice}`);
  }
}

function isSame(a: FileSwap, b: FileSwap, nowMs: number): boolean {
  const beginsEqually = Math.max(nowMs, a.from) === Math.max(nowMs, b.from);
  return a.who === b.who && a.until === b.until && beginsEqually;
}

function undoneAt(swap: Swap, nowMs: number, by: string): Swap {
  const undone = { at: nowMs, by, from: Math.max(nowMs, swap.from), until: swap.until };
  return { ...swap, from: Math.min(nowMs, swap.from), until: nowMs, undone };
}

function over(id: string): Refused {
  return refused("unknown", `there is no swap ${id}, or it is over`);
}
