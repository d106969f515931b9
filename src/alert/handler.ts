/**
 * The definition of an alert handler kind, once: options, TICKscript property, sending.
 *
 * A kind is one file in `handlers/` that calls `defineHandler`, plus a line in `handlers/kinds/registry.ts`. Topic handlers
 * (API, files) and inline handlers (TICKscript) end in the same options object and the same `open`.
 */

import type { TSchema } from "@sinclair/typebox";
import type { Clock } from "#lib/clock.ts";
import type { Log } from "#lib/log.ts";
import type { OnCall } from "#oncall/oncall-handlers.ts";
import type { PropertyCall, PropertySpec } from "#tick/environment.ts";
import type { AnswerableAlert } from "./acks/ack-url.ts";
import type { AlertEvent } from "./event.ts";
import type { HandlerTemplates } from "./handler-templates.ts";
import type { Level } from "./level.ts";
import type { Outcome } from "./outcome.ts";

/** A topic handler as users define it. `options` is kept as given (unknown keys are refused at creation). */
export interface HandlerSpec {
  readonly id: string;
  readonly topic: string;
  readonly kind: string;
  readonly match: string;
  readonly options: Readonly<Record<string, unknown>> | null;
  /** Puts events together in one message; kept as given, read by `alert/group-policy.ts`. */
  readonly group?: unknown;
  /** The events that are kept behind an obstacle: `all`, or the `newest` of each ID; default the kind's. */
  readonly keep?: unknown;
  /** Durations: the handler notifies when nobody has taken the alert for so long, and again after each such time. */
  readonly after?: unknown;
  readonly repeat?: unknown;
}

/** Keys of a definition that say how its handler sends. */
const SENDING = ["group", "keep", "after", "repeat"] as const;
type Sending = Pick<HandlerSpec, (typeof SENDING)[number]>;

/** The keys of a definition that say how its handler sends, without those that are left out. */
export function sendingOf(definition: Sending): Sending {
  const given = SENDING.filter((key) => definition[key] != null);
  return Object.fromEntries(given.map((key) => [key, definition[key]]));
}

/** An event with the level its topic knew for the ID before (OK when it knew none). */
export interface Delivery {
  readonly event: AlertEvent;
  readonly previousLevel: Level;
  /** For a handler that is reminded (`remindMs`): the alert of this ID that its receiver knows to go on; absent: none. */
  readonly standing?: AlertEvent;
  /** Called with the problem when a template does not fit the event, so that another text is sent. */
  misfit?(problem: string): void;
}

/** An opened handler. One per spec; lives until the spec is changed or removed. */
export interface Handler {
  /**
   * Sends the notification. Never throws; an unexpected throw counts as `retry`. Obeys the signal (time limit, cancel, shutdown).
   * Runs concurrently for different event IDs, unless its kind is `oneByOne`.
   */
  send(delivery: Delivery, signal: AbortSignal): Promise<Outcome>;
  /**
   * The receiver, as it counts requests: host and credentials, or workspace; never shown to anybody. Handlers with equal names
   * share one line and its pace. Asked before each send, because the configuration may change. Absent or empty: nobody counts
   * (files, programs).
   */
  receiver?(): string;
  /**
   * Whom it notifies of an event. Equal names are one receiver, whichever kinds of handlers send there. Absent: nobody else
   * sends there.
   */
  receivers?(delivery: Delivery): readonly string[];
  /** Other topics that get its events as they are. */
  readonly passesTo?: readonly string[];
  /**
   * The time between reminders while an alert goes on, ms, for a receiver that forgets alerts without them. Called anew each
   * time. Absent: one notification is enough.
   */
  remindMs?(): number;
  close?(): void | Promise<void>;
}

/** The services that handlers may use. Filled in `daemon/wire.ts`. */
export interface HandlerServices {
  readonly clock: Clock;
  readonly log: Log;
  /** This member's names, for templates and bodies. */
  readonly server: {
    readonly hostname: string;
    readonly clusterId: string;
    readonly serverId: string;
    /** Address of this daemon's API that receivers show as the sender's. */
    readonly apiUrl?: string;
    /** The address at which people reach the web pages; empty or absent when it is not configured. */
    readonly publicUrl?: string;
  };
  /** The resolved configuration section of a handler kind, or `undefined`. */
  section(name: string): unknown;
  /** Raises an event in another topic (publish, aggregate). */
  publish(event: AlertEvent): void;
  /** For kinds that sum events up later. Absent: what they have taken is forgotten with the process. */
  readonly gathered?: Gathered;
  /** Counts one for `debug/vars`, where the original keeps a statistic of the kind's own. Absent: nobody looks. */
  count?(name: string, tags: Readonly<Record<string, string>>, counter: string): void;
  /**
   * See `Addresses`; `handler`: ID of the one that sends the event, `person`: the only one who gets it. Absent: there are none.
   */
  ackUrl?(alert: AnswerableAlert, handler: string, person?: string): string;
  /** See `Addresses`. Absent: nobody knows. */
  stuck?(event: AlertEvent): string;
  /** May requests not go to this literal address (`-blacklist-cidrs`)? Absent: all may. */
  isBlocked?(address: string): boolean;
}

