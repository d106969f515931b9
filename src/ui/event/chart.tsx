/** Charts an alert's level, and on request the values that its rule has evaluated. */

import { useState } from "preact/hooks";
import { MINUTE_MS } from "#lib/time-units.ts";
import type { Alert } from "../alerts/alert.ts";
import type { ApiError } from "../api/api.ts";
import { escapeHidden } from "../components/name.tsx";
import { Lanes } from "./lanes.tsx";
import { loadValues, type Values } from "./values.tsx";

/** Includes some time before and after, so that the chart shows what is normal. */
export function chartRange(beganMs: number, endedMs: number, now: number) {
  const marginMs = Math.max(MINUTE_MS, (endedMs - beganMs) / 5);
  return { from: beganMs - marginMs, to: Math.max(endedMs, Math.min(now, endedMs + marginMs)) };
}

export function AlertChart({ alert, task, now }: { alert: Alert; task: string; now: number }) {
  const [values, setValues] = useState<Values>();
  const range = chartRange(alert.beganMs, Math.min(alert.endedMs, now), now);
  return (
    <div class="wide">
      <Lanes {...{ runs: alert.runs, values, now, ...range }} />
      {values === undefined && task !== "" && (
        <ShowChartButton ask={() => loadValues(task, alert, range)} onFound={setValues} />
      )}
    </div>
  );
}

interface ShowChartProps {
  readonly ask: () => Promise<Values | undefined>;
  readonly onFound: (values: Values) => void;
}

export function ShowChartButton({ ask, onFound }: ShowChartProps) {
  const [isLoading, setLoading] = useState(false);
  const [errorText, setErrorText] = useState("");
  const run = async (): Promise<void> => {
    setLoading(true);
    try {
      const found = await ask();
      if (found === undefined) setErrorText("No value in this period explains the alert.");
      else onFound(found);
    } catch (error) {
      setErrorText(`Could not load the data: ${(error as ApiError).message}.`);
    }
    setLoading(false);
  };
  return (
    <p class="load-values">
      {isLoading ? (
        "Loading values…"
      ) : (
        <button type="button" class="link" onClick={run}>
          Show values
        </button>
      )}{" "}
      <span role="status">{escapeHidden(errorText)}</span>
    </p>
  );
}
