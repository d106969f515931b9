/**
 * Open alerts that nothing ends: their task is gone, is disabled, has failed, sends to other topics now, or calls its alerts
 * otherwise; or another program has sent them and is silent.
 *
 * Topics that a script names keep their alerts without the task, as in the original. So people are notified, and may end them.
 */

import type { HandlerDefinitions } from "#alert/ports.ts";
import { isOwnTopic, TROUBLE_TOPIC } from "#alert/topic-table.ts";
import { type AlertOptions, readAlertOptions } from "#engine/alert-node/alert-options.ts";
import { mayProduceId } from "#engine/alert-node/alert-texts.ts";
import type { Clock } from "#lib/clock.ts";
import { Pace } from "#lib/yield.ts";
import type { SharedTasks } from "../cluster/shared-tasks.ts";
import { STUCK_FRESH_MS, STUCK_TASKS_MAX } from "../limits.ts";
import type { Language } from "../ports.ts";
import type { TaskService } from "../task-service.ts";
import type { StoredTask } from "../task-store.ts";
import type { GoneRules } from "./deleted-rules.ts";
import type { OpenAlert } from "./open-alerts.ts";

export interface StuckAlertsParts {
  readonly tasks: Pick<TaskService, "get" | "isExecuting" | "slices">;
  readonly gone: Pick<GoneRules, "isExpected">;
  readonly received: { silentSender(alert: OpenAlert): string | undefined };
  readonly runners: Pick<SharedTasks["runners"], "owners">;
  readonly handlers: Pick<HandlerDefinitions, "list" | "topics">;
  readonly language: Pick<Language, "evaluate" | "parseVars">;
  readonly clock: Clock;
}

/**
 * `gone`: the task was deleted, `moved`: it sends to other topics, `paused`: it may go on some time.
 */
interface Reason {
  readonly kind: "gone" | "moved" | "paused";
  readonly text: string;
}

/** An alert node that sends to a topic. */
type Sender = Pick<AlertOptions, "templates" | "topic">;

interface Sending {
  readonly script: string;
  readonly vars: StoredTask["vars"];
  /** `undefined`: not known. */
  readonly nodes: readonly Sender[] | undefined;
}

interface Elsewhere {
  readonly at: number;
  /** Another member has a task of its own with this ID, or the task has another one; `undefined`: it is not known yet. */
  has: boolean | undefined;
}

export class StuckAlerts {
  readonly #parts: StuckAlertsParts;
  readonly #elsewhere = new Map<string, Elsewhere>();
  /** Scripts and vars of deleted tasks. */
  readonly #deleted = new Map<string, Pick<StoredTask, "script" | "vars">>();
  /** Topics that tasks name. */
  readonly #sending = new Map<string, Sending>();

  constructor(parts: StuckAlertsParts) {
    this.#parts = parts;
  }

