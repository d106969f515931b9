/** Saves a person or rota, and detects edit conflicts. */

import { useState } from "preact/hooks";
import type { Preconditions } from "#api/client.ts";
import type { Person, Rota } from "#api/oncall.ts";
import { type ApiError, call, ifUnchanged } from "../../api/api.ts";
import { parseValidationError, type ValidationError } from "./field-error.tsx";
import { mergeEdits } from "./merge-edits.ts";

export interface Store<T> {
  readonly kind: "person" | "rota";
  /** Fetches the whole list, because fetching a new ID would log a 404 in the console. */
  list(): Promise<readonly T[]>;
  read(id: string): Promise<T>;
  save(body: T, headers?: Preconditions): Promise<T>;
  remove(id: string, headers: Preconditions): Promise<unknown>;
  /** Makes the changes that `apply` leaves out, because a file must not make them. */
  completeApply?(wanted: T, saved: T): Promise<T>;
}

export const PEOPLE: Store<Person> = {
  kind: "person",
  remove: (id, headers) => call("DELETE /people/:id", { params: { id }, headers }),
  completeApply: async ({ away, id, ways }, saved) => {
    const body = { away, ...(saved.ways.length !== ways.length && { methods: ways }) };
    return saved.away.length > away.length || body.methods
      ? call("PATCH /people/:id", { params: { id }, body })
      : saved;
  },
  list: async () => (await call("GET /people")).people,
  read: (id) => call("GET /people/:id", { params: { id } }),
  save: (body, headers) => call("PUT /people/:id", { params: { id: body.id }, body, headers }),
};

export const ROTAS: Store<Rota> = {
  kind: "rota",
  remove: (id, headers) => call("DELETE /rotas/:id", { params: { id }, headers }),
  list: async () => (await call("GET /rotas")).rotas,
  read: (id) => call("GET /rotas/:id", { params: { id } }),
  save: (body, headers) => call("PUT /rotas/:id", { params: { id: body.id }, body, headers }),
};

export interface Saving<T> {
  readonly isBusy: boolean;
  readonly validationError: ValidationError | undefined;
  /** The conflicting version that someone else saved. */
  readonly conflicting: T | undefined;
  /**
   * `base` is the version that the edit started from, if any. `overwrites` replaces the conflicting
   * version that was shown.
   */
  readonly save: (wanted: T, base: T | undefined, overwrites?: boolean) => Promise<void>;
  /** Dismisses the conflict. */
  readonly dismissConflict: () => void;
}

export function useSaving<T extends Person | Rota>(
  store: Store<T>,
  onSaved: (saved: T) => void,
): Saving<T> {
  const [isBusy, setBusy] = useState(false);
  const [validationError, setValidationError] = useState<ValidationError>();
  const [conflicting, setConflicting] = useState<T>();
  const save: Saving<T>["save"] = async (wanted, base, overwrites = false) => {
    setBusy(true);
    setValidationError(undefined);
    try {
      const exists = (await store.list()).some(({ id }) => id === wanted.id);
      const known = exists ? await store.read(wanted.id) : undefined;
      const isSeen = overwrites && JSON.stringify(known) === JSON.stringify(conflicting);
      const merged =
        known === undefined || isSeen ? wanted : base && mergeEdits(base, wanted, known);
      setConflicting(merged === undefined ? known : undefined);
      if (merged !== undefined) onSaved(await store.save(merged, ifUnchanged(known)));
    } catch (error) {
      setValidationError(parseValidationError((error as ApiError).message));
    }
    setBusy(false);
  };
  return {
    isBusy,
    validationError,
    conflicting,
    save,
    dismissConflict: () => setConflicting(undefined),
  };
}
