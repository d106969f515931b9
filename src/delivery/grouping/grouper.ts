/**
 * Puts events of a handler together in one message, before its queue.
 *
 * Each event is a notification of its own, with its own end, that waits here until its group is due. The text of a digest is
 * put together when its turn before the receiver comes, so it names each ID once, as it is then. An event that a newer one of
 * its ID has replaced ends with it.
 */

import type { AlertEvent } from "#alert/event.ts";
import type { Delivery } from "#alert/handler.ts";
import { OK } from "#alert/level.ts";
import { GROUP_GATHER_MS } from "#alert/limits.ts";
import type { Outcome } from "#alert/outcome.ts";
import { topicAddress } from "#alert/page-url.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { HandlerQueue } from "../handler-queue.ts";
import type { EndReason, Notification } from "../notification.ts";
import { type Addresses, outgoingEvent } from "../outgoing-event.ts";
import { digestOf } from "./digest.ts";
import { KnownGroups, type KnownGroupsHost } from "./group-table.ts";
import { type Group, type GroupMember, knownBefore } from "./notification-group.ts";

export interface GroupingParts extends KnownGroupsHost {
  readonly clock: Clock;
  readonly log: Log;
  /** The addresses that messages contain. */
  readonly addresses: Addresses;
  isSilenced(event: AlertEvent): boolean;
}

/** The event is owed then, like one that is raised under a silence. */
const SILENCED: GroupMember["lastEnd"] = {
  outcome: { kind: "rejected", error: "while it waited for its group" },
  why: "silenced",
};

/** One message, from when its group is due until the receiver took it or not. */
export interface Digest extends Notification {
  readonly group: Group;
  readonly members: readonly GroupMember[];
  /** The text of the attempt under way, by member. */
  readonly said: Map<GroupMember, Said>;
  /** When the last message of the group before this one was sent. */
  readonly toldBefore: number;
}

/** A member's event with its number, and whether there was nothing to say. */
interface Said {
  readonly number: number;
  readonly event: AlertEvent;
  readonly isMoot: boolean;
}

export class Grouping {
  readonly #parts: GroupingParts;
  readonly #queue: HandlerQueue;
  readonly known: KnownGroups;
  readonly #members = new Map<Notification, GroupMember>();
  readonly #timers = new Map<Group, Cancel>();

  constructor(parts: GroupingParts, queue: HandlerQueue) {
    this.#parts = parts;
    this.#queue = queue;
    this.known = new KnownGroups(parts);
  }

