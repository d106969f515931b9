/** What delivery offers to the API and to health checks. */

import type { RaisedEvent } from "#alert/events/event.ts";
import type { HandlerSpec } from "#alert/handlers/handler.ts";
import type { HandlerReport } from "#alert/handlers/handler-report.ts";
import type { AlertStatus } from "#alert/handlers/handler-status.ts";
import type { PartKind } from "#alert/handlers/optional-parts.ts";
import type { Obstacle, Recipient } from "#alert/handlers/recipient.ts";
import type { Wait } from "#alert/handlers/waits.ts";
import type { AlertTimeline } from "#alert/history/timeline.ts";
import type { HandlerHealth } from "#alert/ports.ts";
import type { TraceEvaluation } from "#alert/traces/trace.ts";
import type { PropertyCall } from "#tick/environment.ts";

/** A handler whose receiver is failing, or whose events have been queued for too long. */
export interface HandlerIssue {
  readonly topic: string;
  readonly id: string;
  /** See `ActiveHandler.reason`. */
  readonly reason: string;
  /** True if the reason is a template's error, which does not stop notifications. */
  readonly isTemplateError?: boolean;
  /** The age of the oldest notification that is queued, or has failed and will be retried, in ms. */
  readonly waitedMs: number;
}

/** The state of one member's notification log. */
export interface DeliveryAudit {
  readonly records: number;
  /** Notifications that were due but not scheduled. The audit schedules them. */
  readonly overdue: number;
  /** Notifications that wait for a silence, an inhibition, or a receiver that rejects them. */
  readonly deferred: number;
  /** Notifications that wait for an unreachable receiver. */
  readonly retrying: number;
  /** Groups of routes that are open at a receiver and will get no recovery. Absent if none. */
  readonly stranded?: number;
}

/** Answers for firing alerts. It knows the handlers of the scripts that ran when it was made. */
export interface Reach {
  /** Empty if a receiver would get the alert now, or after its handler's delay. */
  obstacles(event: RaisedEvent): readonly Obstacle[];
  /** True if a receiver has accepted the alert at this level since `startMs`, or it is acknowledged. */
  hasReached(event: RaisedEvent, startMs?: number): boolean;
  /** False if a silence, or all routes of the alert, keep it out of the daily summary. */
  isSummarized(event: RaisedEvent): boolean;
  /**
   * True if the alert is muted by a maintenance window, by a silence that is shorter than a day or
   * began after `startMs`, or by an alert that reaches somebody.
   */
  isMutedOnPurpose(event: RaisedEvent, startMs?: number): boolean;
}

/** This member's delivery outcomes and handler statistics, for the API. */
export interface HandlerOmission extends Omit<HandlerIssue, "waitedMs"> {
  /** For how much longer it is reported. */
  readonly leftMs: number;
}

/** The evidence that a handler works. */
export interface HandlerActivity {
  /** Another object after each edit. */
  readonly version: object;
  /** False if this member sends none of the handler's notifications. */
  readonly isOwner: boolean;
  readonly wasTested: boolean;
  /** When the receiver last accepted a notification from any member, in Unix ms, or 0. */
  lastSentMs(): number;
}

export interface DeliveryReports {
  /** Sweeps the notification log now. */
  audit(): Promise<DeliveryAudit>;
  /** Returns what each handler and route would do with the event. `draft` is the handlers of an unsaved script. */
  recipients(event: RaisedEvent, draft?: readonly PropertyCall[]): readonly Recipient[];
  /** Like `recipients`, for an alert that begins at a future time. */
  recipientsAt(event: RaisedEvent, atMs: number): readonly Recipient[];
  reach(): Reach;
  /** The last evaluations of an event ID, oldest first; empty when nothing is remembered. */
  trace(topic: string, id: string): readonly TraceEvaluation[];
  /**
   * Returns a summary of the trace with the pending escalation steps, or `undefined` if there is no
   * trace.
   */
  timeline(topic: string, id: string): AlertTimeline | undefined;
  /** Returns what each handler has sent and sends next, for the alerts where that is known here. */
  statuses(topic: string, ids: readonly string[]): Promise<ReadonlyMap<string, AlertStatus>>;
  /**
   * Returns the reports of all attached handlers, including inline ones, or of one topic's
   * handlers.
   */
  handlerReports(topic?: string): readonly HandlerReport[];
  /** The reasons why events of a handler wait, with the number of events for each. */
  waits(topic: string, id: string): readonly Wait[];
  /** Returns the health of all attached handlers, including inline ones. */
  handlerHealth(): readonly HandlerHealth[];
  /** The number of receivers to which the handlers of a topic send. */
  receivers(topic: string): number;
  /**
   * Returns the handlers that are failing, or have an event that has waited longer than `waitedMs`.
   */
  handlerIssues(waitedMs: number): Iterable<HandlerIssue>;
  /** See `HandlerKinds.advisories`. */
  advisories(of: Pick<HandlerSpec, "kind" | "options"> | PropertyCall): readonly string[];
  /** The handlers that have recently left an invalid part out of a notification. */
  omissions(kind: PartKind): Iterable<HandlerOmission>;
  activity(topic: string, id: string): HandlerActivity | undefined;
  /** The handlers whose service is disabled or lacks a secret, even if they have not sent yet. */
  unconfiguredHandlers(): Promise<readonly Omit<HandlerIssue, "waitedMs">[]>;
  /**
   * Returns the disabled configuration sections that a task or handler needs. `task` is the prefix
   * of the task's inline topics.
   */
  disabledServices(
    of: { readonly task: string } | { readonly spec: HandlerSpec },
  ): readonly string[];
  /** Returns warnings about templates in the handler or the configuration that can never work. */
  staticErrors(spec: HandlerSpec): readonly string[];
  /**
   * Sends a test notification, with a timeout. Resolves to the error, an empty string on success,
   * or `undefined` if the handler does not exist.
   */
  test(topic: string, id: string): Promise<string | undefined>;
  /** Like `test`, for a definition that need not be attached to its topic. */
  testUnattached(spec: HandlerSpec): Promise<string>;
}
