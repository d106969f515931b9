/**
 * The alert core's façade: topics, attached handlers and delivery, behind the ports of `ports.ts`.
 *
 * Events come from alert nodes (`publish`) and go to `Ownership`; on each owner they come back through `accept`
 * (topic state, stages, who wants it) and `send` (the handler's queue). Inside it is all synchronous; waiting
 * happens only in the handlers' queues, so nothing here blocks a task.
 */

import { type Acknowledgement, Acknowledgements } from "#alert/acks/acknowledgement.ts";
import { SwitchedOff } from "#alert/disabled-services.ts";
import { type AlertEvent, type EventState, stateOf, stateShownBy } from "#alert/event.ts";
import type { HandlerKind, HandlerServices } from "#alert/handler.ts";
import { HandlerKinds } from "#alert/handler-kinds.ts";
import type { HistoryEvent } from "#alert/history/entry.ts";
import type { HistoryRecorder } from "#alert/history/recorder.ts";
import { INFO, type Level, OK } from "#alert/level.ts";
import { DELIVERY_LIMITS, type DeliveryLimits, EARLY_EVENTS_MAX } from "#alert/limits.ts";
import type {
  DeferredStore,
  EventOrder,
  EventPosition,
  EventSink,
  OtherTopics,
  Ownership,
  ReceiverRate,
  SendEnd,
  TopicDeletion,
  TopicInfo,
  TopicStates,
  TopicStore,
} from "#alert/ports.ts";
import { RecoveredEvents } from "#alert/recovered-events.ts";
import { Silences } from "#alert/silences/silence.ts";
import { isSilentRecovery } from "#alert/synthetic-recovery.ts";
import { isOwnTopic, TopicTable } from "#alert/topic-table.ts";
import { Trace, type TracedEvent } from "#alert/trace.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { Roster } from "#oncall/directory.ts";
import { PeopleHandlers } from "#oncall/notifications/people-handlers.ts";
import type { PropertyCall } from "#tick/environment.ts";
import { LeftAlerts } from "./deleted-task-alerts.ts";
import { eventOf, Steps, type StepVerdict } from "./escalation/escalator.ts";
import { Intake } from "./event-processor.ts";
import { GlobalHandlerDedup } from "./global-handler-dedup.ts";
import { HandlerManager } from "./handler-manager.ts";
import { HandlerRegistry } from "./handler-registry.ts";
import { RunningSends } from "./in-flight.ts";
import { PreviousLevels } from "./previous-levels.ts";
import { Reminders } from "./reminders/reminders.ts";
import { KindCounts } from "./reports/kind-counts.ts";
import { Reports } from "./reports/reports.ts";
import { FormerReceivers } from "./resolve-on-receiver-change.ts";
import { AggregateBuffer } from "./retry/aggregate-buffer.ts";
import { Successors } from "./retry/handler-replacement.ts";
import { OwedDelivery } from "./retry/retry-service.ts";
import { Wanted } from "./router.ts";
import { TopicMigration } from "./topic-migration.ts";

export interface AlertServiceOptions {
  /** `handlers/kinds/registry.ts`. */
  readonly kinds: readonly HandlerKind[];
  /** `publish` is added here. */
  readonly services: Omit<HandlerServices, "publish">;
  readonly store: TopicStore;
  /** Absent: what handlers are owed is forgotten with the process. */
  readonly owed?: DeferredStore;
  /** The same of what receivers are reminded of. */
  readonly reminders?: DeferredStore;
  /** The same of what handlers are to sum up. */
  readonly gathered?: DeferredStore;
  /** The same of alerts for which handlers with `after` or `repeat` plan notifications. */
  readonly steps?: DeferredStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Absent: nothing is kept. */
  readonly history?: HistoryRecorder;
  /** Called once for each event, with the level before it. */
  readonly raised?: (event: AlertEvent, previousLevel: Level) => void;
  /** Default `DELIVERY_LIMITS`; `[alert] topic-buffer-length` is `waitingMax`. */
  readonly limits?: DeliveryLimits;
  /** Kinds that never send: `-disable-handlers`. */
  readonly disabled?: ReadonlySet<string>;
}