/** Events that a handler has taken and has not summed up yet, kept on disk. */
export interface Gathered {
  /** Events that an earlier start took; asked once. */
  left(): readonly AlertEvent[];
  /** False: it is among those that an earlier start took. */
  take(event: AlertEvent): boolean;
  /** Calls `tell` and forgets the events; but not when the process is about to end: that is for the next start. */
  tell(events: readonly AlertEvent[], tell: () => void): void;
}

/** The self-test of the service that a kind talks to: `/service-tests/<service>`. */
export interface HandlerTest {
  /** The service's name; default the kind. */
  readonly service?: string;
  /** The options with their defaults, some of which come from the configuration; never secrets. */
  options(services: HandlerServices): Readonly<Record<string, unknown>>;
  /** Sends for real. `options` are complete and of the defaults' types. */
  run(
    options: Readonly<Record<string, unknown>>,
    services: HandlerServices,
    attempt: TestAttempt,
  ): Promise<TestResult>;
}

export interface TestAttempt {
  readonly kind: HandlerKind;
  /** Aborted when the test takes too long. */
  readonly signal: AbortSignal;
}

export interface TestResult {
  readonly success: boolean;
  /** The reason why the test failed, without secrets; empty for a success. */
  readonly message: string;
}

export interface HandlerKind<Options = unknown> {
  /** As in handler files: `post`, `slack`, `pagerduty2`. */
  readonly kind: string;
  /** Go's name of the options in decode errors; default `*<kind>.HandlerConfig`. */
  readonly goType?: string;
  readonly doc: string;
  /** Closed object schema of the options; keys as users write them. */
  readonly options: TSchema;
  /** Explains options that could not be decoded, such as those of another kind. */
  optionsHint?(keys: readonly string[]): string | undefined;
  /** The configuration section whose `global = true` adds the handler to every alert node; absent when it has none. */
  readonly globalSection?: string;
  /** Sends outside the process? `publish` and `aggregate` do not, and run on every owner. */
  readonly external: boolean;
  /** Its handlers send one event at a time also for different IDs: lines of a file, programs that share what they touch. */
  readonly oneByOne?: true;
  /** Its receivers want every event, so all are kept behind an obstacle, not only the newest of each ID. */
  readonly keepsAll?: true;
  /** Its service keeps incidents, and gets the name of the person who has one: see `AlertEvent.takenBy`. */
  readonly hearsOfAcks?: true;
  /** Its notifications have a place of their own for `AlertEvent.ackUrl`, so default messages do without. */
  readonly hasAckButton?: true;
  /** The kind writes a log: addresses that open something without a login stay out of it. */
  readonly isLog?: true;
  /** Its receiver puts alerts together itself, and must know each: `group` does nothing. */
  readonly groupsItself?: true;
  /** The TICKscript property (`.post('url')…`) and how its call becomes options; absent when there is none. */
  readonly tick?: {
    readonly property: PropertySpec;
    optionsOf(call: PropertyCall): Readonly<Record<string, unknown>>;
  };
  /** Absent for kinds that talk to no service of their own. */
  readonly test?: HandlerTest;
  /** Its options that are templates, which must compile. Where one does not fit an event, another text is sent. */
  templates?(options: Options): HandlerTemplates;
  /** Checks beyond the schema and the templates; returns an error text or undefined. */
  check?(options: Options): string | undefined;
  /**
   * Flaws of the options and of this daemon's configuration that can never work, beside templates: the person who defines the
   * handler is warned, and it shows as broken. The handler sends what it can.
   */
  flaws?(options: Options, services: Pick<HandlerServices, "section">): readonly string[];
  /**
   * The objection of this daemon's configuration, asked when somebody defines the handler here. One that comes from another
   * member or from disk is attached all the same, and each send is refused until the configuration fits.
   */
  checkHere?(options: Options, services: HandlerServices): string | undefined;
  /** Its handlers notify people who are on call, each by a handler of its own. */
  onCall?(options: Options): OnCall;
  open(options: Options, services: HandlerServices): Handler;
}

/** Declares a handler kind. The cast is the one spot where a registry forgets the options' type. */
export function defineHandler<Options>(kind: HandlerKind<Options>): HandlerKind {
  return kind as HandlerKind;
}
