/**
 * Members with the real services and replication of everything that `apply` changes, over a fake
 * network, with a fake engine and a store that can be killed at any commit.
 */

import type { DesiredState } from "#api/definitions.ts";
import { applyState, planState } from "#apply/apply.ts";
import { Owners } from "#apply/owners.ts";
import { Transactions } from "#apply/transactions.ts";
import { RecordReplication } from "#cluster/replication/record-replication.ts";
import { SharedRecords } from "#cluster/replication/shared/shared-records.ts";
import { offlineEnvironment } from "#daemon/offline/offline.ts";
import { HandlerReplication } from "#delivery/replication/handler-replication.ts";
import { VirtualClock } from "#lib/clock.ts";
import { type LogEntry, logTo } from "#lib/log.ts";
import { SeededRandom } from "#lib/random.ts";
import { OncallService } from "#oncall/oncall-service.ts";
import { silencePlans } from "#silences/recurring-silence.ts";
import { RecurringSilenceService } from "#silences/recurring-silence-service.ts";
import { SILENCES } from "#silences/replication.ts";
import { Silences } from "#silences/silence.ts";
import { SilenceService } from "#silences/silence-service.ts";
import { silences as silenceKind } from "#silences/table.ts";
import { StorageError, type Store } from "#storage/store.ts";
import { StoredRecords } from "#storage/stored-records.ts";
import { ClusterTasks } from "#tasks/cluster/cluster-tasks.ts";
import { SharedTasks } from "#tasks/cluster/shared-tasks.ts";
import { TaskReplication } from "#tasks/cluster/task-replication.ts";
import { TaskRunners } from "#tasks/cluster/task-runners.ts";
import { TaskService } from "#tasks/task-service.ts";
import { TemplateService } from "#tasks/template-service.ts";
import { tickLanguage } from "#tasks/tick-language.ts";
import { FakeNetwork, promises } from "#test/cluster/rpc/fake-network.ts";
import { FakeEngine, FakeTopics } from "#test/http/support/fake-services.ts";
import { loneRoutes } from "#test/http/support/lone-routes.ts";
import { tablesOf, WELL } from "#test/oncall/oncall-site.ts";
import { MemoryStore } from "#test/support/memory-store.ts";

const language = tickLanguage(offlineEnvironment());
const fullSyncMs = 300_000;

export class ApplySite {
  readonly member;
  readonly disk: MemoryStore;
  readonly engine = new FakeEngine();
  readonly logs: LogEntry[] = [];
  readonly services;
  readonly transactions: Transactions;
  readonly #clusterTasks: ClusterTasks;
  /** Counts each commit twice: before and after it reaches the disk. */
  operations = 0;
  killAt = Number.POSITIVE_INFINITY;
  /** Commits fail from this operation on. */
  failFrom = Number.POSITIVE_INFINITY;
  isKilled = false;

