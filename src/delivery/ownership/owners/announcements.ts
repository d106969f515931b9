/**
 * Reports to the other members which inline topics run here, and keeps their lists true.
 *
 * Each member is the only author of its own list, so a list is a sequence of changes: a peer gets those after the last
 * one it took, or everything when it does not know where it stands (a new start on either side). Every full-sync interval,
 * and on every new connection, a peer says the digest of what it has; a list that differs is sent anew.
 */

import { digestOf } from "#cluster/placement/ranking.ts";
import type { MemberId } from "#cluster/ports.ts";
import type { CoreParts } from "../components.ts";
import { ANNOUNCE_RETRY_MS, INLINE_TOPICS_MAX, PAGE_MAX, WITHDRAWN_KEPT_MAX } from "../limits.ts";
import { askRegularly } from "../protocol/log-sync-client.ts";
import type { Runners } from "./inline-topic-members.ts";

/** One page of a list. */
export interface Announcement {
  /** Start of the process that announces. */
  readonly boot: string;
  /** The change up to which the receiver must know the list; -1 = forget what is known of it. */
  readonly after: number;
  /** The change up to which it knows it then. */
  readonly upTo: number;
  /** Topic and fingerprint; an empty fingerprint withdraws. */
  readonly topics: readonly (readonly [topic: string, fingerprint: string])[];
}

export interface AnnouncementAnswer {
  /** False: the receiver does not know the list up to `after`. */
  readonly taken: boolean;
  /** The digest of the list as the receiver now has it. */
  readonly digest: string;
}

export interface AnnouncementHost
  extends Pick<
    CoreParts,
    "boot" | "fullSyncMs" | "random" | "timers" | "counts" | "now" | "others" | "isLinked"
  > {
  readonly runners: Runners;
  tell(member: MemberId, announcement: Announcement): void;
  /** Other members run these topics than before. */
  changed(topics: ReadonlySet<string>): void;
}

interface Change {
  readonly fingerprint: string;
  readonly change: number;
}

interface Peer {
  /** The change up to which it knows our list; `undefined` = nothing is known. */
  known: number | undefined;
  /** The page on its way. */
  flight: Announcement | undefined;
  /** The member is to be asked even when there is nothing new. */
  check: boolean;
  waiting: boolean;
}

interface Author {
  boot: string;
  upTo: number;
  digest: bigint;
}

export class Announcements {
  readonly #host: AnnouncementHost;
  readonly #peers = new Map<MemberId, Peer>();
  /** The lists of the others, as far as they are known. */
  readonly #authors = new Map<MemberId, Author>();
  /** Topic → fingerprint and number of its last change, in order of change. */
  readonly #log = new Map<string, Change>();
  /** The last changes once more: a member that is nearly up to date gets them without a look through all. */
  #latest: (readonly [topic: string, change: Change])[] = [];
  #changes = 0;
  /** Withdrawals up to this change are forgotten. */
  #floor = 0;
  #withdrawn = 0;
  #digest = 0n;
  /** Tasks have been started: before, an empty list would only say that the process is new. */
  #ready = false;

  constructor(host: AnnouncementHost) {
    this.#host = host;
    askRegularly(host, (member) => this.linked(member));
  }

