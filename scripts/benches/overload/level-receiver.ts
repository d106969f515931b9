/** Three rules whose right notifications are known, and a receiver that compares what it gets with them. */

import { isHigh } from "../fleet/agents.ts";

const SOURCE = "stream|from().measurement('mem').groupBy('host')";
const LEVELS = `.id('{{ .TaskName }} {{ index .Tags "host" }}').details('').stateChangesOnly()`;

export class LevelReceiver implements Disposable {
  readonly #levels = new Map<string, string[]>();
  readonly #server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch: async (request) => {
      const { id, level } = (await request.json()) as { id: string; level: string };
      this.#levels.set(id, [...(this.#levels.get(id) ?? []), level]);
      return new Response(null, { status: 204 });
    },
  });

  /** By task ID. No host stops, so only `high` should ever fire. */
  get rules(): Readonly<Record<string, string>> {
    const post = `${LEVELS}.post('${this.#server.url}')`;
    return {
      high: `${SOURCE}|alert().crit(lambda: "used_percent" > 90)${post}`,
      missing: `${SOURCE}|alert().crit(lambda: "used_percent" < 0).missingData('fire', 30s)${post}`,
      silent: `${SOURCE}|deadman(0.0, 30s)${post}`,
    };
  }

  /** Counts the alerts whose level changes differ from those of the flushes with these timestamps. */
  wrongAlerts(hosts: number, seconds: readonly number[]): number {
    const expected = new Map<string, string>();
    for (let host = 0; host < hosts; host++) {
      const levels = seconds.map((second) => (isHigh(host, second) ? "CRITICAL" : "OK"));
      const changes = levels.filter((level, i) => level !== (levels[i - 1] ?? "OK"));
      if (changes.length > 0) expected.set(`high node${host}.example.com`, changes.join());
    }
    const ids = new Set([...expected.keys(), ...this.#levels.keys()]);
    return [...ids].filter((id) => expected.get(id) !== this.#levels.get(id)?.join()).length;
  }

  [Symbol.dispose](): void {
    void this.#server.stop(true);
  }
}
