/**
 * Resolves the alerts that a deleted PromQL task left in named topics, once the deletion has lasted
 * for `DELETION_WAIT_MS`. `deleted-tasks.ts` does the same for the handlers in any script.
 *
 * A rule that moves to another file or group is a new task with the same alerts, which go on there. So an alert stays open while
 * another rule has it, or may have it but was not answered yet. That a rule is to go is on disk before its task is deleted: a
 * restart forgets none. Where several members had the same rule as tasks of their own, the last one that deletes it ends them.
 */

import { Type } from "@sinclair/typebox";
import { OK } from "#alert/level.ts";
import type { RuleReport } from "#engine/prometheus/rule-report.ts";
import { rulesOfScript, type ScriptRule } from "#engine/prometheus/script-rules.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { tickString } from "#lib/formats/tick-text.ts";
import type { Log } from "#lib/log.ts";
import { put, remove, type Store } from "#storage/store.ts";
import type { SharedTasks } from "../cluster/shared-tasks.ts";
import {
  DELETION_START_MS,
  DELETION_WAIT_MS,
  GONE_LOOK_MS,
  GONE_TURN_MS,
  GONE_WAIT_MAX_MS,
} from "../limits.ts";
import type { Language } from "../ports.ts";
import type { TaskService } from "../task-service.ts";
import { exactJsonKind, type StoredTask } from "../task-store.ts";
import type { OpenAlert, OpenAlerts } from "./open-alerts.ts";
import { asksPrometheus, type RuleReportsParts, ruleReportOf } from "./rule-reports.ts";

/** By the ID of the task: when it was to go, by the wall clock, ms, and whether it was the cluster's. */
const GoneRule = Type.Object({ at: Type.Number(), isShared: Type.Boolean() });
export const goneRuleKind = exactJsonKind("gone_rules", GoneRule);

export interface GoneRulesParts extends RuleReportsParts {
  readonly store: Store;
  readonly tasks: Pick<TaskService, "get" | "slices">;
  readonly shared: Pick<SharedTasks, "task" | "runners">;
  readonly alerts: Pick<OpenAlerts, "of" | "end">;
  readonly language: Pick<Language, "evaluate" | "parseVars">;
  readonly clock: Clock;
  readonly log: Log;
}

export class GoneRules {
  readonly #parts: GoneRulesParts;
  /** Set while a check is scheduled. */
  #cancel: Cancel | undefined;
  #looking: Promise<void> = Promise.resolve();
  /** Has not begun yet. */
  #next: Promise<void> | undefined;
  #isClosed = false;

  constructor(parts: GoneRulesParts) {
    this.#parts = parts;
  }

  /** Goes on with what an earlier start left. */
  open(): void {
    if (this.#parts.store.table(goneRuleKind).count() > 0) this.#plan(DELETION_START_MS);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    await this.#looking;
  }

  /** To be called before the task is deleted, or gets another ID. */
  async expect(task: StoredTask): Promise<void> {
    if (!asksPrometheus(task)) return;
    const { clock, store } = this.#parts;
    const gone = { at: clock.now().ms, isShared: task.cluster !== undefined };
    await store.commit([put(goneRuleKind, task.id, gone)]);
    if (this.#cancel === undefined) this.#plan(GONE_LOOK_MS);
  }

  /** Will the alerts of this task end by themselves? */
  isExpected(id: string): boolean {
    return this.#parts.store.table(goneRuleKind).has(id);
  }

  #plan(afterMs: number): void {
    if (this.#isClosed) return;
    this.#cancel?.();
    this.#cancel = this.#parts.clock.after(afterMs, () => {
      this.#cancel = undefined;
      void this.#lookSoon();
    });
  }