  /** The list is complete as far as this start goes: it may go to the others. */
  ready(): void {
    if (this.#ready) return;
    this.#ready = true;
    for (const member of this.#host.others()) this.#tell(member);
  }

  /** A topic runs here with these handlers; empty = not any more. */
  put(topic: string, fingerprint: string): void {
    const before = this.#log.get(topic);
    if ((before?.fingerprint ?? "") === fingerprint) return;
    this.#log.delete(topic);
    if (before !== undefined && before.fingerprint !== "") {
      this.#digest ^= digestOf(topic, before.fingerprint);
    } else if (before !== undefined) this.#withdrawn--;
    if (fingerprint !== "") this.#digest ^= digestOf(topic, fingerprint);
    else this.#withdrawn++;
    const change = { fingerprint, change: ++this.#changes };
    this.#log.set(topic, change);
    this.#latest.push([topic, change]);
    if (this.#latest.length >= 2 * PAGE_MAX) {
      this.#latest = this.#latest.slice(PAGE_MAX);
    }
    if (this.#withdrawn > WITHDRAWN_KEPT_MAX) this.#forgetWithdrawn();
    for (const member of this.#host.others()) this.#tell(member);
  }

  linked(member: MemberId): void {
    this.#peer(member).check = true;
    this.#tell(member);
  }

  /** Only these are members from now on: the others run nothing any more, as far as this one is concerned. */
  retain(members: readonly MemberId[]): void {
    for (const member of this.#peers.keys()) {
      if (!members.includes(member)) this.#peers.delete(member);
    }
    for (const member of [...this.#authors.keys()]) {
      if (members.includes(member)) continue;
      this.#authors.delete(member);
      this.#apply(member, [], "anew");
    }
  }

  /** Another member says which topics it runs. */
  received(from: MemberId, { boot, after, upTo, topics }: Announcement): AnnouncementAnswer {
    const known = this.#authors.get(from);
    if (after >= 0 && (known?.boot !== boot || known.upTo !== after)) {
      return { taken: false, digest: "" };
    }
    const author = after < 0 ? { boot, upTo, digest: 0n } : (known ?? { boot, upTo, digest: 0n });
    this.#authors.set(from, author);
    author.upTo = upTo;
    author.digest = this.#apply(from, topics, after < 0 ? "anew" : "more");
    return { taken: true, digest: author.digest.toString(16) };
  }

  /** The answer to a page; `undefined` when there was none, `refused` when the peer does not know the call. */
  answered(from: MemberId, answer: AnnouncementAnswer | undefined | "refused"): void {
    const peer = this.#peers.get(from);
    const { flight } = peer ?? {};
    if (peer === undefined || flight === undefined) return;
    peer.flight = undefined;
    if (answer === "refused") return;
    if (answer === undefined) {
      this.#retry(from, peer);
      return;
    }
    if (!answer.taken) {
      // One that does not take a full list is asked again later, not at once.
      if (flight.after < 0) this.#retry(from, peer);
      else {
        peer.known = undefined;
        this.#tell(from);
      }
      return;
    }
    peer.known = flight.upTo;
    if (peer.known === this.#changes && answer.digest !== this.#digest.toString(16)) {
      this.#host.counts.add("inline_list_repaired");
      peer.known = undefined;
      if (flight.after < 0) this.#retry(from, peer);
      else this.#tell(from);
      return;
    }
    this.#tell(from);
  }

  #tell(member: MemberId): void {
    const peer = this.#peer(member);
    if (!this.#ready || peer.flight !== undefined || peer.waiting) return;
    if (!this.#host.isLinked(member)) return;
    if (peer.known === this.#changes && !peer.check) return;
    peer.check = false;
    const page = this.#page(peer.known);
    peer.flight = page;
    this.#host.tell(member, page);
  }

  #page(known: number | undefined): Announcement {
    const { boot } = this.#host;
    const after = known === undefined || known < this.#floor ? -1 : known;
    const topics: [string, string][] = [];
    let upTo = this.#changes;
    for (const [topic, { fingerprint, change }] of this.#since(after)) {
      if (change <= after || (after < 0 && fingerprint === "")) continue;
      if (topics.length >= PAGE_MAX) break;
      topics.push([topic, fingerprint]);
      upTo = change;
    }
    if (topics.length < PAGE_MAX) upTo = this.#changes;
    return { boot, after, upTo, topics };
  }

  /** All changes after this one, and perhaps earlier ones, each topic once. */
  #since(after: number): Iterable<readonly [topic: string, change: Change]> {
    const first = this.#latest[0]?.[1].change ?? Number.POSITIVE_INFINITY;
    if (after < first - 1) return this.#log;
    return this.#latest.filter(([topic, change]) => this.#log.get(topic) === change);
  }

  #retry(member: MemberId, peer: Peer): void {
    peer.waiting = true;
    peer.check = true;
    const { timers, now } = this.#host;
    timers.set(now() + ANNOUNCE_RETRY_MS, () => {
      peer.waiting = false;
      if (this.#peers.get(member) === peer) this.#tell(member);
    });
  }

  #peer(member: MemberId): Peer {
    let peer = this.#peers.get(member);
    if (peer === undefined) {
      peer = { known: undefined, flight: undefined, check: false, waiting: false };
      this.#peers.set(member, peer);
    }
    return peer;
  }

  #forgetWithdrawn(): void {
    for (const [topic, { fingerprint }] of this.#log) {
      if (fingerprint === "") this.#log.delete(topic);
    }
    this.#withdrawn = 0;
    this.#floor = this.#changes;
  }

  /** Takes a part of a list, or a new list; returns its digest. */
  #apply(from: MemberId, topics: Announcement["topics"], how: "anew" | "more"): bigint {
    const { runners } = this.#host;
    const changed = new Set<string>();
    let digest = this.#authors.get(from)?.digest ?? 0n;
    if (how === "anew") {
      digest = 0n;
      const listed = new Set(topics.map(([topic]) => topic));
      for (const [topic] of runners.ofMember(from)) {
        if (!listed.has(topic) && runners.learn(from, topic, "")) changed.add(topic);
      }
    }
    for (const [topic, fingerprint] of topics) {
      const known = runners.fingerprintOf(from, topic);
      if (how === "more" && known !== "") digest ^= digestOf(topic, known);
      if (fingerprint !== "") digest ^= digestOf(topic, fingerprint);
      if (known === "" && runners.countOf(from) >= 2 * INLINE_TOPICS_MAX) continue;
      if (runners.learn(from, topic, fingerprint)) changed.add(topic);
    }
    if (changed.size > 0) this.#host.changed(changed);
    return digest;
  }
}
