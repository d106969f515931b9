/**
 * The common form of templates, tasks, handlers, silences, plans, people and rotas, in which files are compared with a server.
 *
 * The form is the text of the files that `export` writes, so a plan can show it line by line, and the layout of somebody's YAML
 * makes no difference. Members that only repeat a default are left out.
 */

import { compareBytes } from "#lib/formats/json.ts";
import { type Dbrp, formatDbrp } from "#model/dbrp.ts";
import { type JsonRecord, record } from "../api-client/api.ts";
import { settingsText } from "./settings-text.ts";

export const KINDS = ["silence", "plan", "template", "person", "rota", "handler", "task"] as const;
export type Kind = (typeof KINDS)[number];

export interface Definition {
  readonly kind: Kind;
  /** Unique among its kind. */
  readonly key: string;
  /** As people call it. */
  readonly name: string;
  /** The definition as the API takes it. */
  readonly body: JsonRecord;
  /** The texts of its files, by their endings. */
  readonly texts: Readonly<Record<string, string>>;
  /** Of silences that a server has: what to delete. */
  readonly id?: string;
}

export function areEqual(a: Definition | undefined, b: Definition | undefined): boolean {
  return a !== undefined && b !== undefined && Bun.deepEquals(a.texts, b.texts);
}

/** A task that a rule file defined: those that people write themselves name no rule group. */
export function isOfRule({ kind, texts }: Definition): boolean {
  const script = texts[".tick"] ?? "";
  return kind === "task" && /^\s*\|queryProm\(/m.test(script) && /^\s*\.group\(/m.test(script);
}

export function templateOf(id: string, script: string): Definition {
  const texts = { ".tick": readBack(script) };
  return { kind: "template", key: id, name: id, body: { id, script }, texts };
}

export interface TaskParts {
  readonly id: string;
  /** Empty when the script is its own. */
  readonly templateId: string;
  /** Its own, or its template's. */
  readonly script: string;
  /** Those that the script names. */
  readonly scriptDbrps: readonly Dbrp[];
  readonly dbrps: readonly Dbrp[];
  /** As the API has them. */
  readonly vars: JsonRecord;
  readonly status: "enabled" | "disabled";
  readonly isShared: boolean;
}

export function taskOf(parts: TaskParts): Definition {
  const { id, templateId, script, status, isShared } = parts;
  const named = new Set(parts.scriptDbrps.map(formatDbrp));
  const isRepeated = Bun.deepEquals(named, new Set(parts.dbrps.map(formatDbrp)));
  const dbrps = isRepeated ? [] : parts.dbrps.map(({ db, rp }) => ({ db, rp }));
  dbrps.sort((a, b) => compareBytes(formatDbrp(a), formatDbrp(b)));
  const vars = Object.fromEntries(
    Object.entries(parts.vars).map(([name, given]) => {
      const { description, ...plain } = record(given);
      return [name, { ...plain, ...(description === "" ? {} : { description }) }];
    }),
  );
  const said = {
    ...(templateId === "" ? {} : { "template-id": templateId }),
    ...(dbrps.length === 0 ? {} : { dbrps }),
    ...(Object.keys(vars).length === 0 ? {} : { vars }),
    ...(isShared ? { cluster: true } : {}),
  };
  const settings = { ...said, ...(status === "disabled" ? { status } : {}) };
  return {
    kind: "task",
    key: id,
    name: id,
    body: { id, ...(templateId === "" ? { script } : {}), ...said, status },
    texts: {
      ...(templateId === "" ? { ".tick": readBack(script) } : {}),
      ...(Object.keys(settings).length === 0 ? {} : { ".yaml": settingsText(settings) }),
    },
  };
}

/** From the API's JSON, or a file that has the same members. */
export function handlerOf(given: JsonRecord): Definition {
  const [topic, id] = [String(given["topic"] ?? ""), String(given["id"] ?? "")];
  const [kind, match] = [String(given["kind"] ?? ""), String(given["match"] ?? "")];
  const options = sortedDeep(given["options"] ?? {});
  const hasOptions = Object.keys(options as object).length > 0;
  const sending = Object.fromEntries(
    ["group", "keep", "after", "repeat"].flatMap((name) => {
      const value = given[name] ?? undefined;
      return value === undefined ? [] : [[name, sortedDeep(value)]];
    }),
  );
  const said = {
    topic,
    id,
    kind,
    ...(match === "" ? {} : { match }),
    ...(hasOptions ? { options } : {}),
    ...sending,
  };
  return {
    kind: "handler",
    key: JSON.stringify([topic, id]),
    name: `${topic}/${id}`,
    body: { topic, id, kind, match, options: hasOptions ? options : null, ...sending },
    texts: { ".yaml": settingsText(said) },
  };
}

/** As a file gives it back, whatever its line ends are. */
function readBack(script: string): string {
  const lines = script.replace(/^\ufeff/, "").toWellFormed();
  if (lines.includes("\r\n")) return lines.replaceAll("\r\n", "\n");
  return lines.includes("\n") ? lines : lines.replaceAll("\r", "\n");
}

export function sortedDeep(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortedDeep);
  if (typeof value !== "object" || value === null) return value;
  const members = Object.entries(value).sort(([a], [b]) => compareBytes(a, b));
  return Object.fromEntries(members.map(([key, member]) => [key, sortedDeep(member)]));
}
