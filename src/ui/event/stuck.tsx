/** An alert that no task ends: why, and a button that does. */

import type { Alert } from "../alerts/alert.ts";
import { post } from "../api/api.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { visible } from "../components/name.tsx";

interface Props {
  readonly alert: Alert;
  /** The name of whoever looks at the page. */
  readonly user: string;
  readonly again: () => void;
}

export function Stuck({ alert, user, again }: Props) {
  const { problem, attempt } = useAttempts(again);
  const { topic, id, stuck = "" } = alert;
  if (stuck === "") return null;
  const end = (): void => {
    const alerts = [{ topic, event: id }];
    void attempt("The alert stays open", () => post("/alerts/ends", { alerts, user }));
  };
  return (
    <section class="answer second" aria-labelledby="stuck-title">
      <h2 id="stuck-title">What ends it?</h2>
      <p>
        <strong>Nothing does: {visible(stuck)}.</strong> People who were notified of the alert are
        notified of its end.
      </p>
      <div class="go">
        <button type="button" class="act" onClick={end}>
          End it
        </button>
      </div>
      <Problem text={problem} />
    </section>
  );
}
