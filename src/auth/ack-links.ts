/**
 * Makes and reads the tokens of addresses that open an alert's answer page without a login.
 *
 * A token contains everything that its page needs, so members that never received the alert can read it, too. It is encrypted and
 * authenticated with a key that all members share. Its characters are no markup in any chat, and a double click selects it all.
 *
 * The first member that needs a key makes it. When two members do so at the same time, or when members or clusters that were
 * apart meet, all keep both keys: new tokens use the older key, and tokens of both are accepted.
 */

import { createCipheriv, createDecipheriv } from "node:crypto";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import type { Clock } from "#lib/clock.ts";
import { errorMessage } from "#lib/errors.ts";
import { ACK_PATH } from "#lib/http/ack-path.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { type SharedTable, sharedRecord } from "#lib/shared-records.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import { ACK_CLAIM_BYTES_MAX, ACK_TOKEN_LENGTH_MAX } from "./limits.ts";

export interface AckKey {
  /** Random: two keys are never taken for one. */
  readonly id: string;
  /** Wall-clock time, ms. */
  readonly madeMs: number;
  /** 32 bytes, base64. */
  readonly secret: string;
}

export const ackKeys = sharedRecord<AckKey>({
  name: "ack-key",
  idOf: ({ id }) => id,
  decode({ id, madeMs, secret }) {
    if (typeof id !== "string" || typeof madeMs !== "number") throw new Error("a key expected");
    if (typeof secret !== "string" || Buffer.from(secret, "base64").length !== KEY_BYTES) {
      throw new Error(`a secret of ${KEY_BYTES} bytes expected`);
    }
    return { id, madeMs, secret };
  },
});

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
/** The shortest that is safe where whoever guesses has to ask a server: tokens stand in text messages. */
const TAG_BYTES = 12;

export interface AckLinksParts {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** The address at which people reach the pages; when empty, notifications have no addresses of answer pages. */
  readonly publicUrl: string;
}

export class AckLinks {
  readonly #parts: AckLinksParts;
  #table: SharedTable<AckKey> | undefined;
  /** Those of the table, and one that is on its way there; the first made first. */
  #keys: readonly AckKey[] = [];

  constructor(parts: AckLinksParts) {
    this.#parts = parts;
  }

  /** Connects what members share; before that there are no addresses. */
  share(table: SharedTable<AckKey>): void {
    this.#table = table;
    this.#take(table.list());
    table.onChange(() => this.#take(table.list()));
  }

  /** Empty where there is no public address, and for alerts whose names are too long for one. */
  urlOf(claim: AckClaim): string {
    const { publicUrl } = this.#parts;
    if (publicUrl === "" || this.#table === undefined) return "";
    const token = this.#seal(claim, this.#keys[0] ?? this.#make(this.#table));
    return token === undefined ? "" : `${publicUrl.replace(/\/+$/, "")}${ACK_PATH}${token}`;
  }

  /** `undefined` for what no member made. */
  open(token: string): AckClaim | undefined {
    if (token.length > ACK_TOKEN_LENGTH_MAX) return undefined;
    const bytes = fromLetters(token);
    if (bytes === undefined || bytes.length <= 1 + NONCE_BYTES + TAG_BYTES) return undefined;
    for (const key of this.#keys) {
      const plain = decrypted(bytes, key);
      if (plain !== undefined) return readClaim(plain, bytes[0]);
    }
    return undefined;
  }

  #take(keys: readonly AckKey[]): void {
    const all = new Map([...this.#keys, ...keys].map((key) => [key.id, key]));
    this.#keys = [...all.values()].sort((a, b) => a.madeMs - b.madeMs || (a.id < b.id ? -1 : 1));
  }

  #make(table: SharedTable<AckKey>): AckKey {
    const { clock, log, random } = this.#parts;
    const key = {
      id: Buffer.from(random.bytes(8)).toString("hex"),
      madeMs: Math.round(clock.now().ms),
      secret: Buffer.from(random.bytes(KEY_BYTES)).toString("base64"),
    };
    this.#take([key]);
    table.put(key).catch((error: unknown) => {
      const err = errorMessage(error);
      log.error("the key of addresses in notifications is not kept: they end with this process", {
        err,
      });
    });
    return key;
  }

  #seal(claim: AckClaim, { secret }: AckKey): string | undefined {
    const plain = claimBytes(claim);
    if (plain.length > ACK_CLAIM_BYTES_MAX) return undefined;
    const packed = plain.length < PACKED_MIN ? plain : zlib().deflateRawSync(plain);
    const [one, body] = packed.length < plain.length ? [PACKED, packed] : [PLAIN, plain];
    const form = claim.tags === undefined ? one : one + GROUPED;
    const nonce = this.#parts.random.bytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, Buffer.from(secret, "base64"), nonce, {
      authTagLength: TAG_BYTES,
    }).setAAD(Buffer.of(form));
    const parts = [Buffer.of(form), nonce, cipher.update(body), cipher.final()];
    return toLetters(Buffer.concat([...parts, cipher.getAuthTag()]));
  }
}

