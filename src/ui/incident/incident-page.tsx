/** The page that every message links to: one incident, during and after it. */

import { useEffect, useState } from "preact/hooks";
import type { Incident } from "#api/incidents.ts";
import { shellWord } from "#lib/formats/shell-word.ts";
import { useNamePrompt } from "../acks/name-prompt.tsx";
import { call } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useCanRespond } from "../api/user.ts";
import { ErrorMessage, useActionRunner } from "../components/action-runner.tsx";
import { CopyButton } from "../components/copy-button.tsx";
import { formatDuration, pluralize } from "../components/format.ts";
import { Command, LevelIcon } from "../components/level-icon.tsx";
import { StaleWarning } from "../components/loading.tsx";
import { escapeHidden } from "../components/name.tsx";
import { linkTo, type Route } from "../components/route.ts";
import { BackLink } from "../components/scroll-restore.tsx";
import { setTitle } from "../components/title.ts";
import { Note } from "../event/note.tsx";
import { Description, Labels, State, Title } from "../event/summary.tsx";
import { Timeline } from "../event/timeline.tsx";
import { IncidentChart } from "./chart.tsx";
import { IncidentResponse } from "./response.tsx";

const EVERY_MS = 10_000;

export function IncidentPage({ route }: { route: Route }) {
  const [topic = "", id = "", at = ""] = ["topic", "id", "at"].map(
    (name) => route.query.get(name) ?? "",
  );
  const query = { topic, id, at };
  const key = JSON.stringify(query);
  const polled = usePolled(
    `incident ${key}`,
    (signal) => call("GET /alerts/incident", { query, signal }),
    EVERY_MS,
  );
  const { at: now, data: incident, loadError, refresh } = polled;
  const { run, prompt } = useNamePrompt();
  const { errorText, runAction } = useActionRunner(refresh);
  const canRespond = useCanRespond();
  useEffect(() => setTitle(escapeHidden(incident?.title ?? "Incident")), [incident?.title]);
  if (incident === undefined) {
    return (
      <p class="none page">
        {loadError === undefined ? (
          "Loading incident…"
        ) : (
          <>
            Could not load the incident: {escapeHidden(loadError.message)}.{" "}
            <a class="link" href={linkTo("event", { topic, id })}>
              View alert
            </a>
          </>
        )}
      </p>
    );
  }
  const { began, description, ended, labels, level, links } = incident;
  const addNote = (text: string): void =>
    run((user) =>
      runAction("Could not add the note", () =>
        call("POST /alerts/incident/notes", { body: { ...query, text, user } }),
      ),
    );
  const span = { beganMs: Date.parse(began), endedMs: Date.parse(ended ?? "") };
  const own = incident.alerts.find((one) => one.topic === topic && one.id === id);
  return (
    <>
      <StaleWarning polled={polled} />
      <div key={key} class="event-body incident">
        <div class="wide">
          <BackLink page="alerts">Alerts</BackLink>
          <State alert={{ ...span, level: ended === null ? level : "OK" }} now={now} />
          <Title text={escapeHidden(incident.title)} />
          <Description text={description} />
          <Labels {...{ labels, links }} />
        </div>
        <IncidentChart {...{ incident, now }} alert={own} />
        <div>
          <IncidentResponse {...{ incident, refresh }} startsSilence={route.query.has("silence")} />
          <Alerts {...{ incident, now }} />
        </div>
        <div class="story">
          <Timeline entries={incident.timeline} />
          {canRespond && <Note add={addNote} />}
          <ErrorMessage text={errorText} />
          {prompt}
          <h2 class="caption">Post-mortem</h2>
          <CopyButton label="Copy as Markdown" text={incident.markdown} />
          <details class="machinery">
            <summary>Details</summary>
            <Command
              text={`kapacitor alert incident ${shellWord(topic)} ${shellWord(id)} -at ${own?.began ?? ended ?? new Date(now).toISOString()}`}
            />
          </details>
        </div>
      </div>
    </>
  );
}

const ALERTS_SHOWN = 8;

function Alerts({ incident: { alerts, size }, now }: { incident: Incident; now: number }) {
  const [isWhole, setWhole] = useState(false);
  return (
    <section class="explanation">
      <h2 class="caption">{pluralize(size, "alert")}</h2>
      <ul class="receivers">
        {alerts
          .slice(0, isWhole ? size : ALERTS_SHOWN)
          .map(({ began, ended, id, level, summary, topic }) => (
            <li key={`${topic} ${id} ${began}`}>
              <LevelIcon level={ended === null ? level : "OK"} />
              <a class="plain" href={linkTo("event", { topic, id })} dir="auto">
                {escapeHidden(summary)}
              </a>
              <span>
                {formatDuration((ended === null ? now : Date.parse(ended)) - Date.parse(began))}
              </span>
            </li>
          ))}
      </ul>
      {!isWhole && size > ALERTS_SHOWN && (
        <button type="button" class="link" onClick={() => setWhole(true)}>
          Show {alerts.length - ALERTS_SHOWN} more
        </button>
      )}
    </section>
  );
}
