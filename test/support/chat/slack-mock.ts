/**
 * Slack's Web API and Socket Mode, as its documentation describes them. The part of a URL before
 * `/api/` names the caller.
 */

import { until } from "../until.ts";

export const BOT_TOKEN = "xoxb-bot-secret";
export const USER_TOKEN = "xoxp-user-secret";
export const SOCKET_TOKEN = "xapp-socket-secret";

export class SlackMock {
  /** Each has its current fields, and `caller`. */
  readonly messages = [];
  readonly ephemerals = [];
  /** The caller of each `chat.update`, even if it has failed. */
  readonly edits = [];
  /** The files that were shared, with their bytes. */
  readonly files = [];
  /** Makes a method fail with this error. */
  readonly errors = new Map();
  /** Posts a reply to a deleted message in the channel, instead of rejecting it. */
  acceptsOrphans = false;
  readonly sockets = new Set();
  /** The messages that were sent to the `response_url` of commands. */
  readonly responses = [];
  /** The member IDs of each user group, by handle. */
  readonly groups = new Map();
  /** The method and the caller of each request for user groups. */
  readonly groupCalls = [];
  /** Members that a user group cannot have, such as guests. */
  readonly guests = new Set();
  /** True if only the user token may edit user groups. */
  restrictsGroups = false;
  now = () => Date.now();
  readonly #commands = new Map();
  readonly #limitedCalls = new Map();
  readonly #uploads = new Map();
  readonly #confirmed = new Set();
  #count = 0;
  readonly #server;

