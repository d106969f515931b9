/** Who has an incident and who is notified next, with the buttons to acknowledge and silence it. */

import { useState } from "preact/hooks";
import type { Incident } from "#api/incidents.ts";
import { formatList } from "#api/notification-text.ts";
import type { AlertNotifications } from "#api/notifications.ts";
import type { EventQuery } from "#api/topics.ts";
import { silencesOf } from "#matchers/by-id.ts";
import { formatMatcher } from "#matchers/syntax.ts";
import { isUnacknowledged } from "../acks/ack-format.ts";
import { ReassignButton } from "../acks/reassign-button.tsx";
import { useAckActions } from "../acks/use-ack-actions.tsx";
import { type Alert, alertOf } from "../alerts/alert.ts";
import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { pluralize } from "../components/format.ts";
import { escapeHidden } from "../components/name.tsx";
import { NextSteps, Notified } from "../event/next-steps.tsx";
import { AlertSilence } from "../silences/alert-silence.tsx";
import { defaultMatchers, groupMatchers, matchersOf } from "../silences/draft.ts";
import { SilenceForm } from "../silences/silence-form.tsx";

interface Props {
  readonly incident: Incident;
  /** Opens the silence form at once, for the Silence link of a message. */
  readonly startsSilence: boolean;
  readonly refresh: () => void;
}

const EVERY_MS = 5_000;

interface Group {
  readonly all: readonly Alert[];
  /** The matchers for a silence. Absent if labels would also match alerts of other incidents. */
  readonly proposed?: ReadonlySet<string>;
}

async function loadGroup({ alerts, key, size }: Incident, signal: AbortSignal): Promise<Group> {
  const list = (query: EventQuery) =>
    call("GET /alerts/events", { query: { "min-level": "INFO", ...query }, signal });
  // The group can also have alerts of an earlier or later incident.
  const shown = new Set(alerts.map(({ topic, id }) => JSON.stringify([topic, id])));
  const { events } = await list({ incident: key, notifications: true });
  const all = events.map(alertOf).filter((one) => size > alerts.length || shown.has(one.key));
  const [first] = all;
  if (first === undefined) return { all };
  const proposed =
    all.length === 1
      ? defaultMatchers(first)
      : groupMatchers({ key, first, all, size: all.length });
  if (proposed === undefined) return { all };
  const { total } = await list({
    matcher: matchersOf(first, proposed).map((one) => formatMatcher(one)),
    limit: 0,
  });
  return total === all.length ? { all, proposed } : { all };
}

export function IncidentResponse({ incident, startsSilence, refresh }: Props) {
  const isFiring = incident.ended === null;
  const polled = usePolled(
    `group ${incident.key} ${incident.began} ${isFiring}`,
    async (signal): Promise<Group> => (isFiring ? await loadGroup(incident, signal) : { all: [] }),
    EVERY_MS,
  );
  const changed = (): void => {
    polled.refresh();
    refresh();
  };
  const { data: group = { all: [] }, at: now } = polled;
  const open = group.all.filter(isUnacknowledged).length;
  const answers = group.all.map(({ notifications }) => notifications);
  return (
    <>
      <section class="explanation" aria-labelledby="who-title">
        <h2 id="who-title">Assignee</h2>
        <strong>{escapeHidden(incident.response)}.</strong>
        {open > 0 && open < answers.length && (
          <p>
            {open} of {answers.length} alerts {open === 1 ? "is" : "are"} unacknowledged.
          </p>
        )}
        <CurrentAssignee {...{ incident, answers }} />
        <Notified answers={answers} />
        <Actions {...{ group, now, startsSilence, changed }} />
      </section>
      <NextSteps {...{ answers, now }} />
    </>
  );
}

/** The headline names everyone who has acknowledged, and so not always who has the incident now. */
function CurrentAssignee({
  incident,
  answers,
}: {
  incident: Incident;
  answers: readonly AlertNotifications[];
}) {
  const hasChanged = incident.timeline.some(({ kind }) => kind === "handover");
  if (!hasChanged || answers.length === 0) return null;
  const names = [...new Set(answers.flatMap(({ assignee }) => assignee?.name ?? []))];
  const text = names.length === 0 ? "Now unacknowledged." : `Now assigned to ${formatList(names)}.`;
  return <p>{escapeHidden(text)}</p>;
}

interface ActionsProps extends Pick<Props, "startsSilence"> {
  readonly group: Group;
  readonly now: number;
  readonly changed: () => void;
}

function Actions({ group: { all, proposed }, now, startsSilence, changed }: ActionsProps) {
  const actions = useAckActions(changed);
  const [isSilencing, setSilencing] = useState(startsSilence);
  const [edited, choose] = useState<ReadonlySet<string>>();
  const health = usePolled("health", (signal) => call("GET /alerts/health", { signal }), EVERY_MS);
  const [first] = all;
  if (first === undefined) return null;
  const open = all.filter(isUnacknowledged);
  const others = all.filter(({ acknowledged: ack }) => ack?.user !== actions.name || ack.asked);
  const chosen = edited ?? proposed;
  const onCancel = (): void => setSilencing(false);
  const onDone = (): void => {
    onCancel();
    changed();
  };
  return (
    <>
      <div class="go">
        {open.length > 0 && (
          <button type="button" class="primary" onClick={() => actions.acknowledge(open)}>
            {open.length === 1 ? "Acknowledge" : `Acknowledge all ${open.length}`}
          </button>
        )}
        {open.length === 0 && others.length > 0 && (
          <button type="button" class="act" onClick={() => actions.acknowledge(others)}>
            Assign to me
          </button>
        )}
        <ReassignButton
          alerts={all}
          health={health.data?.handlers ?? []}
          now={now}
          hand={(handler, note) => actions.reassign(all, handler, note)}
        />
        {all.every(({ silence }) => silence !== "") ? (
          <a class="link" href="#silences">
            Silenced
          </a>
        ) : (
          !isSilencing && (
            <button type="button" class="act" onClick={() => setSilencing(true)}>
              Silence
            </button>
          )
        )}
      </div>
      {isSilencing && chosen !== undefined && (
        <AlertSilence alert={first} {...{ chosen, choose, onCancel, onDone }} />
      )}
      {isSilencing && chosen === undefined && (
        <SilenceForm
          silences={silencesOf(all)}
          covered={all.length}
          covers={`Matches the ${pluralize(all.length, "alert")} of this incident.`}
          isOfAlert
          {...{ onCancel, onDone }}
        >
          {null}
        </SilenceForm>
      )}
      {actions.feedback}
    </>
  );
}
