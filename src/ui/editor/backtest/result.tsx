/**
 * Summarizes a backtest: how often the rule fired, how often at night, and which marks it detected.
 */

import { many, span } from "../../components/format.ts";
import { Sign, Time } from "../../components/level-icon.tsx";
import { Name, visible } from "../../components/name.tsx";
import type { TriedAlert } from "../answers.ts";
import type { Outcome } from "./count.ts";
import { isAtNight } from "./geometry.ts";
import { type Mark, toldAfter } from "./mark-coverage.ts";
import { patienceOf } from "./tried-rule.ts";

interface Props {
  /** The start of the heading, such as "In the last 24 hours". */
  readonly when: string;
  readonly alert: TriedAlert;
  readonly outcome: Outcome;
  /** The server's exact count. Undefined if the script has changed since. */
  readonly exact: number | undefined;
  /** The count for the saved version of the script. */
  readonly before: number | undefined;
  readonly marks: readonly Mark[];
  /** Says whether the result is being recalculated or is out of date. */
  readonly status: string;
  readonly hearers: readonly string[];
  readonly onWrite: (name: string, value: number) => void;
}

export function Result(props: Props) {
  const { when, alert, outcome, exact, before, marks, status, hearers } = props;
  const count = exact ?? outcome.pages.length;
  const night = outcome.pages.filter(({ at }) => isAtNight(at)).length;
  const patience = patienceOf(alert);
  return (
    <div class="result">
      <h2 id="try-title">{when} this rule would have fired</h2>
      <p class="pages-count" aria-live="polite">
        <strong>{count.toLocaleString("en")}</strong> {count === 1 ? "time" : "times"}
        {count > 0 && `, ${nightWords(night, outcome.pages.length)} at night`}
      </p>
      {marks.map((mark) => (
        <MarkTold key={mark.id} mark={mark} after={toldAfter(mark, outcome)} />
      ))}
      {before !== undefined && before !== count && (
        <p class="faint">Saved version: {many(before, "alert")}</p>
      )}
      <Hearers alert={alert} hearers={hearers} />
      {!alert["changes-only"] && count > outcome.spans.length && (
        <p class="faint">
          Every point sends a notification. Add <code>.stateChangesOnly()</code> to notify only when
          the level changes.
        </p>
      )}
      <p class="faint" role="status">
        {status}
      </p>
      {patience !== undefined && !patience.isFixed && (
        <fieldset class="choice">
          <legend>Pending period</legend>
          {patience.offers.map((value) => (
            <label key={value}>
              <input
                type="radio"
                name="patience"
                checked={value === patience.value}
                onChange={() => props.onWrite(patience.name, value)}
              />
              <span>
                {value}
                {value === patience.offers.at(-1) ? ` ${patience.unit}` : ""}
              </span>
            </label>
          ))}
        </fieldset>
      )}
    </div>
  );
}

function nightWords(night: number, all: number): string {
  if (night === 0) return "never";
  return night === all ? "always" : `${night.toLocaleString("en")} of them`;
}

function MarkTold({ mark, after }: { mark: Mark; after: number | undefined }) {
  const name = (
    <>
      “<Name>{mark.text}</Name>” at <Time at={mark.at} />
    </>
  );
  if (after === undefined) {
    return (
      <p class="told-of refused">
        <Sign name="refused" />
        <span>Missed {name}</span>
      </p>
    );
  }
  return (
    <p class="told-of">
      <Sign name="told" />
      <span>
        Detected {name}, {after < 0 ? `${span(-after)} earlier` : `${span(after)} later`}
      </span>
    </p>
  );
}

function Hearers({ alert, hearers }: { alert: TriedAlert; hearers: readonly string[] }) {
  const all = [...alert.handlers, ...hearers];
  if (all.length > 0) return <p class="faint">Would notify {visible(all.join(", "))}</p>;
  return (
    <p class="faint">
      {alert.topic === "" ? (
        "This alert has no handlers. Add .topic('…') to send it to a topic."
      ) : (
        <>
          The topic <Name>{alert.topic}</Name> has no handlers.{" "}
          <a class="link" href="#handlers">
            Add handler
          </a>
        </>
      )}
    </p>
  );
}
