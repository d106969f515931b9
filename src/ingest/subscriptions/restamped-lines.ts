/**
 * Finds the first copy of a line that was written without a timestamp. Each InfluxDB server stamps such
 * a line with its own clock, so the copies come from different servers and differ slightly in time.
 */

import { RESTAMPED_LINES_MAX } from "../limits.ts";

/** The query parameter of a subscription's URL that tells the servers apart. */
export const SERVER_MARK = "server";

/** Agents round their timestamps to milliseconds or more, and InfluxDB does not. */
const UNROUNDED_TIME = / (\d{10})\d{3}(?!0{6})\d{6}\n?$/;
const TIME_BYTES = 21;

export class RestampedLines {
  /** The hashes of first copies, by their content and second, and then by their server. */
  readonly #firsts = new Map<number, Map<string, number[]>>();
  readonly #awaitsCopy: (hash: number) => boolean;

  constructor(awaitsCopy: (hash: number) => boolean) {
    this.#awaitsCopy = awaitsCopy;
  }

  /** Returns the hash of the line's first copy, which is `hash` if this is the first. */
  firstOf(hash: number, line: Uint8Array, server: string, seed: bigint): number {
    if (this.#awaitsCopy(hash)) return hash;
    const time = UNROUNDED_TIME.exec(String.fromCharCode(...line.subarray(-TIME_BYTES)));
    if (time === null) return hash;
    const content = Bun.hash.xxHash64(line.subarray(0, -time[0].length), seed);
    const key = Number(content >> 12n) + Number(time[1]);
    const first =
      this.#find(key - 1, server) ?? this.#find(key, server) ?? this.#find(key + 1, server);
    if (first === undefined) this.#add(key, server, hash);
    return first ?? hash;
  }

  #find(key: number, server: string): number | undefined {
    for (const [other, hashes] of this.#firsts.get(key) ?? []) {
      if (other === server) continue;
      hashes.length = hashes.findLastIndex(this.#awaitsCopy) + 1;
      if (hashes.length > 0) return hashes.at(-1);
    }
    return undefined;
  }

  #add(key: number, server: string, hash: number): void {
    if (this.#firsts.size >= 2 * RESTAMPED_LINES_MAX)
      for (const oldest of this.#firsts.keys().take(RESTAMPED_LINES_MAX))
        this.#firsts.delete(oldest);
    const byServer = this.#firsts.get(key) ?? new Map<string, number[]>();
    const hashes = byServer.get(server) ?? [];
    hashes.push(hash);
    this.#firsts.set(key, byServer.set(server, hashes));
  }
}
