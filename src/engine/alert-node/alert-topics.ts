/**
 * The topics of an alert node: its own one, with handlers that are meant for it alone, and the one that the script names. They
 * are made to agree on the state of each event; the own one is believed.
 */

import type { AlertEvent, EventState } from "#alert/event.ts";
import { type Level, OK } from "#alert/level.ts";
import { type Ending, sharedRecoveryOf } from "#alert/synthetic-recovery.ts";
import type { NodeContext } from "../node.ts";
import type { AlertPort } from "../ports.ts";
import type { AlertOptions } from "./alert-options.ts";

export class AlertTopics {
  readonly #alerts: AlertPort;
  readonly #task: string;
  /** "" without handlers. */
  readonly #own: string;
  /** "" without one. */
  readonly #named: string;
  /** The name of the node's own topic, also when it has no handlers. */
  readonly #ownName: string;

  /** Opens the node's own topic when it `hasHandlers`, or had some, and closes it with the task. */
  constructor(options: AlertOptions, context: NodeContext, hasHandlers: boolean) {
    const { definition, services, task, taskMaster } = context;
    const { alerts } = services;
    this.#ownName = `${taskMaster}:${task.id}:${definition.name}`;
    const own = hasHandlers ? this.#ownName : "";
    this.#task = task.id;
    this.#alerts = alerts;
    this.#own = own;
    this.#named = options.topic;
    // Handlers that the script had before may still have to send the ends of open alerts.
    if (!hasHandlers && alerts.isBlank(this.#ownName)) return;
    alerts.openInline(this.#ownName, options.handlers, options.topic);
    context.onStop(() => alerts.closeInline(this.#ownName));
  }

  /** The one that the script names, and the own one; empty texts for none. */
  get names(): readonly [named: string, own: string] {
    return [this.#named, this.#own];
  }

  has(topic: string): boolean {
    return topic === this.#named || topic === this.#own;
  }

  /** Ends an alert that this task raised in a topic and will not raise there any more. False: there is none. */
  end(topic: string, id: string, ending: Ending): boolean {
    const state = this.openIn(topic, id);
    if (state === undefined) return false;
    const scope = topic === this.#ownName ? "local" : "cluster";
    // Every member that runs the task ends it, each when its script changes.
    this.#alerts.publish(sharedRecoveryOf(topic, state, ending), scope);
    return true;
  }

  /** An alert that the task raised in any topic, unless it is over. */
  openIn(topic: string, id: string): EventState | undefined {
    const state = topic === "" ? undefined : this.#alerts.lastState(topic, id);
    return state !== undefined && this.#isOpen(state) ? state : undefined;
  }

  /** Is any such alert in the topic? */
  hasOpen(topic: string): boolean {
    const open = topic === "" ? [] : (this.#alerts.openStates?.(topic) ?? []);
    return open.some((state) => this.#isOpen(state));
  }

  #isOpen({ level, task = this.#task }: EventState): boolean {
    return level !== OK && task === this.#task;
  }

  /** Takes the node's inline topic from before a change. The result puts it into the current one. */
  takeFrom(topic: string): () => void {
    const put = this.#alerts.takeInline?.(topic);
    return () => put?.(this.#own);
  }

  /** An alert that another task raised in the topic that the script names goes on with this one: the other may be gone. */
  takesOver(state: EventState): void {
    if (this.#named === "" || state.task === undefined || state.task === this.#task) return;
    const named = this.#alerts.lastState(this.#named, state.id);
    if (named !== undefined) this.#alerts.remember(this.#named, { ...named, task: this.#task });
  }

  /** True when no topic gets the events. */
  get areNone(): boolean {
    return this.#own === "" && this.#named === "";
  }

  /** The topic in which people find the events: one that a script names is known to the whole cluster. */
  get shown(): string {
    return this.#named || this.#own;
  }

  /** No state of any event is remembered. */
  get areBlank(): boolean {
    return this.#knowsNone(this.#own) && this.#knowsNone(this.#named);
  }

  /** Does the own topic know this level of an event, while the one that the script names now does not? */
  isNewsToNamed(id: string, level: Level): boolean {
    if (this.#own === "" || this.#named === "" || level === OK) return false;
    const [named, own] = this.names.map((topic) => this.#alerts.lastState(topic, id)?.level);
    return own === level && named !== level;
  }

  /** `isOwnTold`: the own topic has the event already. `behind`: see `AlertPort`. */
  publish(
    event: Omit<AlertEvent, "topic">,
    {
      behind,
      isOwnTold,
    }: { readonly behind: readonly string[] | undefined; readonly isOwnTold: boolean },
  ): void {
    const known = isOwnTold ? this.#alerts.lastState(this.#own, event.id) : undefined;
    if (known !== undefined) this.#alerts.remember(this.#own, { ...known, ...this.#twin });
    else if (this.#own !== "") {
      this.#alerts.publish({ ...event, topic: this.#own, ...this.#twin }, "local", behind);
    }
    if (this.#named !== "")
      this.#alerts.publish({ ...event, topic: this.#named }, "cluster", behind);
  }

  /** An event that they do not get. */
  inhibited(event: Pick<AlertEvent, "id" | "time" | "level" | "category">): void {
    for (const topic of [this.#own, this.#named]) {
      const twin = topic === this.#own ? this.#twin : {};
      if (topic !== "") this.#alerts.inhibited?.({ ...event, topic, ...twin });
    }
  }

  /** The state of an event in the topics, which agree on it afterwards. */
  lastState(id: string): EventState | undefined {
    const own = this.#own === "" ? undefined : this.#alerts.lastState(this.#own, id);
    const named = this.#named === "" ? undefined : this.#alerts.lastState(this.#named, id);
    if (named !== undefined && named.level !== (own?.level ?? OK)) {
      const { shownIn: _, ...plain } = own ?? named;
      if (own !== undefined) this.#alerts.remember(this.#named, plain);
      else if (this.#own !== "") this.#alerts.remember(this.#own, { ...plain, ...this.#twin });
    } else if (named !== undefined && own !== undefined && own.shownIn !== this.#named) {
      // An earlier release or script did not say where people see it.
      this.#alerts.remember(this.#own, { ...own, ...this.#twin });
    }
    return own ?? named;
  }

  /** The same for a saved alert. A topic that the script names only now is not changed, so that the event is still sent there. */
  savedState(id: string): EventState | undefined {
    const own = this.#own === "" ? undefined : this.#alerts.lastState(this.#own, id);
    return own !== undefined && this.isNewsToNamed(id, own.level) ? own : this.lastState(id);
  }

  /** Events that are not over: of the node's own topic, and of the named one, which others may use too. */
  open(): { readonly own: readonly EventState[]; readonly named: readonly EventState[] } {
    const openIn = (topic: string): readonly EventState[] =>
      topic === "" ? [] : (this.#alerts.openStates?.(topic) ?? []);
    return { own: openIn(this.#own), named: openIn(this.#named) };
  }

  /** Marks an event in the node's own topic that the named topic has, too. */
  get #twin(): Pick<AlertEvent, "shownIn"> {
    return this.#named === "" ? {} : { shownIn: this.#named };
  }

  #knowsNone(topic: string): boolean {
    return topic === "" || this.#alerts.isBlank(topic);
  }
}
