/**
 * Reconciles the subscriptions of one InfluxDB.
 *
 * Each pass lists the databases, retention policies and subscriptions, drops our subscriptions that
 * are wrong or unwanted, and creates missing ones. Subscriptions with other names are never
 * touched. An error aborts the pass. The next pass starts afresh, because the only state kept is
 * the open UDP listeners.
 *
 * While an active subscription is replaced, a temporary stand-in subscription prevents a gap. Its
 * URL marks its writes, so that duplicates can be dropped (`write-dedup.ts`).
 */

import type { InfluxClient } from "#clients/influx/client.ts";
import {
  createSubscription,
  dropSubscription,
  SHOW_DATABASES,
  SHOW_SUBSCRIPTIONS,
  showRetentionPolicies,
} from "#clients/influx/ddl.ts";
import { columnStrings } from "#clients/influx/result.ts";
import type { InfluxdbSection } from "#clients/influx/section-client.ts";
import type { WriteChunk, WriteOutcome } from "#engine/ports.ts";
import { errorMessage } from "#lib/errors.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import { SUBSCRIPTIONS_MAX } from "../limits.ts";
import { dataAddress, isWanted } from "./config.ts";
import {
  addressOf,
  type Destination,
  formatDestination,
  makeToken,
  parseDestination,
  sameHost,
  tokenOwner,
} from "./destination.ts";
import { droppedWrites } from "./dropped-writes.ts";
import type { SubscriptionMode, SubscriptionNames } from "./names.ts";
import { keyOf, type Policy, type SubscriptionRow, subscriptionRows } from "./rows.ts";
import { UdpListeners } from "./udp-listeners.ts";
import { STAND_IN, type WriteDedup } from "./write-dedup.ts";

/** The durable store of subscription tokens that the HTTP API accepts. */
export interface SubscriptionTokens {
  list(): readonly string[];
  /** Allows the token to write to this database. */
  grant(token: string, database: string): Promise<void>;
  revoke(token: string): Promise<void>;
}

export interface LinkOptions {
  readonly client: InfluxClient;
  readonly hostname: string;
  /** Port of the HTTP API. */
  readonly httpPort: number;
  /** Set if the HTTP API requires authentication. */
  readonly tokens: SubscriptionTokens | undefined;
  readonly dedup: WriteDedup;
  readonly random: Random;
  readonly log: Log;
  readonly write: (chunk: WriteChunk) => Promise<WriteOutcome>;
}

export interface LinkCounters {
  passes: number;
  failures: number;
  created: number;
  dropped: number;
}

/** A retention policy and our existing subscriptions on it. */
interface PolicyState extends Policy {
  readonly isWanted: boolean;
  readonly rows: SubscriptionRow[];
}

export class SubscriptionLink {
  readonly section: InfluxdbSection;
  readonly counters: LinkCounters = { passes: 0, failures: 0, created: 0, dropped: 0 };
  /** Number of active subscriptions after the last pass. */
  running = 0;
  /** The server's major version, if it does not support subscriptions. */
  silent: 2 | 3 | undefined;
  /** The naming mode that the last pass used. */
  mode: SubscriptionMode | undefined;
  /** The error of the last pass, or "" if it succeeded. */
  #error = "";
  #destinations: ReadonlyMap<string, Destination> = new Map();
  readonly #options: LinkOptions;
  readonly #listeners: UdpListeners;
  readonly #temporaryListeners: UdpListeners;

  constructor(section: InfluxdbSection, options: LinkOptions) {
    this.section = section;
    this.#options = options;
    const { dedup, log, write } = options;
    const listeners = (route: "usual" | "stand-in"): UdpListeners =>
      new UdpListeners({ section, log, write: (chunk) => dedup.write(route, chunk, write) });
    this.#listeners = listeners("usual");
    this.#temporaryListeners = listeners("stand-in");
  }

  /** Runs one pass. Throws the first error without undoing earlier changes. */
  async pass(names: SubscriptionNames, signal: AbortSignal): Promise<void> {
    this.counters.passes += 1;
    try {
      await this.#pass(names, signal);
      this.#error = "";
    } catch (error) {
      this.#error = errorMessage(error);
      this.counters.failures += 1;
      throw error;
    }
  }

