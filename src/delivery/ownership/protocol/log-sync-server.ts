/**
 * Answers another member that asks what was done: completions of the topics that the asker owns, and the sends that are under
 * way here. The asking side is `log-sync-client.ts`.
 */

import { digestOf } from "#cluster/placement/ranking.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { BATCH_BYTES_MAX, PAGE_MAX } from "../limits.ts";
import type { CompletionEntry, LaneId, PullAnswer, PullRequest } from "./peer-messages.ts";

type PullAnswersHost = Host<"completions" | "dispatch">;

export class PullAnswers {
  readonly #host: PullAnswersHost;

  /** Notifications that owners of other topics have sent lately: two owners that cannot reach each other ask this member. */
  #witnessed: { readonly entry: CompletionEntry; readonly at: number }[] = [];

  constructor(host: PullAnswersHost) {
    this.#host = host;
  }

  /** An owner of a topic that is not this member's has sent something. */
  witnessed(entry: CompletionEntry): void {
    if (this.#witnessed.length >= 2 * PAGE_MAX) this.#witnessed.splice(0, PAGE_MAX);
    this.#witnessed.push({ entry, at: this.#host.now() });
  }

  answer(from: MemberId, request: PullRequest): PullAnswer {
    const { completions, dispatch, rankings, self } = this.#host;
    dispatch.turns.asked(from);
    const boot = this.#token;
    const upTo = completions.sequence;
    const holds = request.before === 0 ? this.#holds() : [];
    const seen = request.before === 0 ? this.#witnessedFor(from) : [];
    if (request.digest === completions.digest) return { boot, upTo, entries: seen, next: 0, holds };
    const since = request.boot === boot ? request.since : 0;
    const wanted = ({ topic }: { readonly topic: string }): boolean => {
      const { home, acting } = rankings.of(topic);
      if (this.#host.isInline(topic) || home.includes(from) || acting.includes(from)) return true;
      return rankings.successorsOf(topic, self).includes(from);
    };
    const { before } = request;
    const { entries, next } = completions.page({ since, before, max: PAGE_MAX, wanted });
    return { boot, upTo, entries: [...entries, ...seen], next, holds };
  }

  #witnessedFor(owner: MemberId): readonly CompletionEntry[] {
    const { delayMs, now, rankings } = this.#host;
    const since = now() - 2 * delayMs;
    this.#witnessed = this.#witnessed.filter(({ at }) => at >= since);
    const entries = this.#witnessed.map(({ entry }) => entry);
    return entries.filter(({ topic }) => rankings.of(topic).acting.includes(owner));
  }

  /** Lanes whose events are being sent here, or wait for their receiver. */
  #holds(): readonly LaneId[] {
    if (this.#host.planted("no-hold")) return [];
    const holds: LaneId[] = [];
    let length = 0;
    for (const { topic, id, handler } of this.#host.dispatch.sends.holds()) {
      length += topic.length + id.length + handler.length;
      if (length > BATCH_BYTES_MAX) break;
      holds.push({ topic, id, handler });
    }
    return holds;
  }

  /** Was an answer given by a member that ranks as this one does? */
  isSameTable({ boot }: PullAnswer): boolean {
    return boot.endsWith(`.${this.#tableDigest}`);
  }

  /**
   * The start and the table that "since" belongs to. Answers name only topics that the asker owns, so after a change of owners
   * it must get everything again, however old.
   */
  get #token(): string {
    return `${this.#host.boot}.${this.#tableDigest}`;
  }

  /** Equal on members that rank alike. */
  get #tableDigest(): string {
    const { members, places, redundancy } = this.#host.rankings;
    // Members of releases without zones answer by the same digest as long as places change nothing.
    const more = places === "" ? [] : [places];
    return digestOf(String(redundancy), ...[...members].sort(), ...more).toString(16);
  }
}
