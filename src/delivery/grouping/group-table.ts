/**
 * The groups of a handler as every owner of its topic knows them, whichever member sends them: from the events that it accepts
 * and from their outcomes.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import type { GroupPolicy } from "#alert/group-policy.ts";
import type { Delivery } from "#alert/handler.ts";
import { type Level, OK } from "#alert/level.ts";
import { GROUP_FORGET_MS, GROUP_GATHER_MS } from "#alert/limits.ts";
import type { EventMatch } from "#alert/match.ts";
import type { SendEnd } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import { Group, type GroupMember, groupKey, isTold, knownBefore } from "./notification-group.ts";

/** Events that wait to be sent in one message. */
export interface OpenGroup {
  /** For people: the topic, with the tags that the events have in common. */
  readonly name: string;
  /** Event IDs. */
  readonly count: number;
  /** The time until the message is due, ms. */
  readonly dueMs: number;
}

export interface KnownGroupsHost {
  readonly clock: Clock;
  readonly policy: GroupPolicy;
  readonly match: EventMatch;
  readonly topic: string;
  readonly handlerId: string;
  /** States of the topic that are not OK and that the handler has sent. */
  standing(): Iterable<EventState>;
  /**
   * The last level that the handler sent of an event's ID, also in an earlier start; `known` when it has sent none; `undefined`: in
   * doubt.
   */
  toldLevel(event: AlertEvent, known: Level | undefined): Level | undefined;
  /** May the event have been sent before this member accepted it? */
  mayBeSent(event: AlertEvent): boolean;
}

export class KnownGroups {
  readonly #host: KnownGroupsHost;
  readonly #groups = new Map<string, Group>();
  /** Numbers of the events that were taken in. */
  readonly #heard = new WeakMap<AlertEvent, number>();
  /** Alerts that are not over: did the handler want their newest event? */
  readonly #wanted = new Map<string, boolean>();
  #number = 0;
  #sweptAt: number;

  constructor(host: KnownGroupsHost) {
    this.#host = host;
    this.#sweptAt = host.clock.monoMs();
  }

  /** Takes in an event that the handler wants. `isNewest`: it is the newest of its ID. */
  heard(delivery: Delivery, isNewest: boolean): GroupMember {
    const { event } = delivery;
    const now = this.#host.clock.monoMs();
    this.#sweep(now);
    if (isNewest) this.#decided(event, true);
    const group = this.#groupOf(event);
    const member = group.members.get(event.id);
    if (member !== undefined && !isNewest) {
      // A late event is sent with what is known. The topic knew it, but the handler has not sent it.
      this.#heard.set(event, member.number);
      if (member.known !== undefined) member.known = this.#host.toldLevel(event, undefined);
      return member;
    }
    const number = ++this.#number;
    this.#heard.set(event, number);
    if (member === undefined) {
      return group.add(delivery, { now, number, known: this.#knownBefore(delivery) });
    }
    group.renew(member, delivery, now, number);
    return member;
  }

  /** The level that the handler knows when an event of its ID comes; `undefined`: in doubt. */
  #knownBefore({ event, previousLevel }: Delivery): Level | undefined {
    // A late event comes from a member that was in doubt, or knows less.
    if (event.owedTo !== undefined || this.#host.mayBeSent(event)) return undefined;
    return this.#host.toldLevel(event, previousLevel);
  }

  /** This owner is to send the member's events. Where they have waited, another one may have been sending them. */
  takesOver(member: GroupMember): void {
    const { heardAt, notifications, toldNumber } = member;
    const isLate = this.#host.clock.monoMs() - heardAt >= GROUP_GATHER_MS;
    if (isLate && notifications.size === 0 && toldNumber === 0) member.known = undefined;
  }

  /** The handler does not want the newest event of an ID. */
  unwanted(event: AlertEvent): void {
    this.#decided(event, false);
    const member = this.#memberOf(event);
    if (member !== undefined) member.unwantedAfter = knownBefore(member, event.level);
  }

  /**
   * Is there nothing to send for the member? Its alert came and went before the handler had sent it, or the handler does not want
   * its newest event, also after the level that it has sent since.
   */
  isMoot(member: GroupMember): boolean {
    const { event } = member.newest;
    const known = knownBefore(member, event.level);
    if (event.level === OK && known === OK) return true;
    const { unwantedAfter } = member;
    if (unwantedAfter === undefined) return false;
    return known === unwantedAfter || this.#host.match(event, known).kind !== "matches";
  }

  /** Does something of its ID wait? */
  isWaiting(event: AlertEvent): boolean {
    const member = this.#memberOf(event);
    return member !== undefined && !isTold(member);
  }

  #memberOf(event: AlertEvent): GroupMember | undefined {
    return this.#groups.get(this.#keyOf(event))?.members.get(event.id);
  }

  /** Did the handler want the newest event of an alert that is not over? `undefined`: it came before the start. */
  wanted(id: string): boolean | undefined {
    return this.#wanted.get(id);
  }

  #decided({ id, level }: AlertEvent, isWanted: boolean): void {
    if (level === OK) this.#wanted.delete(id);
    else this.#wanted.set(id, isWanted);
  }

