/**
 * Stores users with bcrypt hashes, and verifies passwords.
 *
 * Clients send their password with every request and bcrypt is slow, so a correct password is
 * cached in memory for an hour as a salted SHA-256. Changing the user invalidates the entry.
 * Identical concurrent checks are coalesced, failures are cached for a minute, and the rest are
 * queued (`password-check-queue.ts`).
 *
 * The last administrator cannot be deleted or demoted. While there is none, a local request may
 * create a user without credentials (`http/middleware/authenticate.ts`).
 */

import { createHash, timingSafeEqual } from "node:crypto";
import { type Static, Type } from "@sinclair/typebox";
import type { Clock } from "#lib/clock.ts";
import { openObject } from "#lib/decoder.ts";
import { suggest } from "#lib/did-you-mean.ts";
import type { Random } from "#lib/random.ts";
import { jsonCodec, put, remove, type Store } from "#storage/store.ts";
import {
  FAILED_LOGIN_CACHE_MS,
  FAILED_LOGINS_MAX,
  PERMISSION_LENGTH_MAX,
  USER_CHANGES_WAITING_MAX,
  USER_NAME_LENGTH_MAX,
  USER_PERMISSIONS_MAX,
  USERS_MAX,
} from "./limits.ts";
import { PasswordCheckQueue } from "./password-check-queue.ts";
import {
  collapse,
  isPermission,
  PERMISSIONS,
  type Permission,
  type Principal,
} from "./permissions.ts";
import { Sessions } from "./sessions.ts";

/** The lifetime and size of the cache of verified passwords. */
export const PASSWORD_CACHE_MS = 60 * 60 * 1000;
export const PASSWORD_CACHE_USERS_MAX = 10_000;

/** bcrypt's limit. A longer password is rejected rather than truncated. */
export const PASSWORD_BYTES_MAX = 72;

const SALT_BYTES = 16;

const NAME = /^[-._\p{L}0-9@]+$/u;

const StoredUserSchema = openObject({
  name: Type.String(),
  isAdmin: Type.Boolean(),
  permissions: Type.Array(Type.String()),
  hash: Type.String(),
});

/** The hash never leaves this module. */
type StoredUser = Readonly<Static<typeof StoredUserSchema>>;

export const userKind = jsonCodec("users", StoredUserSchema);

export function hasAdministrator(store: Store): boolean {
  return store
    .table(userKind)
    .entries()
    .some(([, user]) => user.isAdmin);
}

/**
 * A rejected request, which changed nothing. `missing`: no such user. `invalid`: a client error.
 * `busy`: a queue is full.
 */
export class UserError extends Error {
  override name = "UserError";
  readonly reason: "invalid" | "missing" | "busy";

