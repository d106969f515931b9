/** A cluster in which one task with state notifies through every delivery path. */

import { defineHandler } from "#alert/handlers/handler.ts";
import { SENT } from "#alert/handlers/outcome.ts";
import { OK } from "#alert/level.ts";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { logTo } from "#lib/log.ts";
import { PEOPLE_TOPIC } from "#oncall/notifications/shift-notification-event.ts";
import { DBRP } from "../histories/definitions.ts";
import type { Server } from "../histories/server.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";
import { databases } from "../reference/databases.ts";

export const SCRIPT = `var data = stream|from().measurement('m').groupBy('host')
data|stateDuration(lambda: "code" > 0).unit(1s)
  |alert().id('{{ index .Tags "host" }}').crit(lambda: "state_duration" >= 6)
    .stateChangesOnly().topic('web').hook('inline')`;

export const ROUTES = `route: {receiver: team, group_by: [alertname, result], group_wait: 1s, group_interval: 5s}
receivers:
  - {name: team, webhook_configs: [{url: "http://hooks.test/route"}], rota_configs: [{rota: routed}]}`;

const NO_CHANGE = { id: "", script: "", status: "", templateId: "", vars: {}, dbrps: [] };

export const hook = (name, more = {}) => ({
  kind: "alertmanager-receiver",
  options: { type: "webhook", config: { url: `http://hooks.test/${name}` } },
  ...more,
});

export const HANDLERS = {
  plain: hook("plain"),
  grouped: hook("grouped", { group: { by: ["host"], wait: "1s", interval: "5s" } }),
  escalated: hook("escalated", { after: "2s" }),
  night: { kind: "oncall", options: { rota: "ops" } },
};

export class Site {
  readonly sim: SimCluster;
  /** By address and incident key. */
  readonly received = new Map<string, Map<string, string[]>>();
  readonly errors: string[] = [];
  /** Addresses that accept a request, and whose response is lost. */
  readonly mute = new Set<string>();
  /** Members that get no points. */
  readonly unfed = new Set();
  /** Receivers know a group message by its own ID, as PagerDuty does. */
  readonly #keepsIncidents: boolean;
  /** The value of each host. */
  codes: Record<string, number> = { a: 1 };
  result = "timeout";
  /** The index of the member that gets the API calls. */
  editor = 0;

