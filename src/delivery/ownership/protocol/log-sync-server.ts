/**
 * Serves log syncs: the completions of the topics that the caller owns, and the sends in flight
 * here. The caller's side is `log-sync-client.ts`.
 */

import { digestOf } from "#cluster/placement/ranking.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { Host } from "../components.ts";
import { BATCH_BYTES_MAX, PAGE_MAX } from "../limits.ts";
import type { CompletionEntry, LaneId, PullAnswer, PullRequest } from "./peer-messages.ts";

type PullAnswersHost = Host<"completions" | "dispatch">;

export class PullAnswers {
  readonly #host: PullAnswersHost;

  /**
   * Recent completions of topics that this member does not own. It relays them between owners that
   * cannot reach each other.
   */
  #witnessed: { readonly entry: CompletionEntry; readonly at: number }[] = [];

  constructor(host: PullAnswersHost) {
    this.#host = host;
  }

  /** Records a completion of a topic that this member does not own. */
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

  /** Returns the queues with a send that is started or queued here. */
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

  /** True if the responding member computes the same ranking as this one. */
  isSameTable({ boot }: PullAnswer): boolean {
    return boot.endsWith(`.${this.#tableDigest}`);
  }

  /**
   * Identifies the process run and member list that a cursor is valid for. Responses have only the
   * caller's topics, so it needs a full sync when the owners change.
   */
  get #token(): string {
    return `${this.#host.boot}.${this.#tableDigest}`;
  }

  /** A checksum that is equal on members with the same ranking. */
  get #tableDigest(): string {
    const { members, places, redundancy } = this.#host.rankings;
    // Omit failure domains unless they affect the ranking, so that older releases get the same
    // checksum.
    const more = places === "" ? [] : [places];
    return digestOf(String(redundancy), ...[...members].sort(), ...more).toString(16);
  }
}
