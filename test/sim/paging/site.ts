/** Members on virtual time with the settings of `init`, the HTTP API, and the real handlers. */

import { spyOn } from "bun:test";
import { AsyncLocalStorage } from "node:async_hooks";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { ntfy } from "#handlers/kinds/ntfy.ts";
import { twilio } from "#handlers/kinds/twilio.ts";
import { createApp } from "#http/app.ts";
import { IncidentCache } from "#incidents/incident-cache.ts";
import { silentLog } from "#lib/log.ts";
import { configOf } from "#test/support/wired-member.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";
import { readReport, readRequest } from "./messages.ts";
import { Outage } from "./outage.ts";

const PUBLIC_URL = "http://127.0.0.1:9092";
export const TWILIO_TOKEN = "token";
const STEP_MS = 500;

const CONFIG = `defaults = "1.10"
[http]
public-url = "${PUBLIC_URL}"
[alert]
charts = false
[ntfy]
enabled = true
url = "http://127.0.0.1/ntfy"
[twilio]
enabled = true
url = "http://127.0.0.1/twilio"
account-sid = "AC1"
auth-token = "${TWILIO_TOKEN}"
from = "+12025550199"`;
const DEFAULT_CONFIG = configOf(CONFIG);

/** The member whose handler is making a request. */
const requester = new AsyncLocalStorage();

function ofMember(member, kind) {
  const open = (...args) => {
    const handler = kind.open(...args);
    const send = handler.send.bind(handler);
    return Object.assign(handler, { send: (...sent) => requester.run(member, send, ...sent) });
  };
  return { ...kind, open };
}

