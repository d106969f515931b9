/**
 * What another host may define while authentication is disabled. It must not run programs, name the
 * server's files or take its secrets. It can edit a definition whose uses of these stay the same.
 *
 * Handler kinds and nodes declare their `hostUses`.
 */

import { decodeOptions } from "#alert/options/options.ts";
import { serviceEntryOf } from "#alertmanager/integration.ts";
import type { DefinitionServices } from "#apply/ports.ts";
import { sendersOf } from "#apply/references.ts";
import { stepsOf, taskSetOf } from "#apply/steps.ts";
import type { Principal } from "#auth/permissions.ts";
import type { Definition } from "#definitions/definition.ts";
import type { Change } from "#definitions/plan.ts";
import { ownHostOnly } from "#domain/http/own-host.ts";
import { readAlertOptions } from "#engine/alert-node/alert-options.ts";
import { HANDLER_KINDS } from "#handlers/kinds/registry.ts";
import { encodeJson } from "#lib/formats/json.ts";
import { forbidden, invalid } from "#lib/request-error.ts";
import { TimeSlice } from "#lib/yield.ts";
import { rowsOf, tasksOfTemplates } from "#tasks/definition-set.ts";
import type { AuthorizeScript, Scripted } from "#tasks/task-change.ts";
import type { NodeDefinition } from "#tick/environment.ts";

export interface LimitDeps extends Pick<DefinitionServices, "language"> {
  readonly config: { current(): object };
}

/** A handler, contact method or integration, with its options as they were given. */
interface Sender {
  readonly kind: string;
  readonly given: unknown;
}

interface Content {
  readonly senders: readonly Sender[];
  readonly nodes?: readonly NodeDefinition[];
}

const NOTHING: Content = { senders: [] };

/** Throws `forbidden` if `after` has a use that `before` lacks. */
function authorizeUses(where: string, before: readonly string[], after: readonly string[]): void {
  const added = after.find((use) => !before.includes(use));
  if (added !== undefined) throw forbidden(`${where}: ${ownHostOnly(added)}`);
}

/** Returns the check for the tasks and templates that a user saves. */
export function scriptAuthorizer(user: Principal, deps: LimitDeps): AuthorizeScript {
  return (where, before, after) => {
    // Evaluating the scripts of a large apply is slow, so it is skipped where nothing can be refused.
    if (!user.isOtherHost && !encodeJson([after.script, after.vars ?? null]).includes("-RANDOM"))
      return;
    authorizeContent(user, where, [scriptContent(before, deps), scriptContent(after, deps)], deps);
  };
}

type Declared = Pick<Definition, "kind" | "name" | "body">;

/** Checks a definition that is not a task or template. Throws `forbidden` or `invalid`. */
export async function authorizeDefinition(
  user: Principal,
  before: Declared["body"] | undefined,
  after: Declared,
  deps: LimitDeps,
): Promise<void> {
  const old = before === undefined ? [] : await sendersOf({ ...after, body: before });
  const contents = [{ senders: old }, { senders: await sendersOf(after) }] as const;
  authorizeContent(user, `${after.kind} ${after.name}`, contents, deps);
}

/** Also covers the stored tasks that follow a changed template. */
export async function authorizeContents(
  user: Principal,
  changes: readonly Change[],
  services: DefinitionServices,
  deps: LimitDeps,
): Promise<void> {
  for (const { before, after } of changes)
    if (after !== undefined) await authorizeDefinition(user, before?.body, after, deps);
  const set = taskSetOf(stepsOf(changes, services, true));
  const rows = await rowsOf(set, await tasksOfTemplates(set, services), services);
  const authorize = scriptAuthorizer(user, deps);
  for (const one of rows.templates)
    authorize(`template ${one.id}`, services.templates.get(one.id), one);
  await new TimeSlice(services.clock).each(rows.tasks, (one) =>
    authorize(`task ${one.id}`, services.tasks.get(one.id), one),
  );
}

/** A backtest notifies nobody, but its nodes run. They may read what a stored task reads. */
export function authorizeBacktest(
  user: Principal,
  tested: Scripted,
  deps: LimitDeps & Pick<DefinitionServices, "tasks">,
): void {
  if (!user.isOtherHost) return;
  const usesIn = (one: Scripted) => usesOf({ ...scriptContent(one, deps), senders: [] });
  const uses = usesIn(tested);
  if (uses.length === 0) return;
  const stored = deps.tasks.list({ pattern: "", offset: 0, limit: -1 });
  authorizeUses("backtest", stored.flatMap(usesIn), uses);
}

function authorizeContent(
  user: Principal,
  where: string,
  [before, after]: readonly [Content, Content],
  deps: LimitDeps,
): void {
  if (user.isOtherHost) authorizeUses(where, usesOf(before), usesOf(after));
  const known = newErrors(before, deps);
  const error = newErrors(after, deps).find((one) => !known.includes(one));
  if (error !== undefined) throw invalid(`${where}: ${error}`);
}

/** Adds the handler that each entry of `service_configs` stands for. Invalid ones cannot run, and are left out. */
function handlersOf({ senders }: Content) {
  return senders
    .flatMap((sender): readonly Sender[] => {
      const entry = serviceEntryOf(Object(sender.given));
      return entry === undefined ? [sender] : [sender, { kind: entry.kind, given: entry.options }];
    })
    .flatMap(({ kind: name, given }) => {
      const kind = HANDLER_KINDS.find((one) => one.kind === name);
      const decoded = kind && decodeOptions(kind.options, given);
      return kind && decoded?.ok ? { kind, options: decoded.value } : [];
    });
}

function usesOf(content: Content): readonly string[] {
  return [
    ...handlersOf(content).flatMap(({ kind: { hostUses }, options }) =>
      hostUses === "none" ? [] : hostUses(options),
    ),
    ...(content.nodes ?? []).flatMap((node) => node.type.hostUses?.(node) ?? []),
  ];
}

function newErrors(content: Content, { config }: LimitDeps): readonly string[] {
  return handlersOf(content).flatMap(
    ({ kind, options }) => kind.checkNew?.(options, Reflect.get(config.current(), kind.kind)) ?? [],
  );
}

/** An invalid script has no content, and is rejected by its validation. */
function scriptContent(scripted: Scripted | undefined, { language }: LimitDeps): Content {
  if (scripted === undefined) return NOTHING;
  const { script, vars } = scripted;
  let nodes: readonly NodeDefinition[];
  try {
    ({ nodes } =
      vars === undefined
        ? language.evaluateTemplate(script)
        : language.evaluate(script, language.parseVars(vars)));
  } catch {
    return NOTHING;
  }
  const calls = nodes.flatMap((node) =>
    node.type.method === "alert" ? readAlertOptions(node).handlers : [],
  );
  const senders = calls.flatMap((call) =>
    HANDLER_KINDS.flatMap(({ kind, tick }) =>
      tick?.property.name === call.name ? { kind, given: tick.optionsOf(call) } : [],
    ),
  );
  return { senders, nodes };
}
