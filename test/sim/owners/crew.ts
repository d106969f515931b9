/**
 * A few members that raise alerts by a timetable: times count from when their cluster is formed, and are the alerts' data times.
 * Endpoints are judged event by event.
 */

import type { AlertEvent } from "#alert/events/event.ts";
import type { Level } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { programOf } from "../alert-run.ts";
import { AlertCluster } from "../world/alert-cluster.ts";
import type { EndpointMood, Send as Request } from "../world/endpoints.ts";
import { pair } from "../world/network.ts";
import type { SimMember } from "../world/sim-member.ts";

export interface CrewOptions {
  readonly seed: number;
  readonly members: number;
  /** Of these only so many are in the cluster at first. */
  readonly inside?: number;
  readonly redundancy?: number;
  readonly delayMs?: number;
  readonly topics?: readonly string[];
  readonly handlers?: readonly string[];
  /** Largest time an endpoint takes, ms. */
  readonly endpointMs?: number;
  /** Sends of one member at once. */
  readonly atOnce?: number;
  /** The endpoint's mood for an event; the endpoint accepts the event when there is none. */
  readonly judge?: (send: Send) => EndpointMood | undefined;
}

/** One request as an endpoint saw it. */
export interface Send extends Pick<Request, "member" | "topic" | "id" | "level" | "handler"> {
  readonly at: number;
  /** Data time, ms. */
  readonly time: number;
  readonly ended: number | undefined;
  readonly accepted: boolean;
}

export class Crew {
  readonly random: SeededRandom;
  readonly cluster: AlertCluster;
  readonly #start: number;
  /** Topics of their tasks' own with the names of their handler sets, by member. */
  readonly #tasks = new Map<number, Map<string, string>>();

