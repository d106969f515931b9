/** Saves a person or rota, and detects edit conflicts. */

import { useState } from "preact/hooks";
import { type ApiError, encodePart, get, put } from "../../api/api.ts";
import { parseValidationError, type ValidationError } from "./field-error.tsx";

type ListName = "people" | "rotas";

interface Named {
  readonly id: string;
}

export interface Saving<T> {
  readonly isBusy: boolean;
  readonly validationError: ValidationError | undefined;
  /** The conflicting version that someone else saved. */
  readonly theirs: T | undefined;
  /**
   * `base` is the version that the edit started from, if any. `overwrites` skips the conflict
   * check.
   */
  readonly save: (wanted: T, base: T | undefined, overwrites?: boolean) => Promise<void>;
  /** Dismisses the conflict. */
  readonly dismissConflict: () => void;
}

export function useSaving<T extends Named>(list: ListName, onSaved: (saved: T) => void): Saving<T> {
  const [isBusy, setBusy] = useState(false);
  const [validationError, setValidationError] = useState<ValidationError>();
  const [theirs, setTheirs] = useState<T>();
  const save: Saving<T>["save"] = async (wanted, base, overwrites = false) => {
    setBusy(true);
    setValidationError(undefined);
    try {
      const known = overwrites ? undefined : await loadSaved<T>(list, wanted.id);
      const isChanged = known !== undefined && JSON.stringify(known) !== JSON.stringify(base);
      setTheirs(isChanged ? known : undefined);
      if (!isChanged) onSaved(await put<T>(`/${list}/${encodePart(wanted.id)}`, wanted));
    } catch (error) {
      setValidationError(parseValidationError((error as ApiError).message));
    }
    setBusy(false);
  };
  return { isBusy, validationError, theirs, save, dismissConflict: () => setTheirs(undefined) };
}

/** Fetches the whole list, because fetching a new ID would log a 404 in the console. */
async function loadSaved<T extends Named>(list: ListName, id: string): Promise<T | undefined> {
  const response = await get<Readonly<Record<ListName, readonly T[]>>>(`/${list}`);
  return response[list].find((one) => one.id === id);
}