  /** The level that the handler knows of an ID that waits; `undefined`: none waits. */
  levelOf(event: AlertEvent): Level | undefined {
    const member = this.#memberOf(event);
    return member === undefined || isTold(member) ? undefined : knownBefore(member, event.level);
  }

  /** Called on every owner when a notification of the handler has ended, whichever member sent it. */
  ended(event: AlertEvent, end: SendEnd): void {
    const group = this.#groups.get(this.#keyOf(event));
    const member = group?.members.get(event.id);
    if (group === undefined || member === undefined) return;
    const isOwn = this.numberOf(event) <= member.toldNumber;
    if (end === "told" && !isOwn) {
      // The message that ended an older event may have shown a newer one, so a doubt stays.
      if (member.known !== undefined || member.newest.event === event) member.known = event.level;
      group.toldAt = this.#host.clock.monoMs();
    }
    if (member.newest.event === event) member.isOver = true;
    if (!member.isOver || member.notifications.size > 0) return;
    group.members.delete(event.id);
    group.reopen();
  }

  /** Other members have sent meanwhile what waits here: only the topic knows what is news for the receiver. */
  forget(): void {
    for (const group of this.#groups.values()) {
      for (const [id, { notifications }] of group.members)
        if (notifications.size === 0) group.members.delete(id);
      group.reopen();
    }
  }

  /** Groups with something left to send. */
  open(): readonly OpenGroup[] {
    this.#sweep(this.#host.clock.monoMs());
    return [...this.#groups.values()].flatMap((group) => {
      const count = group.untold().length;
      const dueMs = Math.max(0, group.dueAt - this.#host.clock.monoMs());
      return count === 0 ? [] : [{ name: group.name, count, dueMs }];
    });
  }

  #keyOf(event: AlertEvent): string {
    return groupKey(this.#host.policy.by, event.tags);
  }

  /** Later ones have larger numbers; infinite for one that was not taken in here. */
  numberOf(event: AlertEvent): number {
    return this.#heard.get(event) ?? Number.POSITIVE_INFINITY;
  }

  #groupOf(event: AlertEvent): Group {
    const { handlerId, policy, topic } = this.#host;
    const key = this.#keyOf(event);
    let group = this.#groups.get(key);
    if (group === undefined) {
      const behind = key === "" ? "" : `:${key}`;
      const names = { id: `${topic}/${handlerId}${behind}`, name: `${topic}${behind}` };
      group = new Group(policy, names);
      this.#groups.set(key, group);
    }
    return group;
  }

  /** An event is taken in before it is sent; one that another handler of the same name took in is news here. */
  memberOf(delivery: Delivery): GroupMember {
    const { event } = delivery;
    const member = this.#groupOf(event).members.get(event.id);
    if (member !== undefined && this.#heard.has(event)) return member;
    return this.heard(delivery, member === undefined);
  }

  /** Alerts of the group that the handler sent earlier and that are not over. */
  othersOf(
    group: Group,
    said: { has(member: GroupMember): boolean },
  ): { readonly count: number; readonly level: Level } {
    const { policy, standing } = this.#host;
    const levels: Level[] = [];
    for (const member of group.members.values()) {
      if (!said.has(member)) levels.push(member.known ?? OK);
    }
    for (const { id, level, tags = {} } of standing()) {
      const isHere = this.#groups.get(groupKey(policy.by, tags)) === group;
      if (isHere && !group.members.has(id)) levels.push(level);
    }
    const lasting = levels.filter((level) => level !== OK);
    return { count: lasting.length, level: lasting.reduce<Level>((a, b) => (b > a ? b : a), OK) };
  }

  /** Some outcomes are never reported: the topic was deleted, or others took over. */
  #sweep(now: number): void {
    if (now - this.#sweptAt < GROUP_FORGET_MS) return;
    this.#sweptAt = now;
    const standing = new Set([...this.#host.standing()].map(({ id }) => id));
    for (const id of this.#wanted.keys()) if (!standing.has(id)) this.#wanted.delete(id);
    for (const [key, group] of this.#groups) {
      for (const [id, { heardAt, notifications }] of group.members) {
        if (notifications.size === 0 && now - heardAt >= GROUP_FORGET_MS) group.members.delete(id);
      }
      group.reopen();
      if (group.isOver(now)) this.#groups.delete(key);
    }
  }
}
