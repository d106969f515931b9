/** Display names for contact methods. */

import type { Way } from "./answers.ts";

const WORDS: Readonly<Record<string, string>> = {
  ntfy: "push",
  pushover: "push",
  gotify: "push",
  smtp: "email",
  slack: "Slack",
  discord: "Discord",
  telegram: "Telegram",
  teams: "Teams",
};

/** Returns a name such as "push" or "email", falling back to the handler kind. */
export function wayWord({ kind, options = {} }: Way): string {
  if (kind === "twilio") return "call" in options ? "call" : "SMS";
  return WORDS[kind] ?? kind;
}

/** Returns the distinct names, such as "push, email". */
export function wayWords(ways: readonly Way[]): string {
  return [...new Set(ways.map(wayWord))].join(", ");
}

/** Returns the capitalized name. */
export function wayTitle(way: Way): string {
  const word = wayWord(way);
  return word.slice(0, 1).toUpperCase() + word.slice(1);
}
