/** Tables of Markdown, whose cells may hold whatever texts the registries have. */

/** Rows without the head; columns that are empty in all rows are left out. */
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

/** Text as code, whatever it holds. */
export function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}

/** A text of a registry, which is no Markdown: marks that are meant as they stand, and code where it is plainly code. */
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
