/** A simulated cluster that runs one rule through the real runner and clients. */

import "#clients/sql/sql-client.ts";
import { EngineAdapters } from "#daemon/adapters/engine-adapters.ts";
import { SourceCheck } from "#health/checks/sources.ts";
import { logTo, silentLog } from "#lib/log.ts";
import { DBRP } from "#test/sim/histories/definitions.ts";
import { Receivers } from "#test/sim/histories/receivers.ts";
import { SimCluster, serverOf } from "#test/sim/histories/sim-cluster.ts";
import type { SimMember } from "#test/sim/world/sim-member.ts";
import { configOf } from "#test/support/wired-member.ts";
import { type Database, EPOCH_MS, EVERY_MS, rowsBetween } from "./databases.ts";

const STEP_MS = 100;
const WAIT_MS_MAX = 180_000;

export class Site {
  readonly sim: SimCluster;
  /** How often any member has evaluated each row. */
  readonly reads = new Map<string, number>();
  readonly #database: Database;
  readonly #receivers: Receivers;
  readonly #adapters: EngineAdapters[] = [];
  readonly #startMs: number;
  #edits = 0;

  constructor(database: Database, { members = 1, redundancy = 3, seed = 1 } = {}) {
    this.#database = database;
    database.setFault(undefined);
    const config = configOf(`defaults = "1.5"\n${database.config}`);
    this.#receivers = new Receivers(
      () => this.sim.clock.now,
      () => undefined,
    );
    const log = logTo(({ message, fields: { id, level } }) => {
      if (message === "alert triggered" && level === "CRITICAL")
        this.reads.set(id, (this.reads.get(id) ?? 0) + 1);
    });
    this.sim = new SimCluster(seed, members, ({ index }) => ({
      receivers: this.#receivers,
      log,
      queries: (clock) => {
        this.#adapters[index] = new EngineAdapters({ clock, config: () => config, log: silentLog });
        return this.#adapters[index].queries;
      },
      onStorageOperation() {},
    }));
    for (const member of this.sim.members) member.redundancy = redundancy;
    this.sim.form();
    const task = { id: "rule", cluster: true, templateId: "", vars: {}, dbrps: [DBRP] };
    this.sim.call(({ tasks }) =>
      tasks.tasks.create({ ...task, script: this.#script(), status: "enabled" }),
    );
    this.#startMs = this.nowMs;
  }

  get nowMs(): number {
    return EPOCH_MS + this.sim.clock.now;
  }

  async run(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    await this.until(() => this.nowMs >= endMs);
  }

  async until(holds: () => boolean): Promise<void> {
    for (const endMs = this.nowMs + WAIT_MS_MAX; !holds();) {
      if (this.nowMs > endMs) throw new Error(`timed out in virtual time: ${holds}`);
      this.sim.run(STEP_MS);
      // Responses arrive through the real event loop.
      await (this.#database.isReal ? Bun.sleep(5) : new Promise(setImmediate));
    }
  }

  /** Waits until the rule has read every period up to now. Returns the rows so far. */
  async settle(): Promise<readonly string[]> {
    const [rows, untilMs] = [rowsBetween(this.#startMs + STEP_MS, this.nowMs), this.nowMs];
    const hasRead = (member: SimMember): boolean => {
      const { periods } = serverOf(member).cluster.placement;
      return ["querySQL1", "queryProm1"].some((node) => periods.get("rule", node)?.ms > untilMs);
    };
    if (this.#database.readsPeriods) await this.until(() => this.runners().some(hasRead));
    const later = rowsBetween(this.nowMs + 2 * EVERY_MS, this.nowMs + 30 * EVERY_MS);
    await this.until(() => later.some((n) => this.notified(`r${n}`).length > 0));
    return rows.map((n) => `r${n}`);
  }

  /** The levels that the receiver got for a row. */
  notified(row: string): readonly number[] {
    return this.#receivers.notifications.flatMap(({ host, level }) => (host === row ? level : []));
  }

  firings(row: string): number {
    return this.notified(row).filter((level) => level !== 0).length;
  }

  runners(): readonly SimMember[] {
    return this.sim.ready().filter((member) => serverOf(member).engine.isRunning("rule"));
  }

  failedSource(): string | undefined {
    return serverOf(this.runners()[0]).engine.failedSource("rule");
  }

  healthIssues() {
    const [member] = this.runners();
    const deps = {
      entries: () => [],
      silentSenders: () => new Map(),
      down: () => this.#adapters[member.index].runner.checkSources(),
      busy: () => this.#adapters[member.index].runner.busySources(),
      problems: () => serverOf(member).engine.queryProblems(),
      queried: () => serverOf(member).engine.queriedSources(),
    };
    const check = new SourceCheck(deps, { lastingMs: 0, hasSourceAlerts: true });
    return [...check.check(0), ...check.degradedIssues];
  }

  /** Changes the text of the query, and adds or removes a node. */
  edit(): void {
    this.#edits++;
    const script = this.#script();
    const unchanged = { id: "", templateId: "", dbrps: [], script: "", vars: {} };
    this.sim.call(async ({ tasks }) => {
      await tasks.tasks.update("rule", { ...unchanged, script, status: "disabled" });
      await tasks.tasks.update("rule", { ...unchanged, status: "enabled" });
    }, this.sim.ready()[0]);
  }

  async stop(member: SimMember, how: "shutdown" | "crash"): Promise<void> {
    let isStopped = how === "crash";
    if (!isStopped)
      member.run(
        () =>
          void serverOf(member)
            .stop()
            .then(() => (isStopped = true)),
      );
    await this.until(() => isStopped);
    member.crash(false);
  }

  async start(member: SimMember): Promise<void> {
    member.start();
    await this.until(() => serverOf(member).isReady);
  }

  #script(): string {
    const isEdited = this.#edits % 2 === 1;
    return `batch|${this.#database.query.replace("('", isEdited ? "(' " : "('")}.every(2s)
      ${isEdited ? "|where(lambda: TRUE)" : ""}
      |alert().id('{{ index .Tags "host" }}').crit(lambda: TRUE).topic('rows').receiver('pager')`;
  }
}
