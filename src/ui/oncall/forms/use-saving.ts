/** Saves a person or rota, and detects edit conflicts. */

import { useState } from "preact/hooks";
import { get, part, put, type Refusal } from "../../api/api.ts";
import { type Refused, refusedOf } from "./field-fault.tsx";

type ListName = "people" | "rotas";

interface Named {
  readonly id: string;
}

export interface Saving<T> {
  readonly isBusy: boolean;
  readonly refused: Refused | undefined;
  /** The conflicting version that someone else saved. */
  readonly theirs: T | undefined;
  /**
   * `base` is the version that the edit started from, if any. `isSure` skips the conflict check.
   */
  readonly save: (wanted: T, base: T | undefined, isSure?: boolean) => Promise<void>;
  /** Dismisses the conflict. */
  readonly forget: () => void;
}

export function useSaving<T extends Named>(list: ListName, onSaved: (saved: T) => void): Saving<T> {
  const [isBusy, setBusy] = useState(false);
  const [refused, setRefused] = useState<Refused>();
  const [theirs, setTheirs] = useState<T>();
  const save: Saving<T>["save"] = async (wanted, base, isSure = false) => {
    setBusy(true);
    setRefused(undefined);
    try {
      const known = isSure ? undefined : await knownOf<T>(list, wanted.id);
      const isChanged = known !== undefined && JSON.stringify(known) !== JSON.stringify(base);
      setTheirs(isChanged ? known : undefined);
      if (!isChanged) onSaved(await put<T>(`/${list}/${part(wanted.id)}`, wanted));
    } catch (error) {
      setRefused(refusedOf((error as Refusal).message));
    }
    setBusy(false);
  };
  return { isBusy, refused, theirs, save, forget: () => setTheirs(undefined) };
}

/** Fetches the whole list, because fetching a new ID would log a 404 in the console. */
async function knownOf<T extends Named>(list: ListName, id: string): Promise<T | undefined> {
  const answer = await get<Readonly<Record<ListName, readonly T[]>>>(`/${list}`);
  return answer[list].find((one) => one.id === id);
}
