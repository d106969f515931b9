/**
 * The program that a member runs beside its membership, from the daemon's real parts: calls, joining, ownership, handlers,
 * topics.
 *
 * The parts are connected as in `daemon/start/delivery.ts`, over a virtual clock, disk and network; handlers send to the
 * simulation's endpoints. The checker sees the messages and answers of other members as they arrive, so that it knows what this
 * member knew without asking the parts that it checks.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { defineHandler, type HandlerSpec } from "#alert/handler.ts";
import { option, optionsSchema } from "#alert/option-schema.ts";
import { Join } from "#cluster/join.ts";
import { HANDOVER_MS } from "#cluster/limits.ts";
import { memberView } from "#cluster/member-view.ts";
import type { ClusterView, MemberId, MemberView, Rpc } from "#cluster/ports.ts";
import { PeerPool } from "#cluster/rpc/peer-pool.ts";
import { RpcError } from "#cluster/rpc/rpc-error.ts";
import type { Action, Input } from "#cluster/swim/io.ts";
import { CALLS } from "#daemon/cluster/rpc-calls.ts";
import { AlertService } from "#delivery/alert-service.ts";
import { DELIVERY_LIMITS } from "#delivery/limits.ts";
import { HandlerReplication } from "#delivery/replication/handler-replication.ts";
import { TopicSync } from "#delivery/replication/topic-sync.ts";
import { silentLog } from "#lib/log.ts";
import { SeededRandom } from "#lib/random.ts";
import { EventStamps } from "#ownership/event-stamps.ts";
import { OwnershipService } from "#ownership/ownership-service.ts";
import type { Batch, LogSyncResponse } from "#ownership/protocol/peer-messages.ts";
import { alertCompletions } from "#ownership/tables.ts";
import type { Endpoints } from "../world/endpoints.ts";
import { MemberClock } from "../world/member-clock.ts";
import { MemberStore, type Platter } from "../world/member-store.ts";
import { RpcWires, rpcPort } from "../world/rpc-wires.ts";
import type { Program, SimMember, World } from "../world/sim-member.ts";

/** The steps of a member's alerts that the checker sees. */
export interface AlertWitness {
  /** A batch of another member arrived, or an answer to a question about completions. */
  heard(member: SimMember, batch: Pick<Batch, "notices"> | Pick<LogSyncResponse, "entries">): void;
  /** A member answered a question about completions. */
  pulled(member: SimMember): void;
  /** First copy of an event on this member as owner. */
  accepted(member: SimMember, event: AlertEvent): void;
  /** The core decided that the handler sends the event on this member now. */
  started(member: SimMember, event: AlertEvent, handler: string): void;
  /** The handler has sent the event on this member. */
  finishedSend(member: SimMember, event: AlertEvent, handler: string): void;
  link(member: SimMember, other: MemberId, state: "up" | "lost" | "refused"): void;
  /** This member refused a call for now. */
  busy(member: SimMember, from: MemberId): void;
}

export interface AlertOptions {
  /** `[alert] delay-per-member`, ms. */
  readonly delayMs: number;
  /** `[alert] full-sync-interval`, ms. */
  readonly fullSyncMs: number;
  /** Events that may wait for one handler, and requests of one at a time. */
  readonly waitingMax: number;
  readonly inFlightMax: number;
}

/** A busy member refuses one call of so many. */
const BUSY_ONE_IN = 10;
/** The calls that a busy member refuses; their callers have to repeat them. */
const BUSY_CALLS: ReadonlySet<string> = new Set(["deliver-alerts", "pull-completions"]);

interface Waiter {
  readonly holds: () => boolean;
  readonly resolve: (held: boolean) => void;
}

export class AlertProgram implements Program {
  readonly alerts: AlertService;
  readonly stamps: EventStamps;
  readonly ownership: OwnershipService;
  readonly replication: HandlerReplication;
  readonly topicSync: TopicSync;
  readonly rpc: PeerPool;
  readonly join: Join;
  readonly clock: MemberClock;
  readonly store: MemberStore;
  /** Tasks run: states were taken over and what was left unsettled is taken up. */
  ready = false;
  readonly #member: SimMember;
  readonly #wires: RpcWires;
  readonly #listeners: ((view: ClusterView) => void)[] = [];
  readonly #waiters = new Set<Waiter>();
  #view: ClusterView | undefined;
  #gone = false;

