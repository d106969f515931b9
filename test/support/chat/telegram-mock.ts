/** Telegram's Bot API, as its documentation describes it. The part of a URL before `/bot` names the caller. */

export const TELEGRAM_TOKEN = "123:telegram-secret";

export class TelegramMock {
  readonly messages = [];
  /** The fields of each `sendPhoto`. */
  readonly photos = [];
  /** The fields of each `answerCallbackQuery`. */
  readonly answers = [];
  /** How often a second poller has ended the request of the first. */
  conflicts = 0;
  hasWebhook = false;
  #updates = [];
  #poll;
  #count = 0;
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    idleTimeout: 0,
    fetch: (request) => this.respond(request),
  });

  /** The value of `[telegram] url`. */
  url(caller = "any") {
    return `${this.#server.url}${caller}/bot`;
  }

  /** The update is kept until a poller confirms it. */
  click(message, label, id) {
    const key = message.reply_markup.inline_keyboard.flat().find(({ text }) => text === label);
    const from = { id, is_bot: false, first_name: `User ${id}` };
    const query = { id: String(++this.#count), from, message, data: key.callback_data };
    this.#updates.push({ update_id: this.#count, callback_query: structuredClone(query) });
    this.#poll?.resolve(ok(this.#updates));
  }

  [Symbol.dispose]() {
    this.#server.stop(true);
  }

  async respond(request) {
    const [, caller, bot, method] = new URL(request.url).pathname.split("/");
    if (bot !== `bot${TELEGRAM_TOKEN}`) return error(401, "Unauthorized");
    if (method === "sendPhoto") {
      this.photos.push(Object.fromEntries(await request.formData()));
      return ok({ message_id: ++this.#count });
    }
    const fields = await request.json();
    const { chat_id, message_id, reply_markup, text } = fields;
    const keys = reply_markup?.inline_keyboard.flat() ?? [];
    if (keys.some(({ callback_data = "" }) => Buffer.byteLength(callback_data) > 64))
      return error(400, "Bad Request: BUTTON_DATA_INVALID");
    if (text?.length > 4_096) return error(400, "Bad Request: message is too long");
    if (method === "getUpdates") return this.#getUpdates(fields, request.signal);
    if (method === "answerCallbackQuery") return ok(this.answers.push(fields) > 0);
    const chat = { id: Number(chat_id) };
    if (method === "sendMessage") {
      this.messages.push({ message_id: ++this.#count, chat, text, reply_markup, caller });
      return ok(this.messages.at(-1));
    }
    const message = this.messages.find((one) => one.message_id === message_id);
    if (!method.startsWith("editMessage") || message?.chat.id !== chat.id)
      return error(400, "Bad Request: message to edit not found");
    return ok(Object.assign(message, { text: text ?? message.text, reply_markup }));
  }

  async #getUpdates({ offset = 0, timeout = 0 }, signal) {
    if (this.hasWebhook)
      return error(409, "Conflict: can't use getUpdates method while webhook is active");
    if (this.#poll && !this.#poll.signal.aborted) {
      this.conflicts++;
      this.#poll.resolve(error(409, "Conflict: terminated by other getUpdates request"));
    }
    this.#updates = this.#updates.filter(({ update_id }) => update_id >= offset);
    if (this.#updates.length > 0) return ok(this.#updates);
    const poll = { ...Promise.withResolvers(), signal };
    this.#poll = poll;
    setTimeout(() => poll.resolve(ok([])), timeout * 1000).unref();
    const response = await poll.promise;
    if (this.#poll === poll) this.#poll = undefined;
    return response;
  }
}

const ok = (result) => Response.json({ ok: true, result });
const error = (status, description) =>
  Response.json({ ok: false, error_code: status, description }, { status });

export const keysOf = ({ reply_markup }) =>
  reply_markup?.inline_keyboard.flat().map(({ text }) => text) ?? [];
