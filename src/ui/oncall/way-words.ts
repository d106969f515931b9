/** Ways to reach somebody, as people call them. */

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

/** "push", "mail"; of kinds that have no other name their own. A phone is called, or gets a text message. */
export function wayWord({ kind, options = {} }: Way): string {
  if (kind === "twilio") return "call" in options ? "call" : "SMS";
  return WORDS[kind] ?? kind;
}

/** "push, mail". */
export function wayWords(ways: readonly Way[]): string {
  return [...new Set(ways.map(wayWord))].join(", ");
}

/** The same at the beginning of a line, or on a button. */
export function wayTitle(way: Way): string {
  const word = wayWord(way);
  return word.slice(0, 1).toUpperCase() + word.slice(1);
}
