/**
 * Watches the other members: which one is missing, with which this one cannot talk, whose clock differs.
 *
 * The watch only listens: connections between members ping each other anyway, and answers hold a member's clock. Every member
 * knows the pairs that it belongs to, so what all report together is complete.
 */

import { betterReading, type ClockReading } from "#cluster/clock-difference.ts";
import type { ClusterView, MemberId, MemberStatus, MonoMs } from "#cluster/ports.ts";
import type { Clock } from "#lib/clock.ts";

export interface MissingMember {
  readonly id: MemberId;
  /** `host:port` of its API, by which people know it. */
  readonly apiAddress: string;
  /** `left`: it was stopped properly, and has not come back. */
  readonly status: "failed" | "left";
  /** By this member's wall clock, ms since 1970. */
  readonly sinceMs: number;
  /** The member was missing when this process started, at `sinceMs`: it may have been away for longer. */
  readonly orLonger: boolean;
}

/** Two members that are both alive but have no connection; one of them is this one. */
export interface CutPair {
  /** The smaller ID first, so that both members name the pair alike. */
  readonly members: readonly [MemberId, MemberId];
  readonly sinceMs: number;
}

export interface MemberClock extends ClockReading {
  readonly id: MemberId;
}

export interface MemberWatchParts {
  readonly clock: Clock;
  readonly membership: {
    view(): ClusterView;
    onChange(listener: (view: ClusterView) => void): void;
  };
  readonly rpc: {
    onConnectionChange(
      listener: (member: MemberId, state: "up" | "lost" | "refused") => void,
    ): void;
    onClock(listener: (member: MemberId, reading: ClockReading) => void): void;
  };
}

export class MemberWatch {
  readonly #parts: MemberWatchParts;
  readonly #connected = new Set<MemberId>();
  /** Members of the view without a connection, and since when. */
  readonly #cut = new Map<MemberId, MonoMs>();
  readonly #missing = new Map<MemberId, MonoMs>();
  readonly #clocks = new Map<MemberId, ClockReading>();
  #openedAt: MonoMs = 0;

  constructor(parts: MemberWatchParts) {
    this.#parts = parts;
  }

  /** Call it before RPC connects. */
  open(): void {
    const { clock, membership, rpc } = this.#parts;
    rpc.onConnectionChange((member, state) => {
      if (state === "up") this.#connected.add(member);
      else this.#connected.delete(member);
      this.#follow();
    });
    rpc.onClock((member, reading) => {
      this.#clocks.set(member, betterReading(this.#clocks.get(member), reading));
    });
    membership.onChange(() => this.#follow());
    this.#follow();
    this.#openedAt = clock.monoMs();
  }

  /** Members that are not there, in the order in which they joined. */
  missing(): readonly MissingMember[] {
    return this.#others().flatMap(({ id, apiAddress, status }) => {
      const at = this.#missing.get(id);
      if (at === undefined) return [];
      const sinceMs = this.#wallMs(at);
      const orLonger = at <= this.#openedAt;
      return { id, apiAddress, status: status === "left" ? "left" : "failed", sinceMs, orLonger };
    });
  }

  /**
   * Members that others see and this one cannot reach. One that has just died is among them until the others
   * notice it, so a pair counts when it lasts.
   */
  cutPairs(): readonly CutPair[] {
    const { localId } = this.#parts.membership.view();
    return this.#others().flatMap(({ id, status }) => {
      const at = this.#cut.get(id);
      if (at === undefined || status !== "alive") return [];
      return { members: localId < id ? [localId, id] : [id, localId], sinceMs: this.#wallMs(at) };
    });
  }

  /** Clocks of the members that are connected and say it; those of earlier releases do not. */
  clocks(): readonly MemberClock[] {
    return this.#others().flatMap(({ id }) => {
      const reading = this.#clocks.get(id);
      return reading === undefined ? [] : { id, ...reading };
    });
  }

  #follow(): void {
    const now = this.#parts.clock.monoMs();
    const others = this.#others();
    for (const { id, status } of others) {
      if (this.#connected.has(id)) this.#cut.delete(id);
      else if (!this.#cut.has(id)) this.#cut.set(id, now);
      if (!isMissing(status)) this.#missing.delete(id);
      else if (!this.#missing.has(id)) this.#missing.set(id, this.#cut.get(id) ?? now);
    }
    const ids = new Set(others.map(({ id }) => id));
    for (const id of [...this.#cut.keys(), ...this.#missing.keys()]) {
      if (ids.has(id)) continue;
      this.#cut.delete(id);
      this.#missing.delete(id);
    }
    for (const id of this.#clocks.keys()) if (!this.#connected.has(id)) this.#clocks.delete(id);
  }

  #others(): ClusterView["members"] {
    const { members, localId } = this.#parts.membership.view();
    return members.filter(({ id }) => id !== localId);
  }

  #wallMs(at: MonoMs): number {
    const { clock } = this.#parts;
    return Math.round(clock.now().ms - (clock.monoMs() - at));
  }
}

function isMissing(status: MemberStatus): boolean {
  return status === "dead" || status === "left";
}
