/**
 * Tables for commands that are not in upstream. Columns fit their longest cell, and the last column
 * is not padded.
 */

import { columnWidth, left } from "./output.ts";

/** Every row must have as many cells as there are headers. */
export function tableLines(
  headers: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): readonly string[] {
  const all = [headers, ...rows];
  const widths = headers.map((_, column) => {
    const cells = all.map((row) => String(row[column] ?? ""));
    return column === headers.length - 1 ? 0 : columnWidth(cells, 0);
  });
  return all.map((row) => row.map((cell, column) => left(cell, widths[column] ?? 0)).join(""));
}
