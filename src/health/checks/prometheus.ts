/** The health check for Prometheus servers: one issue per server, whether it is queried or posts. */

import { WARNING } from "#alert/level.ts";
import { Debouncer } from "../debounce.ts";
import type { HealthIssue } from "../health-issue.ts";

export interface PrometheusCheckDeps {
  /** The `[[prometheus]]` entries. */
  entries(): readonly { readonly name: string; readonly url: string }[];
  /** The entries that do not respond to queries. */
  down(): readonly { readonly name: string; readonly problem: string }[];
  /** The number of held alerts of each sender that posts nothing, by the sender's origin. */
  silentSenders(): ReadonlyMap<string, number>;
}

export class PrometheusCheck {
  readonly #deps: PrometheusCheckDeps;
  readonly #lastingMs: number;
  readonly #debouncer = new Debouncer();
  /** The number of servers whose issue had lasted for `lastingMs` at the last check. */
  downCount = 0;

  constructor(deps: PrometheusCheckDeps, lastingMs: number) {
    this.#deps = deps;
    this.#lastingMs = lastingMs;
  }

  check(nowMs: number): readonly HealthIssue[] {
    const problems = new Map<string, string>();
    for (const [origin, count] of this.#deps.silentSenders()) {
      const entry = this.#deps.entries().find(({ url }) => URL.parse(url)?.origin === origin);
      const held = count === 1 ? "1 alert is" : `${count} alerts are`;
      const name = entry?.name ?? URL.parse(origin)?.host ?? origin;
      problems.set(name, `has stopped sending alerts, and ${held} held without confirmation`);
    }
    for (const { name, problem } of this.#deps.down()) {
      problems.set(name, `cannot be queried, so its rules are not evaluated: ${problem}`);
    }
    this.downCount = this.#debouncer.of(problems.keys(), this.#lastingMs, nowMs).size;
    return [...problems].map(([name, problem]) => {
      const message = `The Prometheus source ${name} ${problem}`;
      return { kind: "input", name, level: WARNING, message };
    });
  }
}
