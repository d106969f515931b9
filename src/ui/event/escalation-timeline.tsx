/** The Timeline section of the alert details: past events and pending escalations. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { receiverName } from "#alert/receiver-name.ts";
import type { Level as LevelName } from "#api/schema.ts";
import type { Alert } from "../alerts/alert.ts";
import type { ApiError } from "../api/api.ts";
import { formatTime } from "../components/format.ts";
import { LevelIcon, StatusIcon, type StatusIconName, Time } from "../components/level-icon.tsx";
import { escapeHidden, Name } from "../components/name.tsx";
import { Lanes } from "./lanes.tsx";
import { extendRange, type Step as ToCome } from "./pending-escalations.ts";
import type { Timeline, TimelineEntry } from "./timeline.ts";
import { loadValues, type Values } from "./values.tsx";

interface Props {
  readonly alert: Alert;
  readonly timeline: Timeline;
  readonly now: number;
  /** Pending escalations, earliest first. */
  readonly next: readonly ToCome[];
  /** The task ID. Empty until the history has loaded. */
  readonly task: string;
  readonly showAll: () => void;
  /** Rendered below the last entry. */
  readonly children: ComponentChildren;
}

export function EscalationTimeline({ alert, timeline, now, next, task, showAll, children }: Props) {
  const { lines, hours, hasMore, isTruncated } = timeline;
  const [values, setValues] = useState<Values>();
  return (
    <div>
      <h2 class="caption">Timeline</h2>
      {lines.length > 0 && (
        <Lanes
          {...{ runs: alert.runs, lines, values, now, next, ...extendRange(next, hours, now) }}
        />
      )}
      {values === undefined && task !== "" && lines.length > 0 && (
        <ShowChartButton ask={() => loadValues(task, alert, hours)} onFound={setValues} />
      )}
      <ol class="steps" aria-label="Timeline">
        {hasMore && (
          <li>
            <span />
            <span />
            <p>
              <button type="button" class="link" onClick={showAll}>
                Show earlier events
              </button>
            </p>
          </li>
        )}
        {isTruncated && (
          <li>
            <span />
            <StatusIcon name="muted" />
            <p class="faint">Earlier events are no longer in the history.</p>
          </li>
        )}
        {lines.map((line, index) => (
          <Step
            key={`${line.at} ${line.handler} ${line.what}`}
            {...{ line, before: lines[index - 1] }}
          />
        ))}
        {next.map(({ handler, when, more }) => (
          <li key={`next ${handler}`} class="next">
            <span>{when}</span>
            <StatusIcon name="waiting" />
            <p>
              <Name>{receiverName(handler)}</Name>
              {more !== "" && `, ${more}`}
            </p>
          </li>
        ))}
        {lines.length === 0 && (
          <li class="none">
            No events are recorded. This alert is older than the <code>history-retention</code>{" "}
            period.
          </li>
        )}
      </ol>
      {children}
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
        "Querying InfluxDB…"
      ) : (
        <button type="button" class="link" onClick={run}>
          Show chart
        </button>
      )}{" "}
      <span role="status">{escapeHidden(errorText)}</span>
    </p>
  );
}

/** Shows the time only if it differs from that of the previous entry. */
function Step({ line, before }: { line: TimelineEntry; before: TimelineEntry | undefined }) {
  const isNew = before === undefined || formatTime(before.at, true) !== formatTime(line.at, true);
  return (
    <li class={isNew ? "new" : ""}>
      <span>{isNew && <Time at={line.at} seconds />}</span>
      {isLevel(line.icon) ? (
        <LevelIcon level={line.icon} isNamed />
      ) : (
        <StatusIcon name={line.icon} />
      )}
      <p class={line.icon === "failure" ? "failure" : ""}>
        {line.what !== "" && (
          <b>
            {line.handler !== "" && <Name>{receiverName(line.handler)}</Name>}{" "}
            {escapeHidden(line.what)}{" "}
          </b>
        )}
        <span>{escapeHidden(line.more)}</span>
      </p>
    </li>
  );
}

function isLevel(icon: StatusIconName | LevelName): icon is LevelName {
  return icon === icon.toUpperCase();
}
