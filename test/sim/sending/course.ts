/**
 * A course of alerts: they come and go, silences begin and end, receivers fail, and members are killed. The last event that a
 * receiver gets of an alert has to show its present state.
 */

import { expect } from "bun:test";
import type { HandlerSpec } from "#alert/handlers/handler.ts";
import type { SilenceChange } from "#silences/silence.ts";
import { programOf } from "../alert-run.ts";
import { AlertCluster } from "../world/alert-cluster.ts";
import type { EndpointMood } from "../world/endpoints.ts";
import type { SimMember } from "../world/sim-member.ts";

const HANDLERS: Readonly<Record<string, Partial<HandlerSpec>>> = {
  each: {},
  changes: { match: "changed() == TRUE" },
  "all events": { keep: "all" },
  later: { after: "6s" },
  "again and again": { repeat: "1m" },
  group: { group: { wait: "5s", interval: "10s" } },
  "group of changes": { match: "changed() == TRUE", group: { wait: "3s", interval: "5s" } },
};
const IDS = ["a", "b", "c", "d"] as const;
const MOODS = ["well", "hangs", "refuses", "mute"] as const;
const STEPS = 40;
const SAFE_WITHIN_MS = 60_000;

type Id = (typeof IDS)[number];

export interface CourseOptions {
  readonly members?: number;
  /** The factor by which pauses are shorter, so that kills come before answers of receivers. Above 1, receivers also fail. */
  readonly haste?: number;
  readonly topic?: string;
  /** The number of members that may be down at the same time. */
  readonly down?: number;
  /** Alerts are WARNING, too, and tasks raise an event for each point that is not OK. */
  readonly repeats?: boolean;
}

/** `silent`: the member is killed with its host. */
interface Kill {
  readonly silent?: boolean;
  readonly downMs: number;
  readonly thenMs?: number;
}

export class Course {
  readonly cluster: AlertCluster;
  readonly #levels = new Map<Id, 0 | 2 | 3>();
  readonly #silences: SilenceChange[] = [];
  /** The level that the task of a process has judged last. */
  readonly #judged = new Map<string, number>();
  /** Requests that a single server forgot in a power failure. docs/known-limits.md lists this limit. */
  readonly #forgotten = new Set<string>();
  readonly #haste: number;
  readonly #topic: string;
  readonly #down: number;
  readonly #repeats: boolean;