  constructor(options: CrewOptions) {
    const { seed, members, redundancy = 0, delayMs = 10_000, endpointMs = 5, judge } = options;
    this.random = new SeededRandom(seed);
    const { inside = members, atOnce: inFlightMax } = options;
    const more = inFlightMax === undefined ? {} : { inFlightMax };
    const answerMs = endpointMs;
    this.cluster = new AlertCluster(seed, {
      members: inside,
      redundancy,
      delayMs,
      answerMs,
      ...more,
    });
    this.cluster.onStart = (program, member) => {
      for (const task of this.#tasks.get(member.index) ?? []) program.openTask(...task);
    };
    this.cluster.form();
    for (const topic of options.topics ?? ["t"]) {
      for (const handler of options.handlers ?? ["h"]) {
        this.cluster.define(this.cluster.handler(topic, handler), undefined, true);
      }
    }
    for (let i = inside; i < members; i++) this.cluster.newMember(redundancy).start();
    this.cluster.run(1_000);
    if (judge !== undefined) {
      this.cluster.endpoints.judge = (request) => judge(this.#sendOf(request));
    }
    this.#start = this.cluster.clock.now;
  }

  get now(): number {
    return this.cluster.clock.now - this.#start;
  }

  at(time: number, run: () => void): void {
    this.cluster.clock.at(this.#start + time, run);
  }

  /** Runs until this time. */
  run(until: number): void {
    this.cluster.run(until - this.now);
  }

  get members(): readonly number[] {
    return this.cluster.members.map(({ index }) => index);
  }

  get sends(): readonly Send[] {
    return this.cluster.endpoints.sends.map((request) => this.#sendOf(request));
  }

  #sendOf(request: Request): Send {
    const { member, topic, id, level, handler, time, startedAt, acceptedAt, answeredAt } = request;
    const ended = answeredAt === undefined ? undefined : answeredAt - this.#start;
    return {
      member,
      topic,
      id,
      level,
      handler,
      time,
      ended,
      at: startedAt - this.#start,
      accepted: acceptedAt !== undefined,
    };
  }

  isUp(index: number): boolean {
    return programOf(this.#at(index))?.ready === true;
  }

  #at(index: number): SimMember {
    return this.cluster.at(index);
  }

  /** The members' indices in rank order for a topic. */
  ranking(topic = "t"): readonly number[] {
    const some = this.cluster.members.find(({ index }) => this.isUp(index)) ?? this.#at(0);
    const { ranking } = this.cluster.program(some).ownership.owners(topic);
    return ranking.map((id) => this.cluster.members.findIndex((member) => member.id === id));
  }

  counter(index: number, name: string): number {
    return programOf(this.#at(index))?.ownership.counters()[name] ?? 0;
  }

  /** Sum over the members that are up. */
  total(name: string): number {
    return this.cluster.counter(name);
  }

  /** The counters that are not yet zero; empty when all is settled. */
  get busy(): readonly string[] {
    const sizes = ["events_held", "outbox_size", "lanes", "sends_in_flight"];
    return sizes.filter((name) => this.total(name) > 0);
  }

  publish(index: number, event: AlertEvent, scope: "cluster" | "local" = "cluster"): void {
    const member = this.#at(index);
    member.run(() => {
      if (this.isUp(index)) programOf(member)?.alerts.publish(event, scope);
    });
  }

  /** Raises an event on these members within `skewMs`. */
  raise(
    what: { readonly topic?: string; readonly id: string; readonly level?: Level },
    at: number,
    on: readonly number[] = this.members,
    skewMs = 5,
  ): void {
    const { topic = "t", id, level = 3 } = what;
    const scope = topic.startsWith("main:") ? "local" : "cluster";
    for (const index of on) {
      const later = this.random.float() * skewMs;
      this.at(at + later, () => this.publish(index, eventOf(topic, id, at, level), scope));
    }
  }

  /** A task with handlers of its own is started here; equal names are equal handlers. */
  openTask(index: number, topic: string, set = "slack"): void {
    const tasks = this.#tasks.get(index) ?? new Map<string, string>();
    this.#tasks.set(index, tasks.set(topic, set));
    this.#at(index).run(() => programOf(this.#at(index))?.openTask(topic, set));
  }

  closeTask(index: number, topic: string): void {
    this.#tasks.get(index)?.delete(topic);
    this.#at(index).run(() => programOf(this.#at(index))?.alerts.nodes.closeInline(topic));
  }

  kill(index: number): void {
    this.#at(index).crash(false);
  }

  restart(index: number): void {
    this.#at(index).start();
  }

  pause(index: number): void {
    this.#at(index).pause();
  }

  resume(index: number): void {
    this.#at(index).resume();
  }

  leave(index: number): void {
    this.cluster.stop(this.#at(index));
  }

  /** `member add` and `member remove`, typed at the first member that is neither. */
  add(index: number): void {
    this.cluster.add(this.#other(index), this.#at(index));
  }

  remove(index: number): void {
    this.cluster.operator.remove(this.#other(index), this.#at(index), () => {});
  }

  #other(index: number): SimMember {
    return this.#at(index === 0 ? 1 : 0);
  }

  /** Two members do not reach each other, all others reach both. */
  cutBetween(a: number, b: number): void {
    const [one, other] = [this.#at(a), this.#at(b)];
    this.cluster.world.network.cut.add(pair(one, other)).add(pair(other, one));
  }

  /** Nothing that the first one sends reaches the second; all others reach both. */
  cutOneWay(from: number, to: number): void {
    this.cluster.world.network.cut.add(pair(this.#at(from), this.#at(to)));
  }

  cut(...group: readonly number[]): void {
    this.cluster.cut(group.map((index) => this.#at(index)));
  }

  heal(): void {
    this.cluster.heal();
  }
}

export function eventOf(topic: string, id: string, time: number, level: Level): AlertEvent {
  return {
    kind: "raised",
    topic,
    id,
    message: `${id} is ${level}`,
    details: "",
    time: { ms: time, ns: 0 },
    duration: 0,
    level,
    name: "cpu",
    taskName: "t",
    category: "",
    group: "nil",
    tags: { host: id },
    fields: { value: time },
    recoverable: true,
    series: null,
    hops: 0,
  };
}

/** Sends that an endpoint took, or that may have arrived, by event and handler. */
export function told(crew: Crew): ReadonlyMap<string, readonly Send[]> {
  return Map.groupBy(
    crew.sends.filter(({ accepted }) => accepted),
    ({ topic, id, time, level, handler }) => `${topic} ${id} ${time} ${level} ${handler}`,
  );
}

export function twice(crew: Crew): readonly string[] {
  return [...told(crew)].filter(([, sends]) => sends.length > 1).map(([name]) => name);
}