/** Also has the methods of the engine's `AlertPort`. */
export class AlertService implements EventSink, TopicStates {
  readonly reports: Reports;
  readonly handlers: HandlerManager;
  /** Notifies people who can be on call of what is no alert. */
  readonly people: PeopleHandlers;
  /** Ends open alerts where a changed handler does not lead any more. */
  readonly former: FormerReceivers;
  readonly #options: AlertServiceOptions;
  readonly #kinds: HandlerKinds;
  readonly #services: HandlerServices;
  readonly #topics: TopicTable;
  readonly #silences = new Silences();
  readonly #trace: Trace;
  readonly #switchedOff: SwitchedOff;
  readonly #levels: PreviousLevels;
  readonly #counts = new KindCounts();
  readonly #attachments: HandlerRegistry;
  readonly #owed: OwedDelivery;
  readonly #successors: Successors;
  readonly #left = new LeftAlerts();
  readonly #reminders: Reminders;
  readonly #gathered: AggregateBuffer;
  readonly #acks: Acknowledgements;
  readonly #steps: Steps;
  readonly #wanted: Wanted;
  readonly #intake: Intake;
  readonly #sends: RunningSends;
  readonly #recovered: RecoveredEvents;
  readonly #moved: TopicMigration;
  #others: OtherTopics | undefined;
  #ownership: Ownership | undefined;
  #early: { readonly event: AlertEvent; readonly scope: "cluster" | "local" }[] = [];
  #earlyDropped = 0;
  #isRecovered = false;
  #stuck: (topic: string, state: EventState) => string = () => "";
  #ended: (task: string, id: string) => void = () => {};

