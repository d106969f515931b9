/** Keeps a form from overwriting a version that its user has not seen. */

import { useState } from "preact/hooks";
import type { Preconditions } from "#api/client.ts";
import { diffLines } from "#lib/diff-lines.ts";
import { ApiError, ifUnchanged } from "../api/api.ts";
import { yamlText } from "../oncall/forms/yaml-text.ts";
import { LastChange, type Subject } from "./change-line.tsx";
import { Changes } from "./diff.tsx";

/**
 * `opened` is what the form was opened with, unless it creates the definition. `keys` are the
 * properties that count. After a conflict has been shown, the next save overwrites that version.
 */
export function useConflict<T extends object>(
  subject: Subject,
  opened: Partial<T> | undefined,
  keys: readonly (keyof T)[],
) {
  const textOf = (one: Partial<T>): string =>
    yamlText(Object.fromEntries(keys.map((key) => [key, one[key]])));
  const [first] = useState(opened);
  const [{ lines, seen = first ?? opened }, setState] = useState<{
    lines?: readonly string[];
    seen?: T;
  }>({});
  async function guard<R>(
    read: () => Promise<T>,
    wanted: Partial<T>,
    save: (headers: Preconditions) => Promise<R>,
  ): Promise<R> {
    if (seen === undefined) return save(ifUnchanged(undefined));
    const current = await read();
    if (![seen, wanted].map(textOf).includes(textOf(current))) {
      setState({ lines: diffLines(textOf(seen), textOf(current)), seen: current });
      throw new ApiError(412, "someone else has changed it. Save again to overwrite their change.");
    }
    const saved = await save(ifUnchanged(current));
    setState({ seen: await read().catch(() => current) });
    return saved;
  }
  const conflict = lines && (
    <section class="edit-conflict" role="alert">
      <strong>Someone else saved this change while you were editing.</strong>
      <LastChange {...subject} />
      <Changes lines={lines} />
    </section>
  );
  return { guard, conflict };
}
