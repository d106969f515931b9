/**
 * How a form loads, follows and saves a definition. An untouched form shows the server's version.
 * A save keeps the changes that others have made to other properties, and asks about the rest.
 */

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Preconditions } from "#api/client.ts";
import { diffLines } from "#lib/diff-lines.ts";
import { type ApiError, ifUnchanged, nullIfMissing } from "../api/api.ts";
import { yamlText } from "../oncall/forms/yaml-text.ts";
import type { Subject } from "./change-line.tsx";
import { EditConflict } from "./edit-conflict.tsx";
import { mergeEdits } from "./merge-edits.ts";

interface Definition<Saved, Draft, Value> {
  /** Absent for what is not in the history of changes. */
  readonly subject?: Subject;
  /** The server's version as last polled. Absent for a new definition. */
  readonly saved: Saved | undefined;
  /** Fetches the current version with its entity tag. A 404 or `null` means that it is gone. */
  read(base: Saved): Promise<Saved | null>;
  draftOf(saved: Saved | undefined): Draft;
  /** The properties that are compared and merged. */
  fieldsOf(saved: Saved): Value;
}

/** Without `current`, it creates the definition. A form that stays open gets the result back. */
type Write<Saved, Value> = (
  value: Value,
  headers: Preconditions,
  current: Saved | undefined,
) => Promise<Saved | undefined>;

export function useForm<Saved extends object, Draft extends object, Value extends object>({
  draftOf,
  read,
  saved,
  subject,
  fieldsOf,
}: Definition<Saved, Draft, Value>) {
  const version = JSON.stringify(saved && fieldsOf(saved));
  const followed = useMemo(() => ({ base: saved, draft: draftOf(saved) }), [version]);
  /** The user's edits, or a version that is newer than the last poll. */
  const [own, setOwn] = useState<typeof followed & { readonly isEdited?: true }>();
  useEffect(() => setOwn((now) => (now?.isEdited ? now : undefined)), [version]);
  const { base, draft } = own ?? followed;
  const [conflict, setConflict] = useState<{ readonly theirs: Saved | undefined }>();
  const [errorText, setErrorText] = useState("");
  const [isBusy, setBusy] = useState(false);
  const isSaving = useRef(false);
  const adopt = (newer: Saved): void => setOwn({ base: newer, draft: draftOf(newer) });

  /** `seen` is the conflicting version that the user has chosen to replace. */
  async function save(wanted: Value, write: Write<Saved, Value>, seen?: typeof conflict) {
    if (isSaving.current) return;
    isSaving.current = true;
    setBusy(true);
    setErrorText("");
    try {
      const from = seen ? seen.theirs : base;
      const current = (base && (await read(base).catch(nullIfMissing))) ?? undefined;
      const merged =
        from && current
          ? mergeEdits(fieldsOf(from), wanted, fieldsOf(current))
          : (from ?? current) === undefined && wanted;
      setConflict(merged ? undefined : { theirs: current });
      const written = merged && (await write(merged, ifUnchanged(current), current));
      if (written) adopt(written);
    } catch (error) {
      setErrorText((error as ApiError).message);
    }
    isSaving.current = false;
    setBusy(false);
  }

  return {
    base,
    draft,
    errorText,
    isBusy,
    adopt,
    /** From the first call on, the form stops following the server. */
    change: (more: Partial<Draft> = {}): void =>
      setOwn((now = followed) => ({ ...now, draft: { ...now.draft, ...more }, isEdited: true })),
    /** Returns the form's submit handler, and the panel of a conflict. */
    saving(wanted: Value, write: Write<Saved, Value>) {
      const theirs = conflict?.theirs;
      const discard = (): void => {
        if (theirs) adopt(theirs);
        setConflict(undefined);
      };
      return {
        submit(event: Event): void {
          event.preventDefault();
          void save(wanted, write);
        },
        conflict: conflict && (
          <EditConflict
            {...{ subject, discard }}
            lines={theirs && diffLines(yamlText(fieldsOf(theirs)), yamlText(wanted))}
            keep={() => save(wanted, write, conflict)}
          />
        ),
      };
    },
  };
}
