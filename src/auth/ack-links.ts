/**
 * Creates and verifies the tokens in acknowledgement links.
 *
 * A token is authenticated with a cluster-wide key, so any member can verify it, and encoded in base
 * 62, which no chat treats as markup. `short-ack-token.ts` has the usual format. The long format in
 * this file encrypts the names, and is issued only while a member runs a release before 1.4.0.
 *
 * The first member that needs a key creates it. If two keys are created concurrently, or two
 * clusters merge, both are kept: new tokens use the older key, and both are accepted.
 */

import { createCipheriv, createDecipheriv } from "node:crypto";
import { type Static, Type } from "@sinclair/typebox";
import type { AckClaim } from "#alert/acks/ack-url.ts";
import { ACK_PATH } from "#domain/http/ack-path.ts";
import type { Clock } from "#lib/clock.ts";
import { convert, Text } from "#lib/decoder.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { type SharedTable, sharedRecord } from "#lib/shared-records.ts";
import { MINUTE_MS } from "#lib/time-units.ts";
import {
  isTestEvent,
  PEOPLE_TOPIC,
  requestedSwap,
} from "#oncall/notifications/shift-notification-event.ts";
import { ButtonScopes } from "./button-scopes.ts";
import { ACK_CLAIM_BYTES_MAX, ACK_TOKEN_LENGTH_MAX } from "./limits.ts";
import {
  alertSubject,
  groupName,
  type HashedClaim,
  openShort,
  type ShortClaim,
  sealShort,
} from "./short-ack-token.ts";

const AckKey = Type.Object({
  /** A random ID. */
  id: Text,
  /** Wall-clock time, ms. */
  madeMs: Type.Number(),
  /** 32 bytes, base64. */
  secret: convert(Text, (secret) => {
    if (Buffer.from(secret, "base64").length === KEY_BYTES) return secret;
    throw new Error(`expected ${KEY_BYTES} bytes`);
  }),
});
export type AckKey = Static<typeof AckKey>;

export const ackKeys = sharedRecord({ name: "ack-key", idOf: ({ id }) => id, schema: AckKey });

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
/** The shortest tag that is safe against online guessing. Tokens must fit into text messages. */
const TAG_BYTES = 12;

/** Separates a button's token from the key of its alerts. See `ButtonScopes`. */
export const KEY_SEPARATOR = "_";

export interface AckLinksDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /**
   * The external URL of the web UI. If it is empty, notifications have no acknowledgement links.
   */
  readonly publicUrl: string;
}

export class AckLinks {
  /** See `PersonRecord.generation`. */
  generationOf = (_person: string): number => 0;
  /** True if every member can open short tokens. */
  canShorten = (): boolean => true;
  readonly scopes: ButtonScopes;
  readonly #deps: AckLinksDeps;
  #table: SharedTable<AckKey> | undefined;
  /** The replicated keys plus any key that is still being stored, oldest first. */
  #keys: readonly AckKey[] = [];

  constructor(deps: AckLinksDeps) {
    this.#deps = deps;
    this.scopes = new ButtonScopes(deps);
  }

