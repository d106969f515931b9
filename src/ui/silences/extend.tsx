/**
 * Extends a silence. The API cannot update silences, so this creates a longer one and then expires
 * the original.
 */

import { useRef, useState } from "preact/hooks";
import type { Silence } from "../api/answers.ts";
import { post, type Refusal, remove } from "../api/api.ts";
import { useFirstFocus, useFocusBack } from "../components/focus-back.ts";
import { coming } from "../components/format.ts";
import { visible } from "../components/name.tsx";
import { LENGTHS, type Length } from "./draft.ts";
import { Lengths } from "./lengths.tsx";

interface Props {
  readonly silence: Silence;
  readonly isSending: boolean;
  /** Called with true when the request starts, and with false if it fails. */
  readonly onSend: (isSent: boolean) => void;
  readonly onDone: () => void;
  readonly onCancel: () => void;
}

export function Extend({ silence, isSending, onSend, onDone, onCancel }: Props) {
  useFocusBack();
  const ends = Date.parse(silence.ends);
  const [length, setLength] = useState<Length>(LENGTHS[1]);
  const [problem, setProblem] = useState("");
  const form = useRef<HTMLFormElement>(null);
  useFirstFocus(() => form.current?.querySelector<HTMLElement>(".primary"));
  const end = length.end(ends);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { id, status, matchers, starts, author, comment } = silence;
    onSend(true);
    try {
      await post("/alerts/silences", {
        matchers,
        author,
        comment,
        ends: new Date(end).toISOString(),
        ...(status === "pending" ? { starts } : {}),
      });
      await remove(`/alerts/silences/${id}`);
      onDone();
    } catch (error) {
      onSend(false);
      setProblem((error as Refusal).message);
    }
  };
  return (
    <form
      class="silence extend"
      ref={form}
      onSubmit={submit}
      onKeyDown={({ key }) => key === "Escape" && onCancel()}
    >
      <Lengths legend="Extend by" begin={ends} chosen={length} choose={setLength} />
      {problem !== "" && (
        <p class="covers refused" role="alert">
          Could not extend the silence: {visible(problem)}
        </p>
      )}
      <div class="go">
        <button type="submit" class="primary" disabled={isSending || end <= Date.now()}>
          Silence until {coming(end)}
        </button>
        <button type="button" class="link" onClick={onCancel}>
          Cancel
        </button>
      </div>
    </form>
  );
}
