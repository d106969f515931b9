/** The SQL table of a story. It gets one row in each period, unless the rule is about missing rows. */

import { giving } from "#test/support/fake-ports.ts";
import { isBad, STEP, type Story } from "./story.ts";

/** `secondOf` converts a wall-clock time to the story's time. */
export function databaseOf(story: Story, clock, secondOf: (ms: number) => number) {
  const { disturbance, from, rule, to, user } = story;
  const isAboutMissingRows = rule.startsWith("missing rows");

  function hasRow(stop: number, now: number): boolean {
    if (isAboutMissingRows && isBad(story, stop)) return false;
    if (user === "table updated in place") return now - stop < (story.overwrittenAfter ?? STEP);
    const isKept = user === "shipper" && disturbance === "failed source" && now < to + 20;
    return !(isKept && stop > from);
  }

  const sql = ({ text }) => ({
    async run({ start, stop }, take) {
      const asked = secondOf(clock.now().ms);
      await respond(story, clock, asked, story.queryMs ?? (user === "slow query" ? 800 : 10));
      const n = Number(start.ms < stop.ms && hasRow(secondOf(stop.ms), asked));
      const bad = n * Number(isBad(story, secondOf(stop.ms)));
      if (text.includes("HAVING") && (isAboutMissingRows ? n > 0 : bad === 0)) return;
      const values = [[new Date(stop.ms).toISOString(), bad, n]];
      await giving({ name: "sql", columns: ["time", "bad", "n"], values })(take);
    },
  });
  return { jitterMs: 0, sql };
}

/** Takes as long as a query that is sent at the second `asked`, and fails if the source is down. */
export async function respond({ disturbance, from, to }, clock, asked: number, usualMs: number) {
  const isDisturbed = from <= asked && asked < to;
  const takesMs = isDisturbed && disturbance === "slow source" ? (to - asked) * 1_000 : usualMs;
  await new Promise((resolve) => clock.after(takesMs, resolve));
  if (isDisturbed && disturbance === "failed source")
    throw Object.assign(new Error("connection refused"), { retryable: true });
}
