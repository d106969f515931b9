/** Creates or expires a silence from the alert details page. */

import { useState } from "preact/hooks";
import { type Refusal, remove } from "../api/api.ts";
import { Sure } from "../components/confirm-button.tsx";
import { many } from "../components/format.ts";
import { Sign, Time } from "../components/level-icon.tsx";
import { Name, visible } from "../components/name.tsx";
import { AlertSilence } from "../silences/alert-silence.tsx";
import { covers, firstChoice } from "../silences/draft.ts";
import type { Loaded } from "./load-event.ts";

export function Silencing({ data, again }: { data: Loaded; again: () => void }) {
  const { alert, others, silences } = data;
  const [chosen, setChosen] = useState<ReadonlySet<string>>();
  const silence = silences.find(({ id }) => id === alert.silence);
  const [problem, setProblem] = useState("");
  const end = async (id: string): Promise<void> => {
    await remove(`/alerts/silences/${id}`).catch((error: Refusal) => setProblem(error.message));
    again();
  };
  if (silence !== undefined) {
    const covered = others.filter((one) => one.silence === silence.id).length;
    return (
      <p class="go aside silenced">
        <Sign name="held" />
        <span>
          Silenced by <Name>{silence.author}</Name> until <Time at={Date.parse(silence.ends)} />
        </span>
        <Sure
          does="Expire"
          what="silence"
          asks={`This silence matches ${many(covered, "alert")}.`}
          isSmall={covered < 2}
          onSure={() => end(silence.id)}
        />
        {problem !== "" && (
          <span class="refused">Could not expire the silence: {visible(problem)}</span>
        )}
      </p>
    );
  }
  if (chosen === undefined) {
    return (
      <button type="button" class="act" onClick={() => setChosen(firstChoice(alert, false))}>
        Silence
      </button>
    );
  }
  return (
    <AlertSilence
      {...{ alert, chosen, choose: setChosen }}
      covered={Math.max(1, others.filter((one) => covers(alert, chosen, one)).length)}
      onCancel={() => setChosen(undefined)}
      onDone={() => {
        setChosen(undefined);
        again();
      }}
    />
  );
}
