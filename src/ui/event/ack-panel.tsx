/** The Acknowledgement section of the alert details, with its actions. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { ReassignButton } from "../acks/reassign-button.tsx";
import type { AckActions } from "../acks/use-ack-actions.tsx";
import { escapeHidden } from "../components/name.tsx";
import type { AckState } from "./ack-state.ts";
import type { EventData } from "./load-event.ts";

interface Props {
  readonly ackState: AckState;
  readonly data: EventData;
  readonly now: number;
  readonly ackActions: AckActions;
  /** Extra buttons for the same row. */
  readonly children: ComponentChildren;
}

export function AckPanel({ ackState, data, now, ackActions, children }: Props) {
  const { state, title, headline, detail } = ackState;
  const { alert, health } = data;
  const statusRef = useRef<HTMLParagraphElement>(null);
  // The pressed button has unmounted, so move the focus to the new status.
  useEffect(() => {
    if (document.activeElement === document.body) statusRef.current?.focus({ preventScroll: true });
  }, [state]);
  const acknowledge = (): void => ackActions.acknowledge([alert]);
  const isMine = alert.acknowledged?.user === ackActions.name;
  return (
    <section class="explanation" aria-labelledby="who-title">
      <h2 id="who-title">{title}</h2>
      <p ref={statusRef} tabIndex={-1}>
        <strong>{escapeHidden(headline)}</strong>
        {escapeHidden(detail)}
      </p>
      {state !== "over" && (
        <div class="go">
          {state === "waiting" && (
            <button type="button" class="primary" onClick={acknowledge}>
              Acknowledge
            </button>
          )}
          {(state === "others" || state === "asked") && (
            <button type="button" class="act" onClick={acknowledge}>
              {isMine ? "Keep assigned to me" : "Assign to me"}
            </button>
          )}
          <ReassignButton
            {...{ alerts: [alert], health, now }}
            hand={(handler) => ackActions.reassign([alert], handler)}
          />
          {children}
          {isMine && (
            <button type="button" class="link" onClick={() => ackActions.unacknowledge([alert])}>
              Unacknowledge
            </button>
          )}
        </div>
      )}
      {ackActions.feedback}
    </section>
  );
}
