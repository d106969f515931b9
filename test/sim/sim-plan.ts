/** What a simulator offers to `./scripts/sim`. */

export interface ReplayOptions {
  readonly members: number;
  /** Set if a single seed is replayed, whose story is then printed. */
  readonly isVerbose: boolean;
  readonly flags: ReadonlySet<string>;
  readonly values: ReadonlyMap<string, string>;
}

type Violations = readonly string[];

export interface SimPlan {
  readonly name: string;
  readonly description: string;
  /** The cluster sizes that a hunt tries, with the default first. Absent if the seed decides. */
  readonly members?: readonly number[];
  /** The options of `./scripts/sim` that apply to this plan, besides `--members`. */
  readonly options?: readonly string[];
  play(seed: number, options: ReplayOptions): Violations | Promise<Violations>;
  /** Plays a story that `--shrink` has printed. */
  playStory?(line: string): Promise<Violations>;
  /** Prints the totals of a range of seeds, and returns what is wrong with them. */
  summarize?(options: ReplayOptions): Violations;
}