  /** Events that no receiver has begun with. */
  get waiting(): number {
    let waiting = 0;
    for (const notification of this.#members.keys()) if (this.isWaiting(notification)) waiting++;
    return waiting;
  }

  tell(notification: Notification): void {
    const delivery = notification.delivery();
    if (delivery === undefined) return;
    const member = this.known.memberOf(delivery);
    const number = this.known.numberOf(delivery.event);
    if (number <= member.toldNumber) {
      // Together with what came later.
      notification.ended(member.lastEnd.outcome, member.lastEnd.why);
      return;
    }
    this.known.takesOver(member);
    member.notifications.set(notification, number);
    this.#members.set(notification, member);
    this.#arm(member.group);
  }

  /** Takes it back; a digest of which nothing is left goes, too. */
  cancel(notification: Notification): void {
    const member = this.#members.get(notification);
    this.#members.delete(notification);
    member?.notifications.delete(notification);
    const digest = member?.digest;
    if (digest?.members.every(({ notifications }) => notifications.size === 0) !== true) return;
    this.#queue.cancel(digest);
    letGo(digest);
  }

  isWaiting(notification: Notification): boolean {
    const member = this.#members.get(notification);
    if (member === undefined) return false;
    return member.digest === undefined || this.#queue.isWaiting(member.digest);
  }

  /** Hands over what is not in flight, oldest first. */
  release(): readonly Notification[] {
    const released: Notification[] = [];
    for (const waiting of this.#queue.release()) {
      if (isDigest(waiting)) letGo(waiting);
      else released.push(waiting);
    }
    for (const [notification, member] of this.#members) {
      if (member.digest !== undefined) continue;
      member.notifications.delete(notification);
      this.#members.delete(notification);
      released.push(notification);
    }
    return released;
  }

  /** For who waits for company: how long yet, ms; `undefined` when it is on its way. */
  dueMs(notification: Notification): number | undefined {
    const member = this.#members.get(notification);
    if (member === undefined || member.digest !== undefined) return undefined;
    return Math.max(0, member.group.dueAt - this.#parts.clock.monoMs());
  }

  /** The same of all that wait. */
  *dues(): Iterable<number> {
    for (const notification of this.#members.keys()) {
      const dueMs = this.dueMs(notification);
      if (dueMs !== undefined) yield dueMs;
    }
  }

  /** Groups that wait for company are sent now. */
  hurry(): void {
    for (const group of [...this.#timers.keys()]) this.#tell(group);
  }

  #arm(group: Group): void {
    if (this.#timers.has(group)) return;
    const { clock } = this.#parts;
    // Events that another owner leaves behind are late already.
    const waitMs = Math.max(GROUP_GATHER_MS, group.dueAt - clock.monoMs());
    const cancel = clock.after(waitMs, () => {
      if (group.isGathered(clock.monoMs())) this.#tell(group);
      else {
        this.#timers.delete(group);
        this.#arm(group);
      }
    });
    this.#timers.set(group, cancel);
  }

  /** The group is due. */
  #tell(group: Group): void {
    this.#timers.get(group)?.();
    this.#timers.delete(group);
    group.gatherUntil = undefined;
    const members: GroupMember[] = [];
    for (const member of [...group.members.values()]) {
      if (member.digest !== undefined || member.notifications.size === 0) continue;
      if (this.known.isMoot(member)) this.#leaveOut(member);
      else if (this.#parts.isSilenced(member.newest.event)) this.#end(member, SILENCED);
      else members.push(member);
    }
    const { max } = this.#parts.policy;
    const toldBefore = group.toldAt;
    if (members.length > 0) group.toldAt = this.#parts.clock.monoMs();
    members.sort((a, b) => b.newest.event.level - a.newest.event.level);
    for (let i = 0; i < members.length; i += max) {
      this.#send(group, members.slice(i, i + max), toldBefore);
    }
    group.reopen();
  }

  #send(group: Group, members: readonly GroupMember[], toldBefore: number): void {
    const digest: Digest = {
      group,
      members,
      toldBefore,
      said: new Map(),
      id: group.id,
      level: members[0]?.newest.event.level ?? OK,
      delivery: () => this.#deliveryOf(digest),
      ended: (outcome, why) => this.#ended(digest, outcome, why),
    };
    for (const member of members) member.digest = digest;
    this.#queue.enqueue(digest);
  }

  /** The message with the newest events; `undefined` when there is nothing left to send. */
  #deliveryOf({ group, members, said }: Digest): Delivery | undefined {
    said.clear();
    for (const member of members) {
      if (member.notifications.size === 0) continue;
      const { newest, number } = member;
      said.set(member, { number, event: newest.event, isMoot: this.known.isMoot(member) });
    }
    const { addresses, log, policy, topic } = this.#parts;
    const parts = [...said.keys()]
      .filter((member) => !this.known.isMoot(member))
      .map((member) => ({
        event: outgoingEvent(member.newest.event, addresses),
        previousLevel: knownBefore(member, member.newest.event.level),
      }));
    if (!isSome(parts)) return undefined;
    const url = topicAddress(addresses.publicUrl, topic);
    const [{ event: first }] = parts;
    const shared = Object.fromEntries(policy.by.map((tag) => [tag, first.tags[tag] ?? ""]));
    const names = { topic, id: group.id, name: group.name, url };
    const event = digestOf(
      {
        ...names,
        parts,
        others: this.known.othersOf(group, said),
        answerUrl: (time) => addresses.ackUrl({ topic, id: "", time, shared }),
      },
      policy.texts,
      (err) =>
        log.error("a template does not fit, the default takes its place", { group: group.id, err }),
    );
    group.saying = event.level;
    return { event, previousLevel: group.level };
  }

  #ended(digest: Digest, outcome: Outcome, why: EndReason): void {
    letGo(digest);
    const { group, members, said } = digest;
    if (outcome.kind !== "sent") {
      // Nobody was notified: the next message need not wait for this one.
      group.toldAt = digest.toldBefore;
      for (const member of members) {
        // The message may have reached the receiver nevertheless.
        if (why === "failed" && said.has(member)) member.known = undefined;
        this.#end(member, { outcome, why });
      }
      return;
    }
    if (why === "sent") group.level = group.saying;
    const told = [...said.values()].filter(({ isMoot }) => !isMoot).length;
    const note = told === 1 ? {} : { note: `in a message with ${told - 1} others` };
    for (const [member, { event, isMoot, number }] of said) {
      if (isMoot) {
        this.#leaveOut(member);
        continue;
      }
      const { level, time } = event;
      member.toldNumber = number;
      member.known = level;
      // The older ones end first, and the process may end behind them.
      this.#end(member, { outcome: { ...outcome, ...note, newest: { level, time } }, why });
    }
    group.reopen();
    // Some events came while the message was on its way.
    if (members.some(({ notifications }) => notifications.size > 0)) this.#arm(group);
  }

  #leaveOut(member: GroupMember): void {
    member.toldNumber = member.number;
    const note =
      member.unwantedAfter !== undefined
        ? "it changed before its group was due, and the handler does not want that"
        : "it was over before its group was due";
    const { level, time } = member.newest.event;
    this.#end(member, {
      outcome: { kind: "sent", note, newest: { level, time } },
      why: "left out",
    });
  }

  /** Ends the notifications of a member; after a success, those up to the event that was sent. */
  #end(member: GroupMember, end: GroupMember["lastEnd"]): void {
    const { outcome, why } = end;
    member.lastEnd = end;
    for (const [notification, number] of [...member.notifications]) {
      if (outcome.kind === "sent" && number > member.toldNumber) continue;
      member.notifications.delete(notification);
      this.#members.delete(notification);
      notification.ended(outcome, why);
    }
  }
}

function isSome<T>(list: readonly T[]): list is readonly [T, ...T[]] {
  return list.length > 0;
}

function isDigest(notification: Notification): notification is Digest {
  return "members" in notification;
}

/** A digest is over, or was taken back: its members may be named by another one. */
function letGo(digest: Digest): void {
  for (const member of digest.members) if (member.digest === digest) member.digest = undefined;
}