  constructor(seed: number, options: CourseOptions) {
    const { members = 1, haste = 1, topic = "t", down = 1, repeats = false } = options;
    this.#repeats = repeats;
    this.#haste = haste;
    this.#topic = topic;
    this.#down = down;
    this.cluster = new AlertCluster(seed, { members, delayMs: 5_000 });
    this.cluster.onStart = (program) => {
      for (const silence of this.#silences) program.alerts.silences.put(silence);
    };
    this.cluster.form();
    for (const [id, more] of Object.entries(HANDLERS)) {
      expect(this.cluster.define(this.cluster.handler(topic, id, more))).toBeUndefined();
    }
  }

  /** Takes random steps. */
  play(): void {
    const { random } = this.cluster;
    for (let i = 0; i < STEPS; i++) {
      if (random.float() < 0.5) this.data();
      const dice = random.float();
      if (dice < 0.6) this.change(this.#one(IDS));
      else if (dice < 0.75) this.#silenceAny();
      else this.#killAny();
      if (this.#haste > 1 && random.float() < 0.1) {
        this.mood(this.#one([...Object.keys(HANDLERS), "*"]), this.#one(MOODS));
      }
      if (random.float() < 0.7) this.cluster.run((random.float() * 6_000) / this.#haste);
    }
  }

  /** Heals everything and waits. Returns the alerts whose last notification shows another level than the present one. */
  settle(): readonly string[] {
    const { cluster } = this;
    cluster.endpoints.heal();
    for (const member of cluster.members) member.start();
    for (let i = 0; i < 4; i++) {
      cluster.run(5_000);
      this.data();
    }
    cluster.run(400_000);
    const wrong = Object.keys(HANDLERS).flatMap((handler) =>
      IDS.flatMap((id) => {
        const [sent, level] = [this.#lastSent(handler, id), this.#levels.get(id) ?? 0];
        // A handler with steps does not say that an alert got better, only that it is over.
        const { after, repeat } = HANDLERS[handler] ?? {};
        const hasSteps = after !== undefined || repeat !== undefined;
        const isRight = sent === level || (hasSteps && sent > level && level > 0);
        if (this.#forgotten.has(`${handler} ${id}`)) return [];
        return isRight ? [] : [`${handler} sent that ${id} is ${sent}, not ${level}`];
      }),
    );
    return [...wrong, ...cluster.wrong];
  }

  /** The level in the last notification of an alert that the receiver of a handler accepted; OK when there was none. */
  #lastSent(handler: string, id: string): number {
    const named = this.cluster
      .arrivals({ handler })
      .toSorted((a, b) => (a.acceptedAt ?? 0) - (b.acceptedAt ?? 0))
      .flatMap((send) => (send.named.length > 0 ? send.named : [send]));
    return named.findLast((event) => event.id === id)?.level ?? 0;
  }

  #one<T>(list: readonly T[]): T {
    return list[this.cluster.random.below(list.length)] as T;
  }

  /** An alert comes, goes, or changes its level. */
  change(id: Id): void {
    const before = this.#levels.get(id) ?? 0;
    const others = ([0, 2, 3] as const).filter((level) => level !== before);
    this.#levels.set(id, this.#repeats ? this.#one(others) : before === 3 ? 0 : 3);
    this.data();
  }

  /** Points of all series reach the members that are there, whose tasks raise what has changed; the writer waits for the answer. */
  data(): void {
    const { cluster } = this;
    const ready = cluster.members.filter((member) => isReady(member));
    for (const id of IDS) {
      const level = this.#levels.get(id) ?? 0;
      const isRepeated = this.#repeats && level !== 0;
      const raising = ready.filter((one) => this.#judge(one, id, level) !== level || isRepeated);
      if (raising.length === 0) continue;
      cluster.raise({ topic: this.#topic, id, level }, raising);
      cluster.run(6);
    }
    let safe = 0;
    for (const member of ready) {
      member.run(
        () =>
          void programOf(member)
            ?.alerts.settled()
            .then(() => safe++),
      );
    }
    cluster.until("all alerts are safe", SAFE_WITHIN_MS, () => safe === ready.length);
  }

  mood(handler: string, kind: Exclude<EndpointMood["kind"], "paced" | "slow">): void {
    this.cluster.endpoints.setMood(handler, undefined, { kind });
  }

  /** Gives the level before. A task that has just started knows what its topic does. */
  #judge(member: SimMember, id: string, level: number): number {
    const key = `${member.index} ${member.boot} ${id}`;
    const before =
      this.#judged.get(key) ?? programOf(member)?.alerts.topics.event(this.#topic, id)?.level ?? 0;
    this.#judged.set(key, level);
    return before;
  }

  #silenceAny(): void {
    const { random } = this.cluster;
    const lengthMs = 1_000 + random.below(20_000);
    this.silence(lengthMs, random.float() < 0.5 ? undefined : this.#one(IDS));
  }

  /** Without an `id`: all alerts. */
  silence(lengthMs: number, id?: Id): void {
    const { cluster } = this;
    const [first] = cluster.members;
    const starts = { ms: Math.floor((first?.wallOffsetMs ?? 0) + cluster.clock.now), ns: 0 };
    const ends = { ms: starts.ms + lengthMs, ns: 0 };
    const [name, value] = id === undefined ? ["topic", this.#topic] : ["event", id];
    const matchers = [{ name, value, isRegex: false, isEqual: true }];
    const more = { matchers, starts, ends, plannedEnds: ends, author: "", comment: "" };
    const silence = { id: `s${this.#silences.length}`, ...more };
    const change = { silence, version: { counter: 1, member: "m" } };
    this.#silences.push(change);
    for (const member of cluster.members) {
      if (isReady(member)) member.run(() => programOf(member)?.alerts.silences.put(change));
    }
  }

  #killAny(): void {
    const { members, random } = this.cluster;
    const member = this.#one(members);
    if (members.filter((one) => !isReady(one)).length >= this.#down) return;
    const silent = random.float() < 0.3;
    const downMs = (random.float() * 3_000) / this.#haste;
    if (this.#down === 1) this.kill(member, { silent, downMs, thenMs: random.float() * 600 });
    else this.killMeanwhile(member, { silent, downMs: 2 * downMs });
  }

  /** Kills a member, and goes on when it has been started again for a moment. */
  kill(member: SimMember, { silent = false, downMs, thenMs = 0 }: Kill): void {
    this.#crash(member, silent);
    this.cluster.run(downMs);
    member.start();
    this.cluster.run(thenMs);
  }

  /** Kills a member, which starts again while all goes on. */
  killMeanwhile(member: SimMember, { silent = false, downMs }: Kill): void {
    this.#crash(member, silent);
    this.cluster.clock.after(downMs, () => member.start());
  }

  #crash(member: SimMember, withHost: boolean): void {
    const { clock, endpoints, members } = this.cluster;
    const unflushed = endpoints.sends.filter(
      ({ startedAt }) => withHost && clock.now - startedAt < member.diskDelayMs,
    );
    for (const send of members.length === 1 ? unflushed : []) {
      for (const { id } of [send, ...send.named]) this.#forgotten.add(`${send.handler} ${id}`);
    }
    member.crash(withHost);
  }
}

function isReady(member: SimMember): boolean {
  return member.state === "up" && programOf(member)?.ready === true;
}
