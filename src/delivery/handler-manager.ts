/**
 * Handlers by their definitions: checks them, and attaches those of topics and of scripts.
 *
 * A handler that is defined anew takes over what the one before it had not begun to send. The configuration adds handlers to
 * each alert node (`global-handlers.ts`).
 */

import { type SwitchedOff, sectionOf } from "#alert/disabled-services.ts";
import type { EventState } from "#alert/event.ts";
import { globalHandlers } from "#alert/global-handlers.ts";
import type { HandlerServices, HandlerSpec } from "#alert/handler.ts";
import type { Checked, CheckedHandler, HandlerKinds } from "#alert/handler-kinds.ts";
import { tinyDuration } from "#alert/options.ts";
import type { HandlerTable, Ownership } from "#alert/ports.ts";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { Roster } from "#oncall/directory.ts";
import type { OnCallHost } from "#oncall/oncall-handlers.ts";
import { OnCallHandlers } from "#oncall/oncall-handlers.ts";
import type { PropertyCall, PropertySpec } from "#tick/environment.ts";
import type { ActiveHandler } from "./active-handler.ts";
import type { GlobalHandlerDedup } from "./global-handler-dedup.ts";
import { type HandlerRegistry, inlineId } from "./handler-registry.ts";
import type { Placed } from "./inline-handler-ids.ts";
import type { Notification } from "./notification.ts";
import type { Successors } from "./retry/handler-replacement.ts";

export interface HandlerManagerDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly kinds: HandlerKinds;
  readonly services: HandlerServices;
  readonly registry: HandlerRegistry;
  readonly successors: Successors;
  readonly switchedOff: SwitchedOff;
  readonly toldElsewhere: GlobalHandlerDedup;
  ownership(): Pick<Ownership, "openInline" | "closeInline"> | undefined;
  /** A topic exists once it has a handler. */
  ensureTopic(topic: string): void;
  /** The handler sends the notifications that its predecessor had not begun with. */
  goOn(handler: ActiveHandler, waiting: readonly Notification[]): void;
  /** Notifications that the handler is owed need not wait any longer. */
  retry(topic: string, id: string): void;
  /** A handler that was deleted a moment ago is defined again; `before`: its topic's states when it was deleted. */
  isBack(topic: string, id: string, before: ReadonlySet<EventState>): void;
  /** Open alerts of a topic may be somebody's turn that were not before. */
  reconsider(topic: string): void;
  /** A script has other handlers than before; each has the ID of its successor, if there is one. */
  replaced(topic: string, handlers: ReadonlyMap<Placed, string | undefined>): void;
  /** False until what an earlier start left is taken up: the steps that are stored say what was planned. */
  isRecovered(): boolean;
}

export class HandlerManager implements HandlerTable {
  /** The functions that attach handlers without a definition, such as those of people on call. */
  readonly attaching: Omit<OnCallHost, "reconsider">;
  readonly #deps: HandlerManagerDeps;
  readonly #onCall: OnCallHandlers;
  #isLenient = false;

  constructor(host: HandlerManagerDeps) {
    this.#deps = host;
    const { registry: attachments, clock, kinds, log } = host;
    this.attaching = {
      clock,
      log,
      check: (spec) => kinds.check(spec),
      attach: (spec, checked) => this.#attach(spec, checked),
      detach: (topic, id) => this.#detach(topic, id),
      find: (topic, id) => attachments.find(topic, id),
    };
    const reconsider = (topic: string): void => host.reconsider(topic);
    this.#onCall = new OnCallHandlers({ ...this.attaching, reconsider });
  }

  /** The rotas, for handlers that ask who is on call. */
  setRoster(roster: Roster): void {
    this.#onCall.setRoster(roster);
  }

  check(spec: HandlerSpec, force = false): string | undefined {
    const { kinds, services } = this.#deps;
    const checked = kinds.check(spec);
    if (!checked.ok) return checked.error;
    const { kind, options } = checked.handler;
    const tiny = tinyDuration(kind.options, options);
    if (tiny !== undefined) return tiny;
    return force ? undefined : kind.checkHere?.(options, services);
  }

