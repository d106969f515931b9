/**
 * One member's SWIM protocol as a synchronous state machine: each step takes an input and the time,
 * and returns actions.
 *
 * The machine performs no I/O and has no clock or randomness of its own, so it behaves identically
 * in the daemon and in the simulator. No input makes it throw: invalid data is counted and dropped.
 * Its components share one `Core`.
 *
 * Based on SWIM (2002) and Lifeguard (2017).
 */

import type { IdTable } from "../messages/member-id.ts";
import type { Profile } from "../messages/message.ts";
import type { SyncEntry } from "../messages/sync.ts";
import type { MemberId, MonoMs } from "../ports.ts";
import { Affiliation } from "./cluster-identity.ts";
import { Links } from "./connections.ts";
import { Core, type CoreSetup } from "./core.ts";
import { Spreader } from "./dissemination/gossip.ts";
import { Syncer, syncEntry } from "./dissemination/push-pull.ts";
import { Notes } from "./dissemination/user-events.ts";
import type { Action, Input } from "./io.ts";
import { Departure } from "./leave.ts";
import { Facts } from "./merge-rules.ts";
import type { KeyReport } from "./packets/key-ring.ts";
import { Reception, type RecordHandlers } from "./packets/packet-handler.ts";
import { Prober } from "./probing/prober.ts";
import type { Image } from "./snapshot.ts";
import type { Entry } from "./table.ts";
import { TimerLoop } from "./timer-loop.ts";

export class Swim {
  readonly #core: Core;
  readonly #timers: TimerLoop;
  readonly #links: Links;
  readonly #spreader: Spreader;
  readonly #facts: Facts;
  readonly #prober: Prober;
  readonly #syncer: Syncer;
  readonly #notes: Notes;
  readonly #affiliation: Affiliation;
  readonly #departure: Departure;
  readonly #reception: Reception;
  #started = false;

