/** The Log page: this member's live log, newest first, with filters and a pause button. */

import type { RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { many } from "../components/format.ts";
import { useKeys } from "../components/keys.ts";
import { Sign, Time } from "../components/level-icon.tsx";
import { Name, visible } from "../components/name.tsx";
import type { Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { changePlace } from "../components/use-route.ts";
import { LINES_MAX, type LogLevel, type LogLine, matching, type Wanted } from "./log-line.ts";
import { useLog } from "./use-log.ts";

const CHOICES: readonly (readonly [level: LogLevel, name: string])[] = [
  ["debug", "debug"],
  ["info", "info"],
  ["warn", "warnings"],
  ["error", "errors"],
];

export function LogPage({ place }: { place: Place }) {
  const { query } = place;
  const level = CHOICES.find(([one]) => one === query.get("level"))?.[0] ?? "info";
  const [filter, withRequests] = [query.get("q") ?? "", query.get("requests") === "yes"];
  const [isPaused, setPaused] = useState(false);
  const { lines, waiting, refusal, clear } = useLog(level === "debug", isPaused);
  const field = useRef<HTMLInputElement>(null);
  useKeys({ "/": () => field.current?.focus(), p: () => setPaused(!isPaused) });
  useEffect(() => {
    setTitle("Log");
  }, []);
  const wanted = { level, withRequests, text: filter };
  const shown = matching(lines, wanted);
  const more = matching(waiting, wanted).length;
  return (
    <section class="now">
      <div class="heading">
        <h1>Log</h1>
        <p class="aside" role="status">
          {isPaused
            ? `Paused${more > 0 ? `, ${many(more, "new line")}` : ""}`
            : refusal === undefined
              ? "Live"
              : "Disconnected"}
        </p>
        <p class="go">
          <button type="button" class="act" onClick={clear}>
            Clear
          </button>
          <button
            type="button"
            class={isPaused ? "primary" : "act"}
            onClick={() => setPaused(!isPaused)}
          >
            {isPaused ? "Resume" : "Pause"}
          </button>
        </p>
      </div>
      <Finder {...{ place, field, wanted }} />
      {refusal !== undefined && refusal.status !== 0 && (
        <p class="fault" role="alert">
          <Sign name="refused" />
          <span>
            <strong>Could not stream the log:</strong> {visible(refusal.message)}
          </span>
        </p>
      )}
      {shown.length === 0 && (
        <p class="none">
          {lines.length === 0
            ? "No log entries yet. New entries appear as they are written."
            : `None of the last ${many(lines.length, "line")} match the filter.`}
        </p>
      )}
      <ol class="log">
        {shown.slice(0, LINES_MAX).map((line) => (
          <Line key={line.id} line={line} />
        ))}
      </ol>
      {shown.length >= LINES_MAX && (
        <p class="none">
          This page shows the last {many(LINES_MAX, "line")} only. Older lines are in the server’s
          log file.
        </p>
      )}
    </section>
  );
}

interface FinderProps {
  readonly place: Place;
  readonly field: RefObject<HTMLInputElement | null>;
  readonly wanted: Wanted;
}

/** The filter controls, whose values are kept in the URL. */
function Finder({ place, field, wanted }: FinderProps) {
  const { level, withRequests, text } = wanted;
  return (
    <div class="log-finder">
      <label>
        <span class="unseen">Search the log</span>
        <input
          class="field"
          ref={field}
          value={text}
          placeholder="Search the log"
          spellcheck={false}
          onInput={({ currentTarget }) => changePlace(place, { q: currentTarget.value })}
          onKeyDown={({ key, currentTarget }) =>
            key === "Escape" && currentTarget.closest("main")?.focus()
          }
        />
      </label>
      <fieldset class="choice">
        <legend>Level</legend>
        {CHOICES.map(([one, name]) => (
          <label key={one}>
            <input
              type="radio"
              name="level"
              checked={one === level}
              onChange={() => changePlace(place, { level: one })}
            />
            <span>{name}</span>
          </label>
        ))}
      </fieldset>
      <label>
        <input
          type="checkbox"
          checked={withRequests}
          onChange={() => changePlace(place, { requests: withRequests ? "" : "yes" })}
        />{" "}
        Include successful HTTP requests
      </label>
      <code class="faint">kapacitor logs last=100 lvl={level}+</code>
    </div>
  );
}

function Line({ line }: { line: LogLine }) {
  const { at, level, message, fields } = line;
  return (
    <li class={level}>
      <Time at={at} seconds />
      <span class="level">
        {level === "error" && <Sign name="refused" />}
        {level}
      </span>
      <p>
        <Name class="said">{message}</Name>
        {fields.map(([key, value]) => (
          <span key={key}>
            {" "}
            <i>{visible(key)}=</i>
            <Name>{value}</Name>
          </span>
        ))}
      </p>
    </li>
  );
}