  /** The task is about to be deleted, perhaps because it has another ID now. */
  deleted({ id, script, vars }: Pick<StoredTask, "id" | "script" | "vars">): void {
    if (this.#deleted.size >= STUCK_TASKS_MAX) this.#deleted.clear();
    this.#deleted.set(id, { script, vars });
    this.#elsewhere.delete(id);
  }

  /**
   * The reason why nothing ends an alert; empty when a task may. Where the answers of other members are missing, they are asked
   * in the background, for the next call.
   */
  why(alert: OpenAlert): string {
    const { task = "" } = alert.state;
    const silent = this.#parts.received.silentSender(alert);
    if (silent !== undefined) return `${silent} sends no alerts any more`;
    const reason = this.#reason(alert);
    const willEnd = reason?.kind === "gone" && this.#parts.gone.isExpected(task);
    return reason === undefined || willEnd ? "" : this.#confirmed(task, reason);
  }

  /** The text of the reason, once it is known that no other member continues the task. */
  #confirmed(task: string, reason: Reason): string {
    const known = this.#elsewhere.get(task);
    if (known === undefined || this.#isOld(known)) void this.#ask(task);
    return this.#elsewhere.get(task)?.has === false ? reason.text : "";
  }

  /** The same of alerts that their task will not end later either. Other members are about to get a script that was changed here. */
  whyLeft(alert: OpenAlert): string {
    const reason = this.#reason(alert);
    if (reason?.kind === "moved") return reason.text;
    return reason?.kind === "gone" ? this.#confirmed(alert.state.task ?? "", reason) : "";
  }

  /** Asks other members what `why` has to know of these alerts. */
  async learn(alerts: readonly OpenAlert[]): Promise<void> {
    const tasks = new Set<string>();
    for (const alert of alerts) {
      const known = this.#elsewhere.get(alert.state.task ?? "");
      const isKnown = known?.has !== undefined && !this.#isOld(known);
      if (!isKnown && this.#reason(alert) !== undefined) tasks.add(alert.state.task ?? "");
    }
    await Promise.all([...tasks].map((task) => this.#ask(task)));
  }

  #isOld({ at }: Elsewhere): boolean {
    return this.#parts.clock.monoMs() - at >= STUCK_FRESH_MS;
  }

  async #ask(task: string): Promise<void> {
    const { clock, runners } = this.#parts;
    const asked: Elsewhere = { at: clock.monoMs(), has: this.#elsewhere.get(task)?.has };
    if (this.#elsewhere.size >= STUCK_TASKS_MAX) this.#elsewhere.clear();
    this.#elsewhere.set(task, asked);
    const isThere = (await runners.owners(task)).length > 0;
    const before = this.#deleted.get(task);
    asked.has = isThere || before === undefined ? isThere : await this.#isRenamed(task, before);
  }

  /** Does a task go on with the script of one that is gone? Tools rename a task by defining another one first. */
  async #isRenamed(id: string, before: Pick<StoredTask, "script" | "vars">): Promise<boolean> {
    const { clock, tasks } = this.#parts;
    if (tasks.get(id) !== undefined) return false;
    const pace = new Pace(clock);
    for (const rows of tasks.slices({ pattern: "", offset: 0, limit: -1 })) {
      const isSo = rows.some(
        ({ script, status, vars }) =>
          status === "enabled" && script === before.script && Bun.deepEquals(vars, before.vars),
      );
      if (isSo) return true;
      await pace.yieldIfDue();
    }
    return false;
  }

  /** As far as this member knows. */
  #reason({ topic, state }: OpenAlert): Reason | undefined {
    const { tasks } = this.#parts;
    const { task: id = "" } = state;
    // The program itself raises and ends alerts about alerting.
    const isTrouble = topic === TROUBLE_TOPIC && id === TROUBLE_TOPIC;
    if (id === "" || isTrouble || isOwnTopic(topic)) return undefined;
    const task = tasks.get(id);
    if (task === undefined) return { kind: "gone", text: `task ${id} is gone` };
    if (!this.#sendsTo(task, topic)) {
      return { kind: "moved", text: `task ${id} sends its alerts to other topics now` };
    }
    if (task.status === "disabled") return { kind: "paused", text: `task ${id} is disabled` };
    const hasFailed = task.error !== "" && !tasks.isExecuting(id);
    if (hasFailed) return { kind: "paused", text: `task ${id} has failed` };
    if (this.#calls(task, { topic, state })) return undefined;
    return { kind: "moved", text: `task ${id} calls its alerts otherwise now` };
  }

  #sendsTo(task: StoredTask, topic: string): boolean {
    // Nearly always it stands there, and nothing has to be evaluated.
    if (task.script.includes(`.topic('${topic}')`)) return true;
    const nodes = this.#nodesOf(task);
    return nodes?.some((node) => node.topic === topic) !== false || this.#isCopied(topic);
  }

  /** Does the task still call an alert so? Those that it raised since its last change are called as its script says. */
  #calls(task: StoredTask, { topic, state }: OpenAlert): boolean {
    const { id, name, tags, time } = state;
    if (tags === undefined || name === undefined) return true;
    if (time.ms > Date.parse(task.modified) || this.#isCopied(topic)) return true;
    const nodes = this.#nodesOf(task)?.filter((node) => node.topic === topic);
    const alert = { id, task: task.id, name, tags };
    return nodes?.some(({ templates }) => mayProduceId(templates, alert)) !== false;
  }

  /** A list of alerts asks for each of them, and a name may stand in the script for something else. */
  #nodesOf({ id, script, vars }: StoredTask): readonly Sender[] | undefined {
    const known = this.#sending.get(id);
    if (known?.script === script && Bun.deepEquals(known.vars, vars)) return known.nodes;
    if (this.#sending.size >= STUCK_TASKS_MAX) this.#sending.clear();
    const nodes = this.#read(script, vars);
    this.#sending.set(id, { script, vars, nodes });
    return nodes;
  }

  #read(script: string, vars: StoredTask["vars"]): readonly Sender[] | undefined {
    const { language } = this.#parts;
    try {
      const { nodes } = language.evaluate(script, language.parseVars(vars));
      return nodes
        .filter(({ type }) => type.method === "alert")
        .map((node) => {
          const { templates, topic } = readAlertOptions(node);
          return { templates, topic };
        });
    } catch {
      return undefined;
    }
  }

  /** Handlers of other topics may send there what tasks raise. */
  #isCopied(topic: string): boolean {
    const { handlers } = this.#parts;
    return handlers.topics().some((from) =>
      handlers.list(from).some(({ kind, options }) => {
        const isInside = kind === "publish" || kind === "aggregate";
        return isInside && JSON.stringify(options).includes(JSON.stringify(topic).slice(1, -1));
      }),
    );
  }
}
