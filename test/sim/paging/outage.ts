/** Impairs one member of a site, and later heals each of its parts at a different time. */

import { serverOf } from "../histories/sim-cluster.ts";
import { OUTAGES } from "./story.ts";

/** The calls by which each replicated table is synced. */
const TABLES = [
  /-silences$/,
  /-shared$/,
  /-handlers$/,
  /^(digest|sync)-topic/,
  /^pull-completions$/,
];
const HEAL_DELAYS = [0, 0, 2, 5, 9];

export class Outage {
  readonly member;
  /** The parts that do not work now. See `OUTAGES`. */
  readonly lacks;
  /** The writes that agents keep for the member. */
  readonly buffer = [];
  /** All members lack these parts, as when the site's uplink is down. */
  isEverywhere = false;
  readonly #site;
  readonly #reconnect;
  readonly #receiversBack = Promise.withResolvers();

  constructor(site, member, kind) {
    this.#site = site;
    this.member = member;
    this.lacks = new Set(OUTAGES[kind]);
    const { members, network } = site.sim;
    if (this.lacks.has("peers")) this.#reconnect = network.isolate(member, members);
    if (this.lacks.has("process")) member.pause();
  }

  /** A request hangs while the receivers are cut off, and arrives afterwards unless it is aborted. */
  hang(signal) {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener("abort", () => reject(signal.reason));
      // A crash ends the attempt to connect.
      const { boot } = this.member;
      void this.#receiversBack.promise.then(() => this.member.runs(boot) && resolve());
    });
  }

  restoreReceivers() {
    this.lacks.delete("receivers");
    this.#receiversBack.resolve();
  }

  /** `seed` decides the order. It takes up to ten seconds. */
  heal(seed) {
    const { clock, members } = this.#site.sim;
    const delayMs = (part) =>
      1000 * HEAL_DELAYS[Bun.hash.xxHash32(`${seed} ${part}`) % HEAL_DELAYS.length];
    const effects = {
      process: () => this.member.resume(),
      peers: this.#reconnect,
      receivers: this.#receiversBack.resolve,
    };
    const isAway = this.lacks.has("agents");
    for (const part of this.lacks) {
      clock.after(part === "process" ? 0 : delayMs(part), () => {
        this.lacks.delete(part);
        effects[part]?.();
      });
    }
    const healedMs = clock.now;
    for (const from of isAway ? members.filter(serverOf) : []) {
      const { rpc } = serverOf(from).cluster;
      const call = rpc.call.bind(rpc);
      rpc.call = (to, type, ...rest) => {
        const table =
          (from === this.member || to === this.member.id) && TABLES.find((one) => one.test(type));
        const leftMs = table ? healedMs + delayMs(table) - clock.now : 0;
        if (leftMs <= 0) return call(to, type, ...rest);
        return new Promise((resolve) =>
          serverOf(from).clock.after(leftMs, () => resolve(call(to, type, ...rest))),
        );
      };
    }
  }
}
