/**
 * Connects topics, handlers and delivery, and gives each kind of caller its own interface.
 *
 * Every method is synchronous or waits only for the disk, so nothing here blocks a task.
 * docs/contributing/delivery.md describes the path of an event.
 */

import type { Acknowledgement } from "#alert/acks/acknowledgement.ts";
import { Acknowledgements } from "#alert/acks/acknowledgement.ts";
import { DeliveryFailures } from "#alert/acks/delivery-failures.ts";
import type { EventState, OwnedEvent, RaisedEvent } from "#alert/events/event.ts";
import { isSilentRecovery } from "#alert/events/synthetic-recovery.ts";
import { DisabledServices } from "#alert/handlers/disabled-services.ts";
import type { HandlerKind, HandlerServices } from "#alert/handlers/handler.ts";
import { HandlerKinds } from "#alert/handlers/handler-kinds.ts";
import { takesReassignments } from "#alert/handlers/receiver-name.ts";
import type { HistoryEvent } from "#alert/history/entry.ts";
import type { HistoryRecorder } from "#alert/history/recorder.ts";
import type { Level } from "#alert/level.ts";
import { INFO } from "#alert/level.ts";
import type { OtherTopics } from "#alert/ports.ts";
import { RecoveredEvents } from "#alert/topics/recovered-events.ts";
import type { TopicStore } from "#alert/topics/topic-store.ts";
import { RULES_TOPIC, TopicTable } from "#alert/topics/topic-table.ts";
import { Trace } from "#alert/traces/trace.ts";
import type { RoutedTopics } from "#alertmanager/routed-topics.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Directory } from "#oncall/directory.ts";
import type { Ownership } from "#ownership/contract.ts";
import { Silences } from "#silences/silence.ts";
import type { Store } from "#storage/store.ts";
import { WriteBuffer } from "#storage/write-buffer.ts";
import { StoredTopics } from "#topics/stored-topics.ts";
import type {
  Confirmation,
  DeliveryContext,
  Inhibition,
  OtherOwners,
  RouteOptions,
} from "../context.ts";
import { ALL_CONFIRMED, NO_INHIBITION, NO_OTHERS, NO_ROUTING } from "../context.ts";
import type { DeliveryComponents } from "../dispatch/components.ts";
import { createComponents } from "../dispatch/components.ts";
import { EventProcessor } from "../dispatch/event-processor.ts";
import { passedOver } from "../escalation/places.ts";
import { withEscalating } from "../escalation/silent-recoveries.ts";
import { HandlerManager } from "../handlers/handler-manager.ts";
import type { RoutedHandlers } from "../handlers/routing/routed-handlers.ts";
import type { DeliveryLimits } from "../limits.ts";
import { DELIVERY_LIMITS, EARLY_EVENTS_MAX } from "../limits.ts";
import { NotificationLog } from "../log/notification-log.ts";
import { PreviousLevels } from "../log/previous-levels.ts";
import { PageRecorder } from "../oncall/page-recorder.ts";
import { PeopleHandlers } from "../oncall/people-handlers.ts";
import type { Reachability } from "../queue/reachability.ts";
import { AggregateBuffer } from "../receivers/aggregate-buffer.ts";
import { MessageUpdates } from "../receivers/chat/message-updates.ts";
import { HandlerRegistry } from "../receivers/handler-registry.ts";
import { DeletedAlerts } from "../reconcile/deleted-alerts.ts";
import { LogMaintenance } from "../reconcile/log-maintenance.ts";
import { Responses } from "../reconcile/responses.ts";
import { KindCounts } from "../reports/kind-counts.ts";
import type { LocalHistory } from "../reports/past-outcomes.ts";
import { Reports } from "../reports/reports.ts";
import type { ImportedLog } from "../routes/imported-log.ts";
import type { UnsentFirings } from "../routes/unsent-firings.ts";
import { DeletedTaskAlerts } from "./deleted-task-alerts.ts";
import { LocalTopics } from "./local-topics.ts";
import { NodeTopics } from "./node-topics.ts";
import { OwnedEvents } from "./owned-events.ts";
import { TopicMigration } from "./topic-migration.ts";
import { UNCONNECTED } from "./unconnected-ownership.ts";

