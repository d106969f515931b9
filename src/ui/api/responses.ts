/** The types of API responses, limited to the fields that the UI uses. */

import type { LevelName } from "#alert/level.ts";

export type { LevelName };

/** The outcome of an event at one handler. */
export interface HandlerOutcome {
  readonly handler: string;
  readonly outcome:
    | "told"
    | "waiting"
    | "failing"
    | "failed"
    | "silenced"
    | "unwanted"
    | "overtaken"
    | "elsewhere"
    | "inhibited";
  readonly reason: string;
  readonly at: string;
}

/** A level change. */
export interface Change {
  readonly time: string;
  readonly level: LevelName;
  /** Not a real change: the alert already had this level at the start of the time range. */
  readonly isOld?: boolean;
}

export interface Acknowledgement {
  readonly user: string;
  /** The user was authenticated. */
  readonly verified: boolean;
  readonly since: string;
  readonly until: string | null;
  /** One note per line. */
  readonly comment: string;
  /** Set after a reassignment. `user` remains the assignee until someone else acknowledges. */
  readonly asked: { readonly handler: string; readonly since: string } | null;
  /** Why the acknowledgement ended before the alert was resolved, if it did. */
  readonly ended?: string;
}

/** A notification that will be sent unless the alert is acknowledged. */
export interface PendingEscalation {
  readonly handler: string;
  readonly at: string;
}

export interface ListedEvent {
  readonly topic: string;
  readonly id: string;
  readonly level: LevelName;
  readonly message: string;
  readonly time: string;
  readonly duration: string;
  /** Null if the server no longer has the tags. */
  readonly tags: Readonly<Record<string, string>> | null;
  /** Why the alert is orphaned. Empty if it is not, and absent on older servers. */
  readonly stuck?: string;
  /** The ID of an active silence that matches the alert, or an empty string. */
  readonly silence: string;
  readonly changes: readonly Change[];
  /** Null if the server has no record of the notifications. */
  readonly handlers: readonly HandlerOutcome[] | null;
  /** Null if the alert is unacknowledged. */
  readonly acknowledged: Acknowledgement | null;
  /** Pending escalations, earliest first. */
  readonly next: readonly PendingEscalation[];
}

export interface EventList {
  readonly total: number;
  readonly levels: Readonly<Partial<Record<LevelName, number>>>;
  readonly events: readonly ListedEvent[];
}

/** A level change in the history. Requests can select a subset of these fields. */
export interface HistoryEvent {
  readonly topic: string;
  readonly id: string;
  readonly time: string;
  readonly level: LevelName;
  readonly previousLevel: LevelName;
  readonly message: string;
  readonly task: string;
  readonly fields: Readonly<Record<string, string | number | boolean>>;
  readonly handlers: readonly (HandlerOutcome & { readonly member: string })[];
}

export interface HistoryPage {
  /** Newest first. */
  readonly events: readonly HistoryEvent[];
  /** The `after` cursor of the next page. Empty on the last page. */
  readonly next: string;
}

/** Statistics for one alert ID or task. */
export interface NoiseStats {
  readonly task: string;
  readonly alerts: number;
  readonly trouble: string;
  readonly level: LevelName;
}

export interface HistorySummary {
  readonly since: string;
  readonly until: string;
  readonly step: string;
  readonly alerts: number;
  readonly recoveries: number;
  /** Empty if no alerts were resolved. */
  readonly meanTimeToRecovery: string;
  /** The number of alerts that fired in each step, by highest level. Empty steps are omitted. */
  readonly counts: readonly (Readonly<Record<"INFO" | "WARNING" | "CRITICAL", number>> & {
    readonly time: string;
  })[];
  readonly events: readonly (NoiseStats & Pick<HistoryEvent, "topic" | "id" | "message">)[];
  readonly tasks: readonly NoiseStats[];
}

/** An annotation in the history. */
export interface HistoryMark {
  readonly id: string;
  readonly time: string;
  readonly text: string;
  readonly user: string;
}

export interface HandlerHealth {
  readonly topic: string;
  /** For an inline handler, the topic that its script also publishes to. */
  readonly shownIn?: string;
  readonly handler: string;
  readonly health: "unused" | "ok" | "slow" | "broken" | "failing";
  readonly waiting: number;
  readonly reason: string;
}

export interface Matcher {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
  readonly isEqual: boolean;
}

export interface Silence {
  readonly id: string;
  readonly status: "pending" | "active" | "expired";
  readonly matchers: readonly Matcher[];
  readonly starts: string;
  readonly ends: string;
  readonly author: string;
  readonly comment: string;
  /** The ID of the maintenance window that created the silence. */
  readonly plan?: string;
}

/** A maintenance window, which creates a silence every week. */
export interface RecurringSilence {
  readonly id: string;
  readonly matchers: readonly Matcher[];
  readonly zone: string;
  readonly hours: string;
  readonly author: string;
  readonly comment: string;
}

export interface Member {
  readonly id: string;
  readonly "api-address": string;
  readonly "rpc-address": string;
  readonly status: string;
  readonly zone?: string;
}

export interface Cluster {
  readonly "local-member-id": string;
  readonly members: readonly Member[];
}

/** The current user. */
export interface Session {
  readonly name: string;
  readonly type: "admin" | "normal";
  readonly permissions: readonly string[];
  /** False if authentication is disabled. */
  readonly authentication: boolean;
}
