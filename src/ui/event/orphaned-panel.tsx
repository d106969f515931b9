/** Explains why an alert is orphaned, and offers to resolve it. */

import type { Alert } from "../alerts/alert.ts";
import { call } from "../api/api.ts";
import { ErrorMessage, useActionRunner } from "../components/action-runner.tsx";
import { escapeHidden } from "../components/name.tsx";

interface Props {
  readonly alert: Alert;
  /** The current user's name. */
  readonly user: string;
  readonly refresh: () => void;
}

export function OrphanedPanel({ alert, user, refresh }: Props) {
  const { errorText, runAction } = useActionRunner(refresh);
  const { topic, id, stuck = "" } = alert;
  if (stuck === "") return null;
  const end = (): void => {
    const alerts = [{ topic, event: id }];
    void runAction("Could not resolve the alert", () =>
      call("POST /alerts/ends", { body: { alerts, user } }),
    );
  };
  return (
    <section class="explanation second" aria-labelledby="stuck-title">
      <h2 id="stuck-title">Orphaned alert</h2>
      <p>
        <strong>No rule will resolve this alert: {escapeHidden(stuck)}.</strong> If you resolve it,
        everyone who was notified will get a recovery.
      </p>
      <div class="go">
        <button type="button" class="act" onClick={end}>
          Resolve
        </button>
      </div>
      <ErrorMessage text={errorText} />
    </section>
  );
}
