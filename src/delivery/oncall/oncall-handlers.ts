/**
 * Implements the `oncall` handler, which escalates through the people of a rota.
 *
 * It expands to one handler per contact method, each with its own escalation delay. The first
 * person is notified immediately, and the next if the alert stays unacknowledged. Ordering,
 * failover, repeats and deduplication therefore work as for any handler with `after`.
 */

import { withRecoveries } from "#alert/escalation-properties.ts";
import type { Delivery, Handler, HandlerKind, HandlerSpec, OnCall } from "#alert/handler.ts";
import type { Checked, CheckedHandler } from "#alert/handler-kinds.ts";
import { type Outcome, SENT } from "#alert/outcome.ts";
import type { Clock } from "#lib/clock.ts";
import { encodeJson } from "#lib/formats/json.ts";
import type { Log } from "#lib/log.ts";
import type { ContactMethod, Directory } from "#oncall/directory.ts";
import type { ActiveHandler } from "../active-handler.ts";
import { notificationOf } from "../notification.ts";

export interface OnCallHandlersDeps {
  readonly clock: Clock;
  readonly log: Log;
  check(spec: HandlerSpec): Checked;
  attach(spec: HandlerSpec, checked: Checked): void;
  detach(topic: string, id: string): void;
  find(topic: string, id: string): ActiveHandler | undefined;
  /** Evaluates a topic's firing alerts again, because the escalation order may have changed. */
  reconsider(topic: string): void;
}

/** One of the handlers that an `oncall` handler expands to. */
interface Part {
  readonly spec: HandlerSpec;
  readonly checked: CheckedHandler;
  /** The serialized definition, to detect changes. */
  readonly text: string;
}

interface Defined {
  readonly spec: HandlerSpec;
  readonly checked: CheckedHandler;
  readonly onCall: OnCall;
  /** Keyed by handler ID. */
  parts: ReadonlyMap<string, Part>;
}

export class OnCallHandlers {
  readonly #deps: OnCallHandlersDeps;
  readonly #defined = new Map<string, Defined>();
  #directory: Directory = NOBODY;

  constructor(deps: OnCallHandlersDeps) {
    this.#deps = deps;
  }

  setDirectory(directory: Directory): void {
    this.#directory = directory;
    let isPlanned = false;
    const syncAll = (): void => {
      isPlanned = false;
      for (const defined of this.#defined.values()) this.#sync(defined);
    };
    directory.onChange(() => {
      // Defer the sync, because many people and rotas are often saved together.
      if (!isPlanned) this.#deps.clock.after(0, syncAll);
      isPlanned = true;
    });
    syncAll();
  }

  /**
   * Expands an `oncall` handler. Returns the handler for the definition itself, which only forwards
   * test messages to the person on call.
   */
  define(spec: HandlerSpec, checked: CheckedHandler, onCall: OnCall): CheckedHandler {
    const { topic, id } = spec;
    this.remove(topic, id);
    const defined: Defined = { spec, checked, onCall, parts: new Map() };
    this.#defined.set(keyOf(topic, id), defined);
    this.#sync(defined);
    const kind = this.#relaying(checked.kind, topic, () => this.#first(defined));
    const { escalation: _, group: __, ...rest } = checked;
    return {
      ...rest,
      kind,
      match: () => ({ kind: "differs", why: "each person on call has a handler of their own" }),
      keepsAll: false,
    };
  }

  remove(topic: string, id: string): void {
    const defined = this.#defined.get(keyOf(topic, id));
    if (defined === undefined) return;
    this.#defined.delete(keyOf(topic, id));
    for (const part of defined.parts.keys()) this.#deps.detach(topic, part);
  }

  /** Syncs the expanded handlers with the current people. */
  #sync(defined: Defined): void {
    const { attach, detach, reconsider } = this.#deps;
    const { topic } = defined.spec;
    const parts = new Map(this.#partsOf(defined).map((part) => [part.spec.id, part]));
    const before = defined.parts;
    defined.parts = parts;
    for (const [id, { text }] of before) if (parts.get(id)?.text !== text) detach(topic, id);
    for (const [id, { checked, spec, text }] of parts) {
      if (before.get(id)?.text !== text) attach(spec, { ok: true, handler: checked });
    }
    reconsider(topic);
  }

  #partsOf(defined: Defined): readonly Part[] {
    const parts = this.#directory
      .people(defined.onCall.rota)
      .flatMap(({ id, ways }) =>
        ways.flatMap((method, at) => this.#partOf(defined, id, method, at)),
      );
    return defined.onCall.otherwise === "" ? parts : [...parts, this.#fallback(defined)];
  }

  #partOf(
    { spec, checked, onCall, parts }: Defined,
    person: string,
    method: ContactMethod,
    at: number,
  ): Part[] {
    const { kind, options } = method;
    const part: HandlerSpec = { ...spec, id: partId(spec.id, person, at), kind, options };
    const text = encodeJson([part, method.afterMs]);
    const known = parts.get(part.id);
    if (known?.text === text) return [known];
    const found = this.#deps.check(part);
    if (!found.ok) {
      const { log } = this.#deps;
      log.error("invalid contact method", { person, kind, err: found.error });
      return [];
    }
    const { escalation } = checked;
    const afterMs = (beganMs: number): number => {
      const position = this.#escalationOrder(onCall.rota, beganMs).indexOf(person);
      if (position < 0) return Number.POSITIVE_INFINITY;
      // 0 * Infinity is NaN, so the first person is a special case.
      const waitMs = position === 0 ? 0 : position * (onCall.nextMs ?? Number.POSITIVE_INFINITY);
      return (escalation?.afterMs(beganMs) ?? 0) + waitMs + method.afterMs;
    };
    const handler: CheckedHandler = {
      ...found.handler,
      keepsAll: false,
      match: withRecoveries(checked.match),
      escalation: {
        afterMs,
        repeatMs: escalation?.repeatMs,
        onCall: { id: spec.id, person, isFirstMethod: at === 0 },
      },
      person,
    };
    return [{ spec: part, checked: handler, text }];
  }

  /**
   * The fallback, which notifies through another handler when nobody is on call or left. That
   * handler's own `match` is ignored.
   */
  #fallback({ spec, checked, onCall }: Defined): Part {
    const { nextMs = Number.POSITIVE_INFINITY, otherwise, rota } = onCall;
    const afterMs = (beganMs: number): number => {
      const { length } = this.#escalationOrder(rota, beganMs);
      return (checked.escalation?.afterMs(beganMs) ?? 0) + (length === 0 ? 0 : length * nextMs);
    };
    const kind = this.#relaying(checked.kind, spec.topic, () => [otherwise]);
    const handler: CheckedHandler = {
      ...checked,
      kind,
      keepsAll: false,
      match: withRecoveries(checked.match),
      escalation: {
        afterMs,
        repeatMs: checked.escalation?.repeatMs,
        onCall: { id: spec.id, isFirstMethod: true },
      },
    };
    const part = { ...spec, id: `${spec.id}:${otherwise}` };
    return { spec: part, checked: handler, text: encodeJson(part) };
  }

