/**
 * Puts together what all members find wrong with alerting, and which alerts follow from it.
 *
 * One member keeps the board. The topic's states say what was raised before, also by an earlier keeper. An alert is over when
 * no member reports the trouble for a while; one about a member's own machine waits for that member, or for its removal.
 */

import { type Level, OK } from "#alert/level.ts";
import type { MemberId } from "#cluster/ports.ts";
import { type Trouble, troubleId } from "./health-issue.ts";

/** An alert is over when its trouble was not reported for so long, ms: three reports. */
export const QUIET_MS = 15_000;
/** A report holds for so long without the next one, ms: a call can fail. */
const REPORT_HOLDS_MS = 60_000;

/** An alert that was raised before, as the topic knows it. */
export interface RaisedTrouble {
  readonly id: string;
  readonly level: Level;
  readonly member?: string | undefined;
}

export interface BoardMember {
  readonly id: MemberId;
  readonly isThere: boolean;
}

/** An alert to raise; `trouble` is absent when it is over. */
export interface BoardChange {
  readonly id: string;
  readonly level: Level;
  readonly trouble?: Trouble;
}

interface Report {
  readonly atMs: number;
  readonly troubles: readonly Trouble[];
}

export class TroubleBoard {
  readonly #reports = new Map<MemberId, Report>();
  /** When a trouble was last reported, by its ID. */
  readonly #seen = new Map<string, number>();
  /** Raised just now: the topic may not know them yet. */
  readonly #raised = new Map<string, { readonly level: Level; readonly atMs: number }>();
  #sinceMs: number | undefined;

  report(member: MemberId, troubles: readonly Trouble[], nowMs: number): void {
    this.#reports.set(member, { atMs: nowMs, troubles });
  }

  /** Another member keeps the board from now on. */
  clear(): void {
    this.#reports.clear();
    this.#seen.clear();
    this.#raised.clear();
    this.#sinceMs = undefined;
  }

  /** The differences from what was raised. Times are monotonic. */
  changes(
    raised: readonly RaisedTrouble[],
    members: readonly BoardMember[],
    nowMs: number,
  ): readonly BoardChange[] {
    this.#sinceMs ??= nowMs;
    const now = this.#current(members, nowMs);
    const known = new Map(raised.map((one) => [one.id, one]));
    const changes: BoardChange[] = [];
    for (const [id, trouble] of now) {
      this.#seen.set(id, nowMs);
      if (this.#levelOf(id, known.get(id)?.level ?? OK, nowMs) === trouble.level) continue;
      changes.push({ id, level: trouble.level, trouble });
    }
    for (const { id, level, member } of raised) {
      if (now.has(id) || this.#levelOf(id, level, nowMs) === OK) continue;
      if (member !== undefined && !maySay(member, members)) continue;
      if (nowMs - Math.max(this.#seen.get(id) ?? 0, this.#sinceMs) < QUIET_MS) continue;
      changes.push({ id, level: OK });
      this.#seen.delete(id);
    }
    for (const { id, level } of changes) this.#raised.set(id, { level, atMs: nowMs });
    return changes;
  }

  /** The worst of what members report. */
  #current(members: readonly BoardMember[], nowMs: number): ReadonlyMap<string, Trouble> {
    const there = new Set(members.filter(({ isThere }) => isThere).map(({ id }) => id));
    const all = new Map<string, Trouble>();
    for (const [member, { atMs, troubles }] of this.#reports) {
      if (!there.has(member) || nowMs - atMs > REPORT_HOLDS_MS) {
        this.#reports.delete(member);
        continue;
      }
      for (const trouble of troubles) {
        const id = troubleId(trouble);
        if (trouble.level > (all.get(id)?.level ?? OK)) all.set(id, trouble);
      }
    }
    return all;
  }

  #levelOf(id: string, known: Level, nowMs: number): Level {
    const raised = this.#raised.get(id);
    if (raised === undefined) return known;
    if (raised.level !== known && nowMs - raised.atMs < QUIET_MS) return raised.level;
    this.#raised.delete(id);
    return known;
  }
}

/** A member that is away cannot say that its disk is well again; one that was removed need not. */
function maySay(member: string, members: readonly BoardMember[]): boolean {
  return members.find(({ id }) => id === member)?.isThere ?? true;
}
