/**
 * Remembers the edits made in the web UI until the next apply, which can then say whose work it undoes.
 *
 * An edit is the set of facts that it added and removed. A file that has taken the edit over, as by
 * `export`, therefore undoes nothing, even if it has other changes too.
 */

import { type Static, Type } from "@sinclair/typebox";
import { type Definition, idOf } from "#definitions/definition.ts";
import type { Change } from "#definitions/plan.ts";
import { errorMessage } from "#lib/errors.ts";
import { isRecord } from "#lib/is-record.ts";
import { type SharedTable, sharedRecord } from "#lib/shared-records.ts";
import type { DefinitionServices } from "./ports.ts";

const Hashes = Type.Array(Type.String());
const EditRecord = Type.Object({
  definition: Type.String(),
  edits: Type.Array(
    Type.Object({ user: Type.String(), atMs: Type.Number(), added: Hashes, removed: Hashes }),
  ),
});
export type EditRecord = Static<typeof EditRecord>;

export const uiEditRecords = sharedRecord<EditRecord>({
  name: "ui-edit",
  idOf: ({ definition }) => definition,
  schema: EditRecord,
});

/** One undone fact is enough to report an edit, so a sample of them is. */
const FACTS_KEPT = 25;
const EDITS_KEPT = 20;

type Versions = Pick<Change, "after" | "before">;

export class UiEdits {
  readonly #table: SharedTable<EditRecord>;

  constructor(table: SharedTable<EditRecord>) {
    this.#table = table;
  }

  /** Never rejects, because the edit is already saved. */
  async record(
    { after, before }: Versions,
    user: string,
    { clock, log }: Pick<DefinitionServices, "clock" | "log">,
  ): Promise<void> {
    const subject = after ?? before;
    if (subject === undefined || Bun.deepEquals(before?.texts, after?.texts)) return;
    try {
      const definition = idOf(subject);
      const earlier = this.#table.get(definition)?.edits ?? [];
      const [was, will] = [factsOf(before), factsOf(after)];
      const [added = [], removed = []] = [will.difference(was), was.difference(will)].map((facts) =>
        [...facts].slice(0, FACTS_KEPT),
      );
      // An edit that only changes the order is undone by the whole previous text.
      const edit = { user, atMs: clock.now().ms, added, removed: [...removed, ...wholeOf(before)] };
      const existsOnlyInUi = earlier[0]?.removed.length === 0;
      if (after === undefined && existsOnlyInUi) await this.#table.delete(definition);
      else await this.#table.put({ definition, edits: [...earlier, edit].slice(-EDITS_KEPT) });
    } catch (error) {
      log.warn("failed to record who made an edit", { err: errorMessage(error) });
    }
  }

  /** The `idOf` each definition with edits. */
  edited(): string[] {
    return this.#table.list().map(({ definition }) => definition);
  }

  /** Says whose edits the change undoes, if any. */
  undoneBy(change: Change): string | undefined {
    const { edits = [] } = this.#table.get(idOf(change)) ?? {};
    if (edits.length === 0) return undefined;
    const [was, will] = [change.before, change.after].map((one) =>
      factsOf(one).union(new Set(wholeOf(one))),
    );
    const undone = edits.filter(
      ({ added, removed }) =>
        added.some((fact) => was?.has(fact) && !will?.has(fact)) ||
        removed.some((fact) => !was?.has(fact) && will?.has(fact)),
    );
    if (undone.length === 0) return undefined;
    const times = new Map(
      undone.map(({ atMs, user }) => [/^-?$/.test(user) ? "an anonymous user" : user, atMs]),
    );
    const made = [...times].map(
      ([user, atMs]) =>
        `${user} (${new Date(atMs).toISOString().slice(0, 16).replace("T", " ")} UTC)`,
    );
    const subject = change.kind === "alertmanager" ? "the routes" : `${change.kind} ${change.name}`;
    return `this undoes edits of ${subject} in the web UI by ${made.join(", ")}; to keep them, run kapacitor export first`;
  }

  /** Call it for the definitions that now equal their files. Rejects with `StorageError`. */
  async forget(applied: readonly Pick<Definition, "key" | "kind">[]): Promise<void> {
    if (this.#table.size > 0) await this.#table.deleteAll(applied.map(idOf));
  }
}

/** Loaded lazily, because most servers start without routes. */
const reader = (): typeof import("#alertmanager/config/reader.ts") =>
  require("#alertmanager/config/reader.ts");

const hash = (text: string): string => Bun.SHA256.hash(text, "base64url").slice(0, 8);

function wholeOf(definition: Definition | undefined): readonly string[] {
  return definition === undefined ? [] : [hash(JSON.stringify(definition.texts))];
}

/** The lines of a definition, or the values of the routes, whose layout the editor may change. */
function factsOf(definition: Definition | undefined): ReadonlySet<string> {
  if (definition === undefined) return new Set();
  const { kind, texts } = definition;
  const facts =
    kind === "alertmanager"
      ? leavesOf(
          reader()
            .parseConfig("", texts[".yml"] ?? "")
            .toJson(),
          "",
        )
      : Object.values(texts).flatMap((text) => text.split("\n").map((line) => line.trim()));
  return new Set(facts.map(hash));
}

/** An item of a list is named by its content, so that an insertion does not rename the others. */
function leavesOf(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value))
    return value.flatMap((item) => {
      const { level, match, match_re, matchers, name } = Object(isRecord(item) ? item : {});
      return leavesOf(
        item,
        path + JSON.stringify([name, matchers, match, match_re, ...(level ? [level] : [])]),
      );
    });
  if (!isRecord(value)) return [`${path}=${value}`];
  return Object.entries(value).flatMap(([key, item]) => leavesOf(item, `${path}.${key}`));
}
