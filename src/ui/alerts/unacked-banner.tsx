/** The banner about unacknowledged critical alerts and their next escalation. */

import { receiverName } from "#alert/receiver-name.ts";
import { formatDue, isUnacknowledged, nextEscalation } from "../acks/ack-format.ts";
import { pluralize } from "../components/format.ts";
import { StatusIcon } from "../components/level-icon.tsx";
import { Name, truncateMessage } from "../components/name.tsx";
import type { Alert } from "./alert.ts";

interface Props {
  readonly firing: readonly Alert[];
  readonly now: number;
  readonly take: (alerts: readonly Alert[]) => void;
}

export function UnackedBanner({ firing, now, take }: Props) {
  const unacknowledged = firing.filter(
    (alert) => alert.level === "CRITICAL" && isUnacknowledged(alert),
  );
  const [first] = unacknowledged;
  if (first === undefined) return null;
  const next = nextEscalation(unacknowledged);
  const isOne = unacknowledged.length === 1;
  return (
    <p class="error-message unacked-banner">
      <StatusIcon name="waiting" />
      <span>
        <b>
          {isOne ? (
            <q>{truncateMessage(first.title)}</q>
          ) : (
            pluralize(unacknowledged.length, "critical alert")
          )}{" "}
          {isOne ? "is" : "are"} unacknowledged.
        </b>{" "}
        {next !== undefined && (
          <>
            <Name>{receiverName(next.handler)}</Name> will be notified {formatDue(next, now)}.{" "}
          </>
        )}
        <button type="button" class="link" onClick={() => take(unacknowledged)}>
          {isOne ? "Acknowledge" : "Acknowledge all"}
        </button>
      </span>
    </p>
  );
}
