/** Lists the maintenance windows. */

import { useState } from "preact/hooks";
import type { Alert } from "../alerts/alert.ts";
import type { SilencePlan } from "../api/answers.ts";
import { part, remove } from "../api/api.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { Name } from "../components/name.tsx";
import { TypedSilence } from "./manual-silence-form.tsx";
import { MatcherWords } from "./matcher-words.tsx";

interface Props {
  readonly plans: readonly SilencePlan[];
  readonly open: readonly Alert[];
  readonly again: () => void;
}

export function Plans({ plans, open, again }: Props) {
  const { problem, attempt } = useAttempts(again);
  if (plans.length === 0) return null;
  return (
    <section>
      <h2 class="part">
        Maintenance windows <span class="faint">{plans.length}</span>
      </h2>
      <Problem text={problem} />
      <ol class="lines silences">
        {plans.map((plan) => (
          <PlanLine
            key={plan.id}
            {...{ plan, open, again }}
            onDelete={() =>
              attempt(`Could not delete ${plan.id}`, () =>
                remove(`/silences/plans/${part(plan.id)}`),
              )
            }
          />
        ))}
      </ol>
    </section>
  );
}

interface LineProps extends Omit<Props, "plans"> {
  readonly plan: SilencePlan;
  readonly onDelete: () => void;
}

function PlanLine({ plan, open, again, onDelete }: LineProps) {
  const [isOpen, setOpen] = useState(false);
  const { id, matchers, hours, zone, author, comment } = plan;
  return (
    <li>
      <div>
        <b>
          <MatcherWords matchers={matchers} />
        </b>
        <p class="aside">
          <Name>{[id, comment, author].filter((text) => text !== "").join(", ")}</Name>
        </p>
      </div>
      <span>
        <Name>{hours}</Name>
        <small>{zone}</small>
      </span>
      <span class="go">
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Edit<span class="unseen"> {id}</span>
        </button>
        <Sure does="Delete" what={id} asks="Its silences will also expire." onSure={onDelete} />
      </span>
      {isOpen && <TypedSilence {...{ open, plan, again }} close={() => setOpen(false)} />}
    </li>
  );
}
