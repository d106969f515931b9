/** Shows that someone else has changed or deleted what is being edited, and lets the user choose. */

import { LastChange, type Subject } from "./change-line.tsx";
import { Changes } from "./diff.tsx";

interface Props {
  readonly subject: Subject | undefined;
  /** The diff from their version to the user's. Absent if they have deleted it. */
  readonly lines: readonly string[] | undefined;
  readonly discard: () => void;
  readonly keep: () => void;
  readonly keepLabel?: string;
}

export function EditConflict({ discard, keep, keepLabel = "Overwrite", lines, subject }: Props) {
  return (
    <section class="edit-conflict" role="alert" aria-label="Edit conflict">
      <p>
        <strong>Someone else {lines ? "changed" : "deleted"} this while you were editing.</strong>
        {lines && " Your version differs from theirs as follows:"}
      </p>
      {subject && <LastChange {...subject} />}
      <Changes lines={lines ?? []} />
      <p class="go">
        {lines && (
          <button type="button" class="act" onClick={discard}>
            Discard my changes
          </button>
        )}
        <button type="button" class="act" onClick={keep}>
          {lines ? keepLabel : "Create it again"}
        </button>
      </p>
    </section>
  );
}
