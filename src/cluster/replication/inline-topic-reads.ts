/**
 * Cluster-wide reads of inline topics for the API. An inline topic belongs to one task and is not
 * replicated: each member that runs the task has its own copy.
 *
 * The copies of all members are merged. The newest state of each alert wins, because a member that
 * ran the task earlier still has outdated states. A topic is reported as unknown while its task
 * runs nowhere. Event details are left out and fetched only when a single event is requested.
 */

import type { EventState } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import type { TopicInfo, Topics } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { compareTime } from "#lib/time.ts";
import type { InlineTopic, ReadAnswer, ReadRequest } from "../calls/read-topics.ts";
import type { MemberId } from "../ports.ts";
import { INLINE_FRESH_MS, READ_EVENTS_MAX } from "./limits.ts";

export interface InlineTopicsParts {
  readonly clock: Clock;
  readonly local: Topics;
  readonly isShared: (topic: string) => boolean;
  readonly others: () => readonly MemberId[];
  readonly ask: (member: MemberId, request: ReadRequest) => Promise<ReadAnswer | undefined>;
}

/** An event state and the member that has it. `member` is `undefined` for the local member. */
interface Held {
  readonly state: EventState;
  readonly member: MemberId | undefined;
}

interface Known {
  collected: number;
  readonly states: Map<string, Held>;
  /** The newest state in the topic. */
  newest: Held | undefined;
}

/** The inline topics of another member, by ID. */
interface Told {
  readonly member: MemberId;
  readonly topics: ReadonlyMap<string, InlineTopic>;
}

export class InlineTopics {
  readonly #parts: InlineTopicsParts;
  #last: { readonly at: number; readonly told: Promise<readonly Told[]> } | undefined;

  constructor(parts: InlineTopicsParts) {
    this.#parts = parts;
  }

  /** Returns the local inline topics with their firing and resolved alerts. */
  local(): readonly InlineTopic[] {
    let free = READ_EVENTS_MAX;
    const { isShared, local } = this.#parts;
    return local
      .list("", OK)
      .filter(({ id }) => !isShared(id))
      .map(({ id, collected }) => {
        const states = (local.events(id, OK) ?? [])
          .filter(({ level, duration }) => level !== OK || Number(duration) > 0)
          .slice(0, free)
          .map((state) => ({ ...state, details: "" }));
        free -= states.length;
        return { id, collected, states, isClosed: local.isClosed?.(id) === true };
      });
  }

  async list(): Promise<readonly TopicInfo[]> {
    const { isShared, local } = this.#parts;
    const told = await this.#told();
    const own = local.list("", OK).map(({ id }) => id);
    const ids = new Set([...own, ...told.flatMap(({ topics }) => [...topics.keys()])]);
    return [...ids].flatMap((id) => {
      const known = isShared(id) ? undefined : this.#joined(id, told);
      return known === undefined ? [] : [infoOf(id, known)];
    });
  }

  async get(topic: string): Promise<TopicInfo | undefined> {
    const known = await this.#known(topic);
    return known && infoOf(topic, known);
  }

  async isKnown(topic: string): Promise<boolean> {
    return (await this.#known(topic)) !== undefined;
  }

  async events(topic: string, minLevel: Level): Promise<readonly EventState[] | undefined> {
    const known = await this.#known(topic);
    if (known === undefined) return undefined;
    return [...known.states.values()]
      .map(({ state }) => state)
      .filter(({ level }) => level >= minLevel);
  }

  /**
   * Returns the member with the newest state of an alert, or `undefined` if that is the local
   * member or the alert is unknown.
   */
  async holder(topic: string, id?: string): Promise<MemberId | undefined> {
    const known = await this.#known(topic);
    return (id === undefined ? known?.newest : known?.states.get(id))?.member;
  }

  async #known(topic: string): Promise<Known | undefined> {
    return this.#joined(topic, await this.#told());
  }

  /** Merges all members' copies of a topic. Returns `undefined` if its task runs nowhere. */
  #joined(id: string, told: readonly Told[]): Known | undefined {
    const { local } = this.#parts;
    const known: Known = { collected: 0, states: new Map(), newest: undefined };
    let isOpen = false;
    const own = local.get(id);
    if (own !== undefined) {
      isOpen = local.isClosed?.(id) !== true;
      add(known, { ...own, states: local.events(id, OK) ?? [] }, undefined);
    }
    for (const { member, topics } of told) {
      const topic = topics.get(id);
      if (topic === undefined) continue;
      isOpen ||= topic.isClosed !== true;
      add(known, topic, member);
    }
    return isOpen ? known : undefined;
  }

  /** Caches the peers' topics briefly, so that concurrent reads share one round of calls. */
  #told(): Promise<readonly Told[]> {
    const now = this.#parts.clock.monoMs();
    if (this.#last === undefined || now - this.#last.at > INLINE_FRESH_MS) {
      this.#last = { at: now, told: this.#ask() };
    }
    return this.#last.told;
  }

  async #ask(): Promise<readonly Told[]> {
    const { ask, others } = this.#parts;
    return Promise.all(
      others().map(async (member) => {
        const answer = await ask(member, { what: "inline" });
        return { member, topics: new Map(answer?.inline?.map((topic) => [topic.id, topic])) };
      }),
    );
  }
}

function infoOf(id: string, { collected, states }: Known): TopicInfo {
  const levels = [...states.values()].map(({ state }) => state.level);
  return { id, collected, level: levels.reduce<Level>((a, b) => (b > a ? b : a), OK) };
}

function add(
  known: Known,
  { collected, states }: Pick<InlineTopic, "collected" | "states">,
  member: MemberId | undefined,
): void {
  known.collected = Math.max(known.collected, collected);
  for (const state of states) {
    const held = { state, member };
    const before = known.states.get(state.id);
    if (before === undefined || isNewer(state, before.state)) known.states.set(state.id, held);
    if (known.newest === undefined || isNewer(state, known.newest.state)) known.newest = held;
  }
}

function isNewer({ time: a }: EventState, { time: b }: EventState): boolean {
  return compareTime(a.ms, a.ns, b.ms, b.ns) > 0;
}
