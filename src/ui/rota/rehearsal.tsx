/** Sends a test notification to every contact method in a rota, and shows the results. */

import { useRef, useState } from "preact/hooks";
import { part, post, type Refusal } from "../api/api.ts";
import { Problem } from "../components/attempt.tsx";
import { useFirstFocus, useFocusBack } from "../components/focus-back.ts";
import { many } from "../components/format.ts";
import { Sign } from "../components/level-icon.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo } from "../components/route.ts";
import { nameOf, type Person } from "../oncall/answers.ts";
import { wayTitle } from "../oncall/way-words.ts";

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
  readonly line: readonly string[];
  readonly people: readonly Person[];
  readonly close: () => void;
}

export function Rehearsal({ rota, line, people, close }: Props) {
  const [sent, setSent] = useState<readonly Sent[]>();
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState("");
  const first = useRef<HTMLButtonElement>(null);
  useFocusBack();
  useFirstFocus(() => first.current);
  const send = async (): Promise<void> => {
    setBusy(true);
    try {
      const answer = await post<{ readonly sent: readonly Sent[] }>(
        `/rotas/${part(rota)}/rehearse`,
        {},
      );
      setSent(answer.sent);
      setProblem("");
    } catch (error) {
      setProblem(`Could not send the tests: ${(error as Refusal).message}`);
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
            This sends a test notification to {many(line.length, "person", "people")} through every
            contact method, including phone calls.
          </>
        ) : failed.length === 0 ? (
          <b>All test notifications were sent.</b>
        ) : (
          <b class="refused">{many(failed.length, "test")} failed.</b>
        )}
      </p>
      <Problem text={problem} />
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
                  {way === 0 ? "No contact method" : visible(wayTitle(known ?? { kind }))}
                </span>
                <span class={`state-word ${error === undefined ? "told" : "refused"}`}>
                  <Sign name={error === undefined ? "told" : "refused"} />
                  <span>{visible(error ?? "sent")}</span>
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
