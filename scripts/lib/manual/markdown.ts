/** Formats Markdown tables and escapes their cells. */

import { entryAnchorOf } from "#manual/parts.ts";

/** Omits columns that are empty in all rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const used = head.map((_, i) => rows.some((row) => (row[i] ?? "") !== ""));
  const line = (cells: readonly string[]): string =>
    `| ${cells.filter((_, i) => used[i]).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map((row) => line(row.map(cell)))].join(
    "\n",
  );
}

const cell = (text: string): string => text.replaceAll("|", "\\|").replaceAll("\n", " ");

/** Splits a description that ends with `Default: X.` into the text and X, for separate columns. */
export function splitDefault(doc: string): { readonly text: string; readonly initial: string } {
  const [, text = doc, initial = ""] = /^(.*) Default: (.*)\.$/s.exec(doc) ?? [];
  return { text, initial };
}

/** Gives an entry of an index the anchor that a heading with this title would have. */
export function anchored(title: string, text: string): string {
  return `<a id="${entryAnchorOf(title)}"></a>${text}`;
}

/** Formats any text as inline code. */
export function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}

/** Converts plain text to Markdown: escapes special characters and formats obvious code. */
export function prose(text: string): string {
  return text
    .split(/(`[^`]*`)/)
    .map((part, i) => (i % 2 === 1 ? part : plain(part)))
    .join("");
}

const CODE = /\{\{.*?\}\}|\[\[[\w-]+\]\]|(?<=\s)\/\S*<\S*[^\s.]/g;

function plain(text: string): string {
  const codes = text.match(CODE) ?? [];
  return text
    .split(CODE)
    .map(
      (part, i) => part.replace(/[<*]/g, "\\$&") + (i < codes.length ? code(codes[i] ?? "") : ""),
    )
    .join("");
}
