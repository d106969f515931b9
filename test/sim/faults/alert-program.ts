/**
 * The process of one member in the alert simulator: the daemon's features over a virtual clock, disk
 * and network. Handlers send to the simulation's endpoints.
 *
 * The checker sees the messages and answers of other members as they arrive, so that it knows what
 * this member knew without asking the parts that it checks.
 */

import type { AlertEvent, EventState } from "#alert/events/event.ts";
import type { HandlerKind } from "#alert/handlers/handler.ts";
import { defineHandler } from "#alert/handlers/handler.ts";
import { option, optionsSchema } from "#alert/options/option-schema.ts";
import type { MemberId, Rpc } from "#cluster/ports.ts";
import type { PeerPool } from "#cluster/rpc/peer-pool.ts";
import { RpcError } from "#cluster/rpc/rpc-error.ts";
import type { Action } from "#cluster/swim/io.ts";
import { startTasks } from "#daemon/features.ts";
import { DELIVERY_LIMITS } from "#delivery/limits.ts";
import type { AlertService } from "#delivery/service/alert-service.ts";
import { silentLog } from "#lib/log.ts";
import { SeededRandom } from "#lib/random.ts";
import type { EventSink } from "#ownership/contract.ts";
import type { EventStamps } from "#ownership/event-stamps.ts";
import type { OwnershipService } from "#ownership/ownership-service.ts";
import type { Batch, LogSyncResponse } from "#ownership/protocol/peer-messages.ts";
import { alertCompletions } from "#ownership/tables.ts";
import { configOf, type WiredMember, wireMember } from "#test/support/wired-member.ts";
import type { HandlerReplication } from "#topics/handler-replication.ts";
import type { TopicSync } from "#topics/topic-sync.ts";
import type { Endpoints } from "../world/endpoints.ts";
import { MemberClock } from "../world/member-clock.ts";
import { MemberStore, type Platter } from "../world/member-store.ts";
import { SimMembership } from "../world/membership.ts";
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

const config = configOf('alert = { history-retention = "0s" }');

interface Parts {
  readonly platter: Platter;
  readonly options: AlertOptions;
  readonly endpoints: Endpoints;
  readonly witness: AlertWitness;
}

export class AlertProgram implements Program {
  readonly alerts: AlertService;
  readonly stamps: EventStamps;
  readonly ownership: OwnershipService;
  readonly replication: HandlerReplication;
  readonly topicSync: TopicSync;
  readonly rpc: PeerPool;
  readonly membership: SimMembership;
  readonly clock: MemberClock;
  readonly store: MemberStore;
  /** Tasks run: states were taken over and what was left unsettled is taken up. */
  ready = false;
  readonly #wired: WiredMember;
  /** The checker polls the completions, and decoding them takes a tenth of a run. */
  #completions: { readonly commits: number; readonly all: ReadonlyMap<string, string> } | undefined;

