/** The banner about unacknowledged critical alerts and their next escalation. */

import { receiverName } from "#alert/receiver-name.ts";
import { dueIn, isUntaken, nextOf } from "../acks/holder.ts";
import { many } from "../components/format.ts";
import { Sign } from "../components/level-icon.tsx";
import { brief, Name } from "../components/name.tsx";
import type { Alert } from "./alert.ts";

interface Props {
  readonly open: readonly Alert[];
  readonly now: number;
  readonly take: (alerts: readonly Alert[]) => void;
}

export function Nobody({ open, now, take }: Props) {
  const calling = open.filter((alert) => alert.level === "CRITICAL" && isUntaken(alert));
  const [first] = calling;
  if (first === undefined) return null;
  const next = nextOf(calling);
  const isOne = calling.length === 1;
  return (
    <p class="fault nobody">
      <Sign name="waiting" />
      <span>
        <b>
          {isOne ? <q>{brief(first.title)}</q> : many(calling.length, "critical alert")}{" "}
          {isOne ? "is" : "are"} unacknowledged.
        </b>{" "}
        {next !== undefined && (
          <>
            <Name>{receiverName(next.handler)}</Name> will be notified {dueIn(next, now)}.{" "}
          </>
        )}
        <button type="button" class="link" onClick={() => take(calling)}>
          {isOne ? "Acknowledge" : "Acknowledge all"}
        </button>
      </span>
    </p>
  );
}
