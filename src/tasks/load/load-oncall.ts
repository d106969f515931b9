/** Loads people and rotas from the load directory. */

import type { EditResult } from "#lib/edits.ts";
import { readOncall } from "#lib/formats/definition-file.ts";
import { idOfFile } from "#lib/formats/definition-names.ts";
import type { OncallService } from "#oncall/oncall-service.ts";
import type { LoadFile } from "./load-files.ts";

export type OncallFolder = "people" | "rotas";

export type OncallDefinitions = Pick<
  OncallService,
  "people" | "rotas" | "savePerson" | "saveRota" | "deletePerson" | "deleteRota"
>;

/** Throws `Error` for a file that cannot be read. */
export function oncallIn({ name, stem, content }: LoadFile): {
  readonly id: string;
  readonly given: object;
} {
  const parsed = readOncall(name, content);
  const id = idOfFile(stem, parsed);
  return { id, given: { ...parsed, id } };
}

/** Returns true if the definition changed. Rejects if it is invalid. */
export async function saveOncall(
  oncall: OncallDefinitions,
  folder: OncallFolder,
  { id, given }: ReturnType<typeof oncallIn>,
): Promise<boolean> {
  const all: readonly { readonly id: string }[] = oncall[folder]();
  const before = all.find((one) => one.id === id);
  const edit = folder === "people" ? await oncall.savePerson(given) : await oncall.saveRota(given);
  return !Bun.deepEquals(before, resultOf<object>(edit));
}

/** Succeeds if the definition does not exist. */
export async function deleteOncall(
  oncall: OncallDefinitions,
  folder: OncallFolder,
  id: string,
): Promise<void> {
  const edit = folder === "people" ? await oncall.deletePerson(id) : await oncall.deleteRota(id);
  if (edit.kind === "refused" && edit.reason === "unknown") return;
  resultOf(edit);
}

function resultOf<T>(edit: EditResult<T>): T {
  if (edit.kind === "done") return edit.value;
  throw new Error(edit.error);
}
