/** The page of a person: contact methods, time off and upcoming shifts. */

import { useEffect, useState } from "preact/hooks";
import { part, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useMayChange } from "../api/user.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { durationMs } from "../components/format.ts";
import { Asking, Stale } from "../components/loading.tsx";
import { Name, visible } from "../components/name.tsx";
import { linkTo, type Place } from "../components/route.ts";
import { WayBack } from "../components/scroll-restore.tsx";
import { setTitle } from "../components/title.ts";
import { loadOnCall, type OnCall, type Person } from "../oncall/answers.ts";
import { beginOf, calendarOf, endOf } from "../oncall/calendar.ts";
import { Theirs } from "../oncall/forms/edit-conflict.tsx";
import { FieldFault } from "../oncall/forms/field-fault.tsx";
import { useSaving } from "../oncall/forms/use-saving.ts";
import { Problems } from "../oncall/problems.tsx";
import { clockIn, longTime, ownZone, placeName } from "../oncall/zone.ts";
import { optionOf, useCallers } from "../rota/referring-handlers.tsx";
import { ZoneField } from "../rota/rota-form.tsx";
import { Absences } from "./absences.tsx";
import { Ways } from "./contact-methods.tsx";
import { type Draft, definitionOf, draftOf, idFor, type OwnTurn, turnsOf } from "./draft.ts";
import { NextTurns } from "./next-turns.tsx";
import { Ladder } from "./notification-timeline.tsx";
import { useTests } from "./use-tests.ts";

const EVERY_MS = 10_000;

/** `?id=` selects the person. If it is missing or unknown, the page creates a person. */
export function PersonPage({ place }: { place: Place }) {
  const id = place.query.get("id") ?? "";
  const { from, until } = spanNow();
  const polled = usePolled(
    `oncall ${from}`,
    (signal) => loadOnCall({ from, until }, signal),
    EVERY_MS,
  );
  const { data, at, again } = polled;
  /** Holds a newly created person until the next poll includes them. */
  const [made, setMade] = useState<Person>();
  const saved =
    data?.people.find((one) => one.id === id) ?? (made?.id === id && id !== "" ? made : undefined);
  const mayChange = useMayChange();
  const title = saved?.name ?? "New person";
  useEffect(() => {
    setTitle(title);
  }, [title]);
  if (data === undefined) return <Asking what="person" refusal={polled.refusal} />;
  return (
    <section class="now">
      <Stale polled={polled} />
      <WayBack page="oncall">On call</WayBack>
      {saved === undefined && !mayChange ? (
        <p class="none">
          Person not found: <Name>{id}</Name>.
        </p>
      ) : (
        <PersonForm key={id} {...{ id, saved, data, at, again }} onMade={setMade} />
      )}
    </section>
  );
}

function spanNow(): { readonly from: number; readonly until: number } {
  const calendar = calendarOf(ownZone(), Date.now());
  return { from: beginOf(calendar), until: endOf(calendar) };
}

interface Props {
  readonly id: string;
  readonly saved: Person | undefined;
  readonly onMade: (made: Person) => void;
  readonly data: OnCall;
  readonly at: number;
  readonly again: () => void;
}

