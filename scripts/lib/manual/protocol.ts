/** Draws the tables of messages and calls between members, from the registries and the headers of their files. */

import { readFileSync } from "node:fs";
import { CALLS } from "#cluster/calls/registry.ts";
import { messages } from "#cluster/messages/registry.ts";
import { STORED_KINDS } from "#daemon/start/base.ts";
import { code, table } from "./markdown.ts";

export function recordTable(): string {
  return listed(messages.map(({ kind }) => ({ name: kind, folder: "messages" })));
}

export function callTable(): string {
  return listed(CALLS.map(({ name }) => ({ name, folder: "calls" })));
}

interface Listed {
  readonly name: string;
  readonly folder: string;
}

function listed(entries: readonly Listed[]): string {
  return table(
    ["Name", "Purpose"],
    entries.map(({ name, folder }) => [code(name), saidBy(`src/cluster/${folder}/${name}.ts`)]),
  );
}

/** The first sentence of a file's header, without the name in front. */
function saidBy(path: string): string {
  const [, header = ""] = /^\/\*\*([\s\S]*?)\*\//.exec(readFileSync(path, "utf8")) ?? [];
  const text = header
    .replace(/\n \* ?/g, " ")
    .replace(/\s+/g, " ")
    .trim();
  const [first = ""] = text.split(/(?<=[.;]) |(?<=\))\. /);
  return first.replace(/^[`A-Z-]+[a-z-]*`?: /, "").replace(/[.;]$/, "");
}

/** Tables of the database that the page on stored forms does not name. */
export function kindsWithoutPage(page: string): readonly string[] {
  return STORED_KINDS.map(({ name }) => name).filter((name) => !page.includes(`\`${name}\``));
}
