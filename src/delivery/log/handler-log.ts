/** The records of one handler. They outlive the handler's definition, which may be replaced. */

import type { ActiveHandler } from "../active-handler.ts";
import type { FormerReceiver } from "../former-receivers.ts";
import type { LogRecord } from "./record.ts";

export class HandlerLog {
  readonly topic: string;
  readonly id: string;
  /** By alert ID. */
  readonly records = new Map<string, LogRecord>();
  /** Absent while the handler is deleted or its task is stopped. */
  handler: ActiveHandler | undefined = undefined;
  /** The handler that was detached last. */
  previous: ActiveHandler | undefined = undefined;
  /** Earlier definitions whose receivers may still show an alert, by receiver key. */
  formers: Map<string, FormerReceiver> | undefined = undefined;
  /** After a rename, events may still be in flight under the former name. */
  movedFrom: HandlerLog | undefined = undefined;
  movedTo: HandlerLog | undefined = undefined;

  /**
   * The wall-clock time at which a topic handler was defined. It does not send earlier changes.
   * `undefined` for inline handlers.
   */
  sinceMs: number | undefined = undefined;
  deletedAtMs: number | undefined = undefined;

  constructor(topic: string, id: string) {
    this.topic = topic;
    this.id = id;
  }
}
