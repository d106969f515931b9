/** The form for a silence or maintenance window with typed matchers. */

import { useState } from "preact/hooks";
import type { Alert } from "../alerts/alert.ts";
import type { SilencePlan } from "../api/answers.ts";
import { many } from "../components/format.ts";
import { matcherWord } from "./draft.ts";
import { isCovered, readMatchers } from "./matchers.ts";
import { PlanForm } from "./plan-form.tsx";
import { SilenceForm } from "./silence-form.tsx";

interface Props {
  readonly open: readonly Alert[];
  /** The maintenance window to edit. */
  readonly plan?: SilencePlan;
  readonly close: () => void;
  readonly again: () => void;
}

/** Formats the matchers for the input, quoting those that contain spaces. */
const wordsOf = (plan: SilencePlan | undefined): string =>
  (plan?.matchers ?? [])
    .map(matcherWord)
    .map((word) => (/\s/.test(word) ? `"${word}"` : word))
    .join(" ");

export function TypedSilence({ open, plan, close, again }: Props) {
  const [text, setText] = useState(() => wordsOf(plan));
  const [isWeekly, setWeekly] = useState(plan !== undefined);
  const { matchers, problem } = readMatchers(text);
  const covered =
    matchers.length === 0 ? 0 : open.filter((alert) => isCovered(alert, matchers)).length;
  const done = (): void => {
    close();
    again();
  };
  const what = (
    <>
      <label class="why what-for">
        Matchers
        <input
          class="field"
          value={text}
          placeholder="topic=disk tag:host=~db.* level!=CRITICAL"
          spellcheck={false}
          autoComplete="off"
          aria-describedby="matchers-problem"
          onInput={({ currentTarget }) => setText(currentTarget.value)}
        />
      </label>
      <p id="matchers-problem" class="refused covers" hidden={problem === ""}>
        {problem}
      </p>
      {plan === undefined && (
        <fieldset class="choice">
          <legend>Repeat</legend>
          {[false, true].map((weekly) => (
            <label key={String(weekly)}>
              <input
                type="radio"
                name="often"
                checked={isWeekly === weekly}
                onChange={() => setWeekly(weekly)}
              />
              <span>{weekly ? "weekly" : "never"}</span>
            </label>
          ))}
        </fieldset>
      )}
    </>
  );
  if (isWeekly) {
    return (
      <PlanForm {...{ plan, matchers }} onCancel={close} onDone={done}>
        {what}
      </PlanForm>
    );
  }
  return (
    <SilenceForm
      silences={matchers.length === 0 ? [] : [matchers]}
      covered={covered}
      covers={
        covered === 0 ? "Matches no firing alerts." : `Matches ${many(covered, "firing alert")}.`
      }
      isOfAlert={false}
      onCancel={close}
      onDone={done}
    >
      {what}
    </SilenceForm>
  );
}
