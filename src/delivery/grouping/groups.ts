/** What delivery needs of a handler's groups, whether they come from `group` or from a route. */

import type { OpenGroup } from "#alert/handler-report.ts";
import type { ActiveHandler } from "../active-handler.ts";
import type { Decision } from "../due.ts";
import type { HandlerQueue } from "../handler-queue.ts";
import type { LogRecord } from "../log/record.ts";
import type { Notification } from "../notification.ts";
import type { Addresses } from "../outgoing-event.ts";

/** `Grouper` documents the methods. */
export interface Groups {
  /** Set for the groups of routes. */
  readonly schedule?: RouteSchedule;
  readonly waiting: number;
  track(record: LogRecord): void;
  untrack(record: LogRecord): void;
  expect(record: LogRecord, waitedMs?: number): void;
  unexpect(record: LogRecord): void;
  isStale(record: LogRecord): boolean;
  repeatAtMs(record: LogRecord, repeatMs: number): number;
  beginReminders(record: LogRecord): void;
  enqueue(notification: Notification, record: LogRecord): void;
  cancel(notification: Notification): void;
  isWaiting(notification: Notification): boolean;
  dueMs(notification: Notification): number | undefined;
  dues(): Iterable<number>;
  open(): readonly OpenGroup[];
  release(): readonly Notification[];
  hurry(): void;
}

/** The inputs of `due` that depend on a record's group. Times are wall-clock ms. */
export interface RouteSchedule {
  /** The value of `Sent.receiver` for the record's group, or `undefined` if no route leads here. */
  receiverKeyOf(record: LogRecord): string | undefined;
  flushAtMs(record: LogRecord): number;
  repeatAtMs(record: LogRecord): number;
  /** Call with each decision of the reconciler. */
  decided(record: LogRecord, decision: Decision): void;
}

export interface GroupsDeps {
  readonly queue: HandlerQueue;
  readonly addresses: Addresses;
  handler(): ActiveHandler;
}
