/**
 * Cases that repeat one test with other seeds, members or restarts. The default tier runs a few of
 * them, and the slow tier runs every file that imports this one again, with all of them.
 */

export const IS_DEFAULT_TIER = process.env["KAPACITOR_TEST_TIER"] === "default";

/** Returns the first `count` cases in the default tier, and otherwise all. */
export function repeats<Case>(cases: readonly Case[], count = 1): Case[] {
  return IS_DEFAULT_TIER ? cases.slice(0, count) : [...cases];
}
