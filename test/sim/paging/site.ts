/** Members on virtual time with the settings of `init`, the HTTP API, and the real handlers. */

import { spyOn } from "bun:test";
import { RECOMMENDED, sectionsText } from "#config/recommended.ts";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { ntfy } from "#handlers/kinds/ntfy.ts";
import { twilio } from "#handlers/kinds/twilio.ts";
import { createApp } from "#http/app.ts";
import { silentLog } from "#lib/log.ts";
import { configOf } from "#test/support/wired-member.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";
import { readRequest } from "./messages.ts";

const PUBLIC_URL = "http://127.0.0.1:9092";
export const TWILIO_TOKEN = "token";
const STEP_MS = 500;

const configWith = (expires) =>
  configOf(`${sectionsText({
    ...RECOMMENDED,
    http: `public-url = "${PUBLIC_URL}"`,
    alert: RECOMMENDED["alert"]
      .replace("charts = true", "")
      .replace("stale-acks = true", `stale-acks = ${expires}`),
  })}
[ntfy]
enabled = true
url = "http://127.0.0.1/ntfy"
[twilio]
enabled = true
url = "http://127.0.0.1/twilio"
account-sid = "AC1"
auth-token = "${TWILIO_TOKEN}"
from = "+12025550199"`);

export class Site {
  readonly sim: SimCluster;
  /** What the receivers have accepted. */
  readonly messages = [];
  /** What the contact methods for critical alerts have accepted. */
  readonly alarms = [];
  /** The people whose provider responds with an error. */
  readonly broken = new Set();
  readonly #apps = new WeakMap();
  readonly #config;
  #beganMs = 0;
  #hasRequests = false;
  readonly #fetch = spyOn(globalThis, "fetch").mockImplementation(async (url, { body }) => {
    this.#hasRequests = true;
    const message = readRequest(new URL(url).pathname, Buffer.from(body).toString());
    if (this.broken.has(message.to)) return new Response("unavailable", { status: 503 });
    const accepted = message.isAlarm ? this.alarms : this.messages;
    if (message.hosts.length > 0 || message.key) accepted.push({ at: this.now, ...message });
    return Response.json({ status: "success" });
  });

  constructor({ expires, members, owners, source }) {
    const config = configWith(expires);
    this.#config = config;
    // Every member owns the topics of scripts that go through routes.
    const isPosted = source !== "disk" && source !== "event";
    this.sim = new SimCluster(1, members, () => ({
      config,
      settings: owners < members && isPosted ? { routeTopics: [] } : {},
      isMonitored: false,
      log: silentLog,
      onStorageOperation() {},
      receivers: { kindFor: () => alertmanagerReceiver },
      moreKinds: [ntfy, twilio],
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
    return serverOf(this.sim.ready()[0]).clock.now().ms;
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
    return this.sim.call(work, this.sim.ready().at(-1));
  }

  /** Returns the response's text. An error is thrown unless its status is `allowed`. */
  async request(url, body?, { headers = {}, member = this.sim.ready().at(-1), allowed = 0 } = {}) {
    const server = serverOf(member);
    const app = this.#apps.getOrInsertComputed(server, () =>
      createApp(servicesOf(server, this.#config)),
    );
    const text = body?.constructor === Object ? JSON.stringify(body) : body?.toString();
    const init = { method: text === undefined ? "GET" : "POST", body: text, headers };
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

  [Symbol.dispose]() {
    this.#fetch.mockRestore();
    for (const member of this.sim.members) member.crash(false);
  }
}

function servicesOf({ alerts, clock, cluster, engine, membership, tasks }, config) {
  return {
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
    overruled: tasks.agreement.overruled,
    config: { current: () => config },
    version: { api: "1", build: "1" },
    identity: { names: () => [], clusterId: () => "", serverId: "", hostname: "" },
    subscriptions: { doubled: { isOpen: false }, hasTokens: () => false, spoolFor() {} },
    settings: { publicUrl: PUBLIC_URL, allowedOrigins: [], allowedHosts: [] },
  };
}

// The app imports these on its first request, during which virtual time must not pass.
await Promise.all([import("#http/router.ts"), import("#http/ack/ack-route.ts")]);