  constructor(
    members: number,
    {
      keepsIncidents = false,
      redundancy = 0,
      routeTopics = ["web", "task*"],
      routes = ROUTES,
      server = {},
    } = {},
  ) {
    this.#keepsIncidents = keepsIncidents;
    const log = logTo(({ level, message, fields }) => {
      if (level === "error") this.errors.push(`${message} ${JSON.stringify(fields)}`);
    });
    this.sim = new SimCluster(1, members, () => ({
      log,
      onStorageOperation() {},
      queries: (clock) => {
        const source = (selected = undefined) =>
          databases(clock, {
            valueAt: (host) => ((selected ?? host) === host ? this.codes[host] : undefined),
            isReachable: () => true,
            lagMs: 0,
          });
        // A query such as `v_a` selects one host.
        const prom = (query) => source(/\bv_(\w)/.exec(JSON.stringify(query))?.[1]).prom(query);
        return { ...source(), prom };
      },
      settings: { routeTopics },
      receivers: { kindFor: (member, clock) => this.#kindFor(member, clock) },
      ...server,
    }));
    if (redundancy > 0) for (const member of this.sim.members) member.redundancy = redundancy;
    this.sim.form();
    for (const id of ["anna", "ben", "cleo"]) this.person(id, hook(id));
    this.rota("ops", "anna");
    this.rota("routed", "ben");
    this.routes(routes);
    for (const id of Object.keys(HANDLERS)) this.createHandler(id);
  }

  call<T>(work: (server: Server) => Promise<T>): T {
    const ready = this.sim.ready();
    return this.sim.call(work, ready[this.editor] ?? ready[0]);
  }

  createTask(change = {}): void {
    const cluster = this.sim.members.length > 1;
    const task = { ...NO_CHANGE, id: "web", script: SCRIPT, status: "enabled", dbrps: [DBRP] };
    this.call(({ tasks }) => tasks.tasks.create({ ...task, cluster, ...change }));
  }

  task(change, id = "web"): void {
    this.call(({ tasks }) => tasks.tasks.updateAndRestart(id, { ...NO_CHANGE, ...change }));
  }

  createHandler(id): void {
    const spec = { id, topic: "web", match: "", ...HANDLERS[id] };
    this.call(({ tasks }) => tasks.handlers.create(spec, true));
  }

  handler(id, change): void {
    const spec = { id, topic: "web", match: "", ...HANDLERS[id], ...change };
    this.call(({ tasks }) => tasks.handlers.replace("web", id, spec, true));
  }

  person(id, ...ways): void {
    this.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "UTC", ways }));
  }

  rota(id, ...people): void {
    this.call(({ cluster }) =>
      cluster.oncall.saveRota({ id, zone: "UTC", people, turn: "weekly mon 09:00" }),
    );
  }

  routes(text): void {
    const source = { file: "alertmanager.yml", text, templates: [] };
    const error = this.call(({ cluster }) => cluster.routes.save(source, true));
    if (error !== undefined) throw new Error(error);
  }

  /** Writes a point to all members every `everyS` seconds. */
  feed(seconds: number, everyS = 2): void {
    const { sim } = this;
    for (let s = 0; s < seconds; s += everyS) {
      const ms = Math.floor(serverOf(sim.ready()[0]).clock.now().ms);
      const body = new TextEncoder().encode(
        Object.entries(this.codes)
          .map(([host, code]) => `m,host=${host},result=${this.result} code=${code} ${ms}`)
          .join("\n"),
      );
      for (const member of sim.ready().filter((one) => !this.unfed.has(one)))
        member.run(() => void serverOf(member).engine.write({ ...DBRP, precision: "ms", body }));
      sim.run(everyS * 1_000);
    }
  }

  recover(): void {
    for (const host of Object.keys(this.codes)) this.codes[host] = 0;
    this.result = "success";
    this.feed(1, 1);
  }

  restart(members = this.sim.members, how = "stop"): void {
    for (const member of members) {
      if (how === "stop") this.sim.call((server) => server.stop(), member);
      member.crash(false);
    }
    for (const member of members) member.start();
    this.sim.runUntil(() => this.sim.ready().length === this.sim.members.length);
    this.sim.run(3_000);
  }

  /** For each address, its incidents. `+` is a firing notification, and `-` a recovery. */
  histories(): Record<string, string> {
    return Object.fromEntries(
      [...this.received].map(([to, keys]) => [
        to,
        [...keys.values()].map((all) => all.join("")).join(" "),
      ]),
    );
  }

  #record(to: string, { groupNotification: group, id, level, parts }): void {
    const alerts =
      group?.alerts.map(({ labels, status }) => [
        JSON.stringify([group.groupLabels, labels]),
        status === "firing",
      ]) ??
      (parts && !this.#keepsIncidents ? parts.map(({ event }) => event) : [{ id, level }]).map(
        (one) => [one.id, one.level !== OK],
      );
    const keys = this.received.get(to) ?? new Map();
    for (const [key, isFiring] of alerts)
      keys.set(key, [...(keys.get(key) ?? []), isFiring ? "+" : "-"]);
    this.received.set(to, keys);
  }

  #kindFor(member, clock) {
    const { boot } = member;
    return defineHandler({
      ...alertmanagerReceiver,
      ...(this.#keepsIncidents && { keepsIncidents: true }),
      check: () => undefined,
      checkHere: () => undefined,
      tick: {
        property: {
          name: "hook",
          params: ["string"],
          doc: "",
          opens: { goType: "Hook", properties: [] },
        },
        optionsOf: ({ args: [name] }) => hook(name.value).options,
      },
      open: ({ config }) => {
        const to = new URL(config.url).pathname.slice(1);
        return {
          receiver: () => to,
          receivers: () => [to],
          send: ({ event }) =>
            new Promise((resolve) => {
              if (!member.runs(boot)) return;
              if (event.topic !== PEOPLE_TOPIC && event.takenBy === undefined)
                this.#record(to, event);
              const outcome = this.mute.has(to) ? { kind: "retry", error: "timeout" } : SENT;
              clock.after(20, () => resolve(outcome));
            }),
        };
      },
    });
  }
}
