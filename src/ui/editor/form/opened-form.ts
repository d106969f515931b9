/** Finds the form's values for the text in the editor. */

import type { RuleKeys } from "#api/rule-files.ts";
import type { VetResultWithText } from "../diagnostics.ts";
import type { FilledForm } from "./filled-form.ts";
import { formOfScript, type ScriptSource } from "./form-script.ts";
import { formOfKeys } from "./rule-keys.ts";

export interface OpenedForm {
  readonly form: FilledForm;
  /** Set for a script. */
  readonly source?: ScriptSource;
  /** Set for a rule of a rule file. */
  readonly rule?: {
    readonly file: { readonly name: string; readonly text: string; readonly index: number };
    readonly keys: RuleKeys;
  };
}

/** Returns `undefined` if the form cannot express the script, or the selected rule of the file. */
export function openedFormOf(
  { faults, rule, rules = [], text }: VetResultWithText,
  name: string,
): OpenedForm | undefined {
  if (faults.length > 0) return undefined;
  if (rule === undefined) {
    const form = formOfScript(text);
    return form && { form, source: form };
  }
  const form = formOfKeys(rule.keys);
  return (
    form && { form, rule: { keys: rule.keys, file: { name, text, index: rules.indexOf(rule) } } }
  );
}
