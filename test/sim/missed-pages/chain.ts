/** A working chain of source, rule, route and receiver, on members that monitor themselves. */

import { defineHandler, type HandlerKind } from "#alert/handlers/handler.ts";
import { SENT } from "#alert/handlers/outcome.ts";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { ApiError } from "#http/errors.ts";
import { recordRejection } from "#http/middleware/write-errors.ts";
import { logTo } from "#lib/log.ts";
import { DAY_MS, MINUTE_MS } from "#lib/time-units.ts";
import { loadQueryNeeds } from "#rules/promql/needs.ts";
import { configOf } from "#test/support/wired-member.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";
import { Fleet, reply, VICTIM } from "./sources.ts";

// The simulator cannot wait for a module to load.
await Promise.all([import("#clients/sql/sql-client.ts"), loadQueryNeeds(() => false)]);

const STEP_MS = 20_000;
const DBRP = { db: "db", rp: "rp" };
const ALERT = `|alert().crit(lambda: "value" > 90)`;
const ANY_SERIES = ".every(1m)|alert().crit(lambda: TRUE)";

/** SQL and logs have a second rule that watches the table or stream, as the manual advises. */
export const RULES = {
  stream: {
    rule: `stream|from().measurement('cpu').where(lambda: "dc" == 'eu').groupBy('host')|alert().crit(lambda: "v" > 90)`,
  },
  delayed: {
    rule: `stream|from().measurement('cpu').where(lambda: "dc" == 'eu').groupBy('host')|alert().crit(lambda: "v" > 90).for(1m)`,
  },
  influxql: {
    rule: `batch|query('''SELECT last(v) AS value FROM db.rp.cpu WHERE dc = 'eu' ''').period(1m).every(1m).groupBy('host')${ALERT}`,
  },
  flux: {
    rule: `batch|queryFlux('from(bucket: "db") |> range(start: -1m) |> filter(fn: (r) => r._measurement == "cpu" and r._field == "v" and r.dc == "eu") |> last()').every(1m)|alert().crit(lambda: "_value" > 90)`,
  },
  promql: { rule: `batch|queryProm('cpu{dc="eu"} > 90').cluster('prom')${ANY_SERIES}` },
  ratio: {
    rule: `batch|queryProm('rate(cpu{dc="eu",status="500"}[1m]) / rate(cpu{dc="eu"}[1m]) > 90').cluster('prom')${ANY_SERIES}`,
  },
  sql: {
    rule: `batch|querySQL('''SELECT host, max(v) AS value FROM cpu WHERE dc = 'eu' AND t >= $start GROUP BY host''').period(1m).every(1m).tags('host')${ALERT}`,
    watch: `batch|querySQL('''SELECT count(*) AS value FROM cpu WHERE dc = 'eu' AND t >= $start''').period(1m).every(1m)|alert().crit(lambda: "value" == 0.0)`,
  },
  logs: {
    rule: `batch|queryProm('sum by (host) (rate({app="cpu", dc="eu"} |= "error" [1m])) > 90').cluster('loki')${ANY_SERIES}`,
    watch: `batch|queryProm('absent_over_time({app="cpu", dc="eu"}[5m])').cluster('loki')${ANY_SERIES}`,
  },
  posted: {},
};
export type Kind = keyof typeof RULES;

/** The port of the SQL source tells which member has sent a query. */
export const SQL_PORT = 8000;

const sourcesOf = (index: number) => `[[influxdb]]
  enabled = true
  name = "default"
  urls = ["http://influxdb.test"]
[[prometheus]]
  name = "prom"
  url = "http://prom.test:${SQL_PORT + index}"
[[prometheus]]
  name = "loki"
  type = "loki"
  url = "http://loki.test"
[[sql]]
  type = "clickhouse"
  url = "http://sql.test:${SQL_PORT + index}/db"`;

export interface Setup {
  readonly kind: Kind;
  readonly members: number;
  readonly seed: number;
  /** Without it, health alerts share the rule's route and receiver. */
  readonly hasHealthRoute: boolean;
  /** Further keys of `[alert]`. */
  readonly settings?: string;
  readonly moreKinds?: readonly HandlerKind[];
}

/** The last that a receiver has accepted about an alert. */
export interface Page {
  readonly isFiring: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly text: string;
}

