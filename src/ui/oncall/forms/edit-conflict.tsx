/** Shows the version that someone else has saved, and lets the user choose which one to keep. */

import { LastChange, type Subject } from "../../changes/change-line.tsx";
import { escapeHidden } from "../../components/name.tsx";
import { yamlText } from "./yaml-text.ts";

interface Props {
  readonly kind: Subject["kind"];
  readonly conflicting: { readonly id: string };
  /** The user was creating a new definition, but the ID is taken. */
  readonly isNew: boolean;
  readonly take: () => void;
  readonly keep: () => void;
}

export function EditConflict({ kind, conflicting, isNew, take, keep }: Props) {
  return (
    <section class="edit-conflict" role="alert">
      <p>
        <strong>
          {isNew ? "This ID already exists." : "Someone else saved changes while you were editing."}
        </strong>{" "}
        Saved version:
      </p>
      <pre>{escapeHidden(yamlText(conflicting))}</pre>
      <LastChange kind={kind} name={conflicting.id} />
      <p class="go">
        <button type="button" class="act" onClick={take}>
          Discard my changes
        </button>
        <button type="button" class="act" onClick={keep}>
          Overwrite
        </button>
      </p>
    </section>
  );
}
