/** Rules whose right notifications are known, and a receiver that compares what it gets with them. */

import { until } from "../../lab/until.ts";
import { FLUSH_SECONDS, isHigh } from "../fleet/agents.ts";

const OUTAGE_MS_MAX = 240_000;
const SHARED_SECONDS = 30;
/** The last agents of one flush interval and the first of the next can swap places at any time. */
const SHARED_TOLERANCE = 0.05;
const SOURCE = "stream|from().measurement('mem').groupBy('host')";
const LEVELS = `.id('{{ .TaskName }} {{ index .Tags "host" }}').details('').stateChangesOnly()`;

export class LevelReceiver implements Disposable {
  readonly #levels = new Map<string, string[]>();
  #hadOutage = false;
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      const { id, level } = (await request.json()) as { id: string; level: string };
      this.#levels.set(id, [...(this.#levels.get(id) ?? []), level]);
      return new Response(null, { status: 204 });
    },
  });

  /** By task ID. No host stops alone, so `missing` must never fire, and `silent` only in an outage. */
  get rules(): Readonly<Record<string, string>> {
    const post = `${LEVELS}.post('${this.#server.url}')`;
    return {
      high: `${SOURCE}|alert().crit(lambda: "used_percent" > 90)${post}`,
      missing: `${SOURCE}|alert().crit(lambda: "used_percent" < 0).missingData('fire', 30s)${post}`,
      silent: `${SOURCE}|deadman(0.0, 30s)${post}`,
    };
  }

  /**
   * A rule over all hosts that must never fire. Its windows lack points, or have those of other
   * windows, if one agent's backlog closes them.
   */
  sharedRule(hosts: number): string {
    const expected = (SHARED_SECONDS / FLUSH_SECONDS) * hosts;
    return `stream|from().measurement('mem')
      |window().period(${SHARED_SECONDS}s).every(${SHARED_SECONDS}s).align()|count('used_percent')
      |alert().crit(lambda: abs(float("count") / ${expected}.0 - 1.0) > ${SHARED_TOLERANCE})
      ${LEVELS}.post('${this.#server.url}')`;
  }

  /** Waits until `silent` has fired for all hosts. From then on, it must resolve once for each. */
  async awaitOutage(hosts: number): Promise<void> {
    this.#hadOutage = true;
    const fired = (): number =>
      [...this.#levels.keys()].filter((id) => id.startsWith("silent ")).length;
    await until("the deadman alerts of all hosts", () => fired() >= hosts, OUTAGE_MS_MAX);
  }

  /** Describes the alerts whose level changes differ from those of the flushes with these timestamps. */
  wrongAlerts(hosts: number, seconds: readonly number[]): readonly string[] {
    const expected = new Map<string, string>();
    for (let host = 0; host < hosts; host++) {
      const levels = seconds.map((second) => (isHigh(host, second) ? "CRITICAL" : "OK"));
      const changes = levels.filter((level, i) => level !== (levels[i - 1] ?? "OK"));
      if (changes.length > 0) expected.set(`high node${host}.example.com`, changes.join());
      if (this.#hadOutage) expected.set(`silent node${host}.example.com`, "CRITICAL,OK");
    }
    const ids = new Set([...expected.keys(), ...this.#levels.keys()]);
    return [...ids].flatMap((id) => {
      const [wanted, got] = [
        expected.get(id) ?? "nothing",
        this.#levels.get(id)?.join() ?? "nothing",
      ];
      return wanted === got ? [] : [`${id}: expected ${wanted}, got ${got}`];
    });
  }

  [Symbol.dispose](): void {
    void this.#server.stop(true);
  }
}
