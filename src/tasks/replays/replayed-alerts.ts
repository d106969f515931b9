/**
 * Topics as a replay knows them. Handlers notify of its alerts, but it begins with nothing and leaves nothing behind: it does not
 * end alerts that are open, and what it leaves open ends with it. The task itself would do neither, because it never had these
 * alerts, or still has them.
 */

import { type AlertEvent, type EventState, stateOf } from "#alert/event.ts";
import { OK } from "#alert/level.ts";
import { recoveryOf } from "#alert/synthetic-recovery.ts";
import type { AlertPort } from "#engine/ports.ts";
import type { Clock } from "#lib/clock.ts";

interface Raised {
  /** The newest that the replay raised. */
  readonly state: EventState;
  /** The alert that was open before the replay. */
  readonly before: EventState | undefined;
}

export class ReplayedAlerts implements AlertPort {
  readonly #alerts: AlertPort;
  readonly #replay: string;
  readonly #clock: Clock;
  /** By topic and event ID. */
  readonly #raised = new Map<string, Map<string, Raised>>();

  constructor(alerts: AlertPort, replay: string, clock: Clock) {
    this.#alerts = alerts;
    this.#replay = replay;
    this.#clock = clock;
  }

  publish(event: AlertEvent, scope: "cluster" | "local", behind?: readonly string[]): void {
    const { topic, id, level } = event;
    const known = this.#raised.get(topic)?.get(id);
    const before = known === undefined ? this.#openBefore(topic, id) : known.before;
    this.#know(topic, { state: stateOf(event), before });
    if (level !== OK || before === undefined) this.#alerts.publish(event, scope, behind);
  }

  isBlank(topic: string): boolean {
    return !this.#raised.has(topic);
  }

  lastState(topic: string, id: string): EventState | undefined {
    return this.#raised.get(topic)?.get(id)?.state;
  }

  remember(topic: string, state: EventState): void {
    this.#know(topic, { state, before: this.#raised.get(topic)?.get(state.id)?.before });
  }

  inhibited(event: Parameters<NonNullable<AlertPort["inhibited"]>>[0]): void {
    this.#alerts.inhibited?.(event);
  }

  openInline(...opened: Parameters<AlertPort["openInline"]>): void {
    this.#alerts.openInline(...opened);
  }

  globals(...handlers: Parameters<AlertPort["globals"]>): ReturnType<AlertPort["globals"]> {
    return this.#alerts.globals(...handlers);
  }

  /** Its handlers still send what was raised before. */
  closeInline(topic: string): void {
    this.#end(topic);
    this.#alerts.closeInline(topic);
  }

  settled(): Promise<void> {
    return this.#alerts.settled();
  }

  /** The replay is over. */
  end(): void {
    for (const topic of [...this.#raised.keys()]) this.#end(topic);
  }

  #end(topic: string): void {
    const raised = this.#raised.get(topic) ?? new Map<string, Raised>();
    this.#raised.delete(topic);
    const why = `The replay ${this.#replay} is over.`;
    for (const { state, before } of raised.values()) {
      if (before !== undefined) {
        if (!this.#isOwn(topic)) this.#alerts.remember(topic, before);
      } else if (state.level !== OK) {
        this.#alerts.publish(recoveryOf(topic, state, { at: this.#clock.now(), why }), "local");
      }
    }
  }

  #know(topic: string, raised: Raised): void {
    const known = this.#raised.get(topic) ?? new Map<string, Raised>();
    this.#raised.set(topic, known.set(raised.state.id, raised));
  }

  /** The receivers of a node's own topic know the alerts of the task that runs. */
  #openBefore(topic: string, id: string): EventState | undefined {
    const live = this.#isOwn(topic) ? `main${topic.slice(this.#replay.length)}` : topic;
    const state = this.#alerts.lastState(live, id);
    return state === undefined || state.level === OK ? undefined : state;
  }

  #isOwn(topic: string): boolean {
    return topic.startsWith(`${this.#replay}:`);
  }
}
