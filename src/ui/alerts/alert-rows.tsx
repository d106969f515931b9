/** The rows of firing, silenced and resolved alerts, with their actions. */

import { isUntaken } from "../acks/holder.ts";
import type { Holding } from "../acks/use-holding.tsx";
import type { Silence } from "../api/answers.ts";
import { Sure } from "../components/confirm-button.tsx";
import { about, coming, many } from "../components/format.ts";
import { Sign, Time } from "../components/level-icon.tsx";
import { Name } from "../components/name.tsx";
import { AlertSilence } from "../silences/alert-silence.tsx";
import { covers, firstChoice } from "../silences/draft.ts";
import type { Alert, Fold } from "./alert.ts";
import { AlertRow, type Hours } from "./alert-row.tsx";
import type { Marks } from "./selection/use-marks.ts";

/** Props that all rows share. */
export interface RowParts {
  readonly hours: Hours;
  readonly refine: (word: string) => void;
  readonly unfold: (key: string) => void;
}

/** The state of the silence form that is open below a row. */
export interface Draft {
  readonly fold: Fold;
  readonly chosen: ReadonlySet<string>;
}

interface OpenRowProps extends RowParts {
  readonly fold: Fold;
  readonly open: readonly Alert[];
  readonly marked: Marks;
  readonly holding: Holding;
  readonly isFresh: boolean;
  readonly draft: Draft | undefined;
  readonly change: (draft: Draft | undefined) => void;
  /** Called after a silence is created. */
  readonly onDone: () => void;
}

export function OpenRow(props: OpenRowProps) {
  const { fold, open, marked, holding, isFresh, draft, change, onDone, ...parts } = props;
  const isAsked = draft?.fold.key === fold.key;
  const isCovered = draft !== undefined && covers(draft.fold.first, draft.chosen, fold.first);
  const marks = [isCovered ? "covered" : "", isFresh ? "fresh" : ""].join(" ");
  const ask = (): void => {
    const chosen = firstChoice(fold.first, fold.all.length > 1);
    change(isAsked ? undefined : { fold, chosen });
  };
  return (
    <AlertRow
      {...{ fold, marks, ...parts }}
      pick={{ isPicked: marked.has(fold.all), toggle: () => marked.toggle(fold.all) }}
      action={
        <span class="acts">
          <Take alerts={fold.all} holding={holding} />
          <button type="button" class="act" aria-expanded={isAsked} onClick={ask}>
            Silence
          </button>
        </span>
      }
    >
      {isAsked && (
        <AlertSilence
          alert={fold.first}
          chosen={draft.chosen}
          covered={open.filter((one) => covers(fold.first, draft.chosen, one)).length}
          choose={(chosen) => change({ fold, chosen })}
          onCancel={() => change(undefined)}
          onDone={onDone}
        />
      )}
    </AlertRow>
  );
}

/** Offers Acknowledge, or Unacknowledge if the current user is the assignee. */
function Take({ alerts, holding }: { alerts: readonly Alert[]; holding: Holding }) {
  const free = alerts.filter(isUntaken);
  if (free.length > 0) {
    return (
      <button type="button" class="act" onClick={() => holding.take(free)}>
        {free.length === 1 ? "Acknowledge" : "Acknowledge all"}
      </button>
    );
  }
  const isMine = alerts.every(({ acknowledged }) => acknowledged?.user === holding.name);
  if (!isMine) return null;
  return (
    <button type="button" class="act" onClick={() => holding.giveBack(alerts)}>
      Unacknowledge
    </button>
  );
}

interface PaleRowProps extends RowParts {
  readonly alert: Alert;
}

const alone = (alert: Alert): Fold => ({ key: alert.key, first: alert, all: [alert] });

interface SilencedRowProps extends PaleRowProps {
  readonly silence: Silence | undefined;
  /** The number of alerts that the silence matches. */
  readonly covered: number;
  readonly end: (id: string) => void;
}

export function SilencedRow({ alert, silence, covered, end, ...parts }: SilencedRowProps) {
  const until = silence === undefined ? "silenced" : `until ${coming(Date.parse(silence.ends))}`;
  return (
    <AlertRow
      {...{ fold: alone(alert), marks: "", ...parts }}
      told={
        <ul class="outcomes">
          <li class="held" title={silence?.comment}>
            <Sign name="held" />
            <Name>{silence === undefined ? until : `${until}, ${silence.author}`}</Name>
          </li>
        </ul>
      }
      action={
        <span class="acts">
          <Sure
            does="Expire"
            what={`silence for ${alert.title}`}
            asks={`This silence matches ${many(covered, "alert")}.`}
            isSmall={covered < 2}
            onSure={() => end(alert.silence)}
          />
        </span>
      }
    />
  );
}

export function RecoveredRow({ alert, ...parts }: PaleRowProps) {
  return (
    <AlertRow
      {...{ fold: alone(alert), marks: "", ...parts }}
      action={
        <span class="ago">
          <Time at={alert.endedMs} text={`${about(parts.hours.to - alert.endedMs)} ago`} />
        </span>
      }
    />
  );
}
