/** The page of a rota: its form, a preview of its shifts, its handlers and its calendar link. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { part, remove } from "../api/api.ts";
import { usePolled } from "../api/polled.ts";
import { useMayChange } from "../api/user.ts";
import { Problem, useAttempts } from "../components/attempt.tsx";
import { Sure } from "../components/confirm-button.tsx";
import { Command } from "../components/level-icon.tsx";
import { Asking, Stale } from "../components/loading.tsx";
import { Name } from "../components/name.tsx";
import { linkTo, type Place } from "../components/route.ts";
import { WayBack } from "../components/scroll-restore.tsx";
import { setTitle } from "../components/title.ts";
import { loadOnCall, type OnCall, type Rota, type RotaDefinition } from "../oncall/answers.ts";
import { beginOf, calendarOf, endOf } from "../oncall/calendar.ts";
import { Theirs } from "../oncall/forms/edit-conflict.tsx";
import { FieldFault } from "../oncall/forms/field-fault.tsx";
import { useSaving } from "../oncall/forms/use-saving.ts";
import { yamlText } from "../oncall/forms/yaml-text.ts";
import { ownZone } from "../oncall/zone.ts";
import { type Draft, definitionOf, draftOf } from "./draft.ts";
import { Meaning } from "./preview.tsx";
import { Callers } from "./referring-handlers.tsx";
import { Rehearsal } from "./rehearsal.tsx";
import { Sentence } from "./rota-form.tsx";
import { Subscription } from "./subscription.tsx";
import { usePreview } from "./use-preview.ts";

const EVERY_MS = 10_000;

/** `?id=` selects the rota. Without it, the page creates a rota. */
export function RotaPage({ place }: { place: Place }) {
  const id = place.query.get("id") ?? "";
  const { from, until } = spanNow();
  const polled = usePolled(
    `oncall ${from}`,
    (signal) => loadOnCall({ from, until }, signal),
    EVERY_MS,
  );
  const { data, at, again } = polled;
  /** Holds a newly created rota until the next poll includes it. */
  const [made, setMade] = useState<RotaDefinition>();
  useEffect(() => {
    setTitle(id === "" ? "New rota" : id);
  }, [id]);
  if (data === undefined) return <Asking what="rota" refusal={polled.refusal} />;
  const saved = data.rotas.find((one) => one.id === id);
  const known = plain(saved) ?? (made?.id === id ? made : undefined);
  return (
    <section class="now">
      <Stale polled={polled} />
      <WayBack page="oncall">On call</WayBack>
      {id !== "" && known === undefined ? (
        <p class="none">
          Rota not found: <Name>{id}</Name>.{" "}
          <a class="link" href="#rota">
            New rota
          </a>
        </p>
      ) : (
        <RotaForm key={id} {...{ saved, known, data, at, again }} onMade={setMade} />
      )}
    </section>
  );
}

function spanNow(): { readonly from: number; readonly until: number } {
  const calendar = calendarOf(ownZone(), Date.now());
  return { from: beginOf(calendar), until: endOf(calendar) };
}

function plain(rota: Rota | undefined): RotaDefinition | undefined {
  if (rota === undefined) return undefined;
  const { now: _now, next: _next, turns: _turns, swaps: _swaps, ...definition } = rota;
  return definition;
}

interface Props {
  readonly saved: Rota | undefined;
  /** The saved definition. Undefined for a new rota. */
  readonly known: RotaDefinition | undefined;
  readonly onMade: (made: RotaDefinition) => void;
  readonly data: OnCall;
  readonly at: number;
  readonly again: () => void;
}

function RotaForm({ saved, known, onMade, data: { people, rotas }, at, again }: Props) {
  const mayChange = useMayChange();
  /** The version that the edit started from, for detecting conflicts. */
  const [base, setBase] = useState(known);
  const [draft, setDraft] = useState(() => draftOf(base));
  const [isSaved, setDone] = useState(false);
  const [isRehearsing, setRehearsing] = useState(false);
  const calendar = useMemo(() => calendarOf(ownZone(), at), [at]);
  const definition = definitionOf(draft, base);
  const preview = usePreview(definition, calendar, mayChange);
  const turns = mayChange ? preview.turns : saved?.turns;
  const { problem, attempt } = useAttempts(again);
  const begin = (from: RotaDefinition): void => {
    setBase(from);
    setDraft(draftOf(from));
  };
  const saving = useSaving<RotaDefinition>("rotas", (made) => {
    onMade(made);
    again();
    // A new rota gets a new URL, which remounts the form.
    if (base === undefined) location.hash = linkTo("rota", { id: made.id });
    else begin(made);
    setDone(true);
  });
  const refused = saving.refused ?? preview.refused;
  const change = (more: Partial<Draft>): void => {
    setDone(false);
    setDraft({ ...draft, ...more });
  };
  const isChanged = JSON.stringify(definition) !== JSON.stringify(base);
  const path = `/rotas/${part(definition.id)}`;
  const isOpen = definition.id === "" || definition.people.length === 0;
  const submit = (event: Event): void => {
    event.preventDefault();
    void saving.save(definition, base);
  };
  const id = base?.id ?? "";
  return (
    <form onSubmit={submit}>
      <div class="heading">
        {id === "" ? (
          <>
            <h1>New rota</h1>
            <label class="id-field">
              ID{" "}
              <input
                class="field"
                value={draft.id}
                placeholder="storage"
                spellcheck={false}
                onInput={({ currentTarget }) => change({ id: currentTarget.value.trim() })}
              />
            </label>
          </>
        ) : (
          <h1>
            <Name>{id}</Name>
          </h1>
        )}
        {isSaved && !isChanged && (
          <p class="aside" role="status">
            Saved.
          </p>
        )}
        {mayChange && (
          <div class="go">
            {id !== "" && (
              <button
                type="button"
                class="act"
                aria-expanded={isRehearsing}
                onClick={() => setRehearsing(!isRehearsing)}
              >
                Send test notifications
              </button>
            )}
            {id !== "" && (
              <Sure
                does="Delete"
                what={id}
                onSure={() =>
                  attempt(`Could not delete ${id}`, async () => {
                    await remove(path);
                    location.hash = "#oncall";
                  })
                }
              />
            )}
            <button type="submit" class="primary" disabled={isOpen || !isChanged || saving.isBusy}>
              Save
            </button>
          </div>
        )}
      </div>
      <Problem text={problem} />
      {isRehearsing && base !== undefined && (
        <Rehearsal
          rota={id}
          line={base.people}
          people={people}
          close={() => setRehearsing(false)}
        />
      )}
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
      <fieldset class="whole" disabled={!mayChange}>
        <Sentence {...{ draft, change, people, rotas, refused }} />
      </fieldset>
      {turns !== undefined && (
        <Meaning
          {...{ definition, saved, people, calendar, mayChange }}
          turns={turns}
          isOld={preview.refused !== undefined}
        />
      )}
      {id !== "" && <Callers rota={id} mayChange={mayChange} />}
      {id !== "" && mayChange && <Subscription rota={id} />}
      {!isOpen && (
        <>
          <h2 class="part">YAML</h2>
          <Command text={yamlText(definition)} />
          <p class="aside lonely">
            Save this as <code>rotas/{definition.id}.yaml</code> and load it with{" "}
            <code>kapacitor apply</code>.
          </p>
        </>
      )}
    </form>
  );
}
