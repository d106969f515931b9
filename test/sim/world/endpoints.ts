/**
 * Endpoints outside of the members: the receivers of notifications. They record the ground truth.
 *
 * A request takes time on both ways. What an endpoint does, per handler and member, is set by faults: it answers late,
 * refuses, hangs, or takes the event and its answer is lost.
 */

import type { AlertEvent } from "#alert/events/event.ts";
import { type Outcome, SENT } from "#alert/handlers/outcome.ts";
import type { Random } from "#lib/random.ts";
import type { SimMember, World } from "./sim-member.ts";

export type EndpointMood =
  | { readonly kind: "well" }
  | { readonly kind: "slow"; readonly ms: number }
  /** It is not there for now, or does not know the sender's credentials: the one is tried again, the other is not. */
  | { readonly kind: "refuses" | "rejects" }
  | { readonly kind: "hangs" }
  /** Takes one request in so long, whoever sends it; others are asked to come again after `pauseMs`. */
  | { readonly kind: "paced"; readonly everyMs: number; readonly pauseMs: number }
  /** Takes the event; the sender never gets an answer. */
  | { readonly kind: "mute" };

/** One request as an endpoint saw it. */
export interface Send {
  readonly member: number;
  readonly boot: number;
  /** Cluster the sender belonged to. */
  readonly cluster: string;
  readonly topic: string;
  readonly id: string;
  /** Data time, ms. */
  readonly time: number;
  readonly level: number;
  readonly handler: string;
  /** Of a digest: what it names. */
  readonly named: readonly { readonly id: string; readonly level: number }[];
  readonly startedAt: number;
  /** When the endpoint took it; `undefined` until then, or if it never did. */
  acceptedAt: number | undefined;
  /** When the sender got the answer. */
  answeredAt: number | undefined;
}

const WELL: EndpointMood = { kind: "well" };

const REFUSALS: { readonly [mood in EndpointMood["kind"]]?: Outcome } = {
  refuses: { kind: "retry", error: "503" },
  rejects: { kind: "rejected", error: "401" },
};

export class Endpoints {
  readonly sends: Send[] = [];
  /** Sees every request as it is made. */
  onSend: (send: Send, event: AlertEvent) => void = () => {};
  /** Says what is done with a request, before the moods do. */
  judge: (send: Send) => EndpointMood | undefined = () => undefined;
  readonly #world: World;
  readonly #random: Random;
  readonly #moods = new Map<string, EndpointMood>();
  /** When paced endpoints take the next request. */
  readonly #freeAt = new Map<string, number>();
  /** A well endpoint answers within this, ms. */
  answerMs = 20;
  /** All there are. */
  names: readonly string[] = [];

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  /** `member` undefined: towards everybody. */
  setMood(handler: string, member: number | undefined, mood: EndpointMood | undefined): void {
    const key = `${handler}/${member ?? "*"}`;
    if (mood === undefined) this.#moods.delete(key);
    else this.#moods.set(key, mood);
  }

  heal(): void {
    this.#moods.clear();
  }

  #mood(handler: string, member: number): EndpointMood {
    return (
      this.#moods.get(`${handler}/${member}`) ??
      this.#moods.get(`${handler}/*`) ??
      this.#moods.get("*/*") ??
      WELL
    );
  }

  /** The name under which an endpoint counts its requests; empty for one that does not limit them. */
  receiverOf(handler: string, member: number): string {
    return this.#mood(handler, member).kind === "paced" ? handler : "";
  }

  #takesNow(handler: string, everyMs: number): boolean {
    const { now } = this.#world.clock;
    if (now < (this.#freeAt.get(handler) ?? 0)) return false;
    this.#freeAt.set(handler, now + everyMs);
    return true;
  }

  request(
    member: SimMember,
    boot: number,
    what: { readonly name: string; readonly event: AlertEvent; readonly signal: AbortSignal },
  ): Promise<Outcome> {
    const { clock } = this.#world;
    const { name, event } = what;
    const send: Send = {
      member: member.index,
      boot,
      cluster: member.swim?.clusterId ?? "",
      topic: event.topic,
      id: event.id,
      time: event.time.ms,
      level: event.level,
      handler: name,
      named: (event.parts ?? []).map(({ event: { id, level } }) => ({ id, level })),
      startedAt: clock.now,
      acceptedAt: undefined,
      answeredAt: undefined,
    };
    this.sends.push(send);
    this.onSend(send, event);
    const mood = this.judge(send) ?? this.#mood(name, member.index);
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    if (mood.kind === "hangs") return promise;
    const takes = mood.kind === "slow" ? mood.ms : 0.5 + this.#random.float() * this.answerMs;
    const there = takes * this.#random.float();
    let answer = REFUSALS[mood.kind] ?? SENT;
    clock.after(there, () => {
      // A request that was broken off on the way may or may not have arrived; here it did not.
      if (mood.kind in REFUSALS || what.signal.aborted) return;
      if (mood.kind === "paced" && !this.#takesNow(name, mood.everyMs)) {
        answer = { kind: "slower", error: "429", afterMs: mood.pauseMs };
        return;
      }
      send.acceptedAt = clock.now;
    });
    if (mood.kind === "mute") return promise;
    clock.after(takes, () => {
      if (!member.runs(boot)) return;
      member.run(() => {
        send.answeredAt = clock.now;
        resolve(answer);
      });
    });
    return promise;
  }
}