  constructor(cluster: ApplyCluster, n: number, disk = new MemoryStore()) {
    const { clock, network, numbers, sharesByDefault } = cluster;
    const member = network.add(n);
    if (numbers.length > 1) member.join("cluster", numbers);
    this.member = member;
    this.disk = disk;
    const log = logTo((entry) => this.logs.push(entry));
    const random = new SeededRandom(++cluster.starts);
    const base = { clock, random, log, store: this.#store(), rpc: member, membership: member };
    const table = new TaskReplication(base, { fullSyncMs });
    const runners = new TaskRunners(
      { ...base, fetchStates: async () => {} },
      { goneMs: 10_000, returnMs: 30_000 },
    );
    const records = new SharedRecords(base, { fullSyncMs });
    const handlers = new HandlerReplication(
      {
        ...base,
        table: { check: () => undefined, set() {}, remove() {} } as never,
        owners: () => member.view().members.map(({ id }) => id),
        deleteTopic: async () => {},
      },
      { fullSyncMs },
    );
    const silences = new SilenceService({
      ...base,
      silences: new Silences(),
      store: new StoredRecords(base.store, silenceKind),
      self: () => member.id,
    });
    const silenceSync = new RecordReplication(base, silences, SILENCES);
    handlers.onSynced((other) => void silenceSync.sync(other));
    for (const part of [table, runners, records, handlers, silenceSync]) part.open();
    const shared = new SharedTasks({ table, runners, log, language });
    const parts = {
      ...base,
      engine: this.engine,
      topics: new FakeTopics(),
      shared,
      language,
      sharesByDefault,
    };
    const tasks = new TaskService(parts);
    const templates = new TemplateService(parts, tasks);
    this.#clusterTasks = new ClusterTasks({ ...parts, tasks, templates });
    this.services = {
      ...parts,
      tasks,
      templates,
      handlers,
      silences,
      plans: new RecurringSilenceService({ ...base, plans: records.of(silencePlans), silences }),
      records,
      owners: new Owners({ ...base, records, tasks }),
      routes: loneRoutes(base),
      oncall: new OncallService({ ...base, ...WELL, ...tablesOf(records) }),
    };
    this.transactions = new Transactions({
      ...this.services,
      async syncWith(other, boundMs) {
        const equal = [handlers, table, records].map((one) =>
          one.untilEqual(other as never, boundMs),
        );
        return (await Promise.all(equal)).every(Boolean);
      },
    });
  }

  /** In the daemon's order. */
  async open(): Promise<void> {
    await this.transactions.recover();
    await this.services.tasks.startEnabled();
    await this.#clusterTasks.open();
    this.transactions.open();
  }

  apply(state: DesiredState) {
    return applyState(state, this.transactions, {
      origin: { user: "ann", address: "10.0.0.5" },
    });
  }

  /** What differs from a state, and the enabled tasks that do not run their stored script. */
  async differences(state: DesiredState): Promise<readonly string[]> {
    const { changes } = await planState(state, this.services);
    const tasks = this.services.tasks.list({ pattern: "", offset: 0, limit: -1 });
    const wanted = new Map(
      tasks.flatMap((task) => (task.status === "enabled" ? [[task.id, task.script]] : [])),
    );
    const wrong = [...new Set([...wanted.keys(), ...this.engine.running.keys()])].filter(
      (id) => this.engine.running.get(id)?.script !== wanted.get(id),
    );
    return [
      ...changes.map(({ kind, name }) => `${kind} ${name}`),
      ...wrong.map((id) => `engine ${id}`),
    ];
  }

  kill(): void {
    this.isKilled = true;
    this.member.reachable = false;
  }

  #store(): Store {
    const { disk } = this;
    const survives = (): boolean => {
      if (++this.operations >= this.killAt) this.kill();
      return !this.isKilled;
    };
    return {
      table: (kind) => disk.table(kind),
      commit: async (writes) => {
        if (!survives()) return new Promise(() => {});
        if (this.operations >= this.failFrom) throw new StorageError("the disk is full");
        await disk.commit(writes);
        if (!survives()) return new Promise(() => {});
      },
      backup: () => disk.backup(),
      close: () => disk.close(),
    };
  }
}

export class ApplyCluster {
  readonly clock = new VirtualClock({ ms: 1_700_000_000_000, ns: 0 });
  readonly network = new FakeNetwork();
  readonly all: ApplySite[] = [];
  readonly numbers: readonly number[];
  readonly sharesByDefault: boolean;
  starts = 0;

  private constructor(members: number, sharesByDefault: boolean) {
    this.numbers = Array.from({ length: members }, (_, i) => i + 1);
    this.sharesByDefault = sharesByDefault;
  }

  static async open(members: number, sharesByDefault = false): Promise<ApplyCluster> {
    const cluster = new ApplyCluster(members, sharesByDefault);
    for (const n of cluster.numbers) cluster.all.push(new ApplySite(cluster, n));
    for (const site of cluster.all) cluster.#link(site);
    for (const site of cluster.all) await cluster.run(site.open());
    return cluster;
  }

  at(n: number): ApplySite {
    return this.all[n - 1] as ApplySite;
  }

  /** Advances the clock until the work ends or `site` is killed. Returns its result or its error. */
  async run<T>(work: Promise<T>, site?: ApplySite): Promise<T | Error | undefined> {
    let end: { readonly value: T | Error } | undefined;
    const record = (value: T | Error): void => {
      end = { value };
    };
    work.then(record, record);
    for (let i = 0; end === undefined && site?.isKilled !== true; i++) {
      if (i > 10_000) throw new Error("the work does not end");
      await promises();
      this.clock.advance(10);
    }
    return end?.value;
  }

  async wait(ms: number): Promise<void> {
    for (let i = 0; i < 40; i++) {
      await promises();
      this.clock.advance(ms / 40);
    }
  }

  /** Lets the live members see which members are dead. */
  detect(): void {
    const dead = this.numbers.filter((n) => this.at(n).isKilled);
    const statuses = Object.fromEntries(dead.map((n) => [n, "dead" as const]));
    for (const { member, isKilled } of this.all) {
      if (isKilled || this.numbers.length === 1) continue;
      for (const n of dead) member.tell(this.at(n).member.id, "refused");
      member.join("cluster", this.numbers, statuses);
    }
  }

  async restart(n: number): Promise<ApplySite> {
    this.at(n).kill();
    const site = new ApplySite(this, n, this.at(n).disk);
    this.all[n - 1] = site;
    this.detect();
    this.#link(site);
    await this.run(site.open());
    return site;
  }

  #link(site: ApplySite): void {
    for (const other of this.all)
      if (other !== site && !other.isKilled) this.network.link(site.member, other.member);
  }
}