  constructor(setup: CoreSetup, entries: readonly SyncEntry[] = []) {
    const core = new Core(setup);
    this.#core = core;
    this.#timers = new TimerLoop(core);
    this.#links = new Links(core, (packet, link) => this.#reception.frame(packet, link));
    this.#spreader = new Spreader(core, this.#links);
    this.#facts = new Facts(core, this.#spreader, {
      turnedAlive: (entry, isNew) => this.#turnedAlive(entry, isNew),
      turnedGone: (entry) => this.#syncer.heal(entry),
      selfRemoved: () => this.#affiliation.selfRemoved(),
      duplicate: () => this.#affiliation.stopAsDuplicate(),
    });
    this.#prober = new Prober(core, this.#facts, this.#links);
    this.#syncer = new Syncer(core, this.#facts, this.#links);
    this.#notes = new Notes(core, this.#spreader);
    this.#affiliation = new Affiliation(core, this.#facts, this.#syncer, {
      hasStarted: () => this.#started,
      resume: () => this.#resume(),
      stop: () => this.#stop(),
    });
    this.#departure = new Departure(core, this.#facts);
    this.#reception = new Reception(core, this.#links, {
      handlers: this.#makeHandlers(),
      compareHash: (sender, high, low) => this.#syncer.compareHash(sender, high, low),
    });
    this.#affiliation.remember(entries);
    core.out = [];
    core.viewChanged = false;
  }

  // Read-only accessors

  get id(): MemberId {
    return this.#core.id;
  }

  get clusterId(): string {
    return this.#core.clusterId;
  }

  get initialized(): boolean {
    return this.#core.initialized;
  }

  get incarnation(): number {
    return this.#core.self.incarnation;
  }

  get epoch(): number {
    return this.#core.self.epoch;
  }

  /** The number of times that this process changed clusters. */
  get life(): number {
    return this.#core.life;
  }

  get boot(): bigint {
    return this.#core.boot;
  }

  get profile(): Profile {
    return this.#core.profile;
  }

  /** True if broadcasts are queued. */
  get hasNews(): boolean {
    return this.#core.queue.size > 0;
  }

  /** The local health score from 0 to 7, and its peak. */
  get health(): { readonly score: number; readonly peak: number } {
    return this.#core.awareness;
  }

  get counters(): Readonly<Record<string, number>> {
    return this.#core.counters;
  }

  /** Reports the encryption keys that other members use for gossip. */
  keyReport(now: MonoMs): KeyReport {
    return this.#core.codec.ring.report(now);
  }

  /** Current sizes of all bounded collections. */
  get sizes(): {
    readonly members: number;
    readonly queue: number;
    readonly timers: number;
    readonly links: number;
    readonly relays: number;
    /** Replay windows of unknown senders. */
    readonly windows: number;
  } {
    return {
      members: this.#core.table.size,
      queue: this.#core.queue.size,
      timers: this.#core.timers.size,
      links: this.#links.open,
      relays: this.#prober.relays,
      windows: this.#reception.strangers,
    };
  }

  get ids(): IdTable {
    return this.#core.ids;
  }

  /**
   * Returns all entries, including the local member and tombstones. Callers must not modify or
   * retain them.
   */
  entries(): Iterable<Entry> {
    return this.#core.table.all();
  }

  entry(id: MemberId): Entry | undefined {
    return this.#core.table.get(id);
  }

  /** Returns when the last UDP ping from the member arrived. */
  pingHeardAt(id: MemberId): MonoMs | undefined {
    const at = this.#core.table.get(id)?.pingedAt ?? Number.NEGATIVE_INFINITY;
    return at === Number.NEGATIVE_INFINITY ? undefined : at;
  }

  get viewHash(): { readonly high: number; readonly low: number } {
    return { high: this.#core.table.hashHigh, low: this.#core.table.hashLow };
  }

  /** Returns the state to persist. */
  image(): Image {
    const core = this.#core;
    const entries: SyncEntry[] = [];
    for (const entry of core.table.all()) if (entry !== core.self) entries.push(syncEntry(entry));
    return {
      clusterId: core.clusterId,
      initialized: core.initialized,
      epoch: core.self.epoch,
      joined: core.profile.joined,
      incarnation: core.planted("forgets-incarnation") ? 0 : core.reserved,
      boot: core.boot,
      entries,
    };
  }

  /** Returns the member table for a join offer, including the local member. */
  table(): SyncEntry[] {
    const entries: SyncEntry[] = [];
    for (const entry of this.#core.table.all()) entries.push(syncEntry(entry));
    return entries;
  }

  // State machine

  /**
   * Processes one input. If `now` is earlier than in the previous step, the previous time is used.
   */
  step(input: Input, now: MonoMs): readonly Action[] {
    const core = this.#core;
    core.now = Math.max(core.now, now);
    core.out = [];
    if (this.#started && !core.halted) this.#timers.noticeStall();
    this.#dispatch(input);
    this.#timers.run();
    if (core.viewChanged) {
      core.viewChanged = false;
      core.out.push({ kind: "view" });
    }
    this.#timers.askForWake();
    return core.out;
  }

  #dispatch(input: Input): void {
    const core = this.#core;
    if (core.halted && input.kind !== "stored" && input.kind !== "ended") return;
    switch (input.kind) {
      case "start":
        this.#start();
        return;
      case "wake":
        this.#timers.woke();
        return;
      case "datagram":
        this.#reception.datagram(input.from, input.bytes);
        return;
      case "send-failed":
        this.#prober.onSendFailed(input.to, input.why);
        return;
      case "opened":
        this.#links.opened(input.connection);
        return;
      case "accepted":
        this.#links.accepted(input.connection, input.from);
        return;
      case "data":
        this.#links.data(input.connection, input.bytes);
        return;
      case "ended":
        this.#links.ended(input.connection, input.why);
        return;
      case "stored":
        core.stored(input.ticket, input.ok);
        return;
      case "adopt":
        this.#affiliation.adopt(input.offer);
        return;
      case "admit":
        this.#affiliation.admit(input.version, input.profile);
        return;
      case "remove":
        this.#affiliation.remove(input.id);
        return;
      case "removed":
        this.#facts.removed({
          kind: "removed",
          epoch: input.epoch,
          id: core.id,
          remover: core.id,
        });
        return;
      case "leave":
        this.#departure.leave();
        return;
      case "depart":
        this.#departure.depart();
        return;
      case "note":
        this.#notes.send(input.noteKind, input.bytes);
        return;
      case "profile":
        this.#facts.updateSelf({ ...core.profile, ...input.change });
        return;
      case "options":
        core.options = input.options;
        return;
      case "keys":
        core.codec.setKeys(input.keys, input.acceptPlain);
        this.#links.keysChanged();
        return;
      case "sync": {
        const entry = core.table.get(input.with);
        if (entry !== undefined) this.#syncer.request(entry, "join");
        return;
      }
      case "check":
        this.#prober.checks.begin(input.with, input.check);
        return;
    }
  }

  #makeHandlers(): RecordHandlers {
    const facts = this.#facts;
    return {
      ping: (record, origin) => this.#prober.onPing(record, origin),
      ack: (record, origin) => this.#prober.onAck(record, origin),
      "ping-req": (record, origin) => this.#prober.onPingReq(record, origin),
      nack: (record, origin) => this.#prober.onNack(record, origin),
      alive: (record) => facts.alive(record.version, record.profile),
      suspect: (record) => facts.suspect(record),
      dead: (record) => facts.dead(record),
      left: (record) => facts.left(record),
      removed: (record) => facts.removed(record),
      note: (record) => this.#notes.hear(record),
      big: () => this.#core.count("big-frames"),
      sync: (record, origin) => this.#syncer.onSync(record, origin),
      pad: () => {},
    };
  }

  #start(): void {
    if (this.#started) return;
    this.#started = true;
    if (this.#core.table.members < 2) return;
    this.#resume();
    this.#facts.announceSelf();
    this.#syncer.greetAll();
  }

  /** Starts probing, gossip and sync. They do not run on a standalone member. */
  #resume(): void {
    this.#spreader.start();
    this.#prober.start();
    this.#syncer.start();
  }

  /** Cancels all work in progress, when this member leaves or switches its cluster. */
  #stop(): void {
    this.#core.timers.clear();
    this.#core.timersCleared();
    this.#links.reset();
    this.#prober.reset();
    this.#syncer.reset();
    this.#spreader.reset();
    this.#reception.reset();
  }

  #turnedAlive(entry: Entry, isNew: boolean): void {
    if (!this.#started) return;
    if (isNew) this.#prober.inserted(entry);
    this.#resume();
    this.#syncer.turnedAlive(entry);
  }
}
