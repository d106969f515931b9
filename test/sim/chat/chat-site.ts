/** Members on virtual time whose real Slack and Telegram handlers talk to the mocks, without sockets. */

import { spyOn } from "bun:test";
import { eventOf } from "#alert/events/event.ts";
import { INFO, type Level, levelName } from "#alert/level.ts";
import { readButton } from "#handlers/chat/buttons.ts";
import { alertmanagerReceiver } from "#handlers/kinds/alertmanager-receiver.ts";
import { slack } from "#handlers/kinds/slack.ts";
import { telegram } from "#handlers/kinds/telegram.ts";
import { createAckHandler } from "#http/ack/ack-route.ts";
import { actOnToken, type TokenResult } from "#http/ack/token-actions.ts";
import { mutedUnsent } from "#incidents/links/muted-unsent.ts";
import { silentLog } from "#lib/log.ts";
import { SeededRandom } from "#lib/random.ts";
import { chatSections } from "#test/e2e/chat/chat-lab.ts";
import { buttonsOf, SlackMock, textOf } from "#test/support/chat/slack-mock.ts";
import { TelegramMock } from "#test/support/chat/telegram-mock.ts";
import { configOf } from "#test/support/wired-member.ts";
import type { Server } from "../histories/server.ts";
import { SimCluster, serverOf } from "../histories/sim-cluster.ts";

export const TOPIC = "t";
const STEP_MS = 250;
/** Longer than the pause of any rate limit. */
const QUIET_MS = 70_000;

/** A message as a reader sees it. */
export interface Seen {
  readonly chat: string;
  readonly isReply: boolean;
  readonly text: string;
  /** The data of each button, by its label. */
  readonly buttons: Readonly<Record<string, string>>;
}

const servicesOf = ({ alerts, clock, cluster }: Server) => ({
  ...cluster,
  ...cluster.history,
  ...cluster.silencing,
  clock,
  log: silentLog,
  ackLinks: cluster.alerting.ackLinks,
  handlers: cluster.tasks.handlers,
  delivery: alerts.reports,
});

