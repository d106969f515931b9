/**
 * The broker's side of SASL, for one connection: SaslHandshake (v0, v1) and SaslAuthenticate (v0,
 * v1).
 *
 * Source: the public protocol guide of Apache Kafka and RFC 5802 (SCRAM).
 */

import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from "node:crypto";
import { type Reader, Writer } from "./wire.ts";

export interface SaslAccount {
  readonly mechanism: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512" | "OAUTHBEARER";
  readonly username?: string;
  readonly password?: string;
  readonly token?: string;
  /** Session lifetime, after which a client must reauthenticate. 0 means unlimited. */
  readonly lifetimeMs?: number;
}

const UNSUPPORTED_MECHANISM = 33;
const AUTHENTICATION_FAILED = 58;

export class SaslServer {
  isKnown = false;
  /** True after a rejection, which makes a broker close the connection. */
  isRefused = false;
  /** The message of an OAUTHBEARER client, with its separators as `|`. */
  bearer = "";
  readonly #account: SaslAccount;
  #scram: Scram | undefined;

  constructor(account: SaslAccount) {
    this.#account = account;
  }

  handshake(request: Reader): Writer {
    const { mechanism } = this.#account;
    this.#scram = undefined;
    this.isRefused = request.text() !== mechanism;
    return new Writer()
      .int16(this.isRefused ? UNSUPPORTED_MECHANISM : 0)
      .list([mechanism], (out, name) => out.text(name));
  }

  authenticate(request: Reader, version: number): Writer {
    const next = this.#judge(request.bytes());
    this.isRefused = next === undefined;
    const answer =
      next === undefined
        ? new Writer().int16(AUTHENTICATION_FAILED).text(this.#refusal()).blob(Buffer.alloc(0))
        : new Writer().int16(0).text(null).blob(next);
    return version === 0 ? answer : answer.int64(BigInt(this.#account.lifetimeMs ?? 0));
  }

  #refusal(): string {
    return `Authentication failed with SASL mechanism ${this.#account.mechanism}`;
  }

  /** The server's next message, or `undefined` when the client is refused. */
  #judge(given: Buffer): Buffer | undefined {
    const { mechanism, username = "", password = "", token = "" } = this.#account;
    switch (mechanism) {
      case "PLAIN":
        this.isKnown = given.toString() === `\0${username}\0${password}`;
        return this.isKnown ? Buffer.alloc(0) : undefined;
      case "OAUTHBEARER":
        this.bearer = given.toString().replaceAll("\x01", "|");
        this.isKnown = this.bearer.includes(`|auth=Bearer ${token}|`);
        return this.isKnown ? Buffer.alloc(0) : undefined;
      case "SCRAM-SHA-256":
      case "SCRAM-SHA-512": {
        if (this.#scram === undefined) {
          const hash = mechanism === "SCRAM-SHA-256" ? "sha256" : "sha512";
          this.#scram = new Scram(hash, username, password);
          return this.#scram.first(given.toString());
        }
        const last = this.#scram.last(given.toString());
        this.isKnown = last !== undefined;
        return last;
      }
    }
  }
}

/** The server's side of one SCRAM conversation. */
class Scram {
  readonly #hash: "sha256" | "sha512";
  readonly #salted: Buffer;
  readonly #salt = Buffer.from("a salt of the test");
  readonly #name: string;
  #spoken = "";

  constructor(hash: "sha256" | "sha512", username: string, password: string) {
    this.#hash = hash;
    this.#name = username.replaceAll("=", "=3D").replaceAll(",", "=2C");
    const size = hash === "sha256" ? 32 : 64;
    this.#salted = pbkdf2Sync(password, this.#salt, 4096, size, hash);
  }

  first(message: string): Buffer {
    const bare = message.replace(/^n,[^,]*,/, "");
    const nonce = /,r=([^,]*)/.exec(bare)?.[1] ?? "";
    const answer = `r=${nonce}test,s=${this.#salt.toString("base64")},i=4096`;
    this.#spoken = `${bare},${answer}`;
    return Buffer.from(answer);
  }

  /** `undefined` when the user or the proof is wrong. */
  last(message: string): Buffer | undefined {
    if (!this.#spoken.startsWith(`n=${this.#name},`)) return undefined;
    const [head = "", proof = ""] = message.split(",p=");
    const said = `${this.#spoken},${head}`;
    const clientKey = this.#hmac(this.#salted, "Client Key");
    const signature = this.#hmac(createHash(this.#hash).update(clientKey).digest(), said);
    const want = clientKey.map((byte, i) => byte ^ (signature[i] ?? 0));
    const given = Buffer.from(proof, "base64");
    if (given.length !== want.length || !timingSafeEqual(given, want)) return undefined;
    const server = this.#hmac(this.#hmac(this.#salted, "Server Key"), said);
    return Buffer.from(`v=${server.toString("base64")}`);
  }

  #hmac(key: Buffer, text: string): Buffer {
    return createHmac(this.#hash, key).update(text).digest();
  }
}
