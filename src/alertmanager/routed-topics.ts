/** Decides which topics go through the routes, and with which labels. */

import { fullLabelsOf, type Labelled } from "#alert/events/full-labels.ts";
import type { Labels } from "#alert/events/group-notification.ts";
import { isFromPrometheus } from "#alert/message/alert-view.ts";
import { isInlineTopicId, PAGES_TOPIC, RULES_TOPIC } from "#alert/topics/topic-table.ts";
import { TEAM_LABEL, withinTeam } from "#domain/teams.ts";
import { compileGlob } from "#lib/glob.ts";

export type Routable = Labelled;

export class RoutedTopics {
  readonly patterns: readonly string[];
  readonly #globs: readonly ((topic: string) => boolean)[];
  readonly #isReserved: (topic: string) => boolean;
  readonly #isTaskWithoutTeam: (id: string) => boolean;

  /** `patterns` is `[alert] route-topics`. No pattern selects a reserved topic. */
  constructor(
    patterns: readonly string[],
    isReserved = (_topic: string) => false,
    isTaskWithoutTeam = (_id: string) => false,
  ) {
    this.#isTaskWithoutTeam = isTaskWithoutTeam;
    this.patterns = patterns.filter(Boolean);
    this.#globs = this.patterns.map((pattern) => compileGlob(pattern));
    this.#isReserved = (topic) => topic === PAGES_TOPIC || isReserved(topic);
  }

  get isConfigured(): boolean {
    return this.#globs.length > 0;
  }

  has(topic: string): boolean {
    return topic === RULES_TOPIC || this.#selects(topic);
  }

  /**
   * True if the labels of an alert in a routed topic include its level. A script that publishes to
   * `prometheus` is routed by its tags alone, unless the setting selects that topic.
   */
  hasLevelLabels(topic: string, alert: Routable): boolean {
    return topic !== RULES_TOPIC || (!isFromPrometheus(topic, alert) && this.#selects(topic));
  }

  /** Returns the labels by which an alert of a routed topic is routed while it has this level. */
  labelsOf(topic: string, alert: Routable, level = alert.level): Labels | undefined {
    return this.hasLevelLabels(topic, alert) ? fullLabelsOf(topic, alert, level) : alert.tags;
  }

  /** Returns the team whose rule raised the alert, also after that rule has been deleted. */
  ruleTeamOf({ id, tags, task }: Routable): string | undefined {
    const team = tags?.[TEAM_LABEL];
    if (!team || !task || !id.startsWith(withinTeam(team, ""))) return undefined;
    return this.#isTaskWithoutTeam(task) ? undefined : team;
  }

  /** Only the members that run a task have the alerts of its inline topics. */
  #selects(topic: string): boolean {
    if (!this.#globs.some((matches) => matches(topic))) return false;
    return !isInlineTopicId(topic) && !this.#isReserved(topic);
  }
}

/** Identifies an alert among those of all routed topics. */
export function routedId(topic: string, id: string): string {
  return topic === RULES_TOPIC ? id : `${topic}/${id}`;
}
