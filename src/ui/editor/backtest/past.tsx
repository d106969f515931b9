/** The backtest panel below the script editor. */

import { visible } from "../../components/name.tsx";
import type { Report, TriedAlert } from "../answers.ts";
import { useHearers, useMarks } from "./compared.ts";
import type { Outcome } from "./count.ts";
import { DayChart } from "./day-chart.tsx";
import { Exactly } from "./exact-progress.tsx";
import { NoData, PastSelect } from "./past-choice.tsx";
import { Result } from "./result.tsx";
import { handlesOf } from "./tried-rule.ts";
import type { PastChoice, Steering, Tried } from "./use-backtest.ts";

interface Props {
  readonly type: "stream" | "batch";
  readonly tried: Tried & Steering;
  /** The selected alert node, with its current thresholds. */
  readonly alert: TriedAlert | undefined;
  readonly outcome: Outcome | undefined;
  readonly exact: number | undefined;
  readonly before: number | undefined;
  readonly status: string;
  /** The task ID. Empty for a new task. */
  readonly task: string;
  readonly onChoose: (choice: PastChoice) => void;
  readonly onNode: (node: string) => void;
  readonly onWrite: (name: string, value: number) => void;
}

export function Past(props: Props) {
  const { tried, alert, outcome, task, onNode, onWrite } = props;
  const { report, trial, problem } = tried;
  const marks = useMarks(report?.start, report?.stop);
  const hearers = useHearers(alert?.topic ?? "");
  const isJudged = report !== undefined && report.start !== "";
  const isShown = isJudged && alert !== undefined && outcome !== undefined;
  return (
    <section class="try" aria-label="Backtest">
      <div>
        {isShown && (
          <Result
            when={trial?.choice.words ?? ""}
            alert={alert}
            outcome={outcome}
            exact={props.exact}
            before={props.before}
            marks={marks}
            hearers={hearers}
            status={props.status}
            onWrite={onWrite}
          />
        )}
        {isShown && tried.isQuick && <Exactly tried={tried} />}
        <PastSelect type={props.type} onChoose={props.onChoose} />
        {report !== undefined && report.alerts.length > 1 && (
          <label class="past">
            <span>Alert node</span>
            <select
              class="field"
              value={alert?.node}
              onChange={({ currentTarget }) => onNode(currentTarget.value)}
            >
              {report.alerts.map(({ node, line, topic }) => (
                <option key={node} value={node}>
                  {line === 0 ? node : `line ${line}`}
                  {topic === "" ? "" : `, ${visible(topic)}`}
                </option>
              ))}
            </select>
          </label>
        )}
      </div>
      <div>
        {problem !== "" && <NoData problem={problem} id={task} />}
        {report === undefined && problem === "" && <p class="none">Running backtest…</p>}
        {report !== undefined && <Errors report={report} />}
        {report !== undefined && !isJudged && <NothingJudged report={report} />}
        {isShown && problem === "" && (
          <DayChart
            report={report}
            alert={alert}
            outcome={outcome}
            handles={handlesOf(alert)}
            marks={marks}
            onMove={({ name }, value) => onWrite(name, value)}
          />
        )}
      </div>
    </section>
  );
}

/** Distinguishes a rule that received no data from a rule that never fired. */
function NothingJudged({ report: { measurements } }: { report: Report }) {
  return (
    <div class="no-data">
      <p class="fault" role="status">
        <strong>No data reached the alert node.</strong>
      </p>
      {measurements.length > 0 && (
        <p class="aside">
          The data contains these measurements: {visible(measurements.join(", "))}.
        </p>
      )}
    </div>
  );
}

const ERRORS_SHOWN = 3;

function Errors({ report: { errors } }: { report: Report }) {
  const texts = [...new Set(errors.map(({ node, error }) => `${node}: ${error}`))];
  if (texts.length === 0) return null;
  return (
    <ul class="last-errors" aria-label="Errors">
      {texts.slice(0, ERRORS_SHOWN).map((text) => (
        <li key={text} class="refused">
          {visible(text)}
        </li>
      ))}
    </ul>
  );
}
