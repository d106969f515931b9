/** The Acknowledgement section of the alert details, with its actions. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { HandOver } from "../acks/hand-over.tsx";
import type { Holding } from "../acks/use-holding.tsx";
import { visible } from "../components/name.tsx";
import type { Held } from "./ack-state.ts";
import type { Loaded } from "./load-event.ts";

interface Props {
  readonly held: Held;
  readonly data: Loaded;
  readonly now: number;
  readonly holding: Holding;
  /** Extra buttons for the same row. */
  readonly children: ComponentChildren;
}

export function Who({ held, data, now, holding, children }: Props) {
  const { state, question, answer, more } = held;
  const { alert, health } = data;
  const said = useRef<HTMLParagraphElement>(null);
  // The pressed button has unmounted, so move the focus to the new status.
  useEffect(() => {
    if (document.activeElement === document.body) said.current?.focus({ preventScroll: true });
  }, [state]);
  const take = (): void => holding.take([alert]);
  const isMine = alert.acknowledged?.user === holding.name;
  return (
    <section class="answer" aria-labelledby="who-title">
      <h2 id="who-title">{question}</h2>
      <p ref={said} tabIndex={-1}>
        <strong>{visible(answer)}</strong>
        {visible(more)}
      </p>
      {state !== "over" && (
        <div class="go">
          {state === "waiting" && (
            <button type="button" class="primary" onClick={take}>
              Acknowledge
            </button>
          )}
          {(state === "others" || state === "asked") && (
            <button type="button" class="act" onClick={take}>
              {isMine ? "Keep assigned to me" : "Assign to me"}
            </button>
          )}
          <HandOver
            {...{ alerts: [alert], health, now }}
            hand={(handler) => holding.hand([alert], handler)}
          />
          {children}
          {isMine && (
            <button type="button" class="link" onClick={() => holding.giveBack([alert])}>
              Unacknowledge
            </button>
          )}
        </div>
      )}
      {holding.said}
    </section>
  );
}