  async #pass(names: SubscriptionNames, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    await client.ping(signal);
    const generation = await client.majorVersion(signal);
    if (generation !== 1) {
      this.#warnUnsupported(generation);
      return;
    }
    this.silent = undefined;
    const policies = await this.#policies(signal);
    const found = await this.#rows(signal);
    this.mode = names.mode ?? this.#modeAmong(found, names);
    const name = names.by[this.mode];
    const rows = await this.#takeOver({ ...names, name }, found, signal);
    const running = new Map<string, Destination>();
    for (const state of this.#policyStates(policies, rows, [...names.former, names.standIn])) {
      const destination = await this.#reconcile(state, { ...names, name }, signal);
      if (destination !== undefined) running.set(keyOf(state), destination);
    }
    await this.#listeners.close((key) => running.has(key));
    await this.#temporaryListeners.close();
    // Keep the tokens of dropped subscriptions valid until the next pass, because their writes may
    // still be in flight.
    const before = found.flatMap(({ destinations: [to = ""] }) => parseDestination(to) ?? []);
    await this.#revokeTokens([...before, ...running.values()]);
    this.running = running.size;
    this.#destinations = running;
  }

  /** See `droppedWrites`. Returns 0 without a subscription. */
  async droppedWrites(signal: AbortSignal): Promise<number> {
    return this.running === 0 ? 0 : droppedWrites(this.#options.client, signal);
  }

  isSubscribed(policy: Policy): boolean {
    return this.#destinations.has(keyOf(policy));
  }

  /** The likely reason why this InfluxDB sends no points of a retention policy. */
  explainSilence(policy: Policy): string {
    const name = `the InfluxDB ${JSON.stringify(this.section.name)}`;
    if (!isWanted(this.section, policy.db, policy.rp))
      return `the subscription settings of ${name} exclude it`;
    if (this.silent !== undefined)
      return `${name} is version ${this.silent}, which has no subscriptions`;
    if (this.#error !== "") return `subscribing to ${name} failed: ${this.#error}`;
    const destination = this.#destinations.get(keyOf(policy));
    if (destination === undefined) return `${name} has no such database and retention policy`;
    const url = `${destination.protocol}://${addressOf(destination)}`;
    return `${name} gets no writes, or cannot reach its subscription at ${url}. Check the InfluxDB log, and kapacitor-hostname and http-port in [[influxdb]]`;
  }

  /** Warns once that this InfluxDB version has no subscriptions. */
  #warnUnsupported(generation: 2 | 3): void {
    if (this.silent === generation) return;
    this.silent = generation;
    this.#options.log.warn(
      `InfluxDB ${generation} has no subscriptions: add this server as an output of Telegraf, or use batch tasks; ` +
        "disable-subscriptions = true ends this notice",
    );
  }

  /** Drops our subscriptions and closes the listeners. */
  async unlink(names: SubscriptionNames, signal: AbortSignal): Promise<void> {
    const { by, former, isAlone, standIn } = names;
    const own = isAlone ? [by.server, by.cluster] : [by.server];
    await this.dropWhere(
      (row) =>
        row.name === standIn ||
        (former.includes(row.name) && (own.includes(row.name) || this.#pointsToUs(row))),
      signal,
    );
    await this.close();
    await this.#revokeTokens([]);
  }

  /** Drops the subscriptions that match a predicate. */
  async dropWhere(isMeant: (row: SubscriptionRow) => boolean, signal: AbortSignal): Promise<void> {
    if ((await this.#options.client.majorVersion(signal)) !== 1) return;
    for (const row of await this.#rows(signal)) if (isMeant(row)) await this.#drop(row, signal);
  }

  /** Closes the listeners without dropping the subscriptions. */
  async close(): Promise<void> {
    this.running = 0;
    this.#destinations = new Map();
    await this.#listeners.close();
    await this.#temporaryListeners.close();
  }

  async #policies(signal: AbortSignal): Promise<Policy[]> {
    const { client } = this.#options;
    const [databases] = await client.query(SHOW_DATABASES, signal);
    const all: Policy[] = [];
    for (const db of columnStrings(databases, "name")) {
      const [policies] = await client.query(showRetentionPolicies(db), signal);
      for (const rp of columnStrings(policies, "name")) all.push({ db, rp });
      if (all.length > SUBSCRIPTIONS_MAX) {
        throw new Error(`more than ${SUBSCRIPTIONS_MAX} retention policies`);
      }
    }
    return all;
  }

  async #rows(signal: AbortSignal): Promise<SubscriptionRow[]> {
    const [shown] = await this.#options.client.query(SHOW_SUBSCRIPTIONS, signal);
    return subscriptionRows(shown);
  }

  async #find(
    { db, rp, name }: Policy & { readonly name: string },
    signal: AbortSignal,
  ): Promise<SubscriptionRow | undefined> {
    const rows = await this.#rows(signal);
    return rows.find((row) => row.name === name && row.db === db && row.rp === rp);
  }

  /**
   * Infers the mode when older members do not advertise their data address. They are assumed to
   * share ours unless the cluster's subscription points elsewhere.
   */
  #modeAmong(rows: readonly SubscriptionRow[], { by }: SubscriptionNames): SubscriptionMode {
    const common = rows.filter(({ name }) => name === by.cluster);
    if (common.length === 0) {
      return rows.some(({ name }) => name === by.server) ? "server" : "cluster";
    }
    return common.every((row) => this.#pointsToUs(row)) ? "cluster" : "server";
  }

  /**
   * Recreates subscriptions with legacy names under the current name, and returns the updated list.
   */
  async #takeOver(
    { name, legacy }: SubscriptionNames & { readonly name: string },
    found: readonly SubscriptionRow[],
    signal: AbortSignal,
  ): Promise<readonly SubscriptionRow[]> {
    const rows = found.filter((row) => !legacy.includes(row.name));
    const taken = new Set(rows.filter((row) => row.name === name).map(keyOf));
    for (const row of found) {
      if (!legacy.includes(row.name)) continue;
      await this.#drop(row, signal);
      if (taken.has(keyOf(row)) || row.destinations.length === 0) continue;
      const moved = { ...row, name };
      const statement = createSubscription(moved, row.mode, row.destinations);
      await this.#options.client.query(statement, signal);
      this.counters.created += 1;
      taken.add(keyOf(row));
      rows.push(moved);
    }
    return rows;
  }

  #policyStates(
    policies: readonly Policy[],
    rows: readonly SubscriptionRow[],
    names: readonly string[],
  ): Iterable<PolicyState> {
    const states = new Map<string, PolicyState>();
    for (const { db, rp } of policies) {
      const state = { db, rp, isWanted: isWanted(this.section, db, rp), rows: [] };
      states.set(keyOf(state), state);
    }
    for (const row of rows) {
      if (names.includes(row.name)) states.get(keyOf(row))?.rows.push(row);
    }
    return states.values();
  }

  /**
   * Reconciles the subscriptions of one retention policy, and returns the resulting destination.
   */
  async #reconcile(
    state: PolicyState,
    names: SubscriptionNames & { readonly name: string },
    signal: AbortSignal,
  ): Promise<Destination | undefined> {
    const { name, standIn } = names;
    const own = state.rows.find((row) => row.name === name);
    const right =
      own === undefined || !state.isWanted ? undefined : await this.#correctDestination(own);
    const others: SubscriptionRow[] = [];
    for (const row of state.rows) {
      if (row !== own && (await this.#reachesUs(row, right))) others.push(row);
    }
    if (others.length > 0) this.#options.dedup.open();
    // A stand-in may be left over from an interrupted pass.
    let standing = others.find((row) => row.name === standIn);
    const gone = right === undefined && own !== undefined ? [own, ...others] : others;
    const isMissing = right === undefined && state.isWanted;
    if (isMissing && standing === undefined && gone.some((row) => this.#pointsToUs(row))) {
      this.#options.dedup.open();
      standing = await this.#createTemporary(standIn, state, signal);
    }
    for (const row of gone) if (row !== standing) await this.#drop(row, signal);
    const destination = isMissing ? await this.#create(name, state, signal) : right;
    // Drop the stand-in without logging, because it was only temporary.
    if (standing !== undefined) {
      await this.#options.client.query(dropSubscription(standing), signal);
    }
    return destination;
  }

  /**
   * True if the subscription delivers to this member. For UDP, being able to bind its port shows
   * that it is not another member's on this host.
   */
  async #reachesUs(row: SubscriptionRow, right: Destination | undefined): Promise<boolean> {
    if (!this.#pointsToUs(row)) return false;
    const to = parseDestination(row.destinations[0] ?? "");
    if (to?.protocol !== "udp") return true;
    const listeners = right === undefined ? this.#listeners : this.#temporaryListeners;
    return listeners.listen(row, to.port);
  }

  #pointsToUs(row: SubscriptionRow): boolean {
    const to = parseDestination(row.destinations[0] ?? "");
    const { host, port } = this.#address();
    if (to === undefined || !sameHost(to.host, host)) return false;
    return to.protocol === "udp" || to.port === port;
  }

  /** Returns the subscription's destination if it is correct. The path is not compared. */
  async #correctDestination(row: SubscriptionRow): Promise<Destination | undefined> {
    const to = this.#ownDestination(row);
    if (to?.protocol !== "udp") return to;
    return (await this.#listeners.listen(row, to.port)) ? to : undefined;
  }

  #ownDestination(row: SubscriptionRow): Destination | undefined {
    const to = parseDestination(row.destinations[0] ?? "");
    const { host, port } = this.#address();
    if (to === undefined || to.protocol !== this.section["subscription-protocol"]) return undefined;
    if (!sameHost(to.host, host)) return undefined;
    if (to.protocol !== "udp" && to.port !== port) return undefined;
    const { tokens } = this.#options;
    if (to.protocol === "udp" || tokens === undefined) {
      return to.token === undefined ? to : undefined;
    }
    if (to.token === undefined || tokenOwner(to.token) !== this.section.name) return undefined;
    return tokens.list().includes(to.token) ? to : undefined;
  }

  #address(): ReturnType<typeof dataAddress> {
    return dataAddress(this.section, this.#options);
  }

  /** Drops a subscription, tolerating that another member has dropped it first. */
  async #drop(row: SubscriptionRow, signal: AbortSignal): Promise<void> {
    try {
      await this.#options.client.query(dropSubscription(row), signal);
    } catch (error) {
      if ((await this.#find(row, signal)) !== undefined) throw error;
    }
    this.counters.dropped += 1;
    this.#options.log.info("dropped subscription", { name: row.name, db: row.db, rp: row.rp });
  }

  async #create(name: string, policy: Policy, signal: AbortSignal): Promise<Destination> {
    const how = { path: this.section["subscription-path"], listeners: this.#listeners };
    const { destination } = await this.#subscribe({ ...policy, name }, how, signal);
    this.counters.created += 1;
    this.#options.log.info("created subscription", { name, db: policy.db, rp: policy.rp });
    return destination;
  }

  async #createTemporary(
    name: string,
    policy: Policy,
    signal: AbortSignal,
  ): Promise<SubscriptionRow> {
    const given = this.section["subscription-path"];
    const path = `${given}${given.includes("?") ? "&" : "?"}${STAND_IN}`;
    const how = { path, listeners: this.#temporaryListeners };
    return (await this.#subscribe({ ...policy, name }, how, signal)).row;
  }

  async #subscribe(
    { db, rp, name }: Policy & { readonly name: string },
    { path, listeners }: { readonly path: string; readonly listeners: UdpListeners },
    signal: AbortSignal,
  ): Promise<{ readonly destination: Destination; readonly row: SubscriptionRow }> {
    const protocol = this.section["subscription-protocol"];
    const isUdp = protocol === "udp";
    const { tokens, random, client } = this.#options;
    const address = this.#address();
    const port = isUdp ? await listeners.open({ db, rp }, 0) : address.port;
    const token = tokens === undefined || isUdp ? undefined : makeToken(this.section.name, random);
    if (token !== undefined) await tokens?.grant(token, db);
    const destination: Destination = { protocol, host: address.host, port, token };
    const text = formatDestination(destination, isUdp ? "" : path);
    const row = { db, rp, name, mode: "ANY", destinations: [text] };
    try {
      await client.query(createSubscription(row, row.mode, row.destinations), signal);
    } catch (error) {
      // Another member behind the same address may have created it first.
      const made = await this.#find(row, signal);
      const theirs = made === undefined || isUdp ? undefined : this.#ownDestination(made);
      if (made === undefined || theirs === undefined) throw error;
      return { destination: theirs, row: made };
    }
    return { destination, row };
  }

  /** Revokes this InfluxDB's tokens that no subscription uses. */
  async #revokeTokens(used: readonly Destination[]): Promise<void> {
    const { tokens } = this.#options;
    if (tokens === undefined) return;
    const carried = new Set(used.map(({ token }) => token));
    for (const token of tokens.list()) {
      if (tokenOwner(token) === this.section.name && !carried.has(token)) {
        await tokens.revoke(token);
      }
    }
  }
}
