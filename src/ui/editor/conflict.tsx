/** Shows the diff when someone else has saved the task, and lets the user choose a version. */

import { LastChange } from "../changes/change-line.tsx";
import { Changes } from "../changes/diff.tsx";
import { differences, type SavedTask } from "./editing.ts";
import type { Editing } from "./use-editing.ts";

export function Conflict({ conflicting, editing }: { conflicting: SavedTask; editing: Editing }) {
  return (
    <section class="conflict" role="status" aria-label="Edit conflict">
      <p>
        <strong>Someone else saved this rule</strong> while you were editing. Your version differs
        from theirs as follows:
      </p>
      <LastChange
        kind="task"
        name={conflicting.ruleFile ? `${conflicting.id.split(".")[0]}.*` : conflicting.id}
      />
      <Changes lines={differences(conflicting, editing)} />
      <p class="go">
        <button type="button" class="act" onClick={editing.adoptSavedVersion}>
          Discard my changes
        </button>
        <button type="button" class="act" onClick={editing.keepMine}>
          Keep my changes
        </button>
      </p>
    </section>
  );
}
