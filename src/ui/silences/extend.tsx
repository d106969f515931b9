/**
 * Extends a silence. The API cannot update silences, so this creates a longer one and then expires
 * the original.
 */

import { useRef, useState } from "preact/hooks";
import { type ApiError, call } from "../api/api.ts";
import { useInitialFocus, useRestoreFocus } from "../components/focus.ts";
import { FormButtons, FormError } from "../components/form.tsx";
import { formatFutureTime } from "../components/format.ts";
import { type Batch, expireBatch, newBatchName } from "./batches.ts";
import { LENGTHS, type Length } from "./draft.ts";
import { Lengths } from "./lengths.tsx";

interface Props {
  readonly batch: Batch;
  readonly isSending: boolean;
  /** Called with true when the request starts, and with false if it fails. */
  readonly onSend: (isSent: boolean) => void;
  readonly onDone: () => void;
  readonly onCancel: () => void;
}

export function Extend({ batch, isSending, onSend, onDone, onCancel }: Props) {
  useRestoreFocus();
  const [silence] = batch;
  const [name] = useState(newBatchName);
  const ends = Date.parse(silence.ends);
  const [length, setLength] = useState<Length>(LENGTHS[1]);
  const [errorText, setErrorText] = useState("");
  const form = useRef<HTMLFormElement>(null);
  useInitialFocus(() => form.current?.querySelector<HTMLElement>(".primary"));
  const end = length.end(ends);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { id, status, starts, author, comment } = silence;
    onSend(true);
    try {
      for (const { matchers } of batch)
        await call("POST /alerts/silences", {
          body: {
            matchers,
            author,
            comment,
            ends: new Date(end).toISOString(),
            ...(status === "pending" ? { starts } : {}),
            ...(batch.length > 1 && { batch: name }),
            ...(silence["end-with-alerts"] && { "end-with-alerts": true }),
          },
        });
      await expireBatch(id);
      onDone();
    } catch (error) {
      onSend(false);
      setErrorText((error as ApiError).message);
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
      <FormError prefix="Could not extend the silence" text={errorText} />
      <FormButtons
        action={`Silence until ${formatFutureTime(end)}`}
        disabled={isSending || end <= Date.now()}
        onCancel={onCancel}
      />
    </form>
  );
}
