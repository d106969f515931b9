/** The Alerts page: what is firing, for how long, and who was notified. */

import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { DAY_MS } from "#lib/time-units.ts";
import { useHolding } from "../acks/use-holding.tsx";
import { remove } from "../api/api.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { many } from "../components/format.ts";
import { useKeys } from "../components/keys.ts";
import { OpenCount, Strip } from "../components/level-timeline.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { Name } from "../components/name.tsx";
import type { Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { changePlace } from "../components/use-route.ts";
import { Windowed, WindowedGroups } from "../components/windowed.tsx";
import { type Alert, shortTopic } from "./alert.ts";
import type { Hours } from "./alert-row.tsx";
import { type Draft, OpenRow, RecoveredRow, type RowParts, SilencedRow } from "./alert-rows.tsx";
import { FirstUse, Quiet } from "./empty-state.tsx";
import { Faults } from "./faults.tsx";
import { toggled } from "./filter/filter.ts";
import { Finder } from "./filter/finder.tsx";
import { OwnTroubles } from "./health-alerts.tsx";
import { Tally } from "./level-counts.tsx";
import { allOf, freshWords, type Group } from "./listing.ts";
import { type Alerts, useAlerts } from "./load-alerts.ts";
import { Marked } from "./selection/marked.tsx";
import { useMarks } from "./selection/use-marks.ts";
import { Crosshair, Heads } from "./table-header.tsx";
import { Nobody } from "./unacked-banner.tsx";
import { useListing } from "./use-listing.ts";

export function AlertsPage({ place }: { place: Place }) {
  const polled = useAlerts();
  const { data, at, again } = polled;
  useEffect(() => {
    setTitle(data?.open.length === 0 ? "No firing alerts" : "Alerts");
  }, [data]);
  if (data === undefined) return <Asking what="alerts" refusal={polled.refusal} />;
  const isQuiet = data.open.length === 0;
  const hasNothing = isQuiet && data.tasks?.tasks === 0 && data.recovered.length === 0;
  const isNew = hasNothing && data.silenced.length === 0;
  return (
    <>
      <Stale polled={polled} />
      <OwnTroubles alerts={data} />
      {isNew && <FirstUse />}
      {isQuiet && !isNew && <Quiet alerts={data} now={at} />}
      {!isNew && <AlertList alerts={data} now={at} again={again} place={place} />}
    </>
  );
}

interface ListProps {
  readonly alerts: Alerts;
  readonly now: number;
  readonly again: () => void;
  readonly place: Place;
}

function AlertList({ alerts, now, again, place }: ListProps) {
  const [filter, by] = [place.query.get("q") ?? "", place.query.get("by") ?? ""];
  const [unfolded, setUnfolded] = useState<ReadonlySet<string>>(new Set());
  const [draft, setDraft] = useState<Draft>();
  const { problem, attempt } = useAttempts(again);
  const list = useRef<HTMLElement>(null);
  const field = useRef<HTMLInputElement>(null);
  const { listing, news, fresh, settle } = useListing(alerts, { filter, by, unfolded }, list);
  useListKeys(list, field);
  const holding = useHolding(again);
  const marked = useMarks(alerts.open);
  const isMarking = marked.alerts.length > 0;

  const { open } = alerts;
  const isQuiet = open.length === 0;
  const all = useMemo(() => allOf(alerts), [alerts]);
  const shown = listing.groups.flatMap((group) => group.alerts);
  const hours: Hours = { from: now - DAY_MS, to: now };
  const change = (words: Readonly<Record<string, string>>): void => changePlace(place, words);
  const parts: RowParts = {
    hours,
    refine: (word) => change({ q: toggled(filter, word) }),
    unfold: (key) => setUnfolded(new Set([...unfolded, key])),
  };
  const done = (): void => {
    setDraft(undefined);
    settle();
    again();
  };
  const lead = (): void => {
    settle();
    scrollTo({ top: 0 });
  };
  const found = filter.trim() === "" ? "" : `${shown.length} of ${open.length}`;
  const hasRows = !isQuiet || listing.recovered.length + listing.silenced.length > 0;
  return (
    <>
      {!isQuiet && <Now {...{ alerts, now }} take={holding.take} />}
      <div class="page">
        <Problem text={problem} />
        {holding.said}
      </div>
      {!isQuiet && (
        <div class={`above ${isMarking ? "marking" : ""}`}>
          <Finder {...{ filter, by, open, all, found, field, change }} />
          {isMarking && (
            <Marked {...{ marks: marked, holding, now }} health={alerts.health} onDone={done} />
          )}
        </div>
      )}
      <p class="unseen" role="status">
        {freshWords(open, fresh)}
      </p>
      <section
        class={`events ${isMarking ? "marking" : ""}`}
        aria-label="Alerts, most severe and newest first"
        ref={list}
      >
        {hasRows && (
          <Heads name={isQuiet ? "" : "Firing alerts"} hours={hours}>
            <OpenCount runs={(isQuiet ? all : shown).flatMap(({ runs }) => runs)} {...hours} />
          </Heads>
        )}
        {news > 0 && (
          <p class="news" role="status">
            <button type="button" class="primary" onClick={lead}>
              ↑ {news.toLocaleString("en")} new
            </button>
          </p>
        )}
        {!isQuiet && shown.length === 0 && (
          <p class="none">
            No firing alerts match this filter.{" "}
            <button type="button" class="link" onClick={() => change({ q: "" })}>
              Clear filter
            </button>
          </p>
        )}
        <WindowedGroups groups={listing.groups} rowsIn={({ folds }) => folds.length + 1}>
          {(group) => (
            <div key={group.name}>
              {group.name !== undefined && <GroupHead {...{ group, by, hours }} />}
              <Windowed items={group.folds}>
                {(fold) => (
                  <OpenRow
                    key={fold.key}
                    {...{ fold, open, marked, holding, draft, ...parts }}
                    isFresh={fresh.has(fold.first.key)}
                    change={setDraft}
                    onDone={done}
                  />
                )}
              </Windowed>
            </div>
          )}
        </WindowedGroups>
        <Pale name="Silenced" items={listing.silenced}>
          {(alert) => (
            <SilencedRow
              key={alert.key}
              {...{ alert, ...parts }}
              silence={alerts.silences.get(alert.silence)}
              covered={alerts.silenced.filter(({ silence }) => silence === alert.silence).length}
              end={(id) =>
                attempt("Could not expire the silence", () => remove(`/alerts/silences/${id}`))
              }
            />
          )}
        </Pale>
        <Pale name="Resolved" items={listing.recovered}>
          {(alert) => <RecoveredRow key={alert.key} {...{ alert, ...parts }} />}
        </Pale>
        <Crosshair hours={hours} />
      </section>
    </>
  );
}

interface NowProps {
  readonly alerts: Alerts;
  readonly now: number;
  readonly take: (alerts: readonly Alert[]) => void;
}

/** The counts by level, and warnings about unacknowledged alerts and failing handlers. */
function Now({ alerts, now, take }: NowProps) {
  return (
    <section class="now">
      <h1 class="tally">
        <Tally alerts={alerts.open} />
      </h1>
      <Nobody {...{ open: alerts.open, now, take }} />
      {alerts.isHealthKnown && <Faults health={alerts.health} open={alerts.open} />}
      {alerts.unlisted > 0 && (
        <p class="aside">{many(alerts.unlisted, "lower-level alert")} not shown.</p>
      )}
    </section>
  );
}

function groupName(name: string, by: string): string {
  if (by === "topic") return shortTopic(name);
  return name || (by === "who" ? "Unacknowledged" : `No ${by} tag`);
}

function GroupHead({ group, by, hours }: { group: Group; by: string; hours: Hours }) {
  const { name = "", alerts } = group;
  return (
    <div class="row group">
      <h2 class="tally">
        <Name>{groupName(name, by)}</Name>
        {alerts.length > 1 && <Tally alerts={alerts} />}
      </h2>
      {alerts.length > 1 && <Strip runs={alerts.flatMap(({ runs }) => runs)} {...hours} />}
    </div>
  );
}

/** A dimmed section for silenced or resolved alerts. */
function Pale(props: {
  readonly name: string;
  readonly items: readonly Alert[];
  readonly children: (alert: Alert) => ComponentChildren;
}) {
  const { name, items, children } = props;
  if (items.length === 0) return null;
  return (
    <>
      <h2 class="row quiet-head">
        <span />
        <span>
          {name} <span class="faint">{items.length}</span>
        </span>
      </h2>
      <Windowed items={items} class="quiet">
        {children}
      </Windowed>
    </>
  );
}

function useListKeys(
  list: { readonly current: HTMLElement | null },
  field: { readonly current: HTMLInputElement | null },
): void {
  const walk = (step: number): void => {
    const links = [...(list.current?.querySelectorAll<HTMLElement>(".what a") ?? [])];
    const at = links.findIndex((link) => link.matches(":focus"));
    links[Math.max(0, Math.min(links.length - 1, at + step))]?.focus();
  };
  const focusedRow = () => document.activeElement?.closest(".row") ?? list.current;
  const silence = (): void => {
    focusedRow()?.querySelector<HTMLElement>("[aria-expanded]")?.click();
  };
  useKeys({
    "/": () => field.current?.focus(),
    j: () => walk(1),
    k: () => walk(-1),
    s: silence,
    x: () => focusedRow()?.querySelector<HTMLElement>(".pick input")?.click(),
  });
}