  constructor(
    world: World,
    member: SimMember,
    boot: number,
    parts: {
      readonly platter: Platter;
      readonly options: AlertOptions;
      readonly endpoints: Endpoints;
      readonly witness: AlertWitness;
    },
  ) {
    const { options, endpoints, witness } = parts;
    this.#member = member;
    const clock = new MemberClock(world.clock, member, boot);
    this.clock = clock;
    const random = new SeededRandom(world.seed * 31 + member.index * 7907 + boot);
    const log = silentLog;
    const store = new MemberStore(world, member, boot, parts.platter);
    this.store = store;
    this.#wires = new RpcWires(world, member, boot);
    const processBoot = member.swim?.boot ?? 0n;
    this.rpc = new PeerPool(clock, random, log, {
      bind: { host: "", port: rpcPort(member.address) },
      boot: processBoot,
      calls: CALLS,
      isRemoved: (id) => member.swim?.entry(id)?.rank === 4,
      onRemoved: (by) => member.input({ kind: "sync", with: by }),
      sockets: this.#wires,
    });
    const dice = new SeededRandom(world.seed * 17 + member.index * 6151 + boot);
    const isBusy = (call: string): boolean =>
      world.mischief !== undefined && BUSY_CALLS.has(call) && dice.below(BUSY_ONE_IN) === 0;
    const rpc = watched(this.rpc, member, { witness, isBusy });
    const kind = defineHandler<{
      readonly name?: string;
      readonly set?: string;
      readonly remind?: bigint | number;
    }>({
      kind: "endpoint",
      doc: "An endpoint of the simulation.",
      options: optionsSchema({
        name: option.text("The endpoint."),
        set: option.text("Tells sets of handlers apart."),
        remind: option.duration("It forgets alerts that it does not hear of as often."),
      }),
      external: true,
      tick: {
        property: {
          name: "endpoint",
          params: ["string"],
          doc: "Tells the endpoint h.",
          opens: { goType: "*pipeline.EndpointHandler", properties: [] },
        },
        optionsOf: ({ args }) => ({ name: "h", set: JSON.stringify(args) }),
      },
      open: ({ name = "", remind }) => ({
        ...(remind === undefined ? {} : { remindMs: () => Number(remind) / 1e6 }),
        receiver: () => endpoints.receiverOf(name, member.index),
        async send({ event }, signal) {
          const outcome = await endpoints.request(member, boot, { name, event, signal });
          // An answer to a send that was given up reaches nobody.
          const isHeard = outcome.kind === "sent" && !signal.aborted;
          if (isHeard) witness.finishedSend(member, event, name);
          return outcome;
        },
      }),
    });
    const attemptTimeoutMs = Math.min(DELIVERY_LIMITS.attemptTimeoutMs, 3 * options.delayMs);
    this.alerts = new AlertService({
      kinds: [kind],
      services: {
        clock,
        log,
        server: { hostname: `m${member.index}`, clusterId: "", serverId: member.id },
        section: () => undefined,
      },
      database: store,
      clock,
      random,
      log,
      limits: {
        ...DELIVERY_LIMITS,
        attemptTimeoutMs,
        waitingMax: options.waitingMax,
        inFlightMax: options.inFlightMax,
      },
    });
    const { fullSyncMs, delayMs } = options;
    this.stamps = new EventStamps({ clock, log, store, membership: this });
    const { stamps } = this;
    const shared = { clock, random, log, store, rpc, membership: this, stamps };
    const { alerts } = this;
    this.ownership = new OwnershipService(
      {
        ...shared,
        receiver: {
          accept: (event, order, isShared, only) => {
            if (order !== "own") witness.accepted(member, event);
            return alerts.sink.accept(event, order === "own" ? order : "data time", isShared, only);
          },
          record: (event) => alerts.sink.record(event),
          overruled: (...seen) => alerts.sink.overruled(...seen),
          levelBefore: (event) => alerts.sink.levelBefore(event),
          takenOver: (event) => alerts.sink.takenOver(event),
          acceptedEarlier: (event, before) => alerts.sink.acceptedEarlier(event, before),
          send: (ticket, event, handler, mayBeSent) => {
            witness.started(member, event, handler);
            alerts.sink.send(ticket, event, handler, mayBeSent);
          },
          cancel: (ticket) => alerts.sink.cancel(ticket),
          waitOf: (ticket) => alerts.sink.waitOf(ticket),
          adoptRate: (topic, handler, pace) => alerts.sink.adoptRate(topic, handler, pace),
          ended: (...end) => alerts.sink.ended(...end),
          learned: (...completion) => alerts.sink.learned(...completion),
          ownersChanged: () => alerts.sink.ownersChanged(),
          recovered: () => alerts.sink.recovered(),
          leaving: (why) => alerts.sink.leaving(why),
        },
        settledByOwners: (...settled) => alerts.topics.settledByOwners(...settled),
      },
      {
        boot: processBoot,
        delayMs,
        fullSyncMs,
        isInline: (topic) => topic.startsWith("main:"),
      },
    );
    this.replication = new HandlerReplication(
      {
        ...shared,
        table: alerts.handlers,
        owners: (topic) => this.ownership.owners(topic).home,
        deleteTopic: (topic, deletion) => alerts.topics.delete(topic, deletion),
        restoreDeletion: (topic, before) => alerts.topics.recallDeletion(topic, before),
      },
      { fullSyncMs },
    );
    this.topicSync = new TopicSync({ ...shared, states: alerts.topics, isShared: () => true });
    this.replication.onSynced((other) => {
      this.ownership.handlersKnown();
      void this.topicSync.sync(other);
    });
    alerts.setOwnership(this.ownership);
    this.ownership.open();
    this.replication.open();
    this.topicSync.open();
    this.rpc.onConnectionChange((other, state) => witness.link(member, other, state));
    this.rpc.open(this);
    this.join = this.#makeJoin();
    void this.topicSync.settled().then(() => {
      this.ownership.recover();
      this.ready = true;
    });
  }