/** The first byte of a token; never 0, which a number would lose. */
const PLAIN = 1;
const PACKED = 2;

/** Added for several alerts: their tags stand in place of the event ID. */
const GROUPED = 2;

/** Shorter claims, bytes, hardly become shorter by it. */
const PACKED_MIN = 60;

function decrypted(bytes: Buffer, { secret }: AckKey): Buffer | undefined {
  const nonce = bytes.subarray(1, 1 + NONCE_BYTES);
  const end = bytes.length - TAG_BYTES;
  try {
    const decipher = createDecipheriv(CIPHER, Buffer.from(secret, "base64"), nonce, {
      authTagLength: TAG_BYTES,
    })
      .setAAD(bytes.subarray(0, 1))
      .setAuthTag(bytes.subarray(end));
    return Buffer.concat([decipher.update(bytes.subarray(1 + NONCE_BYTES, end)), decipher.final()]);
  } catch {
    return undefined;
  }
}

/** The time is rounded up to a full minute, because incidents of an alert are further apart. */
const TIME_BYTES = 4;

/** Time, then topic, handler and person with their lengths, then the event ID. */
function claimBytes({ topic, id, tags, time, handler, person = "" }: AckClaim): Buffer {
  const minutes = Buffer.alloc(TIME_BYTES);
  minutes.writeInt32BE(Math.floor(time.ms / MINUTE_MS) + 1);
  const named = [topic, handler, person].flatMap((text) => {
    const bytes = Buffer.from(text);
    return [lengthBytes(bytes.length), bytes];
  });
  return Buffer.concat([minutes, ...named, Buffer.from(tags ? JSON.stringify(tags) : id)]);
}

/** Made by a member, but perhaps by one of a later release. */
function readClaim(body: Buffer, form: number | undefined): AckClaim | undefined {
  const isGrouped = form === PLAIN + GROUPED || form === PACKED + GROUPED;
  const one = isGrouped ? form - GROUPED : form;
  if (one !== PLAIN && one !== PACKED) return undefined;
  const bytes = one === PACKED ? zlib().inflateRawSync(body) : body;
  let at = TIME_BYTES;
  const next = (): string => {
    let length = 0;
    for (let shift = 0; ; shift += 7) {
      const part = bytes[at++] ?? 0;
      length |= (part & 0x7f) << shift;
      if (part < 0x80) break;
    }
    at += length;
    return bytes.toString("utf8", at - length, at);
  };
  const [topic, handler, person] = [next(), next(), next()];
  const time = { ms: bytes.readInt32BE(0) * MINUTE_MS, ns: 0 };
  const last = bytes.toString("utf8", at);
  const alerts = isGrouped
    ? { id: "", tags: JSON.parse(last) as AckClaim["tags"] & {} }
    : { id: last };
  return { topic, ...alerts, time, handler, ...(person === "" ? {} : { person }) };
}

/** Seven bits a byte, the lowest first. */
function lengthBytes(length: number): Buffer {
  const bytes: number[] = [];
  let left = length;
  for (; left >= 0x80; left >>>= 7) bytes.push((left & 0x7f) | 0x80);
  return Buffer.of(...bytes, left);
}

const LETTERS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/** So many letters at once are a number that is exact. */
const STEP = 8;
const STEP_BASE = BigInt(LETTERS.length ** STEP);

function toLetters(bytes: Buffer): string {
  const letters: string[] = [];
  for (let left = BigInt(`0x${bytes.toString("hex")}`); left > 0n; left /= STEP_BASE) {
    let part = Number(left % STEP_BASE);
    for (let i = 0; i < STEP; i++) {
      letters.push(LETTERS.charAt(part % LETTERS.length));
      part = Math.floor(part / LETTERS.length);
    }
  }
  return letters.reverse().join("").replace(/^0+/, "");
}

function fromLetters(text: string): Buffer | undefined {
  // One token has one spelling.
  if (!/^[1-9A-Za-z][0-9A-Za-z]*$/.test(text)) return undefined;
  const first = text.length % STEP;
  let number = BigInt(numberOf(text.slice(0, first)));
  for (let at = first; at < text.length; at += STEP) {
    number = number * STEP_BASE + BigInt(numberOf(text.slice(at, at + STEP)));
  }
  const hex = number.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex");
}

function numberOf(letters: string): number {
  let value = 0;
  for (const letter of letters) value = value * LETTERS.length + LETTERS.indexOf(letter);
  return value;
}

/** Loaded when it is first needed, because a start would take a millisecond longer. */
function zlib() {
  return process.getBuiltinModule("node:zlib");
}