export interface AlertServiceOptions {
  /** The available handler kinds; see `handlers/kinds/registry.ts`. */
  readonly kinds: readonly HandlerKind[];
  /** The services for handlers. `AlertService` adds `publish` itself. */
  readonly services: Omit<HandlerServices, "publish">;
  /** Stores the topic states. By default, they are in `database`. */
  readonly store?: TopicStore | undefined;
  /** Stores the notification log and the queues. If absent, they are lost on restart. */
  readonly database?: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** If absent, no alert history is recorded. */
  readonly history?: HistoryRecorder;
  readonly historyReads?: LocalHistory;
  /** Called once for each event, with the level before it. */
  readonly raised?: (event: OwnedEvent, previousLevel: Level) => void;
  /** Defaults to `DELIVERY_LIMITS`. `[alert] topic-buffer-length` sets `waitingMax`. */
  readonly limits?: DeliveryLimits;
  /** The handler kinds that `-disable-handlers` turns off. */
  readonly disabled?: ReadonlySet<string>;
}

export class AlertService {
  /** For the engine. */
  readonly nodes: NodeTopics;
  /** For ownership. */
  readonly sink: OwnedEvents;
  /** For the API and replication. */
  readonly topics: LocalTopics;
  readonly deleted: DeletedAlerts;
  readonly reports: Reports;
  readonly handlers: HandlerManager;
  /** Sends people on call the messages that are not alerts, such as shift reminders. */
  readonly people: PeopleHandlers;
  /**
   * The inline topics of replays, whose names do not tell them from named topics. They are neither
   * routed nor synced to other members.
   */
  readonly replayTopics = new Set<string>();
  readonly failures = new DeliveryFailures((failure) => this.#responses.undelivered(failure));
  readonly #options: AlertServiceOptions;
  readonly #kinds: HandlerKinds;
  readonly #services: HandlerServices;
  readonly #topics: TopicTable;
  readonly #silences = new Silences();
  readonly #trace: Trace;
  readonly #disabledServices: DisabledServices;
  readonly #levels: PreviousLevels;
  readonly #counts = new KindCounts();
  readonly #context: DeliveryContext;
  readonly #components: DeliveryComponents;
  readonly #registry: HandlerRegistry;
  readonly #records: NotificationLog;
  readonly #maintenance: LogMaintenance;
  readonly #responses: Responses;
  readonly #messageUpdates: MessageUpdates;

  readonly #aggregated: AggregateBuffer;
  readonly #acks: Acknowledgements;

  readonly #recovered: RecoveredEvents;
  readonly #pages: PageRecorder | undefined;
  readonly #moved: TopicMigration;
  #others: OtherTopics | undefined;
  #ownership = UNCONNECTED;
  #early: { readonly event: RaisedEvent; readonly scope: "cluster" | "local" }[] = [];
  #earlyDropped = 0;

  #directory: Directory | undefined;
  #orphanReason: (topic: string, state: EventState) => string = () => "";

  constructor(options: AlertServiceOptions) {
    this.#options = options;
    const { clock, database, limits = DELIVERY_LIMITS, log } = options;
    this.#kinds = new HandlerKinds(options.kinds, {
      ...(options.disabled === undefined ? {} : { disabled: options.disabled }),
      services: options.services,
      clock,
      isTaken: ({ topic, id }) => this.#acks.of(topic, id) !== undefined,
    });
    this.#services = {
      ...options.services,
      publish: (event) => this.publish(event, "cluster"),
      count: (name, tags, counter) => this.#counts.add(name, tags, counter),
      facts: {
        acks: {
          lapsed: (topic, id) => this.#acks.lapsed(topic, id),
          of: (topic, id) => this.#acks.of(topic, id),
          ofIncident: (topic, id) => this.#acks.ofIncident(topic, id),
        },
        stateOf: (topic, id) => this.#topics.shownEvent(topic, id),
        silenceOf: (event) => this.#silences.get(this.#silences.covering(event, clock.now()) ?? ""),
        passedOver: (topic, id, handler) => {
          const { escalation, log } = this.#registry.find(topic, handler) ?? {};
          const record = log?.records.get(id);
          return record && escalation?.onCall
            ? passedOver(this.#context, record, escalation.onCall)
            : [];
        },
        isLaterMethod: (topic, handler) => {
          const { chain } = this.#registry.find(topic, handler)?.escalation?.onCall ?? {};
          return (chain?.orderAt(clock.now().ms).steps ?? []).some(({ methods }) =>
            methods.some(
              (one) => one.handler === handler && one.afterMs > (methods[0]?.afterMs ?? 0),
            ),
          );
        },
        pagedInGroup: (topic, handler, groupKey, withQueued = false) => {
          const line = this.#registry.find(topic, handler)?.escalation?.onCall?.id;
          return (line === undefined ? [] : this.#registry.of(topic))
            .filter(({ escalation }) => escalation?.onCall?.id === line)
            .flatMap(({ groups }) => groups?.firingIn(groupKey, withQueued) ?? []);
        },
        person: (id) => this.#directory?.people().find((one) => one.id === id),
      },
      orphanReason: ({ topic, id }) => {
        const state = this.#topics.event(topic, id);
        return state === undefined ? "" : this.#orphanReason(topic, state);
      },
    };
    this.#disabledServices = new DisabledServices(this.#services);
    const buffer = new WriteBuffer({ clock, log, store: database });
    this.#topics = new TopicTable(options.store ?? new StoredTopics(buffer, clock), () =>
      clock.monoMs(),
    );
    this.#recovered = new RecoveredEvents({
      clock,
      topics: this.#topics,

