/** The On call page: the shifts of each rota for four weeks, and swaps. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { part, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useMayChange } from "../api/user.ts";
import { Problem as Fault, useAttempts } from "../components/attempt.tsx";
import { Command } from "../components/level-icon.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { visible } from "../components/name.tsx";
import { linkTo, type Place } from "../components/route.ts";
import { setTitle } from "../components/title.ts";
import { changePlace } from "../components/use-route.ts";
import { loadOnCall, type OnCall, type Problem, type Rota, type Swap } from "./answers.ts";
import { Asked } from "./asked.tsx";
import { beginOf, type Calendar, calendarOf, clockChanges, endOf, lanesOf } from "./calendar.ts";
import { People } from "./load.tsx";
import { Problems } from "./problems.tsx";
import { type Opened, RotaRow } from "./rota-row.tsx";
import { type Self, useSelf, WhoAmI } from "./self.tsx";
import { DayHeads } from "./weeks.tsx";
import { dateIn, dayName, longTime, ownZone, placeName } from "./zone.ts";

const EVERY_MS = 10_000;

export function OnCallPage({ place }: { place: Place }) {
  const zone = zoneOf(place.query.get("zone"));
  const span = spanOf(zone);
  const polled = usePolled(
    `oncall ${span.from}`,
    (signal) => loadOnCall(spanOf(zone), signal),
    EVERY_MS,
  );
  const { data, at } = polled;
  useEffect(() => {
    setTitle("On call");
  }, []);
  const calendar = useMemo(() => calendarOf(zone, at), [zone, at]);
  if (data === undefined) return <Asking what="on-call schedules" refusal={polled.refusal} />;
  return (
    <>
      <Stale polled={polled} />
      {data.rotas.length === 0 ? (
        <Nobody data={data} calendar={calendar} />
      ) : (
        <Rotas data={data} calendar={calendar} place={place} again={polled.again} />
      )}
    </>
  );
}

function spanOf(zone: string): { readonly from: number; readonly until: number } {
  const calendar = calendarOf(zone, Date.now());
  return { from: beginOf(calendar), until: endOf(calendar) };
}

/** Falls back to the browser's time zone if the URL has none or an unknown one. */
function zoneOf(given: string | null): string {
  try {
    if (given !== null) return new Intl.DateTimeFormat("en", { timeZone: given }) && given;
  } catch {
    // This browser does not know the time zone.
  }
  return ownZone();
}

interface Props {
  readonly data: OnCall;
  readonly calendar: Calendar;
  readonly place: Place;
  readonly again: () => void;
}

function Rotas({ data, calendar, place, again }: Props) {
  const { rotas, people, problems } = data;
  const self = useSelf(people);
  const mayChange = useMayChange();
  /** The URL can select a shift whose swap form is opened. */
  const [opened, open] = useState<Opened | undefined>(() => {
    const [rota, from] = [place.query.get("rota"), place.query.get("from")];
    return rota === null || from === null || !mayChange ? undefined : turnAt(rotas, rota, from);
  });
  const [made, setMade] = useState<Swap & { readonly in: string }>();
  const { problem, attempt } = useAttempts(again);
  const fill = ({ rota, from }: Problem): void => open(turnAt(rotas, rota, from));
  const undo = (id: string): void => {
    setMade(undefined);
    void attempt("Could not cancel the swap", () => remove(`/oncall/swaps/${part(id)}`));
  };
  return (
    <>
      <section class="now">
        <div class="heading">
          <h1>On call</h1>
          <Own {...{ self, data, calendar, mayChange }} />
          <div class="go">
            <Zones {...{ rotas, place }} zone={calendar.zone} />
            <a class="act" href="#morning">
              On-call report
            </a>
            {mayChange && (
              <a class="act" href="#rota">
                New rota
              </a>
            )}
          </div>
        </div>
        <Fault text={problem} />
        <Asked {...{ rotas, people, self, calendar, again, attempt }} />
        <Problems {...{ problems }} zone={calendar.zone} fill={mayChange ? fill : undefined} />
      </section>
      <section class="rotas" aria-label="On-call schedules">
        <div class="day-heads" aria-hidden="true">
          <span />
          <DayHeads calendar={calendar} />
          <span />
        </div>
        <ul>
          {rotas.map((rota) => (
            <RotaRow
              key={rota.id}
              {...{ rota, rotas, people, calendar, self, mayChange, opened }}
              open={(next) => {
                setMade(undefined);
                open(next);
                // Otherwise a reload would reopen the form.
                if (place.query.has("from")) changePlace(place, { rota: "", from: "" });
              }}
              made={made?.in === rota.id ? made : undefined}
              onMade={(swap) => {
                setMade({ ...swap, in: rota.id });
                again();
              }}
              onUndo={undo}
            />
          ))}
        </ul>
        <Clocks calendar={calendar} />
      </section>
      <People {...{ data, calendar, mayChange }} />
    </>
  );
}