  constructor(options: AlertServiceOptions) {
    this.#options = options;
    const { clock, limits = DELIVERY_LIMITS, log } = options;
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
      stuck: ({ topic, id }) => {
        const state = this.#topics.event(topic, id);
        return state === undefined ? "" : this.#stuck(topic, state);
      },
    };
    this.#switchedOff = new SwitchedOff(this.#services);
    this.#topics = new TopicTable(options.store, log, () => clock.monoMs());
    this.#recovered = new RecoveredEvents({
      clock,
      topics: this.#topics,
      isShared: (topic) => this.#others?.isShared(topic) === true,
      knownUntil: () => this.#others?.knownUntil() ?? clock.monoMs(),
    });
    this.#moved = new TopicMigration({
      clock,
      pending: (topic) => this.#ownership?.pending(topic) ?? 0,
      publish: (event, scope) => this.publish(event, scope),
    });
    this.#trace = new Trace({ onStep: (event, step) => options.history?.step(event, step) });
    this.#levels = new PreviousLevels(this.#topics, this.#trace);
    const isShared = (topic: string): boolean => this.#ownership?.isShared(topic) === true;
    this.#gathered = new AggregateBuffer({ log, store: options.gathered, isShared });
    this.#attachments = new HandlerRegistry({
      gathered: (topic, handler) => this.#gathered.of(topic, handler),
      clock,
      log,
      limits,
      services: this.#services,
      mayBeSent: (event) => this.#levels.mayBeSent(event),
      isSilenced: (event) => this.#silences.covering(event, clock.now()) !== undefined,
      standing: (topic, handler) =>
        (this.#topics.events(topic, INFO) ?? []).filter(
          ({ id }) => !this.#owed.isOwed({ topic, id }, handler),
        ),
      toldLevel: (event, known, handler) =>
        this.#owed.isInDoubt(event, handler)
          ? undefined
          : (this.#ownership?.lastSent(event, handler)?.level ?? known),
      isOwner: (topic) => this.#ownership?.isOwner(topic) ?? true,
      flaws: (checked) => this.#kinds.flaws(checked),
      pending: (topic) => this.#ownership?.pending(topic) ?? 0,
    });
    const shared = { clock, topics: this.#topics, silences: this.#silences, trace: this.#trace };
    this.#owed = new OwedDelivery({
      ...shared,
      log,
      store: options.owed,
      find: (topic, id) => this.#attachments.find(topic, id),
      previousLevel: (event) => this.#levels.of(event),
      mayReturn: (topic, id) =>
        this.#successors.isDeleted(topic, id) ||
        (isOwnTopic(topic) && this.#topics.get(topic) !== undefined),
      tell: (event, handler) => this.#ownership?.sendDeferred(event, handler),
      isTelling: (event, handler) => this.#ownership?.isSending(event, handler) === true,
      lastTold: (event, handler) => this.#ownership?.lastSent(event, handler),
      mayBeSent: (event) => this.#levels.mayBeSent(event),
      isShared,
    });
    this.#successors = new Successors({
      clock,
      handlers: (topic) => this.#attachments.of(topic),
      states: (topic) => this.#topics.events(topic, OK) ?? [],
      lists: () => [this.#owed, this.#reminders, this.#steps],
    });
    this.#reminders = new Reminders({
      clock,
      log,
      store: options.reminders,
      isAnyWanted: () => this.#attachments.isAnyReminded,
      find: (topic, id) => this.#attachments.find(topic, id),
      levelOf: (topic, id) => this.#topics.event(topic, id)?.level,
      isOwed: (event, handler) => this.#owed.isOwed(event, handler),
      levelBefore: (event, handler) =>
        this.#owed.levelBefore(event, handler, this.#levels.of(event)),
      toldLevel: (event, handler) => this.#ownership?.lastSent(event, handler)?.level,
      remind: (event, handler) =>
        this.#ownership?.sendDeferred({ ...event, isReminder: true }, handler),
    });
    this.#acks = new Acknowledgements({
      now: () => clock.now(),
      stateOf: (topic, id) => this.#topics.event(topic, id),
    });
    this.#steps = new Steps({
      clock,
      log,
      store: options.steps,
      find: (topic, id) => this.#attachments.find(topic, id),
      handlers: (topic) =>
        this.#attachments.of(topic).filter(({ escalation: steps }) => steps !== undefined),
      stateOf: (topic, id) => this.#topics.event(topic, id),
      holderOf: (topic, id) => this.#acks.of(topic, id),
      isSilenced: (event) => this.#silences.covering(event, clock.now()) !== undefined,
      isOwed: (event, handler) => this.#owed.isOwed(event, handler),
      isTelling: (event, handler) => this.#ownership?.isSending(event, handler) === true,
      mayBeSent: (event) => this.#levels.mayBeSent(event),
      isOwner: (topic) => this.#ownership?.isHomeOwner(topic) ?? true,
      lastTold: (event, handler) => this.#ownership?.lastSent(event, handler),
      send: (event, handler, since) => this.#ownership?.resend(event, handler, since),
    });
    this.former = new FormerReceivers({
      ...shared,
      log,
      attachments: this.#attachments,
      isTaken: (topic, id) => this.#acks.of(topic, id) !== undefined,
      hasHeard: (...heard) => this.#hasHeard(...heard),
      isOwed: (event, handler) => this.#owed.isOwed(event, handler),
      missed: (event, handler) => this.#owed.missed(event, handler),
      ownership: () => this.#ownership,
    });
    this.handlers = new HandlerManager({
      clock,
      log,
      kinds: this.#kinds,
      services: this.#services,
      registry: this.#attachments,
      successors: this.#successors,
      switchedOff: this.#switchedOff,
      toldElsewhere: new GlobalHandlerDedup(this.#attachments, clock),
      ownership: () => this.#ownership,
      ensureTopic: (topic) => this.#topics.ensure(topic),
      goOn: (handler, waiting) => this.#sends.goOn(handler, waiting),
      retry: (topic, id) => this.#owed.retry(topic, id),
      isBack: (...back) => this.#owed.missedBy(...back),
      reconsider: (topic) => this.#reconsider(topic),
      replaced: (topic, handlers) => void this.former.replacedInline(topic, handlers),
      isRecovered: () => this.#isRecovered,
    });
    this.people = new PeopleHandlers({
      ...this.handlers.attaching,
      ownership: () => this.#ownership,
      isSilenced: (event) => this.#silences.covering(event, clock.now()) !== undefined,
    });
    this.#wanted = new Wanted({
      ...shared,
      attachments: this.#attachments,
      owed: this.#owed,
      steps: this.#steps,
      whyNot: (verdict, { topic, id }) => whyNot(verdict, this.#acks.of(topic, id)),
      sendInside: (handler, delivery) => handler.enqueue(this.#sends.notify(handler, delivery)),
    });
    this.#intake = new Intake({
      ...shared,
      levels: this.#levels,
      acks: this.#acks,
      steps: this.#steps,
      owed: this.#owed,
      wanted: this.#wanted,
      history: options.history,
      mergeState: (topic, state) => this.mergeState(topic, state),
      raised: options.raised,
    });
    this.#sends = new RunningSends({
      ...shared,
      find: (topic, id) => this.#attachments.findToSend(topic, id),
      previousLevel: (event) => this.#levels.of(event),
      // An attempt to send the alert that failed may have reached the receiver.
      isUnheard: (event, handler) =>
        this.#owed.isUnheard(event, handler) ||
        (!this.#owed.isInDoubt(event, handler) && this.#steps.isUnheard(event, handler)),
      isBehind: (event, handler) => this.#owed.isBehind(event, handler),
      standing: (event, handler) => this.#reminders.standing(event, handler),
      finished: (...end) => this.#ownership?.sendFinished(...end),
    });
    this.reports = new Reports({
      ...shared,
      kinds: this.#kinds,
      counts: this.#counts,
      switchedOff: this.#switchedOff,
      handlers: this.#attachments,
      owed: this.#owed,
      steps: this.#steps,
      acks: this.#acks,
      earlyDropped: () => this.#earlyDropped,
      lastTold: (event, handler) => this.#ownership?.lastSent(event, handler),
    });
  }

  /** Connects what other members know of topics. */
  setOthers(others: OtherTopics): void {
    this.#others = others;
  }

  /** Connects delivery. Events published before are handed over now. */
  setOwnership(ownership: Ownership): void {
    this.#ownership = ownership;
    const early = this.#early;
    this.#early = [];
    for (const { event, scope } of early) ownership.publish(event, scope);
  }

  // The engine's AlertPort.

  /** Takes an event for its topic; returns at once. `behind`: see `AlertPort`. */
  publish(event: AlertEvent, scope: "cluster" | "local", behind?: readonly string[]): void {
    if (this.#moved.takes(event, scope, behind)) return;
    if (this.#ownership !== undefined) {
      this.#ownership.publish(event, scope);
      return;
    }
    if (this.#early.length >= EARLY_EVENTS_MAX) {
      this.#early.shift();
      this.#earlyDropped++;
    }
    this.#early.push({ event, scope });
  }

  /** Stores the event in a task's own topic, which each member keeps for itself; other topics have it already. */
  repeated(event: AlertEvent, scope: "cluster" | "local"): void {
    const known = this.#ownership?.repeated(event) ?? event;
    if (scope === "local") this.#topics.merge(event.topic, stateOf(known));
  }

  /** An evaluation that inhibition stopped: nothing is published, but the trace says why. */
  inhibited(event: TracedEvent & Pick<AlertEvent, "category">): void {
    const { topic, id, category } = event;
    this.#trace.begin(event, this.#topics.event(topic, id)?.level ?? OK);
    const reason = `an active alert inhibits category ${JSON.stringify(category)}`;
    const at = this.#options.clock.now();
    this.#trace.step(event, { stage: "inhibit", handler: "", verdict: "stopped", reason, at });
    this.#options.history?.inhibited(event, reason);
  }

  isBlank(topic: string): boolean {
    return this.#topics.isBlank(topic);
  }

  openStates(topic: string): readonly EventState[] {
    return this.#topics.events(topic, INFO) ?? [];
  }

  lastState(topic: string, id: string): EventState | undefined {
    return this.#topics.event(topic, id);
  }

  openInline(topic: string, calls: readonly PropertyCall[], named = ""): void {
    this.handlers.openInline(topic, calls, named);
  }

  closeInline(topic: string): void {
    this.handlers.closeInline(topic);
  }

  globals(calls: readonly PropertyCall[]): ReturnType<HandlerManager["globals"]> {
    return this.handlers.globals(calls);
  }

  async settled(): Promise<void> {
    await this.#moved.settled();
    await this.#ownership?.settled();
    await this.#topics.settled();
    await this.#owed.settled();
    await this.#reminders.settled();
    await this.#gathered.settled();
    await this.#steps.settled();
  }

  /**
   * Stores a state as the topic's own, on this member only. Handlers send nothing now, but are owed an alert that a deleted task
   * had left.
   */
  remember(topic: string, state: EventState): void {
    this.#topics.restore(topic, state);
    if (!this.#left.takesUp(topic, state)) return;
    this.#steps.learned(topic, state);
    for (const { identity, escalation: steps } of this.#attachments.of(topic)) {
      if (steps === undefined) this.#owed.missed(eventOf(topic, state), identity.id);
    }
  }

  // EventReceiver.

  accept(
    event: AlertEvent,
    order?: EventOrder,
    isShared?: boolean,
    only?: readonly string[],
  ): readonly string[] {
    if (event.endedOf !== undefined) this.#ended(event.endedOf, event.id);
    return this.#intake.accept(event, order, isShared, isSilentRecovery(event) ? [] : only);
  }

  levelBefore(event: AlertEvent): Level {
    return this.#levels.of(event);
  }

  acceptedEarlier(event: AlertEvent, levelBefore: Level): void {
    this.#levels.recall(event, levelBefore);
  }

  overruled(topic: string, id: string, seen: EventPosition): void {
    this.#topics.sawBegin(topic, id, seen);
  }

  takenOver(event: AlertEvent): void {
    this.#levels.takenOver(event);
  }

  record(event: AlertEvent): void {
    this.#intake.record(event);
  }

  send(ticket: number, event: AlertEvent, handlerId: string): void {
    this.#sends.send(ticket, event, handlerId);
  }

  ended(event: AlertEvent, handlerId: string, end: SendEnd, by?: string): void {
    this.#attachments.ended(event, handlerId, end, by);
    this.#owed.ended(event, handlerId, end);
    this.#reminders.ended(event, handlerId, end, by);
    this.#steps.ended(event, handlerId, end);
    if (end !== "told" || by === undefined) return;
    this.#sends.toldElsewhere(event, handlerId);
    this.#options.history?.toldBy(event, handlerId, by);
  }

  leaving(why: "leaving" | "removed"): void {
    this.#attachments.hurry();
    if (why === "removed") this.#reminders.leaveToOthers();
  }

  recovered(): void {
    this.#isRecovered = true;
    this.#levels.recovered();
    this.#owed.open();
    this.#reminders.open();
    this.#steps.open();
    this.#gathered.open();
    this.#recovered.open();
    this.people.open();
  }

  waitOf(ticket: number): ReceiverRate | undefined {
    return this.#sends.waitOf(ticket);
  }

  heardPace(topic: string, handlerId: string, pace: ReceiverRate): void {
    this.#attachments.find(topic, handlerId)?.heardPace(pace);
  }

  cancel(ticket: number): void {
    this.#sends.cancel(ticket);
  }

  /**
   * A member that was removed from its cluster sends nothing: its handlers are owed the changes. When it goes on alone, they send
   * these; when it joins a cluster, that cluster has sent all.
   */
  setAside(isSetAside: boolean, why: "joined" | "asked" | "removed"): void {
    if (why === "joined") this.#owed.forgetAll();
    if (!isSetAside) this.#attachments.forgetGroups();
    this.#silences.setAside(isSetAside);
  }

  /** Open alerts of a topic may be somebody's turn that were not before. */
  #reconsider(topic: string): void {
    for (const state of this.#topics.events(topic, INFO) ?? []) this.#steps.learned(topic, state);
  }

  // Topics.

  list(pattern: string, minLevel: Level): readonly TopicInfo[] {
    return this.#topics.list(pattern, minLevel);
  }

  get(topic: string): TopicInfo | undefined {
    return this.#topics.get(topic);
  }

  events(topic: string, minLevel: Level): readonly EventState[] | undefined {
    return this.#topics.events(topic, minLevel);
  }

  event(topic: string, id: string): EventState | undefined {
    return this.#topics.event(topic, id);
  }

  isClosed(topic: string): boolean {
    return isOwnTopic(topic) && this.#attachments.of(topic).length === 0;
  }

  /** Takes over what another member knows of an ID, if that is newer. */
  mergeState(topic: string, state: EventState): boolean {
    const isNews = this.#topics.merge(topic, state);
    if (isNews) this.#steps.learned(topic, state);
    return isNews;
  }

  /** Owners took care of an event that this member raised; `told`: the handlers that have sent it. */
  settledByOwners(event: AlertEvent, told: readonly string[]): void {
    this.mergeState(event.topic, stateShownBy(event));
    // When all of them die, this member goes on with the steps.
    for (const handler of told) this.#steps.ended(event, handler, "told");
  }

  recoveredSince(topic: string, id: string): number | undefined {
    return this.#topics.recoveredSince(topic, id);
  }

  mergeCollected(topic: string, collected: number): void {
    this.#topics.mergeCollected(topic, collected);
  }

  /**
   * Drops the topic's states and its events on their way, of a `deletion` in a cluster those that are not later than it; its
   * handlers stay attached. Handlers of a task that was stopped first notify of what it raised.
   */
  async delete(topic: string, deletion?: TopicDeletion): Promise<void> {
    this.#attachments.whenGone(topic, () => this.#ownership?.forgetTopic(topic, deletion?.before));
    const known = isOwnTopic(topic) ? (this.#topics.events(topic, OK) ?? []) : [];
    this.#left.deleted(topic, known, (other, id) => this.#topics.event(other, id)?.level);
    this.#successors.forgetTopic(topic);
    this.#owed.forgetTopic(topic, deletion?.before);
    this.#reminders.forgetTopic(topic);
    this.#steps.forgetTopic(topic);
    this.#options.history?.forgetTopic(topic);
    await this.#topics.delete(topic, deletion);
  }

  /** A deletion that an earlier start carried out: events stamped up to `before` are discarded. */
  recallDeletion(topic: string, before: number): void {
    this.#topics.recallDeletion(topic, before);
  }

  /** Events and states discarded because their topic was deleted after they were raised. */
  discarded(): number {
    return this.#topics.discarded();
  }

  // Ours.

  /** Events that wait until handlers of the topic can send them. */
  owedIn(topic: string): number {
    return this.#owed.sizeIn(topic);
  }

  /** After a start: what the history knows of an ID belongs to its trace. The oldest first. */
  recall(topic: string, id: string, events: readonly HistoryEvent[]): void {
    this.#trace.recall(topic, id, events, this.#options.services.server.serverId);
  }

  /** The rotas, for handlers that ask who is on call. */
  setRoster(roster: Roster): void {
    this.handlers.setRoster(roster);
    this.people.setRoster(roster);
  }

  /** Sets the function that each owner calls when somebody has ended an alert. */
  setEnded(ended: (task: string, id: string) => void): void {
    this.#ended = ended;
  }

  /** Sets the function that says why no task ends an open alert, for repeated notifications; its answer is empty when one may. */
  setStuck(why: (topic: string, state: EventState) => string): void {
    this.#stuck = why;
  }

  /** The acknowledgements of alerts; filled by `AckService`. */
  get acks(): Acknowledgements {
    return this.#acks;
  }

  /** Notifies one handler of an open alert, once, whichever owners are asked. */
  ask(topic: string, id: string, handlerId: string): void {
    this.#steps.ask(topic, id, handlerId);
  }

  /** Somebody took an alert: services that keep incidents are notified, once, whichever owners are asked. */
  taken({ topic, id, who }: Acknowledgement): void {
    const own = this.#topics
      .list("main:*", INFO)
      .filter((one) => this.#topics.event(one.id, id)?.shownIn === topic);
    for (const one of [topic, ...own.map((node) => node.id)]) this.#taken(one, id, who);
  }

  #taken(topic: string, id: string, who: string): void {
    const state = this.#topics.event(topic, id);
    const ownership = this.#ownership;
    if (state === undefined || state.level === OK || ownership?.isOwner(topic) !== true) return;
    const event = { ...eventOf(topic, state), isReminder: true, takenBy: who };
    for (const { forwardsAcks: hearsOfAcks, identity } of this.#attachments.of(topic)) {
      if (hearsOfAcks && this.#hasHeard(topic, id, identity.id)) {
        ownership.sendDeferred(event, identity.id);
      }
    }
  }

  /** Has the handler notified of an alert that is open? */
  #hasHeard(topic: string, id: string, handlerId: string): boolean {
    const last = this.#ownership?.lastSent({ topic, id }, handlerId);
    if (last !== undefined) return last.level !== OK;
    // Notifications by handlers of scripts stand in the trace alone.
    const ends = this.reports.story(topic, id)?.handlers ?? [];
    return ends.some(({ handler, outcome }) => handler === handlerId && outcome === "told");
  }

  /** Filled by `SilenceService`; asked for every event. */
  get silences(): Silences {
    return this.#silences;
  }

  /** The process is about to end: what handlers have not summed up yet is for the next start. */
  ending(): void {
    this.#gathered.close();
  }

  /** Drains and closes all handlers, each within its drain time, and passes all topic states to the store. */
  async close(): Promise<void> {
    this.#owed.close();
    this.#reminders.close();
    this.#steps.close();
    this.#recovered.close();
    await this.#attachments.close();
    // Changes that the disk refuses are in the log already.
    await Promise.allSettled([
      this.#owed.settled(),
      this.#reminders.settled(),
      this.#gathered.settled(),
      this.#steps.settled(),
    ]);
    this.#topics.close();
  }
}

function whyNot(verdict: StepVerdict, ack: Acknowledgement | undefined): string {
  switch (verdict) {
    case "taken":
      return `${ack?.who ?? "somebody"} has the alert`;
    case "known":
      return "the handler has notified, and the alert is no worse since";
    case "unheard":
      return "the handler never sent the alert, so it does not send the recovery";
    case "ending":
      return "the handler is sending the recovery already";
    default:
      return "waits whether somebody takes the alert";
  }
}
