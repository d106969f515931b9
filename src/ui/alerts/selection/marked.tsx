/** The toolbar of bulk actions, which replaces the filter while alerts are selected. */

import { useState } from "preact/hooks";
import { HandOver } from "../../acks/hand-over.tsx";
import { isUntaken } from "../../acks/holder.ts";
import type { Holding } from "../../acks/use-holding.tsx";
import type { Health } from "../../api/answers.ts";
import { many } from "../../components/format.ts";
import { silencesOf } from "../../silences/draft.ts";
import { SilenceForm } from "../../silences/silence-form.tsx";
import type { Marks } from "./use-marks.ts";

interface Props {
  readonly marks: Marks;
  readonly holding: Holding;
  readonly health: readonly Health[];
  readonly now: number;
  /** Called after an action, so that the list can be sorted again. */
  readonly onDone: () => void;
}

export function Marked({ marks, holding, health, now, onDone }: Props) {
  const { alerts, clear } = marks;
  const [isSilencing, setSilencing] = useState(false);
  const isMine = alerts.every(({ acknowledged }) => acknowledged?.user === holding.name);
  const done = (): void => {
    clear();
    onDone();
  };
  const isOne = alerts.length === 1;
  return (
    <section
      class="with-marked go"
      aria-label="Selected alerts"
      onKeyDown={({ key }) => key === "Escape" && !isSilencing && clear()}
    >
      <b role="status">
        {alerts.length.toLocaleString("en")} <span>selected</span>
      </b>
      {isMine ? (
        <button
          type="button"
          class="act"
          onClick={() => {
            holding.giveBack(alerts);
            done();
          }}
        >
          Unacknowledge
        </button>
      ) : (
        <button
          type="button"
          class="primary"
          onClick={() => {
            holding.take(alerts.some(isUntaken) ? alerts.filter(isUntaken) : alerts);
            done();
          }}
        >
          {isOne ? "Acknowledge" : "Acknowledge all"}
        </button>
      )}
      <HandOver
        {...{ alerts, health, now }}
        hand={(handler) => {
          holding.hand(alerts, handler);
          done();
        }}
      />
      <button
        type="button"
        class="act"
        aria-expanded={isSilencing}
        onClick={() => setSilencing(!isSilencing)}
      >
        Silence
      </button>
      <button type="button" class="link" onClick={clear}>
        Clear selection
      </button>
      {isSilencing && (
        <SilenceForm
          silences={silencesOf(alerts)}
          covered={alerts.length}
          covers={`Matches ${isOne ? "the selected alert" : `the ${many(alerts.length, "selected alert")}`}.`}
          isOfAlert
          onCancel={() => setSilencing(false)}
          onDone={done}
        >
          {null}
        </SilenceForm>
      )}
    </section>
  );
}
