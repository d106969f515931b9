/** Sends a test notification to every contact method in a rota, and shows the results. */

import { useRef, useState } from "preact/hooks";
import { type ApiError, encodePart, post } from "../api/api.ts";
import { ErrorMessage } from "../components/action-runner.tsx";
import { useInitialFocus, useRestoreFocus } from "../components/focus.ts";
import { pluralize } from "../components/format.ts";
import { StatusIcon } from "../components/level-icon.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { methodTitle } from "../oncall/method-labels.ts";
import { nameOf, type Person } from "../oncall/responses.ts";

interface Sent {
  readonly who: string;
  /** The 1-based index of the contact method, or 0 if the person has none. */
  readonly way: number;
  readonly kind: string;
  readonly error?: string;
}

interface Props {
  readonly rota: string;
  /** The IDs of the people in the saved rota. */
  readonly personIds: readonly string[];
  readonly people: readonly Person[];
  readonly close: () => void;
}

export function TestNotifications({ rota, personIds, people, close }: Props) {
  const [sent, setSent] = useState<readonly Sent[]>();
  const [isBusy, setBusy] = useState(false);
  const [errorText, setErrorText] = useState("");
  const first = useRef<HTMLButtonElement>(null);
  useRestoreFocus();
  useInitialFocus(() => first.current);
  const send = async (): Promise<void> => {
    setBusy(true);
    try {
      const response = await post<{ readonly sent: readonly Sent[] }>(
        `/rotas/${encodePart(rota)}/rehearse`,
        {},
      );
      setSent(response.sent);
      setErrorText("");
    } catch (error) {
      setErrorText(`Could not send the tests: ${(error as ApiError).message}`);
    }
    setBusy(false);
  };
  const failed = sent?.filter(({ error }) => error !== undefined) ?? [];
  return (
    <section
      class="rehearsal"
      aria-label="Test notifications"
      onKeyDown={({ key }) => key === "Escape" && close()}
    >
      <p role="status">
        {isBusy ? (
          "Sending tests…"
        ) : sent === undefined ? (
          <>
            This sends a test notification to {pluralize(personIds.length, "person", "people")}{" "}
            through every contact method, including phone calls.
          </>
        ) : failed.length === 0 ? (
          <b>All test notifications were sent.</b>
        ) : (
          <b class="refused">{pluralize(failed.length, "test")} failed.</b>
        )}
      </p>
      <ErrorMessage text={errorText} />
      {sent !== undefined && (
        <ul class="lines rehearsed">
          {sent.map(({ who, way, kind, error }) => {
            const known = people.find(({ id }) => id === who)?.ways[way - 1];
            return (
              <li key={`${who} ${way}`}>
                <a class="plain" href={linkTo("person", { id: who })}>
                  <Name>{nameOf(people, who)}</Name>
                </a>
                <span>
                  {way === 0 ? "No contact method" : escapeHidden(methodTitle(known ?? { kind }))}
                </span>
                <span class={`state-word ${error === undefined ? "told" : "refused"}`}>
                  <StatusIcon name={error === undefined ? "told" : "refused"} />
                  <span>{escapeHidden(error ?? "sent")}</span>
                </span>
              </li>
            );
          })}
        </ul>
      )}
      <p class="go">
        {sent === undefined && (
          <button type="button" class="act" ref={first} disabled={isBusy} onClick={send}>
            Send now
          </button>
        )}
        <button type="button" class="link" onClick={close}>
          {sent === undefined ? "Cancel" : "Close"}
        </button>
      </p>
    </section>
  );
}