  constructor(tls?: Bun.TLSOptions) {
    this.#server = Bun.serve({
      ...(tls && { tls }),
      hostname: "127.0.0.1",
      port: 0,
      fetch: (request, server) => this.respond(request, server),
      websocket: {
        open: (socket) => {
          this.sockets.add(socket);
          socket.send(JSON.stringify({ type: "hello", num_connections: this.sockets.size }));
        },
        message: (_, text) => void this.#confirmed.add(JSON.parse(text).envelope_id),
        close: (socket) => void this.sockets.delete(socket),
      },
    });
  }

  url(caller = "any") {
    return `${this.#server.url}${caller}/api/chat.postMessage`;
  }

  /** Returns the messages that are not replies. */
  roots(channel) {
    return this.messages.filter((one) => one.channel === idOf(channel) && !one.thread_ts);
  }

  replies({ ts }) {
    return this.messages.filter(({ thread_ts }) => thread_ts === ts);
  }

  /** Resolves when the app has confirmed the envelope. */
  async click(message, label, user) {
    const action = buttonsOf(message).find(({ text }) => text.text === label);
    const { channel, ts, attachments, text } = message;
    const envelope_id = crypto.randomUUID();
    const payload = {
      type: "block_actions",
      user: { id: user, username: `name-of-${user}` },
      container: { type: "message_attachment", message_ts: ts, channel_id: channel },
      channel: { id: channel },
      message: { ts, text, attachments: attachments.map((one, i) => ({ ...one, id: i + 1 })) },
      actions: [action],
    };
    await until("the app is connected", () => this.sockets.size > 0);
    [...this.sockets].at(-1).send(JSON.stringify({ type: "interactive", envelope_id, payload }));
    await until("the envelope is confirmed", () => this.#confirmed.has(envelope_id));
  }

  /** Sends a slash command on the last connection, or at once on all. Returns its payload. */
  async command(user_id, line, { repeats = undefined, everywhere = false } = {}) {
    const [command, ...words] = line.split(" ");
    const trigger_id = `1.2.${++this.#count}`;
    const payload = repeats ?? {
      ...{ command, text: words.join(" "), user_id, channel_id: "Cops", trigger_id },
      response_url: `${this.#server.url}any/commands/${trigger_id}`,
    };
    this.#commands.getOrInsert(payload.trigger_id, { atMs: this.now(), uses: 0 });
    await until("the app is connected", () => this.sockets.size > 0);
    const ids = [...this.sockets].slice(everywhere ? 0 : -1).map((socket) => {
      const envelope = { envelope_id: crypto.randomUUID(), accepts_response_payload: true };
      socket.send(JSON.stringify({ type: "slash_commands", ...envelope, payload }));
      return envelope.envelope_id;
    });
    await until("the envelope is confirmed", () => ids.every((id) => this.#confirmed.has(id)));
    return payload;
  }

  /** A `response_url` takes five messages within 30 minutes. */
  #respondTo(trigger, fields) {
    const command = this.#commands.get(trigger);
    if (this.now() - command.atMs > 1_800_000) return new Response("expired_url", { status: 404 });
    if (++command.uses > 5) return new Response("used_url", { status: 404 });
    this.responses.push({ response_type: "ephemeral", ...fields, trigger });
    return new Response("ok");
  }

  /** Both methods are in tier 2, which allows 20 requests a minute. */
  #callGroups(method, fields, isUser) {
    const times = (this.#limitedCalls.get(method) ?? []).filter((ms) => ms > this.now() - 60_000);
    if (times.length >= 20) {
      const headers = { "Retry-After": String(Math.ceil((times[0] + 60_000 - this.now()) / 1000)) };
      return Response.json({ ok: false, error: "ratelimited" }, { status: 429, headers });
    }
    this.#limitedCalls.set(method, [...times, this.now()]);
    const fail = (error) => Response.json({ ok: false, error });
    if (this.errors.has(method)) return fail(this.errors.get(method));
    const groupOf = ([handle, users]) => ({
      ...{ id: `S${handle}`, handle, date_delete: 0 },
      ...((fields.include_users === "true" || fields.users) && { users }),
    });
    if (method === "usergroups.list")
      return Response.json({ ok: true, usergroups: [...this.groups].map(groupOf) });
    if (this.restrictsGroups && !isUser) return fail("permission_denied");
    if (!fields.usergroup) return fail("missing_argument");
    if (!fields.users) return fail("no_users_provided");
    const [handle, users] = [fields.usergroup.slice(1), fields.users.split(",")];
    if (users.some((user) => this.guests.has(user))) return fail("invalid_users");
    this.groups.set(handle, users);
    return Response.json({ ok: true, usergroup: groupOf([handle, users]) });
  }

  disconnect(reason) {
    for (const socket of this.sockets) socket.send(JSON.stringify({ type: "disconnect", reason }));
  }

  [Symbol.dispose]() {
    this.#server.stop(true);
  }

  async respond(request, server) {
    const [, caller, kind, method] = new URL(request.url).pathname.split("/");
    if (kind === "link") return void server.upgrade(request);
    if (kind === "upload") {
      const bytes = await request.bytes();
      Object.assign(this.#uploads.get(method), { bytes });
      return new Response(`OK - ${bytes.length}`);
    }
    const body = await request.text();
    const isJson = request.headers.get("content-type").includes("json");
    const fields = isJson ? JSON.parse(body) : Object.fromEntries(new URLSearchParams(body));
    if (kind === "commands") return this.#respondTo(method, fields);
    const bearer = request.headers.get("authorization")?.slice("Bearer ".length);
    if (method.startsWith("usergroups.") && [BOT_TOKEN, USER_TOKEN].includes(bearer)) {
      this.groupCalls.push({ method, caller });
      // Only the update takes JSON.
      const read = isJson && method === "usergroups.list" ? {} : fields;
      return this.#callGroups(method, read, bearer === USER_TOKEN);
    }
    const token = method === "apps.connections.open" ? SOCKET_TOKEN : BOT_TOKEN;
    if (method === "chat.update") this.edits.push(caller);
    const isKnown = request.headers.get("authorization") === `Bearer ${token}`;
    const result = isKnown
      ? (this.errors.get(method) ?? this.#call(method, fields, caller, isJson))
      : "invalid_auth";
    return Response.json(
      typeof result === "string" ? { ok: false, error: result } : { ok: true, ...result },
    );
  }

  /** Returns the fields of the response, or an error. */
  #call(method, fields, caller, isJson) {
    const find = (channel, ts) =>
      this.messages.find((one) => one.channel === channel && one.ts === ts);
    switch (method) {
      case "apps.connections.open":
        return {
          url: `${this.#server.url.origin.replace("http", "ws")}/${caller}/link?ticket=secret`,
        };
      case "chat.postMessage": {
        const [channel, ts] = [idOf(fields.channel), `1700000000.${100_000 + ++this.#count}`];
        const isOrphan = fields.thread_ts && !find(channel, fields.thread_ts);
        if (isOrphan && !this.acceptsOrphans) return "thread_not_found";
        const message = { ...fields, ts, ...(isOrphan && { thread_ts: undefined }) };
        this.messages.push({ ...message, channel, caller });
        return { channel, ts, message };
      }
      case "chat.update": {
        // This method takes only the ID of a channel.
        const message = find(fields.channel, fields.ts);
        return message ? Object.assign(message, fields) : "message_not_found";
      }
      case "chat.postEphemeral":
        this.ephemerals.push(fields);
        return {};
      case "files.getUploadURLExternal": {
        if (isJson || !fields.filename || !fields.length) return "invalid_arguments";
        const file_id = `F${++this.#count}`;
        this.#uploads.set(file_id, { length: Number(fields.length) });
        return { file_id, upload_url: `${this.#server.url}${caller}/upload/${file_id}` };
      }
      case "files.completeUploadExternal": {
        const { bytes, length } = this.#uploads.get(fields.files[0].id) ?? {};
        if (bytes === undefined || bytes.length !== length) return "file_not_found";
        if (!find(fields.channel_id, fields.thread_ts)) return "channel_not_found";
        this.files.push({ ...fields.files[0], thread_ts: fields.thread_ts, bytes });
        return {};
      }
      default:
        return "unknown_method";
    }
  }
}

/** A message to a user goes to the channel of that conversation. */
const idOf = (channel) => (channel.startsWith("#") ? `C${channel.slice(1)}` : `D${channel}`);

export const buttonsOf = ({ attachments }) =>
  attachments
    .flatMap(({ blocks = [] }) => blocks)
    .flatMap(({ type, elements }) => (type === "actions" ? elements : []));

export const labelsOf = (message) => buttonsOf(message).map(({ text }) => text.text);

/** Returns what a reader sees, without the buttons. */
export const textOf = ({ attachments }) =>
  attachments
    .flatMap(({ blocks = [], text, title }) => [
      title,
      text,
      ...blocks.map((one) => one.text?.text),
    ])
    .filter(Boolean)
    .join("\n");
