/** Stores `alertmanager.yml` for the whole cluster, and keeps its handlers attached. */

import type { Labels } from "#alert/events/group-notification.ts";
import type { AlertmanagerConfig } from "#alertmanager/config/config.ts";
import type { InhibitionIndex } from "#alertmanager/inhibition.ts";
import { CONFIG_LENGTH_MAX, TEAM_CONFIGS_MAX } from "#alertmanager/limits.ts";
import { type Routable, RoutedTopics } from "#alertmanager/routed-topics.ts";
import {
  alertmanagerConfigs,
  CONFIG_ID,
  type ConfigSource,
  teamConfigs,
} from "#alertmanager/source.ts";
import type { Capability } from "#cluster/capabilities/capabilities.ts";
import { sharedRecords } from "#cluster/replication/tables.ts";
import type { Log } from "#lib/log.ts";
import type { SharedTable } from "#lib/shared-records.ts";
import type { PolicyUse } from "#oncall/directory.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import type { UnreadableRow } from "#storage/store.ts";
import type { RoutedHandlers } from "./routed-handlers.ts";

export interface RouteServiceDeps {
  readonly table: SharedTable<ConfigSource>;
  readonly teamTable: SharedTable<ConfigSource>;
  readonly log: Log;
  /** `[alert] route-topics`. */
  readonly topicPatterns?: readonly string[];
  /** See `AlertService`. */
  readonly replayTopics?: ReadonlySet<string>;
  readonly isTaskWithoutTeam?: (id: string) => boolean;
  /** Called when the first configuration arrives, because most servers have none. */
  openHandlers(topics: RoutedTopics): RoutedHandlers;
  /** Returns an error if a member's release lacks one of the capabilities. */
  unsupported(capabilities: readonly Capability[]): string | undefined;
  /** Names a release that a member has run since this one started, if it lacks a capability. */
  olderReleaseWithout?(
    capabilities: () => readonly Capability[],
  ): { readonly release: string; readonly capability: string } | undefined;
  /** Keeps the members that lack one of the capabilities from owning the routed topics. */
  requireOfOwners?(capabilities: readonly Capability[], topics: RoutedTopics): void;
}

export class RouteService {
  readonly topics: RoutedTopics;
  /** What a member needs to run the current file. */
  capabilities: readonly Capability[] = [];
  readonly #deps: RouteServiceDeps;
  #opened: RoutedHandlers | undefined;

  constructor(deps: RouteServiceDeps) {
    this.#deps = deps;
    this.topics = new RoutedTopics(
      deps.topicPatterns ?? [],
      (topic) => topic === PEOPLE_TOPIC || deps.replayTopics?.has(topic) === true,
      deps.isTaskWithoutTeam,
    );
    deps.table.onChange(() => this.#follow());
    deps.teamTable.onChange(() => this.#follow());
    this.#follow();
  }

  /** The main file and the files of teams. */
  get sources(): readonly ConfigSource[] {
    return [...this.#deps.table.list(), ...this.#deps.teamTable.list()];
  }

  /** The main file. */
  get source(): ConfigSource | undefined {
    return this.#deps.table.get(CONFIG_ID);
  }

  get config(): AlertmanagerConfig | undefined {
    return this.#opened?.config;
  }

  /** The stored files that this member cannot run. */
  unreadable(): readonly UnreadableRow[] {
    return (this.#opened?.unreadable ?? []).map(({ error, source: { team, text } }) => {
      const key =
        team === undefined
          ? `${alertmanagerConfigs.name}/${CONFIG_ID}`
          : `${teamConfigs.name}/${team}`;
      return { table: sharedRecords.name, key, text, error };
    });
  }

  /** See `RoutedHandlers`. */
  receiverPolicies(): readonly PolicyUse[] {
    return this.#opened?.receiverPolicies() ?? [];
  }

  /** `undefined` on a member that does not own the topic, and so lacks its alerts. */
  get inhibition(): InhibitionIndex | undefined {
    return this.#opened?.isOwner === true ? this.#opened.inhibition : undefined;
  }

  /** Returns the labels that the routes see, or `undefined` if the alert is not routed. */
  routedLabels(topic: string, alert: Routable): Labels | undefined {
    return this.config && this.topics.has(topic) ? this.topics.labelsOf(topic, alert) : undefined;
  }

  get waitsForUpgrade(): boolean {
    return this.#deps.unsupported(["alertmanager.yml"]) !== undefined;
  }

  /** Returns an error or `undefined`. `isForced` skips the checks that depend on this member. */
  check(source: ConfigSource, isForced: boolean): string | undefined {
    if (JSON.stringify(source).length > CONFIG_LENGTH_MAX) {
      return `${source.file}: with its templates, it is longer than ${CONFIG_LENGTH_MAX} characters`;
    }
    const { teamTable } = this.#deps;
    if (source.team && teamTable.size >= TEAM_CONFIGS_MAX && !teamTable.get(source.team))
      return `${source.file}: at most ${TEAM_CONFIGS_MAX} teams can have their own routes`;
    const error = this.#handlers.check(source, isForced);
    if (error !== undefined || isForced) return error;
    // A member that already cannot run the routes must not block an edit.
    return this.#deps.unsupported(
      this.#handlers.capabilitiesOf(source).filter((one) => !this.capabilities.includes(one)),
    );
  }

  /** Returns how a valid file behaves differently than in Alertmanager, and in older releases. */
  differences(source: ConfigSource): readonly string[] {
    const differences = this.#handlers.differences(source);
    // Older releases ignore the files of teams, and still load the main one.
    if (source.team !== undefined || differences === undefined) return differences ?? [];
    const missing = this.#deps.olderReleaseWithout?.(() => this.#handlers.capabilitiesOf(source));
    if (missing === undefined) return differences;
    const name = missing.capability.split(" ").at(-1);
    return [
      ...differences,
      `${source.file}: remove ${name} before a rollback to ${missing.release}, which cannot load this file`,
    ];
  }

  /** Returns an error or `undefined`. Rejects with `StorageError`. */
  async save(source: ConfigSource, isForced: boolean): Promise<string | undefined> {
    const error = this.check(source, isForced);
    if (error === undefined) await (await this.#tableOf(source.team).put(source)).everywhere();
    return error;
  }

  async delete(team?: string): Promise<void> {
    await (await this.#tableOf(team).delete(team ?? CONFIG_ID)).everywhere();
  }

  #tableOf(team: string | undefined): SharedTable<ConfigSource> {
    return team === undefined ? this.#deps.table : this.#deps.teamTable;
  }

  get #handlers(): RoutedHandlers {
    this.#opened ??= this.#deps.openHandlers(this.topics);
    return this.#opened;
  }

  #follow(): void {
    const { sources } = this;
    if (sources.length === 0 && this.#opened === undefined) return;
    const running = this.#handlers.load(sources, this.#deps.log);
    this.capabilities = [...new Set(running.flatMap(this.#handlers.capabilitiesOf))];
    const settings: Capability[] =
      running.length > 0 && this.topics.isConfigured ? ["route-topics"] : [];
    this.#deps.requireOfOwners?.([...this.capabilities, ...settings], this.topics);
  }
}
