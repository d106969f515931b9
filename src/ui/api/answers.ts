/** Shapes of the API's answers, as far as the pages read them. */

import type { LevelName } from "#alert/level.ts";

export type { LevelName };

/** The outcome of an event at one handler. */
export interface Told {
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

/** An event took on a level. */
export interface Change {
  readonly time: string;
  readonly level: LevelName;
  /** The event had the level already: the time that is looked at begins here. */
  readonly isOld?: boolean;
}

/** Somebody has an alert. */
export interface Acknowledgement {
  readonly user: string;
  /** The user had signed in. */
  readonly verified: boolean;
  readonly since: string;
  readonly until: string | null;
  /** A note a line. */
  readonly comment: string;
  /** A handler notifies somebody who is to take it; the user has it until then. */
  readonly asked: { readonly handler: string; readonly since: string } | null;
  /** The reason why the acknowledgement ended before the alert; absent when it did not. */
  readonly ended?: string;
}

/** A notification that is sent unless somebody takes the alert. */
export interface Planned {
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
  /** Null where the server no longer knows them. */
  readonly tags: Readonly<Record<string, string>> | null;
  /** The reason why no task will end the alert; empty when one may, absent from servers of an earlier release. */
  readonly stuck?: string;
  /** The ID of a silence in force that covers it, or empty. */
  readonly silence: string;
  readonly changes: readonly Change[];
  /** Null where the server does not know who was notified. */
  readonly handlers: readonly Told[] | null;
  /** Null: nobody has it. */
  readonly acknowledged: Acknowledgement | null;
  /** The next first. */
  readonly next: readonly Planned[];
}

export interface EventList {
  readonly total: number;
  readonly levels: Readonly<Partial<Record<LevelName, number>>>;
  readonly events: readonly ListedEvent[];
}

/** A change of level; pages ask for the members that they need. */
export interface HistoryEvent {
  readonly topic: string;
  readonly id: string;
  readonly time: string;
  readonly level: LevelName;
  readonly previousLevel: LevelName;
  readonly message: string;
  readonly task: string;
  readonly fields: Readonly<Record<string, string | number | boolean>>;
  readonly handlers: readonly (Told & { readonly member: string })[];
}

export interface HistoryPage {
  /** The latest first. */
  readonly events: readonly HistoryEvent[];
  /** Given as `after` it leads on; empty after the last. */
  readonly next: string;
}

/** Alerts of one event or task. */
export interface Noise {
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
  /** Empty when nothing recovered. */
  readonly meanTimeToRecovery: string;
  /** Alerts that began in a step, by their worst level; steps without any are left out. */
  readonly counts: readonly (Readonly<Record<"INFO" | "WARNING" | "CRITICAL", number>> & {
    readonly time: string;
  })[];
  readonly events: readonly (Noise & Pick<HistoryEvent, "topic" | "id" | "message">)[];
  readonly tasks: readonly Noise[];
}

/** A moment that somebody has named. */
export interface NamedMoment {
  readonly id: string;
  readonly time: string;
  readonly text: string;
  readonly user: string;
}

export interface Health {
  readonly topic: string;
  /** Of a handler in a script: the topic that the script names. */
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
  /** The silence was made by this plan. */
  readonly plan?: string;
}

/** Repeats a silence each week. */
export interface SilencePlan {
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

/** The person who is asking. */
export interface Session {
  readonly name: string;
  readonly type: "admin" | "normal";
  readonly permissions: readonly string[];
  /** False: the server asks nobody who he is. */
  readonly authentication: boolean;
}
