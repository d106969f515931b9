/** Records what a member's real engine is asked to start and stop. */

import type { InProcessEngine } from "#engine/engine-host.ts";
import type { StartOutcome, TaskDefinition } from "#engine/ports.ts";

const REFUSAL = 'batch query is not allowed to request data from "a"."b"';

/** A script with the word `REFUSE` fails to start. */
export class ObservedEngine {
  /** Every start and stop, in order. */
  readonly calls: string[] = [];
  readonly #engine: InProcessEngine;
  readonly #started = new Map<string, TaskDefinition>();

  constructor(engine: InProcessEngine) {
    this.#engine = engine;
    const { start, startScript, stop, replace } = engine;
    engine.start = (task) => this.#start(task, () => start.call(engine, task));
    engine.startScript = (task, script) =>
      this.#start(task, () => startScript.call(engine, task, script));
    engine.stop = (id) => {
      this.#recordStop(id);
      return stop.call(engine, id);
    };
    engine.replace = (id, next) => {
      this.#recordStop(id);
      return replace.call(engine, id, next);
    };
  }

  get running(): ReadonlyMap<string, TaskDefinition> {
    return new Map(this.#started.entries().filter(([id]) => this.#engine.isRunning(id)));
  }

  #start(task: TaskDefinition, start: () => StartOutcome): StartOutcome {
    this.calls.push(`start ${task.id}`);
    if (task.script.includes("REFUSE")) return { kind: "refused", error: REFUSAL };
    const outcome = start();
    if (outcome.kind === "started") this.#started.set(task.id, task);
    return outcome;
  }

  #recordStop(id: string): void {
    if (this.#started.delete(id)) this.calls.push(`stop ${id}`);
  }
}
