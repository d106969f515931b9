/**
 * Sends HTML mail over SMTP: one connection, one mail at a time, closed when idle.
 *
 * EHLO, then STARTTLS whenever the server offers it (or TLS from the first byte), then AUTH when a user is set and the
 * server knows AUTH: by password, or by a token (XOAUTH2) as Microsoft 365 and Google want it. All recipients share one
 * mail, and each may be refused by itself. A connection on which a mail failed is not used again.
 */

import type SMTPConnection from "nodemailer/lib/smtp-connection";
import type { SMTPConnectionCustomAuthContext } from "nodemailer/lib/smtp-connection";
import type { Clock } from "#lib/clock.ts";
import { type OauthSettings, OauthToken } from "./oauth-token.ts";
import { numberOf, refusal, SendError, textOf, trouble, troubleText } from "./send-error.ts";
import { abortable, SharedConnection } from "./shared-connection.ts";

export interface SmtpSettings {
  readonly host: string;
  readonly port: number;
  /** Speak TLS from the first byte. */
  readonly implicitTls: boolean;
  /** Empty = no AUTH. */
  readonly username: string;
  readonly password: string;
  /** In place of the password. */
  readonly oauth?: OauthSettings;
  /** Accept any certificate. */
  readonly insecureSkipVerify: boolean;
  readonly idleMs: number;
}

export interface Mail {
  readonly from: string;
  /** Whom the mail names; at least one. */
  readonly to: readonly string[];
  /** The recipients, when not all in `to` get the mail. */
  readonly only?: readonly string[];
  readonly subject: string;
  readonly html: string;
  /** Attached as a second part, `alert.json`. */
  readonly json?: string;
  /** The left part of the Message-ID. Equal for repetitions of one mail, so that receivers recognize them. */
  readonly id: string;
}

/** A recipient whom the server does not take, or not now. */
export interface Unreached {
  readonly address: string;
  readonly reason: string;
  /** The same mail may reach them later. */
  readonly later: boolean;
}

/** Name look-up, connecting, TLS and greeting together, ms. */
const CONNECT_TIMEOUT_MS = 15_000;

/** Silence of the server after which a connection is given up, ms. */
const SILENCE_TIMEOUT_MS = 25_000;

/** The longest time that the server may take to answer QUIT, ms. */
const QUIT_TIMEOUT_MS = 2_000;

/** The longest answer read, bytes. */
const ANSWER_BYTES_MAX = 65_536;

const HTML_TYPE = "text/html; charset=UTF-8";

export class SmtpClient {
  readonly #settings: SmtpSettings;
  readonly #clock: Clock;
  readonly #shared: SharedConnection<SMTPConnection>;
  readonly #token: OauthToken | undefined;
  /** Settles when the mail last queued is done. */
  #lastMail: Promise<unknown> = Promise.resolve();

