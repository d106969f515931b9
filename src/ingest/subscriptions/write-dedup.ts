/**
 * Writes that InfluxDB sends by two subscriptions, while one takes the place of another: each counts once.
 *
 * A subscription cannot be renamed. So that no point is missed, another one stands in while the old one goes and the new one
 * comes (link.ts). Writes that both bring are recognized by their bytes. Of equal writes as many count as the busier way brought.
 */

import type { WriteChunk, WriteOutcome } from "#engine/ports.ts";
import type { Cancel, Clock } from "#lib/clock.ts";
import { DOUBLED_MS, DOUBLED_WRITES_MAX } from "../limits.ts";

/** `stand-in`: by the subscription that stands in for others. */
export type Way = "usual" | "stand-in";

/** In the URL of a subscription that stands in; who does not know it ignores it. */
export const STAND_IN = "via=stand-in";

/** By which way a write came, as its URL says. */
export function wayOf(query: URLSearchParams): Way {
  return query.get("via") === "stand-in" ? "stand-in" : "usual";
}

interface Copies {
  readonly by: Record<Way, number>;
  taken: number;
}

const REPEATED: WriteOutcome = { kind: "written", points: 0 };

export class DoubledWrites {
  readonly #clock: Clock;
  readonly #copies = new Map<bigint, Copies>();
  #isOpen = false;
  #cancel: Cancel = () => {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** May writes come twice? */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** From now on they may, until what is on its way has surely come. */
  open(): void {
    this.#isOpen = true;
    this.#cancel();
    this.#cancel = this.#clock.after(DOUBLED_MS, () => this.close());
  }

  close(): void {
    this.#cancel();
    this.#isOpen = false;
    this.#copies.clear();
  }

  /** Writes what did not come by the other way. */
  async write(
    way: Way,
    chunk: WriteChunk,
    write: (chunk: WriteChunk) => Promise<WriteOutcome>,
  ): Promise<WriteOutcome> {
    if (!this.#isOpen) return write(chunk);
    const copies = this.#copiesOf(chunk);
    if (++copies.by[way] <= copies.taken) return REPEATED;
    copies.taken++;
    let outcome: WriteOutcome | undefined;
    try {
      outcome = await write(chunk);
      return outcome;
    } finally {
      // The other one may have more luck.
      if (outcome?.kind !== "written") {
        copies.taken--;
        copies.by[way]--;
      }
    }
  }

  #copiesOf({ db, rp, body }: WriteChunk): Copies {
    const key = Bun.hash.xxHash64(body, Bun.hash.xxHash64(`${db}\n${rp}`));
    const known = this.#copies.get(key);
    if (known !== undefined) return known;
    const copies: Copies = { by: { usual: 0, "stand-in": 0 }, taken: 0 };
    this.#copies.set(key, copies);
    const [oldest = key] = this.#copies.keys();
    if (this.#copies.size > DOUBLED_WRITES_MAX) this.#copies.delete(oldest);
    return copies;
  }
}
