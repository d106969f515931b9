/** The History page: alerts over time, the noisiest alerts and tasks, and marks. */

import { useEffect } from "preact/hooks";
import { shortTopic } from "../alerts/alert.ts";
import type { HistorySummary, NamedMoment, Noise, Session } from "../api/answers.ts";
import { get } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { durationMs, many, span } from "../components/format.ts";
import { Command, Mark } from "../components/level-icon.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo, type Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { Chart } from "./chart.tsx";
import { Happened } from "./event-list.tsx";
import { HistoryFinder } from "./finder.tsx";
import { Moments } from "./moments.tsx";
import { asked, type Span, spanOf, stepOf } from "./query.ts";

/** Summaries are expensive to compute and change slowly. */
const EVERY_MS = 120_000;

/** The length of each "Noisiest" list. */
const SHOWN = 8;

interface Loaded {
  readonly summary: HistorySummary;
  readonly marks: readonly NamedMoment[];
  readonly isKnown: boolean;
  /** The query string of the summary. */
  readonly words: string;
}

async function load(span: Span, filter: string, signal: AbortSignal): Promise<Loaded> {
  const now = Date.now();
  const words = asked(span, filter, now);
  const [summary, { marks }, session] = await Promise.all([
    get<HistorySummary>(`/alerts/history/summary?${words}&step=${stepOf(span, now)}`, signal),
    get<{ readonly marks: readonly NamedMoment[] }>(
      `/alerts/marks?${asked(span, "", now)}`,
      signal,
    ),
    get<Session>("/sessions", signal),
  ]);
  return { summary, marks, isKnown: session.authentication, words };
}

export function HistoryPage({ place }: { place: Place }) {
  const span = spanOf(place.query);
  const filter = place.query.get("q") ?? "";
  const key = ["days", "from", "to", "q"].map((name) => place.query.get(name) ?? "");
  const polled = usePolled(
    `history ${JSON.stringify(key)}`,
    (signal) => load(span, filter, signal),
    EVERY_MS,
  );
  const { data, at, again } = polled;
  useEffect(() => {
    setTitle("History");
  }, []);
  const finder = <HistoryFinder {...{ place, span }} now={at || Date.now()} />;
  if (data === undefined) {
    return (
      <section class="now">
        <div class="heading">
          <h1>History</h1>
        </div>
        {finder}
        <Asking what="alert history" refusal={polled.refusal} />
      </section>
    );
  }
  const { summary, marks, isKnown, words } = data;
  const hasFilter = filter.trim() !== "";
  return (
    <section class="now">
      <Stale polled={polled} />
      <div class="heading">
        <h1>
          {summary.alerts === 0 ? "No alerts" : many(summary.alerts, "alert")} {inSpan(span)}
        </h1>
      </div>
      {finder}
      <p class="lead">{recoveryWords(summary)}</p>
      {summary.counts.length + marks.length > 0 && <Chart summary={summary} marks={marks} />}
      {summary.events.length > 0 && (
        <div class="noisiest">
          <Noisiest title="Noisiest alerts" all={summary.events}>
            {(one) => (
              <>
                <a class="plain" href={linkTo("event", { topic: one.topic, id: one.id })}>
                  {visible(one.message.trim() === "" ? one.id : one.message)}
                </a>
                <small>
                  <Name>{shortTopic(one.topic)}</Name>
                </small>
              </>
            )}
          </Noisiest>
          {summary.tasks.length > 0 && (
            <Noisiest title="Noisiest tasks" all={summary.tasks}>
              {(one) => (
                <a class="plain" href={linkTo("task", { id: one.task })}>
                  <Name>{one.task}</Name>
                </a>
              )}
            </Noisiest>
          )}
        </div>
      )}
      <Moments {...{ marks, isKnown, again }} />
      {summary.events.length > 0 || hasFilter ? (
        <Happened asked={words} marks={hasFilter ? [] : marks} round={at} />
      ) : (
        <>
          <p class="lead">Every level change is recorded here. To see the history with the CLI:</p>
          <Command text="kapacitor alert history -since 24h" />
        </>
      )}
    </section>
  );
}

function inSpan({ name, title }: Span): string {
  if (name === "other") return "in this period";
  return name === "night" ? title : `in ${many(Number(name), "day")}`;
}

function recoveryWords({ alerts, recoveries, meanTimeToRecovery }: HistorySummary): string {
  if (alerts === 0) return "No alerts fired in this period.";
  const open = alerts - recoveries;
  const isOpen = open === 0 ? "" : ` ${open.toLocaleString("en")} still firing.`;
  if (recoveries === 0) return `None resolved yet.${isOpen}`;
  const mean = span(durationMs(meanTimeToRecovery));
  return `${recoveries === alerts ? "All" : recoveries.toLocaleString("en")} resolved, after ${mean} on average.${isOpen}`;
}

interface NoisiestProps<T extends Noise> {
  readonly title: string;
  readonly all: readonly T[];
  readonly children: (one: T) => preact.ComponentChildren;
}

function Noisiest<T extends Noise>({ title, all, children }: NoisiestProps<T>) {
  return (
    <section>
      <h2 class="part">{title}</h2>
      <ol class="lines noise">
        {all.slice(0, SHOWN).map((one) => (
          <li key={JSON.stringify(one)}>
            <Mark level={one.level} />
            <div>{children(one)}</div>
            <span class="counts">
              {one.alerts === 0 ? "fired earlier" : many(one.alerts, "time")}
              <small>{span(durationMs(one.trouble))} in total</small>
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}