export class Site {
  readonly sim: SimCluster;
  /** What the receivers have accepted. */
  readonly messages = [];
  /** What the contact methods for critical alerts have accepted. */
  readonly alarms = [];
  /** The health alerts and missed jobs that were sent as firing. */
  readonly reports = [];
  /** Every request that has arrived. */
  readonly requests = [];
  outage: Outage | undefined;
  /** The mock of another service. It returns `undefined` for the requests that are not its own. */
  service: { respond(url: URL, init: RequestInit): Response | undefined } | undefined;
  /** The people whose provider responds with an error. */
  readonly broken = new Set();
  /** The people whose provider responds with an error, and asks for a pause of 30 seconds. */
  readonly paused = new Set();
  /** The people whose provider responds with 429, and the seconds in its `Retry-After`, or 0. */
  readonly overQuota = new Map();
  /** The origins of the receivers that no outage affects. */
  readonly working = new Set();
  /** If set, the receivers have DNS names. A lookup takes this long, and hangs without a network. */
  lookupMs: number | undefined;
  readonly #apps = new WeakMap();
  readonly #config;
  #beganMs = 0;
  /** How far each member's clock is ahead of the correct time, in ms. */
  readonly #clockErrors = new Map();
  #hasRequests = false;
  readonly #fetch = spyOn(globalThis, "fetch").mockImplementation(async (url, init) => {
    const { body, signal } = init;
    const member = requester.getStore();
    if (!this.#reaches(member, url)) await this.outage.hang(signal);
    this.#hasRequests = true;
    const response = this.service?.respond(new URL(url), init);
    if (response !== undefined) return response;
    const sent = { at: this.now, by: member?.index };
    this.requests.push({ ...sent, url, body: Buffer.from(body).toString() });
    if (url.endsWith("/health")) {
      this.reports.push({ ...sent, ids: readReport(Buffer.from(body).toString()) });
      return new Response();
    }
    const message = readRequest(new URL(url).pathname, Buffer.from(body).toString());
    if (this.broken.has(message.to)) return new Response("unavailable", { status: 503 });
    if (this.paused.has(message.to))
      return new Response("down", { status: 500, headers: { "Retry-After": "30" } });
    const retryAfter = this.overQuota.get(message.to);
    if (retryAfter !== undefined) {
      const headers = retryAfter > 0 ? { "Retry-After": `${retryAfter}` } : {};
      return new Response("limit reached", { status: 429, headers });
    }
    const accepted = message.isAlarm ? this.alarms : this.messages;
    if (message.hosts.length > 0 || message.key) accepted.push({ ...sent, ...message });
    return Response.json({ status: "success" });
  });

  constructor({ health = false, members, owners, source, moreConfig = "", kinds = [] }) {
    const config = moreConfig ? configOf(`${CONFIG}\n${moreConfig}`) : DEFAULT_CONFIG;
    this.#config = config;
    // Every member owns the topics of scripts that go through routes.
    const isPosted = source !== "disk" && source !== "event";
    this.sim = new SimCluster(1, members, (member) => ({
      config,
      settings: owners < members && isPosted ? { routeTopics: [] } : {},
      isMonitored: health,
      followsMajority: true,
      isDiskFull: () => this.lacks(member, "disk"),
      canConnect: (url, timeoutMs) => this.#canConnect(member, url, timeoutMs),
      log: silentLog,
      onStorageOperation() {},
      receivers: { kindFor: () => ofMember(member, alertmanagerReceiver) },
      moreKinds: [ntfy, twilio, ...kinds].map((kind) => ofMember(member, kind)),
    }));
    if (owners < members)
      for (const member of this.sim.members)
        member[isPosted ? "redundancy" : "taskRedundancy"] = owners;
    this.sim.form();
  }

  /** Seconds since `begin`. */
  get now(): number {
    return (this.sim.clock.now - this.#beganMs) / 1000;
  }

  get wallMs(): number {
    const [first] = this.sim.members;
    const errorMs = this.#clockErrors.get(first) ?? 0;
    return Math.floor(first.wallOffsetMs - errorMs + this.sim.clock.now);
  }

  /** The member that people and jobs use. */
  get entrance() {
    const ready = this.sim.ready();
    return ready.findLast((one) => one !== this.outage?.member) ?? ready[0];
  }

  lacks(member, part): boolean {
    const { outage } = this;
    if (outage === undefined) return false;
    return (outage.member === member || outage.isEverywhere) && outage.lacks.has(part);
  }

  #reaches(member, url): boolean {
    return !this.lacks(member, "receivers") || this.working.has(new URL(url).origin);
  }

  /** Returns the member that sends for the topic, or one of the next. */
  ownerOf(topic, rank) {
    const id = serverOf(this.entrance).cluster.ownership.owners(topic).acting[rank];
    return this.sim.members.find((one) => one.id === id);
  }

  /** Sets a member's clock to this far ahead of the correct time. */
  setClock(member, aheadMs) {
    member.wallOffsetMs += aheadMs - (this.#clockErrors.get(member) ?? 0);
    this.#clockErrors.set(member, aheadMs);
  }

  /** The running members are off for some days. Their restart makes them see the age of their recoveries. */
  async skipDays(days) {
    const running = this.sim.ready();
    for (const member of running) member.crash(false);
    for (const member of this.sim.members) member.wallOffsetMs += days * 86_400_000;
    for (const member of running) await this.start(member);
  }

  async start(member, useOldDisk = false) {
    member.crash(false);
    member.start(useOldDisk);
    while (!this.sim.ready().includes(member)) await this.until(this.now + 0.1);
  }

  /** Impairs the member that sends for the topic, or the next one. */
  impair(kind, topic, rank) {
    const member = this.ownerOf(topic, rank);
    const { id } = member;
    const { members } = serverOf(member).membership.view();
    this.outage = new Outage(this, member, kind);
    return { member: member.index, address: members.find((one) => one.id === id).apiAddress };
  }

  /** Like TCP, it repeats its first packet after a second. */
  async #canConnect(member, url, timeoutMs) {
    const { clock } = serverOf(member);
    if (this.lookupMs !== undefined) {
      if (!this.#reaches(member, url)) await this.outage.hang(new AbortController().signal);
      await new Promise((resolve) => clock.after(this.lookupMs, resolve));
    }
    for (let leftMs = timeoutMs; leftMs > 0; leftMs -= 1000) {
      if (this.#reaches(member, url)) return true;
      await new Promise((resolve) => clock.after(Math.min(1000, leftMs), resolve));
    }
    return false;
  }

  async begin() {
    await this.until(this.now + 70);
    this.#beganMs = this.sim.clock.now;
  }

  /** A response's body is read on the real event loop. */
  async until(second: number) {
    while (this.now < second - 0.001) {
      this.sim.run(Math.min(STEP_MS, (second - this.now) * 1000));
      while (this.#hasRequests) {
        this.#hasRequests = false;
        await new Promise(setImmediate);
      }
    }
  }

  call(work) {
    return this.sim.call(work, this.entrance);
  }

  /** Returns the response's text. An error is thrown unless its status is `allowed`. */
  async request(
    url,
    body?,
    { headers = {}, member = this.entrance, allowed = 0, method = "POST" } = {},
  ) {
    const server = serverOf(member);
    const app = this.#apps.getOrInsertComputed(server, () =>
      createApp(servicesOf(server, this.#config)),
    );
    const text = body?.constructor === Object ? JSON.stringify(body) : body?.toString();
    const init = { method: text === undefined ? "GET" : method, body: text, headers };
    const response = app.handle(new Request(new URL(url, `${PUBLIC_URL}/kapacitor/v1/`), init));
    while (Bun.peek.status(response) === "pending") {
      await new Promise(setImmediate);
      this.sim.run(5);
    }
    const { ok, status } = await response;
    const result = await (await response).text();
    if (!ok && status !== allowed) throw new Error(`${url}: ${status} ${result}`);
    return result;
  }

  async get(url) {
    return JSON.parse(await this.request(url));
  }

  /** Stops the member that sends. A single server restarts at once, and a member at the next stop. */
  async stop(topic: string, isKilled: boolean) {
    const { members } = this.sim;
    const wasWhole = this.sim.ready().length === members.length;
    const sender = members.find((one) => serverOf(one)?.cluster.ownership.isFirstOwner(topic));
    if (wasWhole) {
      if (!isKilled) this.sim.call((server) => server.stop(), sender);
      sender.crash(false);
    }
    if (wasWhole && members.length > 1) return;
    for (const member of members) member.start();
    while (this.sim.ready().length < members.length) await this.until(this.now + 0.1);
  }

  async stayDown(seconds: number) {
    const { members } = this.sim;
    for (const member of members) member.crash(false);
    await this.until(this.now + seconds);
    for (const member of members) member.start();
    while (this.sim.ready().length < members.length) await this.until(this.now + 0.1);
    return { upAt: this.now };
  }

  [Symbol.dispose]() {
    this.#fetch.mockRestore();
    for (const member of this.sim.members) member.crash(false);
  }
}

export function servicesOf({ alerts, clock, cluster, engine, membership, tasks }, config) {
  return {
    incidents: new IncidentCache(),
    ...cluster,
    ...cluster.alerting,
    ...cluster.history,
    ...cluster.silencing,
    ...tasks,
    clock,
    engine,
    membership,
    random: cluster.member.random,
    log: silentLog,
    delivery: alerts.reports,
    paging: {
      raise(event) {
        alerts.publish(event, "cluster");
        return alerts.settled();
      },
    },
    overruled: tasks.agreement.overruled,
    config: { current: () => config },
    version: { api: "1", build: "1" },
    identity: { names: () => [], clusterId: () => "", serverId: "", hostname: "" },
    subscriptions: { doubled: { isOpen: false }, hasTokens: () => false, spoolFor() {} },
    settings: {
      anonymousAccess: "unrestricted",
      publicUrl: PUBLIC_URL,
      allowedOrigins: [],
      allowedHosts: [],
    },
  };
}

// The app imports these on its first request, during which virtual time must not pass.
await Promise.all([
  import("#http/router.ts"),
  import("#http/ack/ack-route.ts"),
  import("#http/sources/webhook.ts"),
]);
