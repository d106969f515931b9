/** Two people have changed the same: the second one sees the other version, and decides. */

import { visible } from "../../components/name.tsx";
import { yamlText } from "./yaml-text.ts";

interface Props {
  readonly theirs: object;
  /** There was none when the page was opened. */
  readonly isNew: boolean;
  readonly take: () => void;
  readonly keep: () => void;
}

export function Theirs({ theirs, isNew, take, keep }: Props) {
  return (
    <section class="theirs" role="alert">
      <p>
        <strong>
          {isNew ? "This ID already exists." : "Someone else saved changes while you were editing."}
        </strong>{" "}
        Saved version:
      </p>
      <pre>{visible(yamlText(theirs))}</pre>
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
