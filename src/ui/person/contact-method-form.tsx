/** The form for the options of a contact method, which depend on its kind. */

import { useState } from "preact/hooks";
import type { ContactMethod } from "#api/oncall.ts";
import { useRestoreFocus } from "../components/focus.ts";
import { escapeHidden } from "../components/name.tsx";
import { definitionOf, inputsOf, type OptionInputs } from "../handlers/draft.ts";
import { Options } from "../handlers/handler-form.tsx";
import type { Kind } from "../handlers/kinds.ts";

interface Props {
  readonly method: ContactMethod;
  readonly kind: Kind;
  readonly change: (method: ContactMethod) => void;
  readonly close: () => void;
}

export function ContactMethodForm({ method, kind, change, close }: Props) {
  const [typed, setTyped] = useState<OptionInputs>(() =>
    inputsOf({ topic: "", id: "", kind: method.kind, options: method.options ?? {} }),
  );
  const [errorText, setErrorText] = useState("");
  useRestoreFocus();
  const type = (name: string, text: string): void => {
    const next = { ...typed, [name]: text };
    setTyped(next);
    const read = definitionOf({ topic: "", id: "", kind: method.kind, options: null }, kind, next);
    setErrorText("errorText" in read ? read.errorText : "");
    if ("errorText" in read) return;
    const { options: _, ...plain } = method;
    const options = read.options ?? {};
    change(Object.keys(options).length === 0 ? plain : { ...plain, options });
  };
  return (
    <div class="silence handler contact-method-form">
      <Options kind={kind} typed={typed} onType={type} />
      <LevelsField {...{ method, change }} />
      {errorText !== "" && (
        <p class="covers failure" role="alert">
          {escapeHidden(errorText)}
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

const LEVELS = ["CRITICAL", "WARNING", "INFO"] as const;

/** At least one level stays selected. With all of them, the method has no `levels`. */
function LevelsField({ method, change }: Pick<Props, "method" | "change">) {
  const { levels = LEVELS, ...unlimited } = method;
  const toggle = (level: (typeof LEVELS)[number]): void => {
    const next = LEVELS.filter((one) => levels.includes(one) !== (one === level));
    change(next.length === LEVELS.length ? unlimited : { ...unlimited, levels: next });
  };
  return (
    <fieldset class="choice">
      <legend>Use for</legend>
      {LEVELS.map((level) => (
        <label key={level}>
          <input
            type="checkbox"
            checked={levels.includes(level)}
            disabled={levels.length === 1 && levels.includes(level)}
            onChange={() => toggle(level)}
          />
          <span>{level.toLowerCase()}</span>
        </label>
      ))}
    </fieldset>
  );
}
