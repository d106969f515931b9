/** Saves a definition, unless somebody else has saved it meanwhile: then whoever writes decides. */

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
  /** The version that somebody else has saved since the page was opened. */
  readonly theirs: T | undefined;
  /** `base`: what the page began with; absent for a new one. `isSure`: whatever others have saved. */
  readonly save: (wanted: T, base: T | undefined, isSure?: boolean) => Promise<void>;
  /** The page shows the newer version. */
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

/** From the whole list: that one is not there yet is no fault. */
async function knownOf<T extends Named>(list: ListName, id: string): Promise<T | undefined> {
  const answer = await get<Readonly<Record<ListName, readonly T[]>>>(`/${list}`);
  return answer[list].find((one) => one.id === id);
}
