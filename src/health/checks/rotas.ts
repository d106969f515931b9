/**
 * The health check for rotas: coverage gaps, time off without cover, and people who cannot be
 * notified.
 */

import { CRITICAL, WARNING } from "#alert/level.ts";
import { type DutyProblem, problemText } from "#oncall/coverage-gaps.ts";
import type { Trouble } from "../health-issue.ts";

/** Interval for recomputing shifts, in ms. They are also recomputed after every edit. */
const COUNT_MS = 60_000;
/** A gap becomes critical this long before it starts, in ms, on the last day to ask a colleague. */
const CRITICAL_MS = 24 * 60 * 60_000;

export interface RotaSources {
  rotas(): readonly { readonly id: string; readonly zone: string }[];
  comingProblems(): Promise<readonly DutyProblem[]>;
  readonly roster: { onChange(listener: () => void): void };
}

export class RotaTroubles {
  readonly #sources: RotaSources;
  /** Wall clock, ms. */
  readonly #now: () => number;
  #problems: readonly DutyProblem[] = [];
  #countedMs = Number.NEGATIVE_INFINITY;
  #isCounting = false;

  constructor(sources: RotaSources, now: () => number) {
    this.#sources = sources;
    this.#now = now;
    sources.roster.onChange(() => {
      this.#countedMs = Number.NEGATIVE_INFINITY;
    });
  }

  /** `nowMs` is monotonic time. */
  look(nowMs: number): readonly Trouble[] {
    if (!this.#isCounting && nowMs - this.#countedMs >= COUNT_MS) void this.#count(nowMs);
    const zones = new Map(this.#sources.rotas().map(({ id, zone }) => [id, zone]));
    const troubles = new Map<string, Trouble>();
    for (const problem of this.#problems) {
      const trouble = troubleOf(problem, zones.get(problem.rota) ?? "UTC", this.#now());
      const id = `${trouble.kind}:${trouble.name}`;
      // Gaps are sorted by time, so keep the first.
      if (!troubles.has(id)) troubles.set(id, trouble);
    }
    return [...troubles.values()];
  }

  async #count(nowMs: number): Promise<void> {
    this.#isCounting = true;
    this.#countedMs = nowMs;
    try {
      this.#problems = await this.#sources.comingProblems();
    } finally {
      this.#isCounting = false;
    }
  }
}

function troubleOf(problem: DutyProblem, zone: string, nowMs: number): Trouble {
  const { rota, kind, who, from } = problem;
  const message = problemText(problem, zone);
  if (kind === "no-way") return { kind: "person", name: who ?? "", level: WARNING, message };
  const isSoon = kind === "gap" && from < nowMs + CRITICAL_MS;
  const name = who === undefined ? rota : `${rota}:${who}`;
  return { kind: "rota", name, level: isSoon ? CRITICAL : WARNING, message };
}