  /** Looks when the look that is under way is over; one for all who ask meanwhile. Never rejects. */
  #lookSoon(): Promise<void> {
    this.#next ??= this.#looking.then(async () => {
      this.#next = undefined;
      try {
        if (!this.#isClosed) await this.#look();
      } catch (error) {
        this.#parts.log.error("alerts of deleted rules not ended", { err: errorMessage(error) });
        this.#plan(GONE_LOOK_MS);
      }
    });
    this.#looking = this.#next;
    return this.#next;
  }

  async #look(): Promise<void> {
    const { alerts, log, store } = this.#parts;
    const { ages, nextMs } = await this.#goneFor();
    const open = ages.size === 0 ? [] : await alerts.of(new Set(ages.keys()));
    const others = await Promise.all(
      this.#rulesLike(open).map(
        async ({ task, rule }) => new OtherRule(rule, await ruleReportOf(task, this.#parts)),
      ),
    );
    const over = open.filter((alert) => {
      const isNew = (ages.get(alert.state.task ?? "") ?? 0) < GONE_WAIT_MAX_MS;
      return !others.some((rule) => rule.has(alert) || (isNew && rule.mayHave(alert)));
    });
    if (over.length > 0) {
      await alerts.end(over, WHY);
      log.info("alerts of deleted rules ended", { count: over.length });
    }
    const isOpen = new Set(open.map(({ state }) => state.task));
    await this.#forget([...ages.keys()].filter((id) => !isOpen.has(id)));
    if (store.table(goneRuleKind).count() > 0) this.#plan(nextMs);
  }

  /** Rules whose alerts this member is to end now, how long they have been due, ms, and when to look again. */
  async #goneFor(): Promise<{
    readonly ages: ReadonlyMap<string, number>;
    readonly nextMs: number;
  }> {
    const { clock, store } = this.#parts;
    const ages = new Map<string, number>();
    let nextMs = GONE_LOOK_MS;
    const back: string[] = [];
    const look = async (id: string, ageMs: number): Promise<void> => {
      if (await this.#isThere(id)) back.push(id);
      else ages.set(id, ageMs);
    };
    const looks: Promise<void>[] = [];
    for (const [id, { at, isShared }] of store.table(goneRuleKind).entries()) {
      // The clock may have been set back.
      const ageMs = Math.abs(clock.now().ms - at) - DELETION_WAIT_MS;
      const waitMs = (isShared ? 0 : this.#turnMs()) - ageMs;
      if (waitMs <= 0) looks.push(look(id, ageMs));
      else nextMs = Math.min(nextMs, waitMs);
    }
    await Promise.all(looks);
    await this.#forget(back);
    return { ages, nextMs };
  }

  async #forget(ids: readonly string[]): Promise<void> {
    const { store } = this.#parts;
    if (ids.length > 0) await store.commit(ids.map((id) => remove(goneRuleKind, id)));
  }

  /** Members that delete the same rule at one time take turns. */
  #turnMs(): number {
    const { self, others } = this.#parts.shared.runners.present();
    return GONE_TURN_MS * others.filter(({ id }) => id < self.id).length;
  }

  /** Defined anew, or on another member, which ends its alerts. */
  async #isThere(id: string): Promise<boolean> {
    const { shared, tasks } = this.#parts;
    if (tasks.get(id) !== undefined || shared.task(id) !== undefined) return true;
    return (await shared.runners.owners(id)).length > 0;
  }

  /** Rules that call an alert as one of these is called. */
  #rulesLike(alerts: readonly OpenAlert[]): readonly RuleOfTask[] {
    if (alerts.length === 0) return [];
    const names = new Set(alerts.map(nameOf));
    const texts = [...names].map((name) => tickString(name).slice(1, -1));
    const found: RuleOfTask[] = [];
    for (const rows of this.#parts.tasks.slices({ pattern: "", offset: 0, limit: -1 })) {
      for (const task of rows) {
        const isRule = task.status === "enabled" && asksPrometheus(task);
        if (!isRule || !texts.some((text) => task.script.includes(text))) continue;
        const rules = this.#rulesOf(task).filter(({ name }) => names.has(name));
        found.push(...rules.map((rule) => ({ task, rule })));
      }
    }
    return found;
  }

  #rulesOf({ script, vars }: StoredTask): readonly ScriptRule[] {
    const { language } = this.#parts;
    try {
      return rulesOfScript(language.evaluate(script, language.parseVars(vars)).nodes);
    } catch {
      return [];
    }
  }
}

/** For the details of the recovery. */
const WHY = "The rule of this alert is gone.";

const nameOf = ({ state }: OpenAlert): string => state.tags?.["alertname"] ?? "";

/** Might the rule raise it, by its name and by labels that are the same for all series? */
function isLike({ name, labels }: ScriptRule, alert: OpenAlert): boolean {
  const { tags = {} } = alert.state;
  const fits = labels.every(([label, text]) => text.includes("{{") || tags[label] === text);
  return fits && name === nameOf(alert);
}

interface RuleOfTask {
  readonly task: StoredTask;
  readonly rule: ScriptRule;
}

class OtherRule {
  readonly #rule: ScriptRule;
  readonly #report: RuleReport;

  constructor(rule: ScriptRule, report: RuleReport) {
    this.#rule = rule;
    this.#report = report;
  }

  has({ topic, state }: OpenAlert): boolean {
    const active = this.#report.alerts.get(this.#rule.alert) ?? [];
    const isOpen = active.some(
      ({ tags, level }) => level !== OK && Bun.deepEquals(tags, state.tags),
    );
    return topic === this.#rule.topic && isOpen;
  }

  /** True while it has not been answered. */
  mayHave(alert: OpenAlert): boolean {
    const isAnswered = this.#report.evaluations.get(this.#rule.queryNode)?.error === "";
    return !isAnswered && alert.topic === this.#rule.topic && isLike(this.#rule, alert);
  }
}
