/** A history is what the receivers of one handler got about one alert, and what happened to both. */

import { type Level, OK } from "#alert/level.ts";
import { escalates, type HandlerPlan, MATCHES, receiverName, type Series } from "./plan.ts";
import type { Notification } from "./receivers.ts";
import type { Episode, Recording } from "./simulation.ts";

export class History {
  readonly recording: Recording;
  readonly handler: HandlerPlan;
  readonly series: Series;
  /** All requests, to all receivers that the handler has had. */
  readonly attempts: readonly Notification[];
  /** The episodes that concern this handler, this alert or a member. */
  readonly episodes: readonly Episode[];
  /** The handler's receivers. The current one is the last. */
  readonly receivers: readonly string[];

  constructor(recording: Recording, handler: HandlerPlan, series: Series) {
    this.recording = recording;
    this.handler = handler;
    this.series = series;
    const moves = recording.revisions.get(handler.id)?.moves ?? 0;
    this.receivers = Array.from({ length: moves + 1 }, (_, i) => receiverName(handler.id, i));
    this.attempts = recording.notifications.filter(
      ({ receiver, host }) => host === series.host && this.receivers.includes(receiver),
    );
    this.episodes = recording.episodes.filter((episode) => this.#concerns(episode));
  }

  get name(): string {
    return `${this.handler.id} ${this.series.host}`;
  }

  get finalLevel(): Level {
    return this.series.levels.at(-1) ?? OK;
  }

  /** The notifications that a receiver accepted. The default is the current receiver. */
  accepted(receiver = this.receivers.at(-1)): readonly Notification[] {
    return this.attempts.filter((one) => one.isAccepted && one.receiver === receiver);
  }

  /** Escalating handlers send recoveries whatever their `match` says. */
  wants(level: Level): boolean {
    const levels: readonly Level[] = MATCHES[this.handler.match];
    return levels.includes(level) || (level === OK && escalates(this.handler));
  }

  /** Did an episode of one of these kinds overlap the interval? */
  had(kinds: readonly Episode["kind"][], fromMs = 0, toMs = Number.POSITIVE_INFINITY): boolean {
    return this.episodes.some(
      ({ kind, atMs, forMs }) => kinds.includes(kind) && atMs <= toMs && atMs + forMs >= fromMs,
    );
  }

  wasAway(member: number, fromMs: number, toMs = Number.POSITIVE_INFINITY): boolean {
    return this.episodes.some(
      (one) =>
        "member" in one &&
        one.member === member &&
        one.atMs <= toMs &&
        one.atMs + one.forMs >= fromMs,
    );
  }

  #concerns(episode: Episode): boolean {
    const { handler, series } = this;
    if ("task" in episode && episode.task !== series.task) return false;
    if ("host" in episode && episode.host !== series.host) return false;
    if (!("handler" in episode) || [handler.id, "*"].includes(episode.handler)) return true;
    // A change of the script restarts the task, which concerns all of its handlers.
    return episode.kind === "edit" && episode.handler === `${series.task}-inline`;
  }
}

export function historiesOf(recording: Recording): readonly History[] {
  const { handlers, series } = recording.plan;
  return handlers.flatMap((handler) =>
    series
      .filter(({ task }) => task === handler.task)
      .map((one) => new History(recording, handler, one)),
  );
}