  constructor(reason: "invalid" | "missing" | "busy", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Omitted properties are left unchanged. */
export interface UserChange {
  readonly password?: string;
  readonly type?: "normal" | "admin";
  readonly permissions?: readonly string[];
}

export interface UserServiceDeps {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
}

interface CachedLogin {
  readonly hash: string;
  readonly salt: Uint8Array;
  readonly digest: Buffer;
  readonly untilMs: number;
}

export class UserService {
  readonly #services: UserServiceDeps;
  readonly #cost: number;
  readonly #cache = new Map<string, CachedLogin>();
  readonly #checks = new Map<string, Promise<boolean>>();
  /** Failed checks, with their expiry times. */
  readonly #failures = new Map<string, number>();
  readonly #checkQueue: PasswordCheckQueue;
  readonly #sessions: Sessions;
  /** Salts the digests that identify identical checks, so that no password is kept in memory. */
  readonly #salt: Uint8Array;
  #tail: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  /** `bcryptCost` 4 … 31. */
  constructor(services: UserServiceDeps, bcryptCost: number) {
    this.#services = services;
    this.#cost = bcryptCost;
    this.#salt = services.random.bytes(SALT_BYTES);
    this.#checkQueue = new PasswordCheckQueue(services.clock);
    this.#sessions = new Sessions(services);
  }

  /** False until the first administrator was created. */
  hasAdmin(): boolean {
    return hasAdministrator(this.#services.store);
  }

  get(name: string): Principal | undefined {
    const user = this.#stored(name);
    return user === undefined ? undefined : principalOf(user);
  }

  /** Sorted by name. */
  list(): readonly Principal[] {
    return this.#services.store
      .table(userKind)
      .entries()
      .map(([, user]) => principalOf(user));
  }

  /** Throws `UserError` if the name is taken or the request is invalid. */
  create(name: string, change: UserChange): Promise<Principal> {
    return this.#change(async () => {
      checkName(name);
      const { password = "", type = "normal" } = change;
      if (password === "") throw invalid("password is required");
      const permissions = readPermissions(change.permissions ?? []);
      if (this.#stored(name) !== undefined) throw invalid(`user ${name} already exists`);
      if (this.#services.store.table(userKind).count() >= USERS_MAX)
        throw invalid(`too many users, the limit is ${USERS_MAX}`);
      const isAdmin = type === "admin";
      const hash = await this.#hash(password);
      return this.#save({ name, isAdmin, permissions: isAdmin ? [] : [...permissions], hash });
    });
  }

  /** Throws `UserError`. */
  update(name: string, change: UserChange): Promise<Principal> {
    return this.#change(async () => {
      const { password = "", type } = change;
      const old = this.#stored(name);
      if (old === undefined) throw new UserError("missing", "no user exists");
      const isAdmin = type === undefined ? old.isAdmin : type === "admin";
      if (!isAdmin) this.#assertNotLastAdmin(old, "made a normal user");
      const permissions =
        change.permissions === undefined ? old.permissions : readPermissions(change.permissions);
      const hash = password === "" ? old.hash : await this.#hash(password);
      return this.#save({ name, isAdmin, permissions: isAdmin ? [] : [...permissions], hash });
    });
  }

  /** Deleting an unknown user succeeds. Throws `UserError` for the last administrator. */
  delete(name: string): Promise<void> {
    return this.#change(async () => {
      const old = this.#stored(name);
      if (old === undefined) return;
      this.#assertNotLastAdmin(old, "deleted");
      this.#cache.delete(name);
      await this.#services.store.commit([remove(userKind, name)]);
    });
  }

  /**
   * Returns the user if the password is correct. It takes equally long for unknown names, to
   * prevent user enumeration. Throws `UserError` if too many checks from `address` are queued.
   */
  async verify(name: string, password: string, address = ""): Promise<Principal | undefined> {
    const user = this.#stored(name);
    if (password === "" || Buffer.byteLength(password) > PASSWORD_BYTES_MAX) return undefined;
    if (user !== undefined && this.#isCached(user, password)) return principalOf(user);
    const isValid = await this.#checkCoalesced(name, password, address);
    const now = this.#stored(name);
    // The user may have been changed or deleted while the password was checked.
    if (!isValid || user === undefined || now?.hash !== user.hash) return undefined;
    this.#cacheLogin(now, password);
    return principalOf(now);
  }

  /** Opens a session for a user that was verified just now. */
  openSession(name: string): string {
    return this.#sessions.open(name, this.#stored(name)?.hash ?? "");
  }

  /** The user of a session. The session ends when the user is deleted or gets another password. */
  sessionUser(token: string): Principal | undefined {
    const session = this.#sessions.use(token);
    const user = session === undefined ? undefined : this.#stored(session.name);
    return user === undefined || user.hash !== session?.hash ? undefined : principalOf(user);
  }

  closeSession(token: string): void {
    this.#sessions.close(token);
  }

  #checkCoalesced(name: string, password: string, address: string): Promise<boolean> {
    const hash = this.#stored(name)?.hash;
    const given = digest(this.#salt, password).toString("hex");
    const key = JSON.stringify([hash === undefined ? name : hash, given]);
    if ((this.#failures.get(key) ?? 0) > this.#services.clock.monoMs())
      return Promise.resolve(false);
    const running = this.#checks.get(key);
    if (running !== undefined) return running;
    const queued = this.#checkQueue.check(address, name, () => this.#check(password, hash));
    if (queued === undefined)
      throw new UserError("busy", "too many passwords are being verified, try again later");
    const check = queued
      .then((isValid) => {
        if (!isValid) this.#cacheFailure(key);
        return isValid;
      })
      .finally(() => this.#checks.delete(key));
    this.#checks.set(key, check);
    return check;
  }

  #cacheFailure(key: string): void {
    if (this.#failures.size >= FAILED_LOGINS_MAX) this.#failures.clear();
    this.#failures.set(key, this.#services.clock.monoMs() + FAILED_LOGIN_CACHE_MS);
  }

  async #check(password: string, hash: string | undefined): Promise<boolean> {
    const wanted = hash ?? (await this.#decoy());
    try {
      return await Bun.password.verify(password, wanted, "bcrypt");
    } catch {
      // An invalid stored hash never matches.
      return false;
    }
  }

  #admins(): readonly StoredUser[] {
    const rows = this.#services.store.table(userKind).entries();
    return rows.map(([, user]) => user).filter((user) => user.isAdmin);
  }

  #assertNotLastAdmin(user: StoredUser, what: string): void {
    if (user.isAdmin && this.#admins().length === 1)
      throw invalid(`the last admin cannot be ${what}`);
  }

  /** Serializes changes, so that validation and storing are atomic. */
  async #change<T>(work: () => Promise<T>): Promise<T> {
    if (this.#waiting >= USER_CHANGES_WAITING_MAX)
      throw new UserError(
        "busy",
        `too many user changes are queued, the limit is ${USER_CHANGES_WAITING_MAX}`,
      );
    this.#waiting++;
    const mine = this.#tail.then(work);
    this.#tail = mine.catch(() => undefined);
    try {
      return await mine;
    } finally {
      this.#waiting--;
    }
  }

  #stored(name: string): StoredUser | undefined {
    return this.#services.store.table(userKind).get(name);
  }

  async #save(user: StoredUser): Promise<Principal> {
    this.#cache.delete(user.name);
    await this.#services.store.commit([put(userKind, user.name, user)]);
    return principalOf(user);
  }

  #hash(password: string): Promise<string> {
    if (Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
      throw invalid(`password must not exceed ${PASSWORD_BYTES_MAX} bytes`);
    }
    return Bun.password.hash(password, { algorithm: "bcrypt", cost: this.#cost });
  }

  #decoyHash: Promise<string> | undefined;

  #decoy(): Promise<string> {
    this.#decoyHash ??= Bun.password.hash("nobody", { algorithm: "bcrypt", cost: this.#cost });
    return this.#decoyHash;
  }

  #isCached(user: StoredUser, password: string): boolean {
    const known = this.#cache.get(user.name);
    if (known === undefined || known.hash !== user.hash) return false;
    if (known.untilMs < this.#services.clock.monoMs()) return false;
    return timingSafeEqual(digest(known.salt, password), known.digest);
  }

  #cacheLogin(user: StoredUser, password: string): void {
    if (this.#cache.size >= PASSWORD_CACHE_USERS_MAX) this.#cache.clear();
    const salt = this.#services.random.bytes(SALT_BYTES);
    this.#cache.set(user.name, {
      hash: user.hash,
      salt,
      digest: digest(salt, password),
      untilMs: this.#services.clock.monoMs() + PASSWORD_CACHE_MS,
    });
  }
}