  constructor(world: World, member: SimMember, boot: number, parts: Parts) {
    const { options, witness } = parts;
    const clock = new MemberClock(world.clock, member, boot);
    const random = new SeededRandom(world.seed * 31 + member.index * 7907 + boot);
    const common = { clock, random, log: silentLog };
    // A removed member is not suspended, so the checker can require that it sends what it raises.
    const membership = new SimMembership(world, member, { ...common, onRemoved: () => {} });
    const { rpc } = membership;
    const dice = new SeededRandom(world.seed * 17 + member.index * 6151 + boot);
    const isBusy = (call: string): boolean =>
      world.mischief !== undefined && BUSY_CALLS.has(call) && dice.below(BUSY_ONE_IN) === 0;
    watchCalls(rpc, member, { witness, isBusy });
    this.clock = clock;
    this.membership = membership;
    this.rpc = rpc;
    this.store = new MemberStore(world, member, boot, parts.platter);
    this.#wired = wireMember({
      ...common,
      store: this.store,
      hostname: `m${member.index}`,
      membership,
      rpc,
      leave: (handOver) => membership.leave(handOver),
      config: { ...config, alert: { ...config.alert, "topic-buffer-length": options.waitingMax } },
      settings: { delayPerMemberMs: options.delayMs, fullSyncIntervalMs: options.fullSyncMs },
      handlerKinds: [endpointKind(member, boot, parts)],
      limits: {
        attemptTimeoutMs: Math.min(DELIVERY_LIMITS.attemptTimeoutMs, 3 * options.delayMs),
        inFlightMax: options.inFlightMax,
      },
    });
    const { features, registry } = this.#wired;
    this.alerts = features.alerting.alerts;
    this.stamps = features.delivery.stamps;
    this.ownership = features.delivery.ownership;
    this.replication = features.delivery.handlers;
    this.topicSync = features.delivery.topicSync;
    watchSink(this.alerts.sink, member, witness);
    rpc.onConnectionChange((other, state) => witness.link(member, other, state));
    membership.open(registry);
    void startTasks(features).then(() => {
      this.ready = true;
    });
  }

  stepped(actions: readonly Action[]): void {
    this.membership.stepped(actions);
  }

  killed(withHost: boolean): void {
    if (!withHost) this.store.keepWritten();
    this.membership.killed();
  }

  unsynced(): ReturnType<Program["unsynced"]> {
    return this.store.unsynced;
  }

  publish(event: AlertEvent): void {
    this.alerts.publish(event, event.topic.startsWith("main:") ? "local" : "cluster");
  }

  /** SIGTERM: leaves as the daemon does; the process ends after it. */
  async stop(): Promise<void> {
    this.ready = false;
    await this.#wired.close();
    this.store.commitNow();
  }

  /** A task with handlers of its own runs here. */
  openTask(topic: string, set: string): void {
    const position = { line: 1, char: 1 };
    this.alerts.nodes.openInline(topic, [
      { name: "endpoint", args: [{ kind: "string", value: set }], calls: [], position },
    ]);
  }

  /** Newest completion per (topic, event ID, handler), as this member has it on disk. */
  completions(): ReadonlyMap<string, string> {
    const { commits } = this.store;
    if (this.#completions?.commits === commits) return this.#completions.all;
    const all = new Map<string, string>();
    this.#completions = { commits, all };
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
}

function text({ time, level }: EventState): string {
  return `${time.ms}.${time.ns}.${level}`;
}

function endpointKind(member: SimMember, boot: number, { endpoints, witness }: Parts): HandlerKind {
  return defineHandler<{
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
}

/** Shows the witness which events the member accepts, and which sends it starts. */
function watchSink(sink: EventSink, member: SimMember, witness: AlertWitness): void {
  const { accept, send } = sink;
  sink.accept = (event, order, ...rest) => {
    if (order !== "own") witness.accepted(member, event);
    return accept.call(sink, event, order, ...rest);
  };
  sink.send = (ticket, event, handler, ...rest) => {
    witness.started(member, event, handler);
    send.call(sink, ticket, event, handler, ...rest);
  };
}

/**
 * Shows the witness what arrives about completions, before the member gets it. In runs with mischief,
 * a call may be refused as busy, which is the only way to lose a batch while its connection lasts.
 */
function watchCalls(
  rpc: Rpc,
  member: SimMember,
  how: { readonly witness: AlertWitness; readonly isBusy: (call: string) => boolean },
): void {
  const { witness, isBusy } = how;
  const { call, handle } = rpc;
  rpc.call = async (to, type, ...rest) => {
    const answer = await call.call(rpc, to, type, ...rest);
    if (type === "pull-completions") {
      const page = answer as LogSyncResponse;
      witness.heard(member, page);
      if (page.next === 0) witness.pulled(member);
    }
    return answer;
  };
  rpc.handle = (type, answer) =>
    handle.call(rpc, type, (from, payload) => {
      if (isBusy(type)) {
        witness.busy(member, from);
        throw new RpcError("busy", `${type}: too many calls in flight`);
      }
      if (type === "deliver-alerts") witness.heard(member, payload as Batch);
      return answer(from, payload);
    });
}
