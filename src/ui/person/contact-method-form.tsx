/** The form for the options of a contact method, which depend on its kind. */

import { useState } from "preact/hooks";
import { useFocusBack } from "../components/focus-back.ts";
import { visible } from "../components/name.tsx";
import { definitionOf, type Typed, typedOf } from "../handlers/draft.ts";
import { Options } from "../handlers/handler-form.tsx";
import type { Kind } from "../handlers/kinds.ts";
import type { Way } from "../oncall/answers.ts";

interface Props {
  readonly way: Way;
  readonly kind: Kind;
  readonly change: (way: Way) => void;
  readonly close: () => void;
}

export function WayForm({ way, kind, change, close }: Props) {
  const [typed, setTyped] = useState<Typed>(() =>
    typedOf({ topic: "", id: "", kind: way.kind, options: way.options ?? {} }),
  );
  const [problem, setProblem] = useState("");
  useFocusBack();
  const type = (name: string, text: string): void => {
    const next = { ...typed, [name]: text };
    setTyped(next);
    const read = definitionOf({ topic: "", id: "", kind: way.kind, options: null }, kind, next);
    setProblem("problem" in read ? read.problem : "");
    if ("problem" in read) return;
    const { options: _, ...plain } = way;
    const options = read.options ?? {};
    change(Object.keys(options).length === 0 ? plain : { ...plain, options });
  };
  return (
    <div class="silence handler way-form">
      <Options kind={kind} typed={typed} onType={type} />
      {problem !== "" && (
        <p class="covers refused" role="alert">
          {visible(problem)}
        </p>
      )}
      <p class="go">
        <button type="button" class="act" onClick={close}>
          Done
        </button>
      </p>
    </div>
  );
}
