/** An `AlertPort` that records published events and serves state from them. */

import { type AlertEvent, type EventState, stateOf } from "#alert/events/event.ts";
import { NULL_ALERTS } from "#engine/null-alerts.ts";
import type { GlobalHandlers } from "#engine/ports.ts";
import type { PropertyCall } from "#tick/environment.ts";

export class FakeAlerts {
  readonly events: AlertEvent[] = [];
  readonly scopes: ("cluster" | "local")[] = [];
  /** Inline handlers of open topics. */
  readonly inline = new Map<string, readonly PropertyCall[]>();
  /** Last states by topic and ID; tests may put some in. */
  readonly states = new Map<string, EventState>();
  /** The result of `settled`. Replace it to delay responses. */
  safe: Promise<void> = Promise.resolve();

  publish(event: AlertEvent, scope: "cluster" | "local"): void {
    this.events.push(event);
    this.scopes.push(scope);
    this.states.set(`${event.topic}\n${event.id}`, stateOf(event));
  }

  isBlank(topic: string): boolean {
    return ![...this.states.keys()].some((key) => key.startsWith(`${topic}\n`));
  }

  statesOf(topic: string, minLevel: number): readonly EventState[] {
    const inTopic = [...this.states].filter(([key]) => key.startsWith(`${topic}\n`));
    return inTopic.map(([, state]) => state).filter(({ level }) => level >= minLevel);
  }

  lastState(topic: string, id: string): EventState | undefined {
    return this.states.get(`${topic}\n${id}`);
  }

  openInline(topic: string, handlers: readonly PropertyCall[]): void {
    this.inline.set(topic, handlers);
  }

  /** The result of `globals`. */
  global: GlobalHandlers = { kinds: [], stateChangesOnly: false };

  globals(): GlobalHandlers {
    return this.global;
  }

  remember(topic: string, state: EventState): void {
    this.states.set(`${topic}\n${state.id}`, state);
  }

  takeInline(from: string): (to: string) => void {
    const open = this.statesOf(from, 1);
    for (const state of open) this.remember(from, { ...state, level: 0 });
    return (to) => open.forEach((state) => this.remember(to, state));
  }

  closeInline(topic: string): void {
    this.inline.delete(topic);
  }

  settled(): Promise<void> {
    return this.safe;
  }
}

Object.setPrototypeOf(FakeAlerts.prototype, NULL_ALERTS);