  /** Attaches the replicated key table. No links are created before this is called. */
  share(table: SharedTable<AckKey>): void {
    this.#table = table;
    this.#mergeKeys(table.list());
    table.onChange(() => this.#mergeKeys(table.list()));
  }

  /** Returns an empty string if there is no public URL, or the claim is too large for a token. */
  urlOf(claim: AckClaim): string {
    const { publicUrl } = this.#deps;
    const token = publicUrl === "" ? undefined : (this.shortTokenOf(claim) ?? this.#seal(claim));
    return token === undefined ? "" : `${publicUrl.replace(/\/+$/, "")}${ACK_PATH}${token}`;
  }

  /** Returns at most 54 letters and digits, or `undefined` while a member cannot open them. */
  shortTokenOf({ topic, id, tags, time, handler, person = "" }: AckClaim): string | undefined {
    const key = this.canShorten() ? this.#currentKey() : undefined;
    if (key === undefined) return undefined;
    const { kind, subject } = subjectOf({ topic, id, ...(tags && { tags }) });
    const group = tags === undefined ? "" : groupName(tags);
    const names = { topic, subject, handler, person: this.identityOf(person), group };
    return toBase62(sealShort({ kind, time, names }, key.secret));
  }

  /** Like `shortTokenOf`. For a group, it appends the key of the alerts that the message shows. */
  buttonTokenOf(claim: AckClaim, shown: Parameters<ButtonScopes["store"]>[0]): string | undefined {
    const token = this.shortTokenOf(claim);
    const key = token && claim.tags && this.scopes.store(shown);
    return key ? `${token}${KEY_SEPARATOR}${key}` : token;
  }

  /** Returns `undefined` for an invalid token. `openToken` looks up the names of a short one. */
  open(token: string): AckClaim | HashedClaim | undefined {
    if (token.length > ACK_TOKEN_LENGTH_MAX) return undefined;
    const bytes = fromBase62(token);
    if (bytes === undefined || bytes.length <= 1 + NONCE_BYTES + TAG_BYTES) return undefined;
    for (const key of this.#keys) {
      const hashed = openShort(bytes, key.secret);
      if (hashed !== undefined) return hashed;
      const plain = decrypt(bytes, key);
      if (plain === undefined) continue;
      const claim = readClaim(plain, bytes[0]);
      if (claim?.person === undefined) return claim;
      const person = claim.person.replace(/#\d+$/, "");
      return claim.person === this.identityOf(person) ? { ...claim, person } : undefined;
    }
    return undefined;
  }

  /** Tells a person from a deleted one with the same ID. */
  identityOf(person: string): string {
    const generation = this.generationOf(person);
    return generation === 0 ? person : `${person}#${generation}`;
  }

  #currentKey(): AckKey | undefined {
    return this.#table && (this.#keys[0] ?? this.#createKey(this.#table));
  }

  #mergeKeys(keys: readonly AckKey[]): void {
    const all = new Map([...this.#keys, ...keys].map((key) => [key.id, key]));
    this.#keys = [...all.values()].sort((a, b) => a.madeMs - b.madeMs || (a.id < b.id ? -1 : 1));
  }

  #createKey(table: SharedTable<AckKey>): AckKey {
    const { clock, log, random } = this.#deps;
    const key = {
      id: Buffer.from(random.bytes(8)).toString("hex"),
      madeMs: Math.round(clock.now().ms),
      secret: Buffer.from(random.bytes(KEY_BYTES)).toString("base64"),
    };
    this.#mergeKeys([key]);
    table.put(key).catch((error: unknown) => {
      const err = errorMessage(error);
      log.error(
        "failed to store the key for acknowledgement links; they will stop working after a restart",
        {
          err,
        },
      );
    });
    return key;
  }

  #seal(claim: AckClaim): string | undefined {
    const { secret } = this.#currentKey() ?? {};
    const plain = claimBytes({ ...claim, person: this.identityOf(claim.person ?? "") });
    if (secret === undefined || plain.length > ACK_CLAIM_BYTES_MAX) return undefined;
    const packed = plain.length < DEFLATE_BYTES_MIN ? plain : zlib().deflateRawSync(plain);
    const [one, body] = packed.length < plain.length ? [DEFLATED, packed] : [PLAIN, plain];
    const form = claim.tags === undefined ? one : one + GROUPED;
    const nonce = this.#deps.random.bytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, Buffer.from(secret, "base64"), nonce, {
      authTagLength: TAG_BYTES,
    }).setAAD(Buffer.of(form));
    const deps = [Buffer.of(form), nonce, cipher.update(body), cipher.final()];
    return toBase62(Buffer.concat([...deps, cipher.getAuthTag()]));
  }
}

