/** Plans and applies a desired state: read, plan, validate, commit. */

import { ConfigSource } from "#alertmanager/source.ts";
import type { DesiredState } from "#api/definitions.ts";
import type { Definition } from "#definitions/definition.ts";
import { type DesiredDefinition, Duplicates, desiredOf } from "#definitions/desired.ts";
import { errorIn } from "#definitions/directory-source.ts";
import { KINDS, type Kind } from "#definitions/kinds/registry.ts";
import {
  type Change,
  type PlanOptions,
  planInSteps,
  planOptionsOf,
  removedRuleWarnings,
} from "#definitions/plan.ts";
import { errorMessage } from "#lib/errors.ts";
import { TimeSlice } from "#lib/yield.ts";
import { checked } from "../request-body.ts";
import { invalid, TaskError } from "../task-error.ts";
import { readCurrent, selectionOf } from "./current.ts";
import type { Origin } from "./intents.ts";
import type { DefinitionServices } from "./ports.ts";
import { type Step, stepsOf } from "./steps.ts";
import type { Transactions } from "./transactions.ts";
import { validateSteps } from "./validate.ts";

export interface StatePlan {
  readonly changes: readonly Change[];
  readonly warnings: readonly string[];
}

/** Throws an `invalid` `TaskError` that lists the definitions that cannot be read. */
export async function planState(
  state: DesiredState,
  services: DefinitionServices,
): Promise<StatePlan> {
  const desired = await readDesired(state, services);
  const options = planOptionsOf({ cluster: services.sharesByDefault === true, ...state });
  const hasRules = state.prune?.includes("rule") === true || desired.some(({ isRule }) => isRule);
  const declared = selectionOf(desired);
  const isNeeded = (kind: Kind): boolean =>
    kind === "template" ||
    kind === "silence" ||
    state.prune?.includes(kind) === true ||
    (kind === "task" && hasRules);
  const actual = await readCurrent(services, (kind) => (isNeeded(kind) ? "all" : declared(kind)));
  const changes = await planChanges(desired, actual, options, services);
  const warnings = removedRuleWarnings(desired, actual, options);
  return { changes, warnings: [...warnings, ...differencesOf(changes, services)] };
}

/** Lists the differences from Alertmanager that a new or changed `alertmanager.yml` introduces. */
export function differencesOf(
  changes: readonly Change[],
  { routes }: DefinitionServices,
): readonly string[] {
  const change = changes.find(({ kind }) => kind === "alertmanager");
  const [before = [], after = []] = [change?.before, change?.after].map(
    (version) => version && routes.differences(checked(ConfigSource, version.body)),
  );
  return after.filter((difference) => !before.includes(difference));
}

async function readDesired(
  { definitions, prune = [] }: DesiredState,
  { clock }: DefinitionServices,
): Promise<readonly DesiredDefinition[]> {
  const all: DesiredDefinition[] = [];
  const duplicates = new Duplicates();
  const slice = new TimeSlice(clock);
  const errors = prune
    .filter((name) => ![...KINDS, "rule"].includes(name))
    .map((name) => `prune: unknown kind ${JSON.stringify(name)}`);
  for (const declared of definitions) {
    try {
      const desired = desiredOf(declared, clock.now().ms);
      const duplicate = desired && duplicates.add(desired, declared.path);
      if (duplicate !== undefined) errors.push(duplicate);
      if (desired !== undefined) all.push(desired);
    } catch (error) {
      errors.push(errorIn(declared.path, errorMessage(error)).message);
    }
    await slice.yieldIfDue();
  }
  if (errors.length > 0) throw invalid(errors.join("\n"));
  return all;
}

/** Runs the planner without blocking the event loop. */
export async function planChanges(
  desired: readonly DesiredDefinition[],
  actual: readonly Definition[],
  options: PlanOptions,
  { clock }: DefinitionServices,
): Promise<readonly Change[]> {
  const slice = new TimeSlice(clock);
  const planning = planInSteps(desired, actual, options);
  for (;;) {
    const step = planning.next();
    if (step.done === true) return step.value;
    await slice.yieldIfDue();
  }
}

/** Returns the steps of valid changes. Throws an `invalid` `TaskError` that lists all errors. */
export async function checkedSteps(
  changes: readonly Change[],
  services: DefinitionServices,
): Promise<readonly Step[]> {
  const steps = stepsOf(changes, services, services.sharesByDefault === true);
  await validateSteps(steps, services);
  return steps;
}

export interface Requester {
  readonly origin: Origin;
}

/** Throws `TaskError`, `StorageError`. */
export function applyState(
  state: DesiredState,
  transactions: Pick<Transactions, "services" | "exclusively" | "commit">,
  { origin }: Requester,
): Promise<StatePlan> {
  const { services } = transactions;
  return transactions.exclusively(async () => {
    const plan = await planState(state, services);
    const { changes, warnings } = plan;
    if (changes.length === 0) return plan;
    checkDeletions(changes, state["confirmed-deletions"]);
    const behind = await transactions.commit(await checkedSteps(changes, services), origin);
    const late = behind.map(
      (member) => `${member} has not confirmed the change, and gets it later`,
    );
    return { changes, warnings: [...warnings, ...late] };
  });
}

function checkDeletions(
  changes: readonly Change[],
  confirmed: readonly string[] | undefined,
): void {
  if (confirmed === undefined) return;
  const allowed = new Set(confirmed);
  const deleted = changes.flatMap(({ kind, name, after }) =>
    after === undefined ? `${kind} ${name}` : [],
  );
  const other = deleted.find((one) => !allowed.has(one));
  if (other === undefined) return;
  throw new TaskError(
    "changed",
    `${other} would be deleted without confirmation, so nothing was changed`,
  );
}
