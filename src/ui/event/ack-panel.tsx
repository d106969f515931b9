/** The section of an alert's page with its assignee and the actions. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { assigneeStatement } from "#api/notification-text.ts";
import { timeWords } from "../acks/ack-format.ts";
import { ReassignButton } from "../acks/reassign-button.tsx";
import type { AckActions } from "../acks/use-ack-actions.tsx";
import { escapeHidden } from "../components/name.tsx";
import type { EventData } from "./load-event.ts";
import { Notified } from "./next-steps.tsx";

interface Props {
  readonly data: EventData;
  readonly now: number;
  readonly ackActions: AckActions;
  /** Extra buttons for the same row. */
  readonly children: ComponentChildren;
}

export function AckPanel({ data, now, ackActions, children }: Props) {
  const { alert, health, timeline } = data;
  const { acknowledged: ack, notifications } = alert;
  const isMine = ack?.user === ackActions.name;
  const isOver = alert.level === "OK";
  const { text, detail } = assigneeStatement(notifications, timeWords(now), isMine);
  const headline = isOver ? timeline.response && `${timeline.response}.` : text;
  const statusRef = useRef<HTMLParagraphElement>(null);
  // The pressed button has unmounted, so move the focus to the new status.
  useEffect(() => {
    if (document.activeElement === document.body) statusRef.current?.focus({ preventScroll: true });
  }, [headline]);
  const acknowledge = (): void => ackActions.acknowledge([alert]);
  return (
    <section class="explanation" aria-labelledby="who-title">
      <h2 id="who-title">Assignee</h2>
      <p ref={statusRef} tabIndex={-1}>
        <strong>{escapeHidden(headline)}</strong>
        {escapeHidden(detail)}
      </p>
      <Notified answers={[notifications]} />
      {!isOver && (
        <div class="go">
          {ack === null && (
            <button type="button" class="primary" onClick={acknowledge}>
              Acknowledge
            </button>
          )}
          {ack !== null && (!isMine || ack.asked !== null) && (
            <button type="button" class="act" onClick={acknowledge}>
              {isMine ? "Keep assigned to me" : "Assign to me"}
            </button>
          )}
          <ReassignButton
            {...{ alerts: [alert], health, now }}
            hand={(handler, note) => ackActions.reassign([alert], handler, note)}
          />
          {children}
          {isMine && (
            <button type="button" class="act" onClick={() => ackActions.unacknowledge([alert])}>
              Unacknowledge
            </button>
          )}
        </div>
      )}
      {ackActions.feedback}
    </section>
  );
}