function subjectOf({ topic, id, tags }: Pick<AckClaim, "topic" | "id" | "tags">): {
  readonly kind: ShortClaim["kind"];
  readonly subject: string;
} {
  if (tags !== undefined) return { kind: "group", subject: alertSubject(topic, id) };
  if (isTestEvent(id)) return { kind: "test", subject: id };
  const swap = topic === PEOPLE_TOPIC ? requestedSwap(id) : undefined;
  return { kind: swap === undefined ? "alert" : "swap", subject: swap ?? alertSubject(topic, id) };
}

/**
 * The format byte that starts a token. It is never 0, because base 62 would drop a leading zero.
 */
const PLAIN = 1;
const DEFLATED = 2;

/** Added to the format byte for a group of alerts, whose tags replace the event ID. */
const GROUPED = 2;

/** Shorter claims hardly compress. */
const DEFLATE_BYTES_MIN = 60;

function decrypt(bytes: Buffer, { secret }: AckKey): Buffer | undefined {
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

/** The time is stored in minutes. That is precise enough, because incidents are minutes apart. */
const TIME_BYTES = 4;

/** The layout: time, length-prefixed topic, handler and person, and then the event ID. */
function claimBytes({ topic, id, tags, time, handler, person = "" }: AckClaim): Buffer {
  const minutes = Buffer.alloc(TIME_BYTES);
  minutes.writeInt32BE(Math.floor(time.ms / MINUTE_MS) + 1);
  const named = [topic, handler, person].flatMap((text) => {
    const bytes = Buffer.from(text);
    return [varint(bytes.length), bytes];
  });
  return Buffer.concat([minutes, ...named, Buffer.from(tags ? JSON.stringify(tags) : id)]);
}

/** Returns `undefined` for a format byte from a later release. */
function readClaim(body: Buffer, form: number | undefined): AckClaim | undefined {
  const isGrouped = form === PLAIN + GROUPED || form === DEFLATED + GROUPED;
  const one = isGrouped ? form - GROUPED : form;
  if (one !== PLAIN && one !== DEFLATED) return undefined;
  const bytes = one === DEFLATED ? zlib().inflateRawSync(body) : body;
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

/** LEB128: seven bits per byte, least significant first. */
function varint(length: number): Buffer {
  const bytes: number[] = [];
  let left = length;
  for (; left >= 0x80; left >>>= 7) bytes.push((left & 0x7f) | 0x80);
  return Buffer.of(...bytes, left);
}

const BASE62_DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/** Eight base-62 digits fit into a safe integer. */
const DIGITS_PER_CHUNK = 8;
const CHUNK_BASE = BigInt(BASE62_DIGITS.length ** DIGITS_PER_CHUNK);

function toBase62(bytes: Buffer): string {
  const letters: string[] = [];
  for (let left = BigInt(`0x${bytes.toString("hex")}`); left > 0n; left /= CHUNK_BASE) {
    let part = Number(left % CHUNK_BASE);
    for (let i = 0; i < DIGITS_PER_CHUNK; i++) {
      letters.push(BASE62_DIGITS.charAt(part % BASE62_DIGITS.length));
      part = Math.floor(part / BASE62_DIGITS.length);
    }
  }
  return letters.reverse().join("").replace(/^0+/, "");
}

function fromBase62(text: string): Buffer | undefined {
  // Reject leading zeros, so that each token has a single encoding.
  if (!/^[1-9A-Za-z][0-9A-Za-z]*$/.test(text)) return undefined;
  const first = text.length % DIGITS_PER_CHUNK;
  let number = BigInt(numberOf(text.slice(0, first)));
  for (let at = first; at < text.length; at += DIGITS_PER_CHUNK) {
    number = number * CHUNK_BASE + BigInt(numberOf(text.slice(at, at + DIGITS_PER_CHUNK)));
  }
  const hex = number.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, "hex");
}

function numberOf(letters: string): number {
  let value = 0;
  for (const letter of letters)
    value = value * BASE62_DIGITS.length + BASE62_DIGITS.indexOf(letter);
  return value;
}

/** Loads zlib lazily, which saves a millisecond at startup. */
function zlib() {
  return process.getBuiltinModule("node:zlib");
}
