/**
 * The alert port of a replay. A replay starts without alert state, and its events go to the real
 * handlers. If a live alert was firing before the replay, its state is restored afterwards.
 */

import { type EventState, type RaisedEvent, stateOf } from "#alert/events/event.ts";
import { OK } from "#alert/level.ts";
import { NULL_ALERTS } from "#engine/null-alerts.ts";
import type { TopicPort } from "#engine/ports.ts";

interface Raised {
  /** The latest state that the replay raised. */
  readonly state: EventState;
  /** The live alert that was firing before the replay. */
  readonly before: EventState | undefined;
}

export class ReplayedAlerts {
  /** The inline topics that the replay has opened. */
  readonly inlineTopics = new Set<string>();
  readonly port: TopicPort = {
    ...NULL_ALERTS,
    publish: (event, scope, behind) => this.#publish(event, scope, behind),
    isBlank: (topic) => !this.#raised.has(topic),
    lastState: (topic, id) => this.#raised.get(topic)?.get(id)?.state,
    remember: (topic, state) =>
      this.#know(topic, { state, before: this.#raised.get(topic)?.get(state.id)?.before }),
    inhibited: (event) => this.#alerts.inhibited(event),
    openInline: (topic, handlers, named) => {
      this.inlineTopics.add(topic);
      this.#alerts.openInline(topic, handlers, named);
    },
    globals: (handlers) => this.#alerts.globals(handlers),
    // The handlers outlive the task, until `closeHandlers`. See `replay-drains.ts`.
    closeInline() {},
    settled: () => this.#alerts.settled(),
  };
  readonly #alerts: TopicPort;
  readonly #replay: string;
  readonly #isDisabled: (task: string) => boolean;
  /** By topic and event ID. */
  readonly #raised = new Map<string, Map<string, Raised>>();

  constructor(alerts: TopicPort, replay: string, isDisabled: (task: string) => boolean) {
    this.#alerts = alerts;
    this.#replay = replay;
    this.#isDisabled = isDisabled;
  }

  #publish(event: RaisedEvent, scope: "cluster" | "local", behind?: readonly string[]): void {
    const { topic, id, level } = event;
    const known = this.#raised.get(topic)?.get(id);
    const before = known === undefined ? this.#openBefore(topic, id) : known.before;
    this.#know(topic, { state: stateOf(event), before });
    if (level !== OK || before === undefined) this.#alerts.publish(event, scope, behind);
  }

  closeHandlers(): void {
    for (const topic of this.inlineTopics) this.#alerts.closeInline(topic);
  }

  /** Called when the replay is over. Alerts that only the replay raised stay as they are. */
  restoreLiveAlerts(): void {
    for (const [topic, raised] of this.#raised) {
      if (this.#isOwn(topic)) continue;
      for (const { state, before } of raised.values()) {
        // The live task may have resolved the alert meanwhile.
        const now = this.#alerts.lastState(topic, state.id);
        if (before !== undefined && now?.level !== OK) this.#alerts.remember(topic, before);
      }
    }
    this.#raised.clear();
  }

  #know(topic: string, raised: Raised): void {
    this.#raised.getOrInsertComputed(topic, () => new Map()).set(raised.state.id, raised);
  }

  /**
   * Returns the live alert's state. An inline topic is mapped to the live task's, because both
   * notify the same receivers.
   */
  #openBefore(topic: string, id: string): EventState | undefined {
    const live = this.#isOwn(topic) ? `main${topic.slice(this.#replay.length)}` : topic;
    const state = this.#alerts.lastState(live, id);
    if (state === undefined || state.level === OK) return undefined;
    // An earlier replay of a disabled task leaves alerts that are not live.
    return this.#isDisabled(state.task ?? "") ? undefined : state;
  }

  #isOwn(topic: string): boolean {
    return topic.startsWith(`${this.#replay}:`);
  }
}