  constructor(settings: SmtpSettings, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#token = settings.oauth && new OauthToken(settings.oauth, clock);
    this.#shared = new SharedConnection({
      clock,
      idleMs: settings.idleMs,
      open: () => this.#open(),
      close: (connection) => this.#quit(connection),
      isAlive: (connection) => !connection.destroyed,
    });
  }

  /** Resolves with those whom the mail did not reach; throws `SendError` or the signal's reason when it reached nobody. */
  async send(mail: Mail, signal: AbortSignal): Promise<readonly Unreached[]> {
    const turn = Promise.withResolvers<void>();
    const before = this.#lastMail;
    this.#lastMail = before.then(() => turn.promise);
    try {
      await abortable(before, signal);
      const message = await this.#compose(mail);
      return await this.#shared.use(
        (connection) => this.#hand(connection, mail, message, signal),
        signal,
      );
    } finally {
      turn.resolve();
    }
  }

  /** Waits for mails under way, then says QUIT. */
  close(): Promise<void> {
    return this.#shared.close();
  }

  async #open(): Promise<SMTPConnection> {
    const { default: Connection } = await import("nodemailer/lib/smtp-connection");
    const { host, port, implicitTls, insecureSkipVerify, username } = this.#settings;
    const connection = new Connection({
      host,
      port,
      secure: implicitTls,
      tls: { rejectUnauthorized: !insecureSkipVerify },
      connectionTimeout: CONNECT_TIMEOUT_MS,
      dnsTimeout: CONNECT_TIMEOUT_MS,
      greetingTimeout: CONNECT_TIMEOUT_MS,
      socketTimeout: SILENCE_TIMEOUT_MS,
      maxResponseSize: ANSWER_BYTES_MAX,
      allowInternalNetworkInterfaces: true,
      ...(this.#token && { customAuth: { XOAUTH2: xoauth2(this.#token) } }),
    });
    try {
      await connected(connection);
      if (username !== "" && connection.allowsAuth) await this.#authenticate(connection);
      return connection;
    } catch (error) {
      connection.close();
      throw asSendError(error);
    }
  }

  async #authenticate(connection: SMTPConnection): Promise<void> {
    const { username, password, host } = this.#settings;
    if (!connection.secure && !isLocal(host)) {
      throw refusal("the server offers no TLS, and the password is not sent unencrypted");
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    connection.once("error", reject);
    const method = this.#token && "XOAUTH2";
    connection.login({ user: username, pass: password, ...(method && { method }) }, (error) =>
      error ? reject(error) : resolve(),
    );
    await promise.finally(() => connection.off("error", reject));
  }

  async #compose(mail: Mail): Promise<Buffer> {
    const { default: MimeNode } = await import("nodemailer/lib/mime-node");
    const domain = /@([^\s<>@]+)>?\s*$/.exec(mail.from)?.[1] ?? "localhost";
    const node = new MimeNode(mail.json === undefined ? HTML_TYPE : "multipart/mixed", {
      disableFileAccess: true,
      disableUrlAccess: true,
      newline: "\r\n",
      normalizeHeaderKey: (key) => (key === "MIME-Version" ? "Mime-Version" : key),
    });
    node.setHeader([
      { key: "MIME-Version", value: "1.0" },
      { key: "Date", value: new Date(this.#clock.now().ms) },
      { key: "From", value: mail.from },
      { key: "To", value: [...mail.to] },
      { key: "Subject", value: mail.subject },
      { key: "Message-ID", value: `<${mail.id}@${domain}>` },
    ]);
    const body = mail.json === undefined ? node : node.createChild(HTML_TYPE);
    body.setHeader("Content-Transfer-Encoding", "quoted-printable").setContent(mail.html);
    if (mail.json !== undefined) {
      node.createChild("application/json", { filename: "alert.json" }).setContent(mail.json);
    }
    return node.build();
  }

  async #hand(
    connection: SMTPConnection,
    { from, to, only = to }: Mail,
    message: Buffer,
    signal: AbortSignal,
  ): Promise<readonly Unreached[]> {
    const { promise, resolve, reject } = Promise.withResolvers<readonly Unreached[]>();
    const fail = (error: unknown): void => reject(asSendError(error));
    // When the library hangs up because of a refusal, it reports the refusal right after the end; the refusal says more.
    const end = (): void => queueMicrotask(() => reject(trouble("connection closed")));
    connection.once("error", fail);
    connection.once("end", end);
    const envelope = { from: bareAddress(from), to: only.map(bareAddress), size: message.length };
    connection.send(envelope, message, (error, info) => {
      if (error) fail(error);
      else resolve(unreachedBy(info.rejectedErrors ?? [], only));
    });
    try {
      return await abortable(promise, signal);
    } catch (error) {
      // The conversation is in the middle of something; only a new one is in a known state.
      connection.close();
      this.#shared.discard(connection);
      throw error;
    } finally {
      connection.off("error", fail);
      connection.off("end", end);
    }
  }

  #quit(connection: SMTPConnection): Promise<void> {
    if (connection.destroyed) return Promise.resolve();
    return new Promise((resolve) => {
      const cancel = this.#clock.after(QUIT_TIMEOUT_MS, () => connection.close());
      connection.once("end", () => {
        cancel();
        resolve();
      });
      connection.quit();
    });
  }
}

function connected(connection: SMTPConnection): Promise<void> {
  return new Promise((resolve, reject) => {
    // Stays: an error without a listener would be thrown at the whole process.
    connection.on("error", reject);
    connection.once("end", () => reject(trouble("connection closed")));
    connection.connect((error) => (error ? reject(error) : resolve()));
  });
}

/** The refused ones under the names that the caller gave them. */
function unreachedBy(errors: readonly Error[], only: readonly string[]): readonly Unreached[] {
  return errors.map((error) => {
    const recipient = textOf(error, "recipient");
    const address = only.find((one) => bareAddress(one) === recipient) ?? recipient;
    const { retryable: later } = asSendError(error);
    return { address, reason: textOf(error, "response"), later };
  });
}

/** The SASL mechanism of Microsoft 365 and Google: the user, and a token in place of the password. */
function xoauth2(token: OauthToken) {
  return async ({ auth, sendCommand }: SMTPConnectionCustomAuthContext): Promise<void> => {
    for (const isLast of [false, true]) {
      const plain = `user=${auth.user}\x01auth=Bearer ${await token.get()}\x01\x01`;
      let answer = await sendCommand(`AUTH XOAUTH2 ${Buffer.from(plain).toString("base64")}`);
      // Says why in a first answer, and wants an empty line before the refusal itself.
      if (answer.status === 334) answer = await sendCommand("");
      if (answer.status === 235) return;
      // It may have been withdrawn before its time.
      token.forget();
      // The library adds what the server said.
      if (isLast || answer.status < 500) throw new Error("the token was refused");
    }
  };
}

function asSendError(error: unknown): SendError {
  if (error instanceof SendError) return error;
  const status = numberOf(error, "responseCode");
  if (status !== undefined) {
    const answer = textOf(error, "response");
    // 421 and 503 are about this connection, other 5xx about the mail or the account.
    const final = status >= 500 && status !== 503;
    return final ? refusal(answer, error) : trouble(answer, error);
  }
  const code = textOf(error, "code");
  const final = code === "EMESSAGE" || code === "EENVELOPE" || code === "EAUTH";
  return final ? refusal(troubleText(error), error) : trouble(troubleText(error), error);
}

/** The address in `Name <address>`. */
function bareAddress(address: string): string {
  return /<([^<>]*)>\s*$/.exec(address)?.[1] ?? address.trim();
}

function isLocal(host: string): boolean {
  return host === "localhost" || host === "127.0.0.1" || host === "::1";
}
