/**
 * A group: the event IDs of which a handler has not sent the newest event yet, and the time when their message is due.
 *
 * Every owner of the topic has the same groups, from the events that it accepts and their outcomes, so that another owner can
 * continue.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { GroupPolicy } from "#alert/group-policy.ts";
import type { Delivery } from "#alert/handler.ts";
import { CRITICAL, type Level, OK } from "#alert/level.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import type { EndReason, Notification } from "../notification.ts";
import type { Digest } from "./grouper.ts";

/** An event ID in a group. */
export interface GroupMember {
  readonly group: Group;
  /** The newest event of the ID that the handler wants. */
  newest: Delivery;
  /**
   * Its number among the events that came, and that of the last one that was sent: nothing is left to send of that one and older
   * ones.
   */
  number: number;
  toldNumber: number;
  /** Monotonic, ms. */
  heardAt: number;
  /** The last level that the handler sent; `undefined`: in doubt. */
  known: Level | undefined;
  /** The handler did not want the newest event, because it knew this level; absent: it wants the event. */
  unwantedAfter: Level | undefined;
  /** Notifications of it that this owner is to send, with the numbers of the events. */
  readonly notifications: Map<Notification, number>;
  /** The message that names it. */
  digest: Digest | undefined;
  /** The end of the last notification that was sent, or was not worth sending. */
  lastEnd: { readonly outcome: Outcome; readonly why: EndReason };
  /** The outcome of the newest event is known. */
  isOver: boolean;
}

export class Group {
  readonly #policy: GroupPolicy;
  /** The handler's event ID for it. */
  readonly id: string;
  readonly name: string;
  readonly members = new Map<string, GroupMember>();
  /**
   * When the first event came that has not been sent since; `undefined`: computed when it is needed, as events end in thousands.
   */
  #openedAt: number | undefined = Number.POSITIVE_INFINITY;
  /** When a message left last; monotonic, ms. */
  toldAt = Number.NEGATIVE_INFINITY;
  /** Until when others that it holds are waited for; monotonic, ms. */
  gatherUntil: number | undefined;
  /** The level of the last digest, and of the one under way. */
  level: Level = OK;
  saying: Level = OK;

  constructor(policy: GroupPolicy, names: { readonly id: string; readonly name: string }) {
    this.#policy = policy;
    this.id = names.id;
    this.name = names.name;
  }

  /** Monotonic, ms; infinite while there is nothing to send. */
  get dueAt(): number {
    const { intervalMs, waitMs } = this.#policy;
    this.#openedAt ??= this.untold().reduce(
      (first, { heardAt }) => Math.min(first, heardAt),
      Number.POSITIVE_INFINITY,
    );
    return Math.max(this.#openedAt + waitMs, this.toldAt + intervalMs);
  }

  /** Members with something left to send. */
  untold(): readonly GroupMember[] {
    return [...this.members.values()].filter((member) => !isTold(member));
  }

  /**
   * May the group be sent? An owner that takes over from a silent one is given its events one by one, and waits for the others
   * as long as for the first time.
   */
  isGathered(now: number): boolean {
    if (now < this.dueAt) return false;
    if (
      this.untold().every(
        ({ digest, notifications }) => notifications.size > 0 || digest !== undefined,
      )
    ) {
      return true;
    }
    this.gatherUntil ??= now + this.#policy.waitMs;
    return now >= this.gatherUntil;
  }

  add(
    delivery: Delivery,
    { now, number, known }: Pick<GroupMember, "number" | "known"> & { readonly now: number },
  ): GroupMember {
    const member: GroupMember = {
      group: this,
      newest: delivery,
      number,
      toldNumber: 0,
      heardAt: now,
      known,
      unwantedAfter: undefined,
      notifications: new Map(),
      digest: undefined,
      lastEnd: { outcome: SENT, why: "sent" },
      isOver: false,
    };
    this.members.set(delivery.event.id, member);
    if (this.#openedAt !== undefined) this.#openedAt = Math.min(this.#openedAt, now);
    return member;
  }

  /** Something newer of an ID that it holds. */
  renew(member: GroupMember, delivery: Delivery, now: number, number: number): void {
    if (isTold(member)) member.heardAt = now;
    member.newest = delivery;
    member.number = number;
    member.unwantedAfter = undefined;
    member.isOver = false;
    if (this.#openedAt !== undefined) this.#openedAt = Math.min(this.#openedAt, member.heardAt);
  }

  /** A message has left, or members went. */
  reopen(): void {
    this.#openedAt = undefined;
  }

  /** Is only the time of the last message left, and that long ago? */
  isOver(now: number): boolean {
    return this.members.size === 0 && now >= this.toldAt + this.#policy.intervalMs;
  }
}

export function isTold({ number, toldNumber }: GroupMember): boolean {
  return number <= toldNumber;
}

/** The last level that the handler sent, for an event of this level: where that is in doubt, any level is news. */
export function knownBefore({ known }: GroupMember, level: Level): Level {
  return known ?? (level === OK ? CRITICAL : OK);
}

/** The values of the tags that it is put together by. */
export function groupKey(by: readonly string[], tags: AlertEvent["tags"]): string {
  return by.length === 0 ? "" : by.map((tag) => `${tag}=${tags[tag] ?? ""}`).join(",");
}
