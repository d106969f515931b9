/** Plays a story, and records what the receivers got and what the API showed after each action. */

import { readFileSync } from "node:fs";
import { fieldsText, SIGNATURE_HEADER, signatureOf } from "#clients/twilio/signature.ts";
import { PEOPLE } from "./messages.ts";
import { Site, TWILIO_TOKEN } from "./site.ts";
import {
  ACK_DURATION,
  CLOCKS,
  DOWNTIME,
  edited,
  GROUP_INTERVAL,
  GROUP_WAIT,
  HOSTS,
  LATE_HOST,
  MANAGER,
  NEXT,
  OUTAGES,
} from "./story.ts";

const DISK_RULE = readFileSync(`${import.meta.dir}/../../../docs/recipes/disk.tick`, "utf8");
const ALL_HOSTS = [...HOSTS, LATE_HOST];
const PERCENT = [40, 88, 97];
/** The age of a point that counts as a backlog, in seconds. */
const LATE_POINT = 45;

/** The route `direct` leads to a second PagerDuty service, without a rota. */
function routesOf({ after, name = "pager", ...setup }) {
  const { fallback, group, health, isReversed, policy, route, source } = setup;
  const rota = `rota: ops, next: ${NEXT}s`;
  const steps = {
    alone: "rota: ops",
    short: rota,
    steps: `steps: [{${rota}}]`,
    longer: `steps: [{${rota}}, {people: emil, wait: ${NEXT}s}]`,
    loop: `steps: [{${rota}, wait: ${2 * NEXT}s}], loops: 1`,
  }[policy];
  const otherwise = fallback === "none" ? "" : `, otherwise: ${fallback}`;
  const delayed = after ? `, {rota: managers, after: ${after}s, group: ${group}}` : "";
  const pagerduty = (path) =>
    `pagerduty_configs: [{url: "http://127.0.0.1/${path}", routing_key: k}]`;
  const receivers = [
    health ? '{name: chat, webhook_configs: [{url: "http://127.0.0.1/health"}]}' : "{name: chat}",
    `{name: ${name}, rota_configs: [{${steps}, group: ${group}${otherwise}}${delayed}]}`,
    '{name: hook, webhook_configs: [{url: "http://127.0.0.1/hook"}]}',
    `{name: pagerduty, ${pagerduty("pagerduty")}}`,
    `{name: direct, ${pagerduty("direct")}}`,
    "{name: rota, rota_configs: [{rota: backup}]}",
  ];
  const matchers = `matchers: [host =~ ".+", alertname != down${route === "all" ? "" : ", severity = critical"}]`;
  // A pager's alerts have their summary as their name.
  const by = source === "pager" ? "class" : "alertname";
  return `route: {receiver: chat, group_by: [${by}], group_wait: ${GROUP_WAIT}s, group_interval: ${GROUP_INTERVAL}s,
  routes: [{${matchers}, receiver: direct, continue: true}, {${matchers}, receiver: ${name}}]}
inhibit_rules: [{source_matchers: [alertname = down], target_matchers: [alertname != down], equal: [host]}]
receivers: [${isReversed ? receivers.toReversed() : receivers}]`.replace(
    /\bhost\b/g,
    labelOf(source),
  );
}

const labelOf = (source) => ({ pager: "source", job: "instance" })[source] ?? "host";

export async function play(story) {
  using site = new Site(story.setup);
  const player = new Player(site, story.setup);
  await site.begin();
  const [steps, explanations] = [[], []];
  const endAt = story.actions.at(-1).at + 5 * NEXT + 100;
  for (const action of [...story.actions, { at: endAt, kind: "finish" }]) {
    await player.until(action.at);
    explanations.push(...(await player.explain(action.host ?? HOSTS[0])));
    const at = site.now;
    const result = await player.act(action);
    if (result !== false) steps.push({ ...action, at, ...result, ...(await player.observe()) });
  }
  await player.until(endAt + 150);
  return {
    steps,
    explanations,
    messages: site.messages,
    alarms: site.alarms,
    reports: site.reports,
  };
}

class Player {
  readonly #site;
  #setup;
  readonly #people = Object.fromEntries(PEOPLE.map((id) => [id, { address: 0, away: [] }]));
  readonly #levels = {};
  readonly #silences = new Map();
  readonly #down = new Set();
  #checkInAt = 0;
  /** The one member whose clock is set, or whose disk is restored. */
  #misled;