  view(): ClusterView {
    this.#view ??= this.#makeView();
    return this.#view;
  }

  onChange(listener: (view: ClusterView) => void): void {
    this.#listeners.push(listener);
  }

  stepped(actions: readonly Action[]): void {
    for (const action of actions) {
      if (action.kind === "gone") this.#gone = true;
      if (action.kind !== "view") continue;
      this.#view = undefined;
      const view = this.view();
      for (const listener of this.#listeners) listener(view);
    }
    for (const waiter of this.#waiters) {
      if (!waiter.holds()) continue;
      this.#waiters.delete(waiter);
      waiter.resolve(true);
    }
  }

  killed(withHost: boolean): void {
    if (!withHost) this.store.keepWritten();
    this.#wires.kill();
  }

  unsynced(): ReturnType<Program["unsynced"]> {
    return this.store.unsynced;
  }

  publish(event: AlertEvent): void {
    this.alerts.publish(event, event.topic.startsWith("main:") ? "local" : "cluster");
  }

  /** SIGTERM: leaves as the daemon does; the process ends after it. */
  async stop(): Promise<void> {
    const member = this.#member;
    member.input({ kind: "leave" });
    await this.#within(HANDOVER_MS, this.ownership.handOver("leaving"));
    member.input({ kind: "depart" });
    await this.#until(() => this.#gone, 1_500);
  }

  /** A task with handlers of its own runs here. */
  openTask(topic: string, set: string): void {
    const position = { line: 1, char: 1 };
    this.alerts.nodes.openInline(topic, [
      { name: "endpoint", args: [{ kind: "string", value: set }], calls: [], position },
    ]);
  }

  createHandler(spec: HandlerSpec, force = true): Promise<unknown> {
    return this.replication.create(spec, force);
  }

  /** Newest completion per (topic, event ID, handler), as this member has it on disk. */
  completions(): Map<string, string> {
    const all = new Map<string, string>();
    for (const [, { topic, id, handlers }] of this.store.table(alertCompletions).entries()) {
      for (const [handler, { stamp }] of Object.entries(handlers)) {
        all.set(`${topic}/${id}/${handler}`, `${stamp.ms}.${stamp.ns}.${stamp.level}`);
      }
    }
    return all;
  }

  /** Level and time per event ID of every topic. */
  states(): Map<string, string> {
    const all = new Map<string, string>();
    for (const { id: topic } of this.alerts.topics.list("", 0)) {
      for (const state of this.alerts.topics.events(topic, 0) ?? [])
        all.set(`${topic}/${state.id}`, text(state));
    }
    return all;
  }

  #makeJoin(): Join {
    const member = this.#member;
    const { swim } = member;
    if (swim === undefined) throw new Error("no process");
    return new Join({
      swim,
      clock: this.clock,
      log: silentLog,
      rpc: this.rpc,
      listen: async () => {},
      input: (input) => member.input(input),
      durable: (input) => this.#durable(input),
      until: (holds, waitMs) => this.#until(holds, waitMs),
      clusterIdChanged: () => Promise.resolve(),
      caughtUp: async (other) => {
        if (!(await this.replication.untilEqual(other, 30_000))) throw new Error("lacks handlers");
      },
      rejectJoin: () => undefined,
      handOver: (why) => this.#within(HANDOVER_MS, this.ownership.handOver(why)),
    });
  }

