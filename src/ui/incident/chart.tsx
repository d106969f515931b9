/** Charts the number of firing alerts, and the values of one alert if its task has data. */

import { useState } from "preact/hooks";
import type { Incident } from "#api/incidents.ts";
import { chartRange, ShowChartButton } from "../event/chart.tsx";
import { Lanes } from "../event/lanes.tsx";
import { loadValues, type Values } from "../event/values.tsx";

interface Props {
  readonly incident: Incident;
  readonly alert: Incident["alerts"][number] | undefined;
  readonly now: number;
}

export function IncidentChart({ incident, alert, now }: Props) {
  const [values, setValues] = useState<Values>();
  const endOf = (ended: string | null): number => (ended === null ? now : Date.parse(ended));
  const { from, to } = chartRange(Date.parse(incident.began), endOf(incident.ended), now);
  const runs = incident.alerts.flatMap(
    ({ began, ended, level, changes = [{ level, time: began }] }) =>
      changes.flatMap((one, i) =>
        one.level === "OK"
          ? []
          : {
              level: one.level,
              from: Date.parse(one.time),
              to: endOf(changes[i + 1]?.time ?? ended),
            },
      ),
  );
  const peak = incident.counts.reduce((max, { firing }) => Math.max(max, firing), 1);
  const steps = incident.counts.map(
    ({ firing, time }) =>
      `H${(100 * (Date.parse(time) - from)) / (to - from)}V${100 - (100 * firing) / peak}`,
  );
  return (
    <div class="wide">
      <Lanes {...{ runs, values, from, to, now }}>
        {peak > 1 && (
          <>
            <span>
              Firing
              <br />
              0–{peak}
            </span>
            <div class={`lane values firing-${incident.level.toLowerCase()}`}>
              <svg viewBox="0 -1 100 102" preserveAspectRatio="none" aria-hidden="true">
                <path class="area" d={`M0 100${steps.join("")}H101V100`} />
              </svg>
            </div>
          </>
        )}
      </Lanes>
      {values === undefined && alert?.task && (
        <ShowChartButton
          ask={() => loadValues(alert.task, alert, { from, to })}
          onFound={setValues}
        />
      )}
    </div>
  );
}
