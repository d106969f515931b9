/**
 * Fetches completions from other members, and blocks sends until they have responded.
 *
 * There is a cursor for each peer, so a sync after a short partition is small. A failed sync is
 * retried while it blocks sends. Every full sync interval, one member is synced without blocking.
 */

import type { MemberId } from "#cluster/ports.ts";
import type { CoreParts } from "../components.ts";
import { GRACE_MS, PULL_PAGES_MAX, PULL_RETRY_MS, SETTLE_WAIT_MAX_MS } from "../limits.ts";
import { PullGate } from "./log-sync-gate.ts";
import type { PullAnswer, PullRequest } from "./peer-messages.ts";

export interface PullHost
  extends Pick<
    CoreParts,
    "delayMs" | "fullSyncMs" | "random" | "timers" | "counts" | "now" | "others" | "isLinked"
  > {
  /** True if the member is gone or unknown. */
  isAway(member: MemberId): boolean;
  /** True if the member was connected before, but is not now. */
  isLost(member: MemberId): boolean;
  /** Returns the checksum of the completion table. */
  digest(): string;
  /** True if the responding member has the same member list and redundancy. */
  sameOwners(answer: PullAnswer): boolean;
  ask(member: MemberId, request: PullRequest): void;
  /** Applies one page of completions. */
  learn(from: MemberId, answer: PullAnswer): void;
  /** Called when sends are allowed again. */
  opened(): void;
  /** Called when the sync with a member has finished or failed. */
  answered(from: MemberId): void;
}

interface Cursor {
  readonly boot: string;
  readonly upTo: number;
}

interface Run {
  /**
   * The peer's process run on the first page. If it changes on a later page, the cursor is invalid.
   */
  readonly boot: string | undefined;
  readonly pages: number;
  readonly upTo: number | undefined;
  readonly request: PullRequest;
  /** The membership version at the start of the sync. */
  readonly table: number;
}

export class Pulls {
  readonly #host: PullHost;
  readonly #gate = new PullGate();
  readonly #cursors = new Map<MemberId, Cursor>();
  readonly #runs = new Map<MemberId, Run>();
  readonly #syncedAt = new Map<MemberId, number>();
  /** The gate deadline that the timer is set for. */
  #armedFor: number | undefined;
  /** The membership version, incremented on each change. */
  #table = 0;
  /** Until this core time, disconnected members are waited for too. */
  #patientUntil = Number.NEGATIVE_INFINITY;
  /**
   * Until this core time, members stored as gone are waited for, because they may have returned.
   */
  #startedUntil = Number.NEGATIVE_INFINITY;

  constructor(host: PullHost) {
    this.#host = host;
  }

  /** True while sends are blocked. */
  get isShut(): boolean {
    return this.#gate.isShut;
  }