export class ChatSite {
  readonly slack = new SlackMock();
  readonly telegram = new TelegramMock();
  readonly sim: SimCluster;
  /** The method and virtual time of each request that a chat has accepted. */
  readonly requests: { readonly method: string; readonly atMs: number }[] = [];
  /** Until when the matching methods get 429. */
  limit = { methods: /^$/, untilMs: 0 };
  readonly #pending = new Set<Promise<unknown>>();
  readonly #fetch = spyOn(globalThis, "fetch").mockImplementation((url, init) => {
    const response = this.#respond(String(url), init);
    this.#pending.add(response);
    return response;
  });

  constructor(seed: number, members: number, routes: string) {
    const config = configOf(`[alert]
delay-per-member = "5s"
route-topics = ["${TOPIC}"]
${chatSections(this.slack, this.telegram)}`);
    this.sim = new SimCluster(seed, members, () => ({
      config,
      log: silentLog,
      onStorageOperation() {},
      receivers: { kindFor: () => alertmanagerReceiver },
      moreKinds: [slack, telegram],
    }));
    this.sim.form();
    const people = { anna: ["U01ANNA0001", "1"], ben: ["U01BEN00002", "2"] };
    for (const [id, [channel, chat]] of Object.entries(people)) {
      const ways = [
        { kind: "slack", options: { channel } },
        { kind: "telegram", options: { "chat-id": chat } },
      ];
      this.call(({ cluster }) => cluster.oncall.savePerson({ id, zone: "UTC", ways }));
    }
    this.call(({ clock, cluster }) => {
      const start = new Date(clock.now().ms).toISOString().slice(0, 10);
      const rota = { id: "ops", zone: "UTC", people: Object.keys(people), turn: "weekly", start };
      return cluster.oncall.saveRota(rota);
    });
    const source = { file: "alertmanager.yml", text: routes, templates: [] };
    const error = this.call(({ cluster }) => cluster.routes.save(source, true));
    if (error !== undefined) throw new Error(error);
  }

  call<T>(work: (server: Server) => Promise<T>, member = -1): T {
    return this.sim.call(work, this.sim.ready().at(member));
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= STEP_MS) {
      this.sim.run(Math.min(left, STEP_MS));
      while (this.#pending.size > 0) {
        const pending = [...this.#pending];
        this.#pending.clear();
        await Promise.all(pending);
        await new Promise(setImmediate);
      }
    }
  }

  /** Waits until the chats have got no request for a while. */
  async rest(): Promise<void> {
    await this.pass(this.limit.untilMs - this.sim.clock.now);
    for (let round = 0, count = -1; count !== this.requests.length; round++) {
      if (round === 20) throw new Error("the requests do not end");
      count = this.requests.length;
      await this.pass(QUIET_MS);
    }
  }

  /** Raises the alerts `RULE-HOST` on every member. */
  raise(rule: string, level: Level, ...hosts: readonly string[]): void {
    this.raiseLate(0, rule, level, ...hosts);
  }

  /** Like `raise`, for data that is `lateMs` old. */
  raiseLate(lateMs: number, rule: string, level: Level, ...hosts: readonly string[]): void {
    const now = this.call(async ({ clock }) => clock.now());
    const time = { ...now, ms: now.ms - lateMs };
    for (const member of this.sim.ready()) {
      for (const host of hosts) {
        const id = `${rule}-${host}`;
        const message = `${id} is ${levelName(level)}`;
        const state = {
          id,
          level,
          tags: { host },
          task: rule,
          time,
          message,
          details: "",
          duration: 0,
        };
        member.run(() => serverOf(member)?.alerts.nodes.publish(eventOf(TOPIC, state), "cluster"));
      }
    }
  }

  click(data: string, who = "anna", member = -1): TokenResult {
    const { action, token } = readButton(data);
    const actor = { who, isVerified: true, source: "test" };
    return this.call((server) => actOnToken(token, action, actor, servicesOf(server)), member);
  }

  /** Returns the IDs of the alerts that a response to all alerts would skip. */
  mutedUnsent(): string[] {
    return this.call(async (server) => {
      const services = servicesOf(server);
      const states = await services.topicReads.events(TOPIC, INFO);
      const alerts = states.map((state) => ({ topic: TOPIC, state }));
      return [...(await mutedUnsent(alerts, services))].map(({ state }) => state.id);
    });
  }

  /** Opens the acknowledgement page of a button's token, or submits its form. Returns the HTML. */
  visit(data: string, form?: Record<string, string>): string {
    const path = `/ack/${readButton(data).token.split("_")[0]}`;
    const init = form && { method: "POST", body: new URLSearchParams(form) };
    return this.call(async (server) => {
      const services = { ...servicesOf(server), random: new SeededRandom(1) };
      const request = new Request(`http://kapacitor.example${path}`, init);
      const html = await (await createAckHandler(services)(request, path, "test")).text();
      return html.replace(/^[\s\S]*<main|<script[\s\S]*$/g, "");
    });
  }

  /** Kills a member, and starts it again. */
  async restart(index: number): Promise<void> {
    const member = this.sim.members[index];
    member.crash(false);
    await this.pass(2_000);
    member.start();
    while (this.sim.ready().length < this.sim.members.length) await this.pass(STEP_MS);
  }

  /** Returns the messages of both chats, oldest first in each. */
  seen(chat?: string): readonly Seen[] {
    const inSlack = this.slack.messages.map((one) => ({
      chat: one.channel,
      isReply: one.thread_ts !== undefined,
      text: textOf(one).replaceAll("*", ""),
      buttons: Object.fromEntries(buttonsOf(one).map(({ text, value }) => [text.text, value])),
    }));
    const inTelegram = this.telegram.messages.map(({ chat, reply_markup, text }) => ({
      chat: String(chat.id),
      isReply: false,
      text,
      buttons: Object.fromEntries(
        (reply_markup?.inline_keyboard.flat() ?? []).map((key) => [key.text, key.callback_data]),
      ),
    }));
    return [...inSlack, ...inTelegram].filter((one) => chat === undefined || one.chat === chat);
  }

  [Symbol.dispose](): void {
    this.#fetch.mockRestore();
    this.slack[Symbol.dispose]();
    this.telegram[Symbol.dispose]();
  }

  async #respond(url: string, { body, headers, method: verb }: RequestInit): Promise<Response> {
    const method = url.slice(url.lastIndexOf("/") + 1);
    const atMs = this.sim.clock.now;
    const seconds = Math.ceil((this.limit.untilMs - atMs) / 1000);
    if (seconds > 0 && this.limit.methods.test(method)) {
      const error = { ok: false, error: "ratelimited", parameters: { retry_after: seconds } };
      return Response.json(error, { status: 429, headers: { "Retry-After": String(seconds) } });
    }
    this.requests.push({ method, atMs });
    const chat = method.startsWith("chat.") ? this.slack : this.telegram;
    return chat.respond(new Request(url, { body, headers, method: verb }));
  }
}