  #durable(input: Input): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#member.whenDurable(resolve);
    this.#member.input(input);
    return promise;
  }

  #until(holds: () => boolean, waitMs: number): Promise<boolean> {
    if (holds()) return Promise.resolve(true);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const waiter = { holds, resolve };
    this.#waiters.add(waiter);
    this.clock.after(waitMs, () => {
      if (this.#waiters.delete(waiter)) resolve(holds());
    });
    return promise;
  }

  async #within(ms: number, work: Promise<void>): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.clock.after(ms, resolve);
    work.then(resolve, resolve);
    await promise;
    cancel();
  }

  #makeView(): ClusterView {
    const { swim } = this.#member;
    if (swim === undefined) throw new Error("no process");
    const members: MemberView[] = [];
    for (const entry of swim.entries()) {
      const view = memberView(entry);
      if (view !== undefined) members.push(view);
    }
    members.sort((a, b) => a.joined - b.joined || (a.id < b.id ? -1 : 1));
    const { clusterId, id, initialized } = swim;
    return { clusterId, localId: id, initialized, members };
  }
}

function text({ time, level }: EventState): string {
  return `${time.ms}.${time.ns}.${level}`;
}

/**
 * The same calls; what comes in about completions is shown to the witness before the parts get it. In runs with mischief a
 * call may be refused for now: the one way in which a batch is not delivered while its connection lasts.
 */
function watched(
  rpc: PeerPool,
  member: SimMember,
  how: { readonly witness: AlertWitness; readonly isBusy: (call: string) => boolean },
): Rpc {
  const { witness, isBusy } = how;
  return {
    async call(to, type, payload, timeoutMs) {
      const answer = await rpc.call(to, type, payload, timeoutMs);
      if (type === "pull-completions") {
        const page = answer as LogSyncResponse;
        witness.heard(member, page);
        if (page.next === 0) witness.pulled(member);
      }
      return answer;
    },
    callAddress: (address, type, payload, timeoutMs) =>
      rpc.callAddress(address, type, payload, timeoutMs),
    notify: (to, type, payload) => rpc.notify(to, type, payload),
    handle: (type, answer) =>
      rpc.handle(type, (from, payload) => {
        if (isBusy(type)) {
          witness.busy(member, from);
          throw new RpcError("busy", `${type}: too many calls in flight`);
        }
        if (type === "deliver-alerts") witness.heard(member, payload as Batch);
        return answer(from, payload);
      }),
    onConnectionChange: (listener) => rpc.onConnectionChange(listener),
  };
}
