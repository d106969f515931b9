/** What a sender can ask about the incident of a notification, for threads, buttons and charts. */

import type { Chart } from "./chart.ts";
import type { Message } from "./message.ts";

export interface IncidentContext {
  /** Returns what `keepMessageId` has got for this incident, on any member. */
  messageId(): string | undefined;
  /** Stores the ID of the incident's message in the notification log, once the send has succeeded. */
  keepMessageId(id: string): void;
  /** Returns the incidents of a bundle of unrelated alerts. Such a bundle keeps no message ID. */
  bundled(): readonly IncidentContext[];
  /** True for a new alert, a higher level, a reminder and an escalation. */
  needsAttention(): boolean;
  /** Describes the whole incident as it is now, instead of what has changed. */
  state(): Message;
  /** Returns `undefined` if nothing fires, or while a member cannot open short tokens. */
  responses(): Responses | undefined;
  /** Resolves to `undefined` if charts are off, nothing has got worse, or there is no data. */
  chart(chat?: string): Promise<Chart | undefined>;
  /** The reader's time zone. */
  readonly zone: string;
}

/** What the buttons of a message can do, and what people have done already. */
export interface Responses {
  /** The acknowledgement token, which has at most 60 letters and digits. */
  readonly token: string;
  /** The names of the people who have acknowledged. Empty unless every alert is acknowledged. */
  readonly acknowledgedBy: readonly string[];
  /** Set if every alert is silenced. It describes the silence that ends first. */
  readonly silence: { readonly by: string; readonly untilMs: number } | undefined;
}