/** Finds the bar of a rota that contains a time. */
function turnAt(rotas: readonly Rota[], id: string, moment: string): Opened | undefined {
  const rota = rotas.find((one) => one.id === id);
  const at = Date.parse(moment);
  const bars = rota === undefined ? [] : lanesOf(rota).flat();
  const there = bars.filter(({ from, until }) => from <= at && until > at);
  const bar = there.find((one) => one.rota === id) ?? there[0];
  return bar && { rota: id, of: bar.rota, from: bar.from };
}

interface OwnProps extends Omit<Props, "place" | "again"> {
  readonly self: Self;
  readonly mayChange: boolean;
}

/** Summarizes the current user's current or next shift. */
function Own({ self, data, calendar, mayChange }: OwnProps) {
  const { person } = self;
  const { rotas, people } = data;
  if (person === undefined) {
    return self.say === undefined ? (
      <p class="aside">
        You have no on-call profile.{" "}
        {mayChange && (
          <a class="link" href={linkTo("person", { id: self.name })}>
            Add your contact methods
          </a>
        )}
      </p>
    ) : (
      <WhoAmI self={self} people={people} />
    );
  }
  const now = rotas.filter((rota) => rota.now.who === person.id);
  const soon = rotas
    .flatMap((rota) => rota.turns.map((turn) => ({ ...turn, in: rota.id })))
    .filter(({ who, from }) => who === person.id && from > calendar.now)
    .toSorted((a, b) => a.from - b.from)[0];
  const words =
    now.length > 0
      ? `You are on call for ${now.map(({ id, now: { until } }) => `${id}${untilWords(until, calendar)}`).join(", ")}.`
      : soon === undefined
        ? "You have no shifts in these four weeks."
        : `Your next shift: ${soon.in}, ${longTime(calendar.zone, soon.from)}.`;
  return (
    <p class="aside">
      {visible(words)}{" "}
      {self.say !== undefined && (
        <button type="button" class="link" onClick={() => self.say?.("")}>
          Not {visible(person.name)}?
        </button>
      )}
    </p>
  );
}

const untilWords = (until: number, { zone }: Calendar): string =>
  Number.isFinite(until) ? ` until ${longTime(zone, until)}` : "";

/** Offers the browser's time zone, UTC, and the time zones of the rotas. */
function Zones(props: { rotas: readonly Rota[]; place: Place; zone: string }) {
  const { rotas, place, zone } = props;
  const zones = [...new Set([ownZone(), ...rotas.map((rota) => rota.zone), "UTC", zone])];
  return (
    <label class="zone">
      <span>Time zone</span>
      <select
        class="field"
        value={zone}
        onChange={({ currentTarget: { value } }) =>
          changePlace(place, { zone: value === ownZone() ? "" : value })
        }
      >
        {zones.map((one) => (
          <option key={one} value={one}>
            {placeName(one)}
          </option>
        ))}
      </select>
    </label>
  );
}

function Clocks({ calendar }: { calendar: Calendar }) {
  const { zone, days } = calendar;
  const [first] = clockChanges(calendar);
  if (first === undefined) return null;
  const [day, hours] = first;
  const at = days[day] ?? 0;
  const more = hours > 0 ? "shorter" : "longer";
  return (
    <p class="aside known-days">
      Clocks in {placeName(zone)} go {hours > 0 ? "forward" : "back"} on {dayName(zone, at)}{" "}
      {dateIn(zone, at)}, so that day is {Math.abs(hours)} h {more}.
    </p>
  );
}

function Nobody({ data, calendar }: { data: OnCall; calendar: Calendar }) {
  const mayChange = useMayChange();
  return (
    <>
      <section class="now">
        <h1>No on-call schedules yet</h1>
        <p class="lead">
          A rota is an on-call schedule: people take shifts, and a handler notifies whoever is on
          call. Start by adding people here, or define them in files:
        </p>
        <Command text="kapacitor help on-call" />
        {mayChange && (
          <p class="go first-steps">
            <a class={data.people.length > 0 ? "primary" : "act"} href="#rota">
              New rota
            </a>
            {data.people.length === 0 && (
              <a class="primary" href="#person">
                New person
              </a>
            )}
          </p>
        )}
      </section>
      {data.people.length > 0 && <People {...{ data, calendar, mayChange }} />}
    </>
  );
}