      knownUntil: () => this.#others?.knownUntil() ?? clock.monoMs(),
      log,
      isInUse: (topic, id) =>
        this.#records.isPending(topic, id) ||
        Boolean(this.#context.routing.turns?.routeGroups.grouped(topic, id).length),
      removed: (topic, id, how) => {
        options.history?.forgetAlert(topic, id);
        if (how === "purged") this.#ownership.forgetAlert(topic, id);
      },
    });
    this.#moved = new TopicMigration({
      clock,
      pending: (topic) => this.#ownership.pending(topic),
      publish: (event, scope) => this.publish(event, scope),
    });
    this.#trace = new Trace({
      onStep: (event, step) => {
        options.history?.step(event, step);
        this.#pages?.recordStep(event, step);
      },
    });
    this.#levels = new PreviousLevels(this.#topics, this.#trace);
    const isShared = (topic: string): boolean => this.#ownership.isShared(topic);
    this.#aggregated = new AggregateBuffer({ buffer, isShared });
    const stateOf = (topic: string, id: string): EventState | undefined =>
      this.#topics.shownEvent(topic, id);
    this.#acks = new Acknowledgements({ now: () => clock.now(), stateOf });
    this.#records = new NotificationLog({
      clock,
      buffer,
      database,
      isShared,
      stateOf,
      peersKeepLog: () => this.#ownership.peersKeepLog(),
      completionOf: (topic, id, handler) => this.#ownership.lastSent({ topic, id }, handler),
    });
    this.#registry = new HandlerRegistry({
      buffer,
      clock,
      log,
      limits,
      services: this.#services,
      records: this.#records,
      aggregated: (topic, handler) => this.#aggregated.of(topic, handler),
      wake: (record) => this.#components.reconciler.wake(record),
      messages: () => this.#messageUpdates,
      isOwner: (topic) => this.#ownership.isOwner(topic),
      kinds: this.#kinds,
      pending: (topic) => this.#ownership.pending(topic),
    });
    this.#context = {
      buffer,
      clock,
      log,
      topics: this.#topics,
      levels: this.#levels,
      silences: this.#silences,
      acks: this.#acks,
      failures: this.failures,
      trace: this.#trace,
      registry: this.#registry,
      records: this.#records,
      formers: new Map(),
      ownership: UNCONNECTED,
      others: NO_OTHERS,
      inhibition: NO_INHIBITION,
      confirmation: ALL_CONFIRMED,
      doubtedMembers: () => new Set(),
      routing: NO_ROUTING,
    };
    this.#pages = options.history && new PageRecorder(this.#context, options.history);
    this.#messageUpdates = new MessageUpdates(this.#context);
    this.#components = createComponents(this.#context);
    this.deleted = new DeletedAlerts(this.#context, this.#components.reconciler);
    this.#context.deleted = this.deleted;
    this.#maintenance = new LogMaintenance(this.#context, this.#components);
    this.#maintenance.afterLoad();
    this.#components.formers.load();
    this.#responses = new Responses(this.#context, this.#components);
    this.handlers = new HandlerManager(this.#context, {
      ...this.#components,
      kinds: this.#kinds,
      services: this.#services,
      disabledServices: this.#disabledServices,
    });
    this.people = new PeopleHandlers({
      ...this.handlers.attaching,
      ownership: () => (this.#ownership === UNCONNECTED ? undefined : this.#ownership),
      isSilenced: (event) => this.#silences.covering(event, clock.now()) !== undefined,
    });
    const processor = new EventProcessor(this.#context, {
      selector: this.#components.selector,
      history: options.history,
      mergeState: (topic, state) => this.topics.mergeState(topic, state),
      raised: options.raised,
    });
    const shared = {
      components: this.#components,
      maintenance: this.#maintenance,
      history: options.history,
      left: new DeletedTaskAlerts(),
      deleted: this.deleted,
    };
    this.topics = new LocalTopics(this.#context, shared);
    this.nodes = new NodeTopics(this.#context, {
      ...shared,
      handlers: this.handlers,
      service: this,
    });
    this.sink = new OwnedEvents(this.#context, {
      ...shared,
      processor,
      pages: this.#pages,
      background: [this.#aggregated, this.#recovered, this.people, this.#messageUpdates],
    });
    this.reports = new Reports(this.#context, {
      ...this.#components,
      kinds: this.#kinds,
      counts: this.#counts,
      history: options.historyReads,
      disabledServices: this.#disabledServices,
      missingRota: (spec) => this.handlers.onCall.missingRota(spec),
      inspectInline: (script) => this.handlers.inspectInline(script),
      earlyDropped: () => this.#earlyDropped,
    });
  }

  /** See `RouteServiceDeps`. */
  openRoutedHandlers(routedTopics: RoutedTopics, options: RouteOptions = {}): RoutedHandlers {
    const module: typeof import("../handlers/routing/routed-handlers.ts") = require("../handlers/routing/routed-handlers.ts");
    const deps = { context: this.#context, components: this.#components, handlers: this.handlers };
    const { history, services } = this.#options;
    const routed = new module.RoutedHandlers({
      ...deps,
      history,
      routedTopics,
      options,
      self: () => services.server.serverId,
    });
    if (this.sink.isRecovered) routed.turns.open();
    return routed;
  }

  /** `undefined` without routes. */
  get unsentFirings(): UnsentFirings | undefined {
    return this.#context.routing.turns?.unsent;
  }

  setImportedLog(log: ImportedLog): void {
    this.#context.importedLog = log;
  }

  setInhibition(inhibition: Inhibition): void {
    this.#context.inhibition = inhibition;
  }

  setConfirmation(confirmation: Confirmation): void {
    this.#context.confirmation = confirmation;
  }

  setDoubtedMembers(members: DeliveryContext["doubtedMembers"]): void {
    this.#context.doubtedMembers = members;
  }

  /** Sets the source of other members' topic states. */
  setOthers(others: OtherTopics): void {
    this.#others = others;
  }

  setOtherOwners(others: OtherOwners): void {
    this.#context.others = others;
  }

  get reachability(): Reachability {
    return this.#registry.reachability;
  }

  /** Connects `Ownership`, and passes it the events that were buffered until now. */
  setOwnership(ownership: Ownership): void {
    this.#ownership = ownership;
    this.#context.ownership = ownership;
    for (const record of this.#records.allRecords()) this.#records.sync(record);
    const early = this.#early;
    this.#early = [];
    for (const { event, scope } of early) ownership.publish(event, scope);
  }

  /** Publishes an event to its topic without blocking. For `behind`, see `EventPublisher`. */
  publish(raised: RaisedEvent, scope: "cluster" | "local", behind?: readonly string[]): void {
    const event = isSilentRecovery(raised)
      ? withEscalating(this.#context, raised, (topic, id) => this.nodes.lastState(topic, id))
      : raised;
    if (this.#moved.takes(event, scope, behind)) return;
    if (this.#ownership !== UNCONNECTED) {
      this.#ownership.publish(event, scope);
      return;
    }
    if (this.#early.length >= EARLY_EVENTS_MAX) {
      this.#early.shift();
      this.#earlyDropped++;
    }
    this.#early.push({ event, scope });
  }

  async settled(): Promise<void> {
    await this.#moved.settled();
    await this.#ownership.settled();
    await this.#context.buffer.settled();
  }

  /**
   * A member that was removed from its cluster defers everything. It sends these notifications if it
   * continues alone, and drops them if it joins a cluster, which has sent them.
   */
  setSuspended(isSuspended: boolean, why: "joined" | "asked" | "removed"): void {
    if (why === "joined") this.#maintenance.dropDeferred();
    this.#silences.setSuspended(isSuspended);
  }

  /** See `Ownership.pending`. */
  pendingIn(topic: string): number {
    return this.#ownership.pending(topic);
  }

  /** The number of the topic's notifications that have to wait. */
  deferredIn(topic: string): number {
    const waiting = [...this.#records.deferred, ...this.#components.ordered.events()];
    return waiting.filter((one) => one.topic === topic).length;
  }

  /** Restores an alert's trace from its history after a restart. `events` are oldest first. */
  recall(topic: string, id: string, events: readonly HistoryEvent[]): void {
    this.#trace.recall(topic, id, events, this.#options.services.server.serverId);
  }

  /** The rotas, for handlers that ask who is on call. */
  setDirectory(directory: Directory): void {
    this.#directory = directory;
    const follow = (): void =>
      this.#acks.setAvailability((who, sinceMs) => directory.availableUntil(who, sinceMs));
    follow();
    directory.onChange(follow);
    this.handlers.onCall.setDirectory(directory);
    this.people.setDirectory(directory);
  }

  /**
   * Sets the function that explains, in repeated notifications, why a firing alert is orphaned. It
   * returns an empty string if a task can still resolve the alert.
   */
  setOrphanReason(why: (topic: string, state: EventState) => string): void {
    this.#orphanReason = why;
  }

  /** The acknowledgements of alerts; filled by `AckService`. */
  get acks(): Acknowledgements {
    return this.#acks;
  }

  /** The handlers to which the topic's alerts can be reassigned, including the rotas of all routes. */
  reassignable(topic: string): readonly string[] {
    const shared = this.#context.routing.isRouted(topic) ? this.#registry.of(RULES_TOPIC) : [];
    const handlers = [...this.#registry.of(topic), ...shared.filter(({ routed }) => routed)];
    return [...new Set(handlers.map(({ log }) => log.id))].filter(takesReassignments);
  }

  /** Reassigns a firing alert to a handler. It notifies once, even if several owners are asked. */
  ask(topic: string, id: string, handlerId: string): void {
    this.#context.routing.attachHandler(topic, handlerId);
    this.handlers.onCall.prepare(topic, handlerId);
    this.#responses.reassign(topic, id, handlerId);
  }

  /** Forwards an acknowledgement to receivers that keep incidents, and to people who were paged. */
  taken(ack: Acknowledgement): void {
    const { topic, id } = ack;
    const inline = this.topics.shown
      .list("main:*", INFO)
      .filter((one) => this.#topics.event(one.id, id)?.shownIn === topic);
    for (const one of [topic, ...inline.map((node) => node.id)]) {
      this.#responses.acknowledged(one, ack);
    }
  }

  /** The silences that every event is checked against. `SilenceService` maintains them. */
  get silences(): Silences {
    return this.#silences;
  }

  /** Called before shutdown. Leaves the events in `aggregate` buffers for the next process. */
  ending(): void {
    this.#aggregated.close();
  }

  /**
   * Drains and closes all handlers, each within its drain timeout, and writes all topic states to
   * the store.
   */
  async close(): Promise<void> {
    const { ordered, reconciler, sweeper } = this.#components;
    sweeper.close();
    reconciler.close();
    ordered.close();
    this.#context.routing.turns?.close();
    this.#recovered.close();
    this.#messageUpdates.close();
    await this.#registry.close();
    this.#context.buffer.close();
  }
}
