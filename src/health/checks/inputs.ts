/** The health check for data sources that are failing, lagging or silent. */

import { WARNING } from "#alert/level.ts";
import type { IngressCount } from "#engine/ports.ts";
import { formatDbrp } from "#model/dbrp.ts";
import type { Trouble } from "../health-issue.ts";

/** A source that does not work, and why. */
export interface BrokenSource {
  readonly name: string;
  readonly problem: string;
}

export interface InputSources {
  broken(): Iterable<BrokenSource>;
  ingress(): readonly IngressCount[];
  /** The database for the daemon's own statistics, which does not count as incoming data. */
  readonly ownDatabase: string;
}

interface Stream {
  readonly points: number;
  readonly atMs: number;
}

export class InputTroubles {
  readonly #sources: InputSources;
  /** How long a database may go without points, in ms. 0 disables the check. */
  readonly #silentMs: number;
  readonly #streams = new Map<string, Stream>();
  #lastPointMs: number | undefined;

  constructor(sources: InputSources, silentMs: number) {
    this.#sources = sources;
    this.#silentMs = silentMs;
  }

  /** When points last arrived, in monotonic ms. The resolution is the check interval. */
  get lastPointMs(): number | undefined {
    return this.#lastPointMs;
  }

  *look(nowMs: number): Generator<Trouble> {
    for (const { name, problem } of this.#sources.broken()) {
      yield troubleOf(name, `The source ${name} ${problem}`);
    }
    this.#count(nowMs);
    if (this.#silentMs === 0) return;
    for (const [name, { atMs }] of this.#streams) {
      if (nowMs - atMs < this.#silentMs) continue;
      const hours = Math.floor((nowMs - atMs) / 3_600_000);
      const time = hours > 0 ? `${hours} h` : `${Math.floor((nowMs - atMs) / 60_000)} min`;
      yield troubleOf(name, `No points have come for ${name} in the last ${time}`);
    }
  }

  #count(nowMs: number): void {
    const sums = new Map<string, number>();
    for (const { db, rp, points } of this.#sources.ingress()) {
      if (db === this.#sources.ownDatabase) continue;
      const name = formatDbrp({ db, rp });
      sums.set(name, (sums.get(name) ?? 0) + points);
    }
    for (const [name, points] of sums) {
      if (this.#streams.get(name)?.points === points) continue;
      this.#streams.set(name, { points, atMs: nowMs });
      this.#lastPointMs = nowMs;
    }
  }
}

function troubleOf(name: string, message: string): Trouble {
  return { kind: "input", name, level: WARNING, message };
}
