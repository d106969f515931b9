/**
 * A message as a voice reads it out: without addresses, marks and signs that a voice spells out, and short enough for people to
 * listen to its end.
 */

import { cutText } from "./truncate.ts";

export function spokenText(message: string, max: number): string {
  const words = message
    .toWellFormed()
    // Markdown's and Slack's links: the words stay.
    .replace(/\[([^\][]*)\]\([^()\s]*\)/g, "$1")
    .replace(/<https?:\/\/[^<>|\s]*\|([^<>]*)>/g, "$1")
    .replace(/https?:\/\/\S+/g, " ")
    .replace(/<\/?(?:a|b|br|code|em|i|p|pre|span|strong|u)\b[^<>]*>/gi, " ")
    .replace(/[*`~\uFFFD]/g, "")
    .replace(/[_#|=<>{}[\]\\]|\p{Extended_Pictographic}/gu, " ")
    .split(/[\r\n]+/)
    .map((line) => line.replace(/[\s\p{Cc}\p{Cf}\p{Cs}\p{Cn}]+/gu, " ").trim())
    .filter((line) => /[\p{L}\p{N}]/u.test(line));
  const text = words.map((line) => (/[.!?:;,…]$/.test(line) ? line : `${line}.`)).join(" ");
  return cutText(text, max);
}
