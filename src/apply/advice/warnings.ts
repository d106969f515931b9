/**
 * Warnings about requests that succeed but may not have the intended effect. They go in a header,
 * so that the body stays compatible.
 */

import type { HandlerSpec } from "#alert/handler.ts";
import { dropsRecoveries, matchHint } from "#alert/match.ts";
import type { AlertFeature } from "#incidents/feature.ts";
import type { Runtime } from "#lib/runtime.ts";
import type { RuleFeature } from "#rules/feature.ts";
import { alertTargets } from "#tasks/alert-targets.ts";
import type { TaskFeature } from "#tasks/feature.ts";
import type { StoredTask } from "#tasks/task-store.ts";
import type { DefinitionServices } from "../ports.ts";
import { misspeltTopicHints, type TopicHint } from "./topic-hint.ts";

type Uses = Runtime & AlertFeature & Pick<DefinitionServices, "routes"> & TaskFeature & RuleFeature;

type ServiceUser = Parameters<AlertFeature["delivery"]["disabledServices"]>[0];

/** The warnings about a saved task, or "". */
export async function taskWarning(task: StoredTask, services: Uses): Promise<string> {
  return warningOf(
    { task: `main:${task.id}` },
    [...(await services.advice(task)), ...unroutedHints(task, services)],
    services,
  );
}

function unroutedHints(task: StoredTask, services: Uses): readonly string[] {
  const { routes } = services;
  if (task.team === undefined && (routes.source === undefined || services.hasTaskTopics)) return [];
  return alertTargets(task, services).flatMap(({ handlers, topic }) => {
    if (handlers.length > 0) return [];
    if (topic === "")
      return `task ${task.id}: an alert without a topic does not reach the routes; add .topic(), or set task-topics = true in [alert]`;
    if (
      task.team === undefined ||
      routes.topics.has(topic) ||
      services.handlers.list(topic).length > 0
    )
      return [];
    return `task ${task.id}: the topic ${topic} does not reach the routes; set route-topics = ["*"] in [alert]`;
  });
}

/** The warnings about a saved handler, or "". */
export function handlerWarning(
  spec: HandlerSpec,
  services: Uses,
  topicHint: TopicHint = misspeltTopicHints(services),
): string {
  const hints = [
    topicHint(spec.topic),
    matchHint(spec.match, services.clock) ?? recoveryHint(spec, services),
  ];
  const more = [
    ...hints.filter((hint) => hint !== undefined),
    ...services.delivery.staticErrors(spec).map((message) => `handler ${spec.id}: ${message}`),
  ];
  return warningOf({ spec }, more, services);
}

/** A handler that escalates sends the recovery to whomever it has notified, whatever its `match`. */
function recoveryHint(
  { after, id, kind, match, repeat }: HandlerSpec,
  { clock }: Uses,
): string | undefined {
  const escalates = kind === "oncall" || after != null || repeat != null;
  if (escalates || !dropsRecoveries(match, clock)) return undefined;
  return `handler ${id}: match drops recoveries, so the receiver is not told when an alert resolves; to send them, also accept level() == OK`;
}

/** Joins a warning for the disabled services that the handlers need with those in `more`. */
function warningOf(of: ServiceUser, more: readonly string[], { delivery }: Uses): string {
  const disabled = delivery.disabledServices(of).map((name) => `[${name}]`);
  return [...(disabled.length === 0 ? [] : [disabledServicesWarning(disabled)]), ...more].join(
    "; ",
  );
}

function disabledServicesWarning(disabled: readonly string[]): string {
  const [are, they] = disabled.length === 1 ? ["is", "it is"] : ["are", "they are"];
  return `${disabled.join(" and ")} ${are} not enabled in the configuration: notifications are deferred until ${they}`;
}
