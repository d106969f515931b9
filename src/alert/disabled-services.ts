/**
 * Services whose configuration section is off although handlers need them. Such handlers are defined all the same, because people
 * switch services on later; but nobody is notified until then, so whoever defines them is warned.
 */

import type { HandlerKind, HandlerServices } from "./handler.ts";

export class SwitchedOff {
  readonly #services: Pick<HandlerServices, "section">;
  /** By task: topics of its own with their sections. Only those with a section that was off when the task was started. */
  readonly #tasks = new Map<string, Map<string, readonly string[]>>();

  constructor(services: Pick<HandlerServices, "section">) {
    this.#services = services;
  }

  /** A task's own topic has these handlers from now on. */
  opened(topic: string, kinds: readonly HandlerKind[]): void {
    const off = this.of(kinds);
    this.closed(topic);
    if (off.length === 0) return;
    const task = taskOf(topic);
    const topics = this.#tasks.get(task) ?? new Map<string, readonly string[]>();
    this.#tasks.set(task, topics.set(topic, off));
  }

  closed(topic: string): void {
    const task = taskOf(topic);
    const topics = this.#tasks.get(task);
    if (topics?.delete(topic) && topics.size === 0) this.#tasks.delete(task);
  }

  /** `task`: as in the names of its topics. */
  ofTask(task: string): readonly string[] {
    return [...new Set([...(this.#tasks.get(task)?.values() ?? [])].flat())];
  }

  /** Names of those that need a section that is off. */
  kinds(all: readonly HandlerKind[]): readonly string[] {
    return all.filter((kind) => this.of([kind]).length > 0).map(({ kind }) => kind);
  }

  /** Names of the sections, each once. Kinds that need none say nothing. */
  of(kinds: readonly HandlerKind[]): readonly string[] {
    return [...new Set(kinds.map(sectionOf))].filter((name) => {
      const section = this.#services.section(name);
      if (section === undefined) return false;
      const elements: readonly unknown[] = Array.isArray(section) ? section : [section];
      return !elements.some(mayRun);
    });
  }
}

/** `main:cpu:alert2` belongs to `main:cpu`. */
function taskOf(topic: string): string {
  return topic.slice(0, Math.max(0, topic.lastIndexOf(":")));
}

/** The section that says how to reach the kind's receivers. */
export function sectionOf({ globalSection, kind, test }: HandlerKind): string {
  return globalSection ?? test?.service ?? kind;
}

/** Sections without the key cannot be off. */
function mayRun(element: unknown): boolean {
  if (typeof element !== "object" || element === null) return false;
  return !("enabled" in element) || element.enabled === true;
}