function PersonForm({ id: wanted, saved, onMade, data, at, again }: Props) {
  const mayChange = useMayChange();
  /** The version that the edit started from, for detecting conflicts. */
  const [base, setBase] = useState(saved);
  const [draft, setDraft] = useState(() => draftOf(saved, wanted));
  const [isSaved, setDone] = useState(false);
  const { problem, attempt } = useAttempts(again);
  const begin = (from: Person): void => {
    setBase(from);
    setDraft(draftOf(from));
  };
  const saving = useSaving<Person>("people", (made) => {
    onMade(made);
    again();
    // A new person gets a new URL, which remounts the form.
    if (made.id !== wanted) location.hash = linkTo("person", { id: made.id });
    else begin(made);
    setDone(true);
  });
  const { refused } = saving;
  const change = (more: Partial<Draft>): void => {
    setDone(false);
    setDraft({ ...draft, ...more });
  };
  const definition = definitionOf(draft);
  const isChanged = JSON.stringify(definition) !== JSON.stringify(base);
  const path = `/people/${part(definition.id)}`;
  const id = base?.id ?? "";
  const tests = useTests(id);
  const turns = turnsOf(data.rotas, id, at);
  const whyNoTest = id === "" || isChanged ? "Save your changes before you send a test" : "";

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        void saving.save(definition, base);
      }}
    >
      <div class="heading">
        <h1>{base === undefined ? "New person" : <Name>{base.name}</Name>}</h1>
        <p class="aside" role="status">
          {isSaved && !isChanged ? "Saved. " : ""}
          {base !== undefined && whereWords(base, turns[0], at)}
        </p>
        {mayChange && (
          <div class="go">
            {id !== "" && (
              <Sure
                does="Delete"
                what={draft.name}
                onSure={() =>
                  attempt(`Could not delete ${draft.name}`, async () => {
                    await remove(path);
                    location.hash = "#oncall";
                  })
                }
              />
            )}
            <button
              type="submit"
              class="primary"
              disabled={draft.id === "" || !isChanged || saving.isBusy}
            >
              Save
            </button>
          </div>
        )}
      </div>
      <Problem text={problem} />
      <FieldFault refused={refused} of={["", "id"]} />
      {saving.theirs !== undefined && (
        <Theirs
          theirs={saving.theirs}
          isNew={base === undefined}
          take={() => {
            if (saving.theirs !== undefined) begin(saving.theirs);
            saving.forget();
          }}
          keep={() => saving.save(definition, base, true)}
        />
      )}
      <Problems problems={data.problems.filter((one) => one.who === id)} zone={ownZone()} />
      <Ladder ways={draft.ways} tests={tests.of} nextMs={useNextMs(data, id)} />
      <fieldset class="whole narrow" disabled={!mayChange}>
        <p class="person-words">
          <label>
            Name{" "}
            <input
              class="field"
              value={draft.name}
              onInput={({ currentTarget: { value } }) => {
                const follows = base === undefined && draft.id === idFor(draft.name);
                change({ name: value, ...(follows ? { id: idFor(value) } : {}) });
              }}
            />
          </label>
          {base === undefined && (
            <label>
              ID{" "}
              <input
                class="field"
                value={draft.id}
                spellcheck={false}
                onInput={({ currentTarget }) => change({ id: currentTarget.value.trim() })}
              />
            </label>
          )}
          <ZoneField
            zone={draft.zone}
            near={data.people.map(({ zone }) => zone)}
            choose={(zone) => change({ zone })}
          >
            Time zone{" "}
          </ZoneField>
        </p>
        <FieldFault refused={refused} of={["name", "zone"]} />
        <h2 class="part">Contact methods</h2>
        <Ways
          {...{ refused, whyNoTest, mayChange }}
          ways={draft.ways}
          change={(ways) => change({ ways })}
          tests={tests.of}
          test={(way) => tests.send(way, draft.ways.indexOf(way))}
        />
        <h2 class="part">Time off</h2>
        <Absences
          {...{ turns, refused, mayChange }}
          away={draft.away}
          zone={draft.zone}
          shownIn={ownZone()}
          change={(away) => change({ away })}
        />
      </fieldset>
      {id !== "" && <NextTurns {...{ turns, mayChange }} people={data.people} now={at} />}
    </form>
  );
}

function whereWords({ zone }: Person, turn: OwnTurn | undefined, now: number): string {
  const there = `Local time: ${clockIn(zone, now)} (${placeName(zone)}).`;
  if (turn === undefined || turn.from > now) return there;
  return `${there} On call for ${visible(turn.in)} until ${longTime(ownZone(), turn.until)}.`;
}

/** Returns the shortest escalation delay among the person's rotas. */
function useNextMs({ rotas }: OnCall, id: string): number | undefined {
  const callers = useCallers() ?? [];
  const own = new Set(rotas.filter(({ people }) => people.includes(id)).map((rota) => rota.id));
  const all = callers
    .filter((one) => own.has(optionOf(one, "rota")))
    .map((one) => durationMs(optionOf(one, "next")))
    .filter((ms) => ms > 0);
  return all.length === 0 ? undefined : Math.min(...all);
}