  set(spec: HandlerSpec): void {
    const { registry: attachments, kinds, successors } = this.#deps;
    const { topic, id } = spec;
    const checked = kinds.check(spec);
    const onCall = checked.ok ? checked.handler.kind.onCall?.(checked.handler.options) : undefined;
    this.#deps.ensureTopic(topic);
    if (!checked.ok || onCall === undefined) {
      this.#onCall.remove(topic, id);
      this.#attach(spec, checked);
    } else {
      this.#attach(spec, { ok: true, handler: this.#onCall.define(spec, checked.handler, onCall) });
    }
    successors.defined(spec);
    const hasSteps = attachments.find(topic, id)?.escalation !== undefined;
    if (hasSteps && this.#deps.isRecovered()) this.#deps.reconsider(topic);
  }

  remove(topic: string, id: string): void {
    const spec = this.#deps.registry.find(topic, id)?.identity.spec;
    this.#onCall.remove(topic, id);
    this.#detach(topic, id, spec);
  }

  #attach(spec: HandlerSpec, checked: Checked): void {
    const { registry: attachments, successors } = this.#deps;
    const { topic, id } = spec;
    const before = successors.statesBefore(topic, id);
    successors.attached(topic, id);
    const waiting = attachments.find(topic, id)?.release() ?? [];
    attachments.detach(topic, id);
    this.#deps.goOn(attachments.attach(spec, checked), waiting);
    this.#deps.retry(topic, id);
    if (before !== undefined) this.#deps.isBack(topic, id, before);
  }

  #detach(topic: string, id: string, spec?: HandlerSpec): void {
    const { registry: attachments, successors } = this.#deps;
    attachments.detach(topic, id);
    successors.detached(topic, id, spec);
  }

  /** These sections of the configuration have changed: a service may be on, or found, that was not. */
  configured(sections: readonly string[]): void {
    const { registry: attachments, kinds } = this.#deps;
    const changed = kinds.kinds().filter((kind) => sections.includes(sectionOf(kind)));
    const names = new Set(changed.map(({ kind }) => kind));
    for (const handler of attachments.all()) {
      const { topic, id, kind } = handler.identity;
      if (names.has(kind)) this.#deps.retry(topic, id);
    }
  }

  // Those of scripts.

  /**
   * Handlers that are opened within the call are opened although the configuration lacks what one of them needs: the others
   * still notify.
   */
  leniently<T>(open: () => T): T {
    this.#isLenient = true;
    try {
      return open();
    } finally {
      this.#isLenient = false;
    }
  }

  /**
   * Attaches a task's own handlers to its topic; `named`: the topic in which its node also raises the events. Throws `Error` for
   * wrong options.
   */
  openInline(topic: string, calls: readonly PropertyCall[], named: string): void {
    const {
      registry: attachments,
      kinds,
      services,
      successors,
      switchedOff,
      toldElsewhere,
    } = this.#deps;
    const checked = calls.map((call) => kinds.inline(call));
    const globals = globalHandlers(kinds, services, calls);
    for (const kind of globals.kinds) {
      const handler = kinds.inlineOf(kind, {});
      const id = inlineId(kind.kind, checked.length);
      const match = globals.isOnce ? toldElsewhere.unless(topic, named, id) : handler.match;
      checked.push({ ...handler, match });
    }
    this.#checkHere(topic, checked);
    switchedOff.opened(
      topic,
      checked.map(({ kind }) => kind),
    );
    attachments.openInline(topic, checked, named);
    const before = successors.inlineOpened(topic);
    if (checked.length + before.size > 0) {
      this.#deps.ownership()?.openInline(topic, describe(checked));
    }
    if (before.size > 0) this.#deps.replaced(topic, before);
  }

  #checkHere(topic: string, handlers: readonly CheckedHandler[]): void {
    const { log, services } = this.#deps;
    for (const { kind, options } of handlers) {
      const err = kind.checkHere?.(options, services);
      if (err === undefined) continue;
      if (!this.#isLenient) throw new Error(err);
      log.error("a handler cannot notify anybody", { topic, handler: kind.kind, err });
    }
  }

  /** Shared events are passed on; events that were raised here and wait are sent before the handlers go. */
  closeInline(topic: string): void {
    const { registry: attachments, successors, switchedOff } = this.#deps;
    switchedOff.closed(topic);
    successors.inlineCloses(topic);
    this.#deps.ownership()?.closeInline(topic);
    attachments.closeInline(topic);
  }

  /** Handlers that the configuration adds to an alert node with these properties. */
  globals(calls: readonly PropertyCall[]): {
    readonly kinds: readonly string[];
    readonly stateChangesOnly: boolean;
  } {
    const { kinds, services } = this.#deps;
    const globals = globalHandlers(kinds, services, calls);
    const { stateChangesOnly } = globals;
    return { kinds: globals.kinds.map((kind) => kind.kind), stateChangesOnly };
  }

  /** The handler properties of the alert node, for the language's environment. */
  properties(): readonly PropertySpec[] {
    return this.#deps.kinds.properties();
  }
}

/** Equal texts for equal handler sets, whoever opens them. */
function describe(handlers: readonly CheckedHandler[]): string {
  return JSON.stringify(
    handlers.map(({ kind, options, escalation: steps }) => [
      kind.kind,
      options,
      ...(steps === undefined ? [] : [steps]),
    ]),
    (_key, value: unknown) => (typeof value === "bigint" ? `${value}n` : value),
  );
}
