/** The Timeline section of the alert details: past events and pending escalations. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { receiverName } from "#alert/receiver-name.ts";
import type { Alert } from "../alerts/alert.ts";
import type { LevelName } from "../api/answers.ts";
import type { Refusal } from "../api/api.ts";
import { clock } from "../components/format.ts";
import { Mark, Sign, type SignName, Time } from "../components/level-icon.tsx";
import { Name, visible } from "../components/name.tsx";
import { Lanes } from "./lanes.tsx";
import { hoursWith, type Step as ToCome } from "./planned.ts";
import type { Line, Told } from "./timeline.ts";
import { loadValues, type Values } from "./values.tsx";

interface Props {
  readonly alert: Alert;
  readonly told: Told;
  readonly now: number;
  /** Pending escalations, earliest first. */
  readonly next: readonly ToCome[];
  /** The task ID. Empty until the history has loaded. */
  readonly task: string;
  readonly showAll: () => void;
  /** Rendered below the last entry. */
  readonly children: ComponentChildren;
}

export function Happened({ alert, told, now, next, task, showAll, children }: Props) {
  const { lines, hours, hasMore, isForgotten } = told;
  const [values, setValues] = useState<Values>();
  return (
    <div>
      <h2 class="caption">Timeline</h2>
      {lines.length > 0 && (
        <Lanes
          {...{ runs: alert.runs, lines, values, now, next, ...hoursWith(next, hours, now) }}
        />
      )}
      {values === undefined && task !== "" && lines.length > 0 && (
        <AskValues ask={() => loadValues(task, alert, hours)} onFound={setValues} />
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
        {isForgotten && (
          <li>
            <span />
            <Sign name="held" />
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
            <Sign name="waiting" />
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

interface AskProps {
  readonly ask: () => Promise<Values | undefined>;
  readonly onFound: (values: Values) => void;
}

function AskValues({ ask, onFound }: AskProps) {
  const [isAsking, setAsking] = useState(false);
  const [problem, setProblem] = useState("");
  const run = async (): Promise<void> => {
    setAsking(true);
    try {
      const found = await ask();
      if (found === undefined) setProblem("InfluxDB has no data for this period.");
      else onFound(found);
    } catch (error) {
      setProblem(`Could not load the data: ${(error as Refusal).message}.`);
    }
    setAsking(false);
  };
  return (
    <p class="ask-values">
      {isAsking ? (
        "Querying InfluxDB…"
      ) : (
        <button type="button" class="link" onClick={run}>
          Show chart
        </button>
      )}{" "}
      <span role="status">{visible(problem)}</span>
    </p>
  );
}

/** Shows the time only if it differs from that of the previous entry. */
function Step({ line, before }: { line: Line; before: Line | undefined }) {
  const isNew = before === undefined || clock(before.at, true) !== clock(line.at, true);
  return (
    <li class={isNew ? "new" : ""}>
      <span>{isNew && <Time at={line.at} seconds />}</span>
      {isLevel(line.sign) ? <Mark level={line.sign} isNamed /> : <Sign name={line.sign} />}
      <p class={line.sign === "refused" ? "refused" : ""}>
        {line.what !== "" && (
          <b>
            {line.handler !== "" && <Name>{receiverName(line.handler)}</Name>} {visible(
              line.what,
            )}{" "}
          </b>
        )}
        <span>{visible(line.more)}</span>
      </p>
    </li>
  );
}

function isLevel(sign: SignName | LevelName): sign is LevelName {
  return sign === sign.toUpperCase();
}
