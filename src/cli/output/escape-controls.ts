/**
 * Text of others made safe to print: names, messages and comments come from anywhere, and a terminal obeys what it reads.
 * Controls are shown as Go writes them (`\x1b`), as are marks that turn the direction of what follows.
 */

const OBEYED = /[^\P{Cc}\n\t]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;
const OBEYED_IN_CELL = /\p{Cc}|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/gu;

const SHORT: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** Line feeds and tabs stay: scripts have lines. */
export function visible(text: string): string {
  return text.replace(OBEYED, escaped);
}

/** For one cell of a table, which is one line. */
export function visibleCell(text: string): string {
  return text.replace(OBEYED_IN_CELL, escaped);
}

function escaped(char: string): string {
  const code = char.codePointAt(0) ?? 0;
  const hex = code.toString(16);
  return (
    SHORT[char] ?? (code < 0x100 ? `\\x${hex.padStart(2, "0")}` : `\\u${hex.padStart(4, "0")}`)
  );
}