  /**
   * Returns the escalation order for an alert. Someone who took over after the alert began also
   * takes over the alert.
   */
  #escalationOrder(rota: string, beganMs: number): readonly string[] {
    return this.#directory.line(rota, Math.max(beganMs, this.#directory.takenOverAt(rota)));
  }

  /** Returns the handler that notifies the person on call now, or the fallback. */
  #first({ onCall, parts, spec }: Defined): readonly string[] {
    const [person] = this.#escalationOrder(onCall.rota, this.#deps.clock.now().ms);
    if (person === undefined) return onCall.otherwise === "" ? [] : [onCall.otherwise];
    const ids = [...parts.keys()];
    return ids.filter((id) => id === partId(spec.id, person, 0));
  }

  /** Returns a handler kind that forwards to the topic's handlers with the given IDs. */
  #relaying(kind: HandlerKind, topic: string, ids: () => readonly string[]): HandlerKind {
    const send: Handler["send"] = async (delivery, signal) => {
      const outcomes = await Promise.all(
        ids().map((id) => this.#relay(topic, id, delivery, signal)),
      );
      if (outcomes.length === 0) return { kind: "retry", error: "nobody is on call" };
      return outcomes.find((outcome) => outcome.kind !== "sent") ?? SENT;
    };
    return { ...kind, open: () => ({ send }) };
  }

  #relay(topic: string, id: string, delivery: Delivery, signal: AbortSignal): Promise<Outcome> {
    const handler = this.#deps.find(topic, id);
    if (handler === undefined) {
      const error = `topic ${JSON.stringify(topic)} has no handler ${JSON.stringify(id)}`;
      return Promise.resolve({ kind: "retry", error });
    }
    return new Promise((resolve) => {
      const notification = notificationOf(delivery, resolve);
      signal.addEventListener("abort", () => handler.cancel(notification), { once: true });
      handler.enqueue(notification);
    });
  }
}

/** The ID shown in lists: `night:anna`, or `night:anna:2` for the second contact method. */
function partId(handler: string, person: string, at: number): string {
  return at === 0 ? `${handler}:${person}` : `${handler}:${person}:${at + 1}`;
}

function keyOf(topic: string, id: string): string {
  return JSON.stringify([topic, id]);
}

const NOBODY: Directory = {
  people: () => [],
  has: () => false,
  line: () => [],
  takenOverAt: () => 0,
  onChange() {},
};
