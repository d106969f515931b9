/** Two people have changed the same task: the second one sees the difference, and decides. */

import { Time } from "../components/level-icon.tsx";
import { Changes } from "./changes.tsx";
import { differences, type SavedTask } from "./editing.ts";
import type { Editing } from "./use-editing.ts";

export function Conflict({ theirs, editing }: { theirs: SavedTask; editing: Editing }) {
  return (
    <section class="conflict" role="status" aria-label="Another version">
      <p>
        <strong>Somebody else has saved this task</strong> at{" "}
        <Time at={Date.parse(theirs.modified)} seconds />, while you were writing. From theirs to
        yours:
      </p>
      <Changes lines={differences(theirs, editing)} />
      <p class="go">
        <button type="button" class="act" onClick={editing.takeTheirs}>
          Take theirs and lose yours
        </button>
        <button type="button" class="act" onClick={editing.keepMine}>
          Keep yours, to be saved over theirs
        </button>
      </p>
    </section>
  );
}
