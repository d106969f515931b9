/** Warns about a handler whose topic looks like a misspelling of a topic that has events. */

import { OK } from "#alert/level.ts";
import { nearestName } from "#lib/did-you-mean.ts";
import { TOPIC_HINT_TASKS_MAX } from "./limits.ts";
import type { HttpServices } from "./services.ts";

/** The topics of health alerts and of alerts from Alertmanager clients. */
const BUILT_IN = ["kapacitor", "prometheus"];

type Sources = Pick<HttpServices, "handlers" | "tasks" | "topics">;

/** A topic without any similar name gets no warning, because handlers often precede their tasks. */
export function misspeltTopicHint(
  topic: string,
  { handlers, tasks, topics }: Sources,
): string | undefined {
  if ((topics.get(topic)?.collected ?? 0) > 0 || BUILT_IN.includes(topic)) return undefined;
  if (tasks.counts().tasks > TOPIC_HINT_TASKS_MAX) return undefined;
  const all = tasks.list({ pattern: "", offset: 0, limit: -1 });
  // The name may reach `.topic()` through a var, so any mention of it counts as a use.
  const isMentioned = all.some(
    ({ script, vars }) =>
      script.includes(`'${topic}'`) ||
      Object.values(vars).some((one) => Object(one).value === topic),
  );
  if (isMentioned) return undefined;
  const used = new Set([
    ...BUILT_IN,
    ...topics.list("", OK).flatMap(({ id, collected }) => (collected > 0 ? id : [])),
    ...all.flatMap(({ script }) =>
      [...script.matchAll(/\.topic\('([^']+)'\)/g)].map(([, id = ""]) => id),
    ),
    ...handlers
      .topics()
      .flatMap((id) => handlers.list(id))
      .flatMap(({ kind, options }) => forwardedTopics(kind, options)),
  ]);
  const intended = used.has(topic) ? undefined : nearestName(topic, used);
  return intended && `no task publishes to topic "${topic}"; did you mean "${intended}"?`;
}

function forwardedTopics(
  kind: string,
  options: Readonly<Record<string, unknown>> | null,
): readonly string[] {
  if (kind !== "publish" && kind !== "aggregate") return [];
  return [options?.["topics"] ?? options?.["topic"] ?? []].flat().map(String);
}
