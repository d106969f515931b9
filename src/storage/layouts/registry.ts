/** The layouts that a `TableCodec` can name. */

import type { LayoutName } from "../store.ts";
import { AppendedRows, appendedTables } from "./appended-rows.ts";
import type { Layout, Sql } from "./layout.ts";
import { PackedRows, packTables } from "./packed-rows.ts";

interface LayoutKind {
  /** Returns the statements that create the layout's own tables. */
  tables(table: string): readonly string[];
  open(table: string, sql: Sql): Layout;
}

export const LAYOUTS: Readonly<Record<LayoutName, LayoutKind>> = {
  packed: { tables: packTables, open: (table, sql) => new PackedRows(table, sql) },
  appended: { tables: appendedTables, open: (table, sql) => new AppendedRows(table, sql) },
};