function digest(salt: Uint8Array, password: string): Buffer {
  return createHash("sha256").update(salt).update(password).digest();
}

function checkName(name: string): void {
  if (name === "") throw invalid("username is required");
  if (name.length > USER_NAME_LENGTH_MAX)
    throw invalid(`username must not be longer than ${USER_NAME_LENGTH_MAX} characters`);
  if (NAME.test(name)) return;
  const rule = "username must contain only letters, numbers, '-', '.', '@' and '_'.";
  throw invalid(`${rule} ${JSON.stringify(name)}`);
}

function invalid(message: string): UserError {
  return new UserError("invalid", message);
}

function readPermissions(words: readonly string[]): readonly Permission[] {
  if (words.length > USER_PERMISSIONS_MAX)
    throw invalid(`invalid permissions: at most ${USER_PERMISSIONS_MAX} may be given`);
  const permissions = words.map((word) => {
    if (isPermission(word) && word.length <= PERMISSION_LENGTH_MAX) return word;
    const shown = word.slice(0, PERMISSION_LENGTH_MAX);
    throw invalid(`invalid permissions: ${shown}; ${suggest(shown, PERMISSIONS)}`);
  });
  return collapse(permissions);
}

function principalOf(user: StoredUser): Principal {
  const { name, isAdmin } = user;
  return { name, isAdmin, permissions: user.permissions.filter(isPermission) };
}