  /**
   * Returns the time since the last complete sync with each member, in ms. Members never synced are
   * omitted.
   */
  ages(): ReadonlyMap<MemberId, number> {
    const ages = new Map<MemberId, number>();
    for (const member of this.#host.others()) {
      const at = this.#syncedAt.get(member);
      if (at !== undefined) ages.set(member, this.#host.now() - at);
    }
    return ages;
  }

  /**
   * Blocks sends after a start, until shortly after the first response, or until no member is
   * reachable.
   */
  started(): void {
    const wait = Math.min(SETTLE_WAIT_MAX_MS, this.#host.delayMs);
    const until = this.#host.now() + wait;
    this.#startedUntil = until;
    this.#shut({ until, expect: this.#present(), extend: true, afterFirstMs: this.#waitMs() });
    askRegularly(this.#host, (member) => this.ask(member));
  }

  /** Called when a member connects. `again` means a reconnect, so messages may have been missed. */
  linked(member: MemberId, again: boolean): void {
    if (again) {
      const until = this.#host.now() + this.#waitMs();
      this.#shut({ until, expect: [member], extend: false });
    }
    this.ask(member);
  }

  stalled(): void {
    const until = this.#host.now() + this.#waitMs();
    this.#shut({ until, expect: this.#present(), extend: true });
    this.#askAll();
  }

  /**
   * Syncs with every member until it responds with the same member list. After that, it starts no
   * send that now belongs to this member.
   */
  tableChanged(): void {
    const until = this.#host.now() + SETTLE_WAIT_MAX_MS;
    this.#shut({ until, expect: this.#present(), extend: true });
    // Earlier responses omitted the topics that this member did not own then.
    this.#table++;
    this.#cursors.clear();
    this.#askAll();
  }

  /** Handles a response. `undefined` means that the call failed. */
  answered(from: MemberId, answer: PullAnswer | undefined): void {
    const run = this.#runs.get(from);
    if (run === undefined) return;
    if (answer === undefined) {
      const { counts, timers } = this.#host;
      counts.add("pull_failed");
      this.#runs.delete(from);
      this.#host.answered(from);
      this.openIfAllowed();
      timers.set(this.#host.now() + PULL_RETRY_MS, () => this.#askAgain(from));
      return;
    }
    this.#host.learn(from, answer);
    const upTo = run.upTo ?? answer.upTo;
    const boot = run.boot ?? answer.boot;
    if (answer.next !== 0 && run.pages < PULL_PAGES_MAX) {
      const request = { ...run.request, before: answer.next };
      this.#runs.set(from, { ...run, boot, pages: run.pages + 1, upTo, request });
      this.#host.ask(from, request);
      return;
    }
    this.#runs.delete(from);
    if (run.table !== this.#table) {
      this.ask(from);
      return;
    }
    if (!this.#host.sameOwners(answer)) {
      this.#host.answered(from);
      this.#gate.heard(this.#host.now());
      this.#armGate();
      this.#host.timers.set(this.#host.now() + PULL_RETRY_MS, () => this.#askAgain(from));
      return;
    }
    if (answer.next === 0) {
      if (boot === answer.boot) this.#cursors.set(from, { boot, upTo });
      this.#syncedAt.set(from, this.#host.now());
    }
    this.#host.answered(from);
    this.#gate.heard(this.#host.now());
    this.#gate.answered(from);
    this.#armGate();
    this.openIfAllowed();
  }

  /** Unblocks sends if no response is outstanding. Also called when a member is gone. */
  openIfAllowed(): void {
    const isPatient = this.#host.now() < this.#patientUntil;
    const isAway = (member: MemberId): boolean =>
      this.#isAway(member) || (!isPatient && this.#host.isLost(member));
    if (this.#gate.tryOpen(isAway)) this.#host.opened();
  }

  #present(): readonly MemberId[] {
    return this.#host.others().filter((member) => !this.#isAway(member));
  }

  /**
   * Right after a start, the stored status is not trusted, because the member may have returned.
   */
  #isAway(member: MemberId): boolean {
    if (this.#host.now() >= this.#startedUntil) return this.#host.isAway(member);
    return !this.#host.others().includes(member);
  }

  #waitMs(): number {
    return Math.min(GRACE_MS, this.#host.delayMs);
  }

  #shut(how: Parameters<PullGate["shut"]>[0]): void {
    if (how.expect.length === 0) return;
    this.#gate.shut(how);
    this.#armGate();
    const at = this.#host.now() + this.#waitMs();
    this.#patientUntil = at;
    this.#host.timers.set(at, () => this.openIfAllowed());
  }

  #armGate(): void {
    const { until } = this.#gate;
    if (until === undefined || until === this.#armedFor) return;
    this.#armedFor = until;
    this.#host.timers.set(until, () => {
      if (this.#armedFor === until) this.#armedFor = undefined;
      if (this.#gate.until !== until) return;
      this.#host.counts.add("pull_timeout");
      this.#gate.open();
      this.#host.opened();
    });
  }

  #askAll(): void {
    for (const member of this.#host.others()) {
      if (this.#host.isLinked(member)) this.ask(member);
    }
  }

  /** Requests a member's new completions and its sends in flight. */
  ask(member: MemberId): void {
    if (this.#runs.has(member) || !this.#host.others().includes(member)) return;
    const { boot, upTo } = this.#cursors.get(member) ?? { boot: "", upTo: 0 };
    const request = { boot, since: upTo, before: 0, digest: this.#host.digest() };
    const nothing = { boot: undefined, upTo: undefined };
    this.#runs.set(member, { ...nothing, pages: 1, request, table: this.#table });
    this.#host.ask(member, request);
  }

  #askAgain(member: MemberId): void {
    if (this.#gate.isShut && this.#host.isLinked(member)) this.ask(member);
  }
}

/** Syncs with one connected member every full sync interval, with 10 % jitter. */
export function askRegularly(
  host: Pick<PullHost, "timers" | "random" | "fullSyncMs" | "now" | "others" | "isLinked">,
  ask: (member: MemberId) => void,
): void {
  const { timers, random, fullSyncMs } = host;
  timers.set(host.now() + fullSyncMs * (0.9 + 0.2 * random.float()), () => {
    const linked = host.others().filter((member) => host.isLinked(member));
    const member = linked[random.below(Math.max(1, linked.length))];
    if (member !== undefined) ask(member);
    askRegularly(host, ask);
  });
}