  constructor(site, setup) {
    this.#site = site;
    this.#setup = setup;
    for (const id of PEOPLE) this.#savePerson(id);
    const rotas = { ops: PEOPLE.slice(0, 3), backup: ["dana"] };
    if (setup.after) rotas.managers = [MANAGER];
    for (const [id, people] of Object.entries(rotas))
      site.call(({ cluster }) =>
        cluster.oncall.saveRota({ id, zone: "UTC", people, turn: "weekly" }),
      );
    this.#saveRoutes();
    const script = { disk: DISK_RULE, event: `${DISK_RULE}.noRecoveries()` }[setup.source];
    const task = {
      id: "disk",
      templateId: "",
      vars: {},
      dbrps: [],
      script,
      status: "enabled",
      cluster: setup.members > 1,
    };
    if (script) site.call(({ tasks }) => tasks.tasks.create(task));
  }

  /** Meanwhile, a job checks in on time, and agents send what they have kept for a member. */
  async until(second) {
    const site = this.#site;
    while (this.#setup.health && site.now < second - 1) {
      if (site.now >= this.#checkInAt && !site.lacks(site.entrance, "agents")) {
        this.#checkInAt = site.now + 20;
        await site.request("check-ins/punctual?every=20s&grace=15s", "");
      }
      const { buffer = [], member } = site.outage ?? {};
      if (buffer.length > 0 && !site.lacks(member, "agents"))
        await this.#send(member, buffer.splice(0));
      await site.until(site.now + 1);
    }
    await site.until(second);
  }

