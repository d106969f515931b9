/** Shows the silence that mutes an alert, and expires it. */

import { useState } from "preact/hooks";
import type { ApiError } from "../api/api.ts";
import { ConfirmButton } from "../components/confirm-button.tsx";
import { pluralize } from "../components/format.ts";
import { StatusIcon, Time } from "../components/level-icon.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { Permitted } from "../components/permitted.tsx";
import { expireBatch } from "../silences/batches.ts";
import type { EventData } from "./load-event.ts";

interface Props {
  readonly silence: NonNullable<EventData["silence"]>;
  readonly refresh: () => void;
}

export function ActiveSilence({ silence, refresh }: Props) {
  const [errorText, setErrorText] = useState("");
  const end = async (id: string): Promise<void> => {
    await expireBatch(id).catch((error: ApiError) => setErrorText(error.message));
    refresh();
  };
  const { covered } = silence;
  return (
    <p class="silenced">
      <StatusIcon name="muted" />
      <span>
        Silenced by <Name>{silence.author}</Name> until <Time at={Date.parse(silence.ends)} />
        {silence.comment !== "" && (
          <>
            : <q>{escapeHidden(silence.comment)}</q>
          </>
        )}
      </span>
      <Permitted to="respond">
        <ConfirmButton
          action="Expire"
          target="silence"
          warning={`This silence matches ${pluralize(covered, "alert")}.`}
          skipsConfirmation={covered < 2}
          onConfirm={() => end(silence.id)}
        />
      </Permitted>
      {errorText !== "" && (
        <span class="failure">Could not expire the silence: {escapeHidden(errorText)}</span>
      )}
    </p>
  );
}
