/** Reads the files of the load directory: scripts with their settings files, and handlers. */

import { createHash } from "node:crypto";
import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { type HandlerSpec, sendingOf } from "#alert/handler.ts";
import type { JsonRecord } from "#definitions/json.ts";
import { type DefinitionFile, readDefinition, readHandler } from "#lib/formats/definition-file.ts";
import { isShortened, taskState } from "#lib/formats/definition-names.ts";

export interface LoadFile {
  /** Path below the load directory, for reports. */
  readonly name: string;
  readonly stem: string;
  readonly content: string;
  /** A checksum of the file and its settings file. */
  readonly digest: string;
  /** The YAML or JSON file with the same name as the script. */
  readonly settings?: LoadFile;
}

export const SCRIPT = /\.tick$/i;
export const SETTINGS = /\.(ya?ml|json)$/i;

export interface NamedFile extends LoadFile {
  readonly id: string;
}

/**
 * Pairs each script with its settings file. `others` are the remaining settings files, which define
 * tasks from templates.
 */
export function withSettings(
  scripts: readonly LoadFile[],
  settings: readonly LoadFile[],
): { readonly scripts: readonly NamedFile[]; readonly others: readonly NamedFile[] } {
  const besides = new Map(settings.filter((file) => !namesTemplate(file)).map((f) => [f.stem, f]));
  const whole = scripts.map((script): NamedFile => {
    const beside = besides.get(script.stem);
    if (beside === undefined) return { ...script, id: script.stem };
    const digest = createHash("sha256").update(script.digest).update(beside.digest).digest("hex");
    return { ...script, digest, settings: beside, id: idIn(script.stem, beside) };
  });
  const used = new Set(whole.map((file) => file.settings));
  const others = settings.filter((file) => !used.has(file));
  return { scripts: whole, others: others.map((file) => ({ ...file, id: idIn(file.stem, file) })) };
}

/** A file that cannot be read is reported when it is loaded. */
function definitionIn({ name, content }: LoadFile): DefinitionFile | undefined {
  try {
    return readDefinition(name, content);
  } catch {
    return undefined;
  }
}

function namesTemplate(file: LoadFile): boolean {
  return (definitionIn(file)?.["template-id"] ?? "") !== "";
}

function idIn(stem: string, settings: LoadFile): string {
  return isShortened(stem) ? String(definitionIn(settings)?.["id"] ?? stem) : stem;
}

/**
 * The task as the body of a request to the API. Throws `Error` for settings that cannot be read.
 */
export function taskBody(file: LoadFile): JsonRecord {
  const isScript = SCRIPT.test(file.name);
  const source = isScript ? file.settings : file;
  const settings = source === undefined ? {} : readDefinition(source.name, source.content);
  const { "template-id": templateId, dbrps, vars } = settings;
  const { status } = taskState(settings);
  const script = isScript ? { script: file.content } : { "template-id": templateId };
  return { ...script, dbrps, vars, status };
}

const HandlerFile = Type.Object({
  topic: Type.String({ minLength: 1 }),
  id: Type.String({ minLength: 1 }),
  kind: Type.String({ minLength: 1 }),
  match: Type.Optional(Type.Union([Type.String(), Type.Null()])),
  options: Type.Optional(Type.Union([Type.Record(Type.String(), Type.Unknown()), Type.Null()])),
  group: Type.Optional(Type.Unknown()),
  keep: Type.Optional(Type.Unknown()),
  after: Type.Optional(Type.Unknown()),
  repeat: Type.Optional(Type.Unknown()),
});

/** Throws `Error` for a file that defines no handler. */
export function handlerOf(file: Pick<LoadFile, "name" | "content">): HandlerSpec {
  const value = readHandler(file.name, file.content);
  if (!Value.Check(HandlerFile, value)) {
    const wrong = Value.Errors(HandlerFile, value).First();
    throw new Error(`${(wrong?.path ?? "").slice(1) || "file"}: ${wrong?.message ?? "wrong type"}`);
  }
  const { id, topic, kind, match, options } = value;
  const how = sendingOf(value);
  return { id, topic, kind, match: match ?? "", options: options ?? null, ...how };
}