export class Chain {
  readonly sim: SimCluster;
  readonly setup: Setup;
  readonly fleet = new Fleet();
  readonly pages = new Map<string, Page>();
  /** The timeline, in minutes. */
  readonly story: string[] = [];
  /** The alerts that a receiver has got as resolved. */
  readonly recoveries: string[] = [];
  /** The body of each member's last heartbeat, if it was a failure. */
  readonly failedBeats = new Map<string, string>();
  /** The members that get no points or posts, and those that cannot reach the receivers. */
  readonly unfed = new Set<number>();
  readonly firewalled = new Set<number>();
  /** Adds the member that makes the next request to `firewalled`. */
  failsNextSender = false;
  readonly receivers = { pager: "up", chat: "up" };
  /** It takes effect with a member's next start. */
  hasSources = true;
  #incidentMs: number | undefined;
  readonly #startMs: number;

  /** `fetch` must lead to `respond` before `start` is called. */
  constructor(setup: Setup) {
    this.setup = setup;
    this.sim = new SimCluster(setup.seed, setup.members, ({ index }) => ({
      log: logTo(() => {}),
      onStorageOperation() {},
      receivers: { kindFor: (member, clock) => this.#receiverKind(member, clock) },
      moreKinds: setup.moreKinds ?? [],
      config: configOf(`defaults = "1.6"
[alert]
  history-retention = "0s"
  ${setup.settings ?? ""}
[heartbeat]
  url = "http://heartbeat.test/${index}"
  fail-url = "http://heartbeat.test/${index}?fail"
${this.hasSources ? sourcesOf(index) : ""}`),
    }));
    this.#startMs = this.nowMs;
  }

  get nowMs(): number {
    return Math.floor(this.sim.members[0].wallOffsetMs + this.sim.clock.now);
  }

  start(): void {
    this.sim.form();
    this.route();
    for (const [id, script] of Object.entries(RULES[this.setup.kind])) {
      const task = { id, script, templateId: "", vars: {}, dbrps: [DBRP], status: "enabled" };
      this.call(({ tasks }) => tasks.tasks.create({ ...task, cluster: true }));
    }
  }

  async respond(address: string, init: RequestInit): Promise<Response> {
    const url = new URL(address);
    if (url.hostname !== "heartbeat.test") return this.fleet.respond(url, init, this.nowMs);
    if (url.search === "") this.failedBeats.delete(url.pathname);
    else this.failedBeats.set(url.pathname, String(init.body));
    return reply("");
  }

  note(text: string): void {
    this.story.push(`${(this.sim.clock.now / MINUTE_MS).toFixed(1)} ${text}`);
  }

  call(work) {
    return this.sim.call(work, this.sim.ready()[0]);
  }

  /** `main` has the keys of the route that takes the rule's alerts. */
  route(main = "receiver: pager", more = ""): void {
    const health = "{matchers: [kapacitor_topic = kapacitor], receiver: chat},";
    const hook = (name) => `{name: ${name}, webhook_configs: [{url: "http://hooks.test/${name}"}]}`;
    const text = `route:
  receiver: "null"
  group_by: ["..."]
  group_wait: 10s
  group_interval: 30s
  routes: [{matchers: [alertname = Watchdog], receiver: "null"}, ${this.setup.hasHealthRoute ? health : ""} {${main}}]
receivers: [${hook("pager")}, ${hook("chat")}, {name: "null"}]
time_intervals: [{name: always, time_intervals: [{years: ["1970:2999"]}]}]
${more}`;
    const source = { file: "alertmanager.yml", text, templates: [] };
    const error = this.call(({ cluster }) => cluster.routes.save(source, true));
    if (error !== undefined) throw new Error(error);
  }

  edit(change: { readonly script?: string; readonly status?: string }): void {
    const unchanged = { id: "", templateId: "", dbrps: [], script: "", status: "", vars: {} };
    // As `kapacitor define` does, because a running task keeps its script until it is reloaded.
    const reload = change.script ? [{ status: "disabled" }, { status: "enabled" }] : [];
    const unlessStartFailed = (error) => error.reason === "failed" || Promise.reject(error);
    for (const step of [change, ...reload])
      this.call(({ tasks }) =>
        tasks.tasks.update("rule", { ...unchanged, ...step }).catch(unlessStartFailed),
      );
  }

  silence(name: string, value: string, isEqual = true) {
    return this.call(({ clock, silences }) => {
      const [starts, matchers] = [clock.now(), [{ name, value, isEqual, isRegex: false }]];
      const ends = { ms: starts.ms + 30 * DAY_MS, ns: 0 };
      return silences.create({ matchers, starts, ends, startsNow: true, author: "a", comment: "" });
    });
  }

  /** Posts a firing alert that does not expire. */
  postOnce(labels: object): void {
    const [starts, ends] = [0, 30 * DAY_MS].map((ms) => ({ ms: this.nowMs + ms, ns: 0 }));
    const alert = { labels, annotations: {}, starts, ends, generatorUrl: "" };
    this.call(({ tasks }) => tasks.receivedAlerts.take([alert]));
  }

  /** The member stays down for `downMs`, while the run goes on. */
  restart(index: number, isKill: boolean, downMs: number): void {
    const member = this.sim.members[index];
    this.sim.runUntil(() => serverOf(member)?.isReady === true);
    if (!isKill) this.sim.call((server) => server.stop(), member);
    member.crash(false);
    this.note(`member ${index} ${isKill ? "is killed" : "stops"}`);
    this.sim.clock.after(downMs, () => member.start());
  }

  skipDay(): void {
    for (const member of this.sim.members) member.wallOffsetMs += DAY_MS;
  }

  /** Stops early once `isDone`. */
  run(minutes: number, isDone = (): boolean => false): void {
    const endMs = this.sim.clock.now + minutes * MINUTE_MS;
    while (this.sim.clock.now < endMs && !isDone()) {
      for (const member of this.sim.ready().filter(({ index }) => !this.unfed.has(index)))
        member.run(() => this.#feed(serverOf(member)));
      this.sim.run(Math.min(STEP_MS, endMs - this.sim.clock.now + 1));
    }
  }

  #feed({ clock, engine, monitoring, tasks }): void {
    const { fleet, nowMs, setup } = this;
    if (fleet.server === "down") return;
    if (setup.kind === "stream" || setup.kind === "delayed") {
      const body = new TextEncoder().encode(fleet.lines(nowMs));
      void engine.write({ ...DBRP, db: fleet.database, precision: "ms", body }).catch(() => {});
    } else if (setup.kind === "posted" && fleet.server === "denies") {
      const error = new ApiError(401, "the token is revoked");
      recordRejection(error, "prom.test", { clock }, monitoring.rejectedAlerts);
    } else if (setup.kind === "posted") {
      const alert = (labels, startMs) => ({
        labels,
        annotations: {},
        starts: { ms: startMs, ns: 0 },
        ends: { ms: nowMs + 4 * MINUTE_MS, ns: 0 },
        generatorUrl: "http://prom.test:9090/graph",
      });
      if (fleet.hasIncident) this.#incidentMs ??= nowMs;
      const labels = { alertname: "rule", host: VICTIM, severity: "critical" };
      void tasks.receivedAlerts.take([
        alert({ alertname: "Watchdog" }, this.#startMs),
        ...(fleet.hasIncident ? [alert(labels, this.#incidentMs)] : []),
      ]);
    }
  }

  #receiverKind(member, clock) {
    const { boot, index } = member;
    const send = (name: string, { event }, signal: AbortSignal) => {
      const { promise, resolve } = Promise.withResolvers();
      if (this.failsNextSender) this.firewalled.add(index);
      this.failsNextSender = false;
      const state = this.firewalled.has(index) ? "down" : this.receivers[name];
      signal.addEventListener("abort", () => resolve({ kind: "retry", error: "timed out" }));
      if (!member.runs(boot) || state === "hangs") return promise;
      if (state === "up") {
        if (event.groupNotification === undefined) this.note(event.message);
        else for (const alert of event.groupNotification.alerts) this.#accept(alert);
      }
      const failure = { kind: state === "rejects" ? "rejected" : "retry", error: `it ${state}` };
      clock.after(20, () => resolve(state === "up" ? SENT : failure));
      return promise;
    };
    return defineHandler({
      ...alertmanagerReceiver,
      check: () => undefined,
      checkHere: () => undefined,
      open: ({ config: { url } }) => ({
        receivers: () => [url],
        send: (delivery, signal) => send(new URL(url).pathname.slice(1), delivery, signal),
      }),
    });
  }

  #accept({ annotations, labels, status }): void {
    const text = Object.values(annotations).join(" ");
    const key = JSON.stringify(labels);
    this.note(`${status} ${labels.alertname}: ${text}`);
    this.pages.set(key, { isFiring: status === "firing", labels, text });
    if (status !== "firing") this.recoveries.push(text || key);
  }
}
