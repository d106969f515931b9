/**
 * Results of the last release that the current build changes on purpose. Each has a key of
 * `meaning.json`, the correct result, and a comment that says why.
 */
export const CORRECTIONS: Readonly<Record<string, unknown>> = {};