  /** Returns false if the action is not possible now, or else what only the player knows of it. */
  async act(action) {
    const [site, { at, host, kind }] = [this.#site, action];
    const [onCall, second] = this.#line();
    if (kind in OUTAGES) {
      const topic = (await this.#alerts())[0]?.topic ?? "prometheus";
      return site.impair(kind, topic, HOSTS.indexOf(host));
    }
    if (kind in CLOCKS || kind === "snapshot") {
      const topic = (await this.#alerts())[0]?.topic ?? "prometheus";
      this.#misled ??= site.ownerOf(topic, HOSTS.indexOf(host));
      if (kind === "snapshot") this.#misled.keepOldDisk();
      else site.setClock(this.#misled, CLOCKS[kind] * 1000);
      return {};
    }
    switch (kind) {
      case "days":
        return site.skipDays(2);
      case "restore":
        return site.start(this.#misled, true);
      case "heal":
        return site.outage ? site.outage.heal(at) : false;
      case "reboot":
        if (!site.lacks(site.outage?.member, "agents")) return false;
        site.outage.member.crash(false);
        site.outage.member.start();
        await site.until(site.now + 1.5);
        return {};
      case "lose":
        for (const member of site.outage ? site.sim.members : [])
          if (member !== site.outage.member) member.crash(true);
        return {};
      case "ok":
      case "warn":
      case "crit":
        return this.#setLevel(host, ["ok", "warn", "crit"].indexOf(kind), at);
      case "late":
        this.#levels[host] = 2;
        await this.#write(host, [2, LATE_POINT]);
        return {};
      case "replace":
        await this.#setLevel(host, 2, at);
        for (const other of HOSTS) if (other !== host) await this.#setLevel(other, 0);
        return {};
      case "backlog":
      case "relapse": {
        if (LATE_HOST in this.#levels) return false;
        this.#levels[LATE_HOST] = kind === "relapse" ? 2 : 0;
        await this.#write(LATE_HOST, [2, 600], [2, 400], [0, 200], [this.#levels[LATE_HOST], 1]);
        return { host: LATE_HOST };
      }
      case "ack":
      case "button":
      case "key":
        return this.#respond(action);
      case "snooze":
        return this.#post("acks", host, { user: onCall, duration: `${ACK_DURATION}s` });
      case "volunteer":
        return this.#post("acks", host, { user: second });
      case "outsider":
        return this.#post("acks", host, { user: "olga" });
      case "unack":
        return this.#post("acks", host, { user: onCall, action: "unack" });
      case "reassign":
        return this.#post("acks", host, {
          user: onCall,
          action: kind,
          handler: second,
          comment: "take care",
        });
      case "end":
        this.#levels[host] = 0;
        return this.#post("ends", host, { user: onCall });
      case "silence":
        return this.#toggleSilence(host);
      case "inhibit":
        return this.#toggleInhibition(host);
      case "handoff":
        await site.request("oncall/swaps", {
          rota: "ops",
          who: second,
          user: second,
          duration: "24h",
          "keep-alerts": true,
        });
        return {};
      case "away":
        if (PEOPLE.some((id) => this.#people[id].away.length > 0)) return false;
        this.#people[onCall].away = ["2023-11-14/2023-11-16"];
        return this.#savePerson(onCall);
      case "correct":
        this.#people[onCall].address++;
        return this.#savePerson(onCall);
      case "break": {
        const who = PEOPLE[HOSTS.indexOf(host)];
        if (!site.broken.delete(who)) site.broken.add(who);
        return { who };
      }
      case "restart":
      case "kill":
        return site.stop((await this.#alerts())[0]?.topic ?? "prometheus", kind === "kill");
      case "down":
        return site.stayDown(DOWNTIME);
      case "finish":
        return this.#finish();
      default:
        this.#setup = edited(this.#setup, action);
        return this.#saveRoutes();
    }
  }

  async observe() {
    const { acks } = await this.#site.get("alerts/acks");
    return {
      line: this.#line(),
      acks: acks.map((ack) => ({ ...ack, host: hostOf(ack.event) })),
      alerts: await this.#alerts(),
    };
  }

  /** Returns the first sentence of the trace, if the host has exactly one alert. */
  async explain(host) {
    const [alert, other] = (await this.#alerts()).filter((one) => one.host === host);
    if (alert === undefined || other !== undefined) return [];
    const [topic, id] = [alert.topic, alert.id].map(encodeURIComponent);
    const at = this.#site.now;
    const { explanation } = await this.#site.get(`alerts/topics/${topic}/events/${id}/trace`);
    return [{ at, host, text: explanation }];
  }

  #line() {
    return this.#site.call(
      async ({ clock, cluster }) => cluster.oncall.directory.duty("ops", clock.now().ms).line,
    );
  }

  async #alerts() {
    const { events } = await this.#site.get("alerts/events?min-level=WARNING");
    return events
      .filter(({ id }) => !id.includes("down"))
      .map((one) => ({ ...one, host: hostOf(one.id) }));
  }

  async #setLevel(host, level, at = 0) {
    const [site, { source }, before] = [this.#site, this.#setup, this.#levels[host] ?? 0];
    if (level + before === 0 || (source === "pager" && level === 1 && before === 2)) return false;
    this.#levels[host] = level;
    const summary = `${host} is ${PERCENT[level || before]}% full`;
    const exitCode = level && 1 + (at % 97);
    if (source === "disk") await this.#write(host, [level, this.#setup.lag]);
    if (source === "event") await this.#write(host, [level, 0.002], [0, 0]);
    if (source === "webhook") await this.#webhook("disk", host, level > 0, summary);
    if (source === "job")
      await site.request(`check-ins/backup?every=7d&instance=${host}&exit=${exitCode}`, "");
    if (source === "pager") {
      const payload = {
        summary,
        source: host,
        class: "disk",
        severity: level === 2 ? "critical" : "warning",
      };
      const event_action = level > 0 ? "trigger" : "resolve";
      await site.request("/v2/enqueue", {
        routing_key: "k",
        dedup_key: host,
        event_action,
        payload,
      });
    }
    return source === "job" && this.#setup.members === 1 ? { exitCode } : {};
  }

  /** Each point is a level and its age in seconds. Like Telegraf, it writes to every member. */
  async #write(host, ...points) {
    const { sim, wallMs } = this.#site;
    const lines = points.map(
      ([level, age]) =>
        `disk,host=${host},path=/data used_percent=${PERCENT[level]} ${wallMs - age * 1000}`,
    );
    for (const member of sim.ready()) await this.#send(member, lines);
  }

  async #send(member, lines) {
    const site = this.#site;
    if (site.lacks(member, "agents")) return void site.outage.buffer.push(...lines);
    const options = { member, allowed: site.lacks(member, "disk") ? 500 : 0 };
    await site.request("write?db=telegraf&rp=autogen&precision=ms", lines.join("\n"), options);
  }

  #webhook(name, host, isFiring, summary = name) {
    const labels = { [labelOf(this.#setup.source)]: host };
    const status = isFiring ? "firing" : "resolved";
    return this.#site.request("alerts/webhook", { name, labels, summary, status });
  }

  /** Acts on the host's most severe alert. */
  async #post(path, host, body) {
    const alert = (await this.#alerts()).find((one) => one.host === host);
    if (alert === undefined) return false;
    const alerts = [{ topic: alert.topic, event: alert.id }];
    const response = await this.#site.request(
      `alerts/${path}`,
      { alerts, ...body },
      { allowed: 404 },
    );
    return !JSON.parse(response).error && { who: body.user, to: body.handler };
  }

  /** The last person who was paged about the host presses a key, or a button of the link's page. */
  async #respond({ at, host, kind }) {
    const site = this.#site;
    const message = site.messages.findLast(
      (one) => one.pages.includes(host) && (kind === "key" ? one.keyUrl : one.link),
    );
    if (message === undefined) return false;
    if (kind === "key") {
      const form = new URLSearchParams({ CallSid: `CA${at}`, Digits: "1" });
      const signature = signatureOf(message.keyUrl + fieldsText(form), TWILIO_TOKEN);
      await site.request(message.keyUrl, form, {
        headers: { [SIGNATURE_HEADER]: signature },
        allowed: 404,
      });
      return { who: message.to, message };
    }
    const page = await site.request(message.link, undefined, { allowed: 404 });
    const label =
      kind === "ack" ? "Acknowledge" : "(?:Silence|Silence every rule of this group,) for";
    const button = new RegExp(`value="([a-z ]+)"[^>]*>(<span>)?${label}`).exec(page)?.[1];
    if (button === undefined) return false;
    const fields = [...page.matchAll(/"hidden" name="(\w+)" value="(\w*)"/g)].map((one) =>
      one.slice(1),
    );
    await site.request(message.link, new URLSearchParams([...fields, ["do", button]]));
    return { who: message.to, page: page.replace(/<(style|script).*?<\/\1>|<[^>]*>/gs, " ") };
  }

  async #toggleSilence(host) {
    const id = this.#silences.get(host);
    if (this.#silences.delete(host))
      return void this.#site.call(({ silences }) => silences.expire(id));
    const matchers = [{ name: labelOf(this.#setup.source), value: host, isRegex: false }];
    const [startsAt, endsAt] = [0, 86_400_000].map((ms) => new Date(this.#site.wallMs + ms));
    const silence = { matchers, startsAt, endsAt, createdBy: "anna", comment: "repair" };
    const response = await this.#site.request("/api/v2/silences", silence);
    this.#silences.set(host, JSON.parse(response).silenceID);
  }

  async #toggleInhibition(host) {
    if (!this.#down.delete(host)) this.#down.add(host);
    await this.#webhook("down", host, this.#down.has(host));
  }

  /** The alerts resolve, and whatever has muted them ends a little later. */
  async #finish() {
    const site = this.#site;
    site.broken.clear();
    for (const host of ALL_HOSTS) await this.#setLevel(host, 0);
    await this.until(site.now + GROUP_INTERVAL + GROUP_WAIT);
    for (const host of [...this.#down]) await this.#toggleInhibition(host);
    site.call(({ silences }) => Promise.all(silences.list().map(({ id }) => silences.expire(id))));
  }

  #savePerson(id) {
    const { address, away } = this.#people[id];
    const way =
      id === this.#setup.caller
        ? { kind: "twilio", options: { call: `+120255501${address}${PEOPLE.indexOf(id)}` } }
        : { kind: "ntfy", options: { topic: `${id}-${address}` } };
    const alarm = {
      kind: "ntfy",
      levels: ["CRITICAL"],
      options: { topic: `${id}-${address}-alarm` },
    };
    const ways = this.#setup.alarms ? [way, alarm] : [way];
    this.#site.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "UTC", ways, away }));
    return { who: id };
  }

  #saveRoutes() {
    const source = { file: "alertmanager.yml", text: routesOf(this.#setup), templates: [] };
    const error = this.#site.call(({ cluster }) => cluster.routes.save(source, true));
    if (error !== undefined) throw new Error(error);
  }
}

const hostOf = (id) => ALL_HOSTS.find((host) => id.includes(host));
