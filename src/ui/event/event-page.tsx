/** An alert's page: what is wrong, its chart, who has it, what happens next, and its timeline. */

import { useEffect, useState } from "preact/hooks";
import type { AlertRoutes } from "#api/alert-routes.ts";
import type { IncidentEntry } from "#api/incidents.ts";
import type { NotificationState } from "#api/notifications.ts";
import { DAY_MS } from "#lib/time-units.ts";
import { formatLabels } from "#matchers/label-text.ts";
import { useAckActions } from "../acks/use-ack-actions.tsx";
import type { Alert } from "../alerts/alert.ts";
import type { ApiError } from "../api/api.ts";
import { type Polled, usePolled } from "../api/polled.ts";
import { useCanRespond } from "../api/user.ts";
import { StaleWarning } from "../components/loading.tsx";
import { escapeHidden } from "../components/name.tsx";
import { linkTo, type Route } from "../components/route.ts";
import { BackLink } from "../components/scroll-restore.tsx";
import { setTitle } from "../components/title.ts";
import { editLink } from "../handlers/edit-link.ts";
import { InhibitedBy } from "../routes/inhibited-by.tsx";
import { useRouting } from "../routes/recipients.tsx";
import { AckPanel } from "./ack-panel.tsx";
import { AlertChart } from "./chart.tsx";
import { type EventData, loadEvent } from "./load-event.ts";
import { NextSteps } from "./next-steps.tsx";
import { Note } from "./note.tsx";
import { OrphanedPanel } from "./orphaned-panel.tsx";
import { loadRecentHistory, type RecentHistory } from "./recent-history.ts";
import { ActiveSilence, SilenceButton } from "./silencing.tsx";
import { Description, Facts, Labels, State, Title } from "./summary.tsx";
import { Timeline } from "./timeline.tsx";

const EVERY_MS = 2000;
/** The 30-day history changes slowly, so it is polled less often. */
const PAST_MS = 30_000;

export function EventPage({ route }: { route: Route }) {
  const topic = route.query.get("topic") ?? "";
  const id = route.query.get("id") ?? "";
  const key = JSON.stringify([topic, id]);
  const polled = usePolled(`event ${key}`, (signal) => loadEvent(topic, id, signal), EVERY_MS);
  const past = usePolled(`past ${key}`, (signal) => loadRecentHistory(topic, id, signal), PAST_MS);
  const { data, loadError } = polled;
  useEffect(() => {
    setTitle(data === undefined ? id : escapeHidden(data.alert.title));
  }, [data, id]);
  if (data !== undefined) {
    return (
      <>
        <StaleWarning polled={polled} />
        <AlertDetails key={key} data={data} past={past.data} polled={polled} />
      </>
    );
  }
  return (
    <p class="none page">
      {loadError === undefined ? "Loading alert…" : <LoadError loadError={loadError} />}
    </p>
  );
}

function LoadError({ loadError }: { loadError: ApiError }) {
  return (
    <>
      {loadError.status === 404
        ? "Alert not found. It was deleted, or the member that raised it is down. "
        : `Could not load the alert: ${loadError.message}. `}
      <a class="link" href="#alerts">
        All alerts
      </a>
    </>
  );
}

interface AlertDetailsProps {
  readonly data: EventData;
  /** Undefined until it has loaded. */
  readonly past: RecentHistory | undefined;
  readonly polled: Polled<EventData>;
}

function AlertDetails({ data, past, polled: { at: now, refresh } }: AlertDetailsProps) {
  const { alert, details, silence } = data;
  const { topic, id, notifications } = alert;
  const ackActions = useAckActions(refresh);
  const canRespond = useCanRespond();
  const found = useRouting({ topic, id });
  const isInhibited = notifications.recipients.some(({ state }) => state === "inhibited");
  const causes = {
    silenced: silence && <ActiveSilence {...{ silence, refresh }} />,
    inhibited: isInhibited && found?.["inhibited-by"] && <InhibitedBy found={found} />,
  };
  const task = alert.task || (past?.task ?? "");
  return (
    <div class="event-body">
      <div class="wide">
        <BackLink page="alerts">Alerts</BackLink>
        <State {...{ alert, now }} />
        <Title text={escapeHidden(alert.title)} />
        <Description text={alert.description} />
        <Labels
          labels={{ alertname: alert.rule, ...alert.tags }}
          links={alert.links ?? past?.links ?? []}
        >
          <a class="link" href={linkTo("incident", { topic, id })}>
            Incident
          </a>
          {task !== "" && (
            <a class="link" href={linkTo("editor", { id: task })}>
              Edit rule
            </a>
          )}
        </Labels>
      </div>
      <AlertChart {...{ alert, task, now }} />
      <div>
        <AckPanel {...{ data, now, ackActions }}>
          {silence === undefined && <SilenceButton {...{ alert, refresh }} />}
        </AckPanel>
        <OrphanedPanel user={ackActions.name} {...{ alert, refresh }} />
        <NextSteps answers={[notifications]} now={now} causes={alert.level === "OK" ? {} : causes}>
          {found && <RoutingLink {...{ alert, found }} />}
        </NextSteps>
      </div>
      <div>
        <AlertTimeline {...{ data, past, now }} />
        {canRespond && (alert.level !== "OK" || data.timeline.entries.length > 0) && (
          <Note add={(text) => ackActions.addNote(alert, text)} />
        )}
      </div>
      <Facts {...{ alert, details, past }} />
    </div>
  );
}

/** Leads to the routes that the alert takes, or to the form for a topic that has no handler. */
function RoutingLink({
  alert: { notifications, topic },
  found,
}: {
  alert: Alert;
  found: AlertRoutes;
}) {
  if (found.labels !== undefined && found.file !== "")
    return (
      <a class="link" href={linkTo("routes", { labels: formatLabels(found.labels) })}>
        Show routes
      </a>
    );
  if (notifications.state !== "no-route") return null;
  return found.labels === undefined ? (
    <a class="primary" href={editLink(topic)}>
      Add handler
    </a>
  ) : (
    <a class="primary" href="#routes">
      Open Routes
    </a>
  );
}

const STATED_ABOVE: Partial<Record<NotificationState, IncidentEntry["kind"]>> = {
  failed: "failed",
  retrying: "failed",
  silenced: "muted",
  inhibited: "muted",
  muted: "muted",
};

/** Shows the last 24 hours and the whole latest firing, until it is expanded. */
function AlertTimeline({
  data: { alert, timeline },
  past,
  now,
}: Omit<AlertDetailsProps, "polled"> & { now: number }) {
  const [isWhole, setWhole] = useState(false);
  const sinceMs = Math.floor(Math.min(alert.beganMs, now - DAY_MS));
  const recent = timeline.entries.filter(({ time }) => isWhole || Date.parse(time) >= sinceMs);
  // The other sections say what is in the way now.
  const stated = STATED_ABOVE[alert.notifications.state];
  const entries = recent.filter(
    ({ kind, time }) => kind !== stated || Date.parse(time) < alert.beganMs,
  );
  return (
    <Timeline entries={entries} valuesOf={({ time }) => past?.values.get(Date.parse(time))}>
      {recent.length < timeline.entries.length && (
        <button type="button" class="link" onClick={() => setWhole(true)}>
          Show earlier events
        </button>
      )}
    </Timeline>
  );
}
