/** The replicated records of people, rotas and swaps, including their earlier revisions. */

import { Type } from "@sinclair/typebox";
import { PEOPLE_MAX, ROTA_LENGTH_MAX, ROTAS_MAX, SWAPS_MAX } from "#alert/limits.ts";
import {
  AnyObject,
  convert,
  decoder,
  Flag,
  Integer,
  listOf,
  Marker,
  nullable,
  Text,
  Unknown,
  withDefault,
} from "#lib/decoder.ts";
import type { Read } from "#lib/input/validation.ts";
import { upgradeStoredHours } from "#lib/input/weekly-hours.ts";
import { type Fields, sharedRecord } from "#lib/shared-records.ts";
import { absencesOf, type PersonDefinition, readPerson, type Span } from "./person.ts";
import { nextRevisionTime, pastAt, type Revisions } from "./revisions.ts";
import { type Rota, readRota, ruleOf } from "./rota.ts";
import type { PersonState, RotaState, Swapped } from "./schedule.ts";
import { restoredMethods, restoredTurn, storedMethods, storedTurn } from "./stored-forms.ts";

export interface Edited<T> {
  /** The time of the last edit, in ms. */
  readonly since: number;
  /** True if the record is deleted and kept only for its history. */
  readonly isGone: boolean;
  readonly past: Revisions<T>;
}

/** The parts of a person that affect the schedule. */
type PersonDays = Pick<PersonDefinition, "zone" | "away">;

export interface PersonRecord extends Edited<PersonDays> {
  readonly definition: PersonDefinition;
}

/**
 * The anchor of the rotation: the shift that starts on `day` belongs to the person at index
 * `place`.
 */
export interface RotaStart {
  readonly day: number;
  readonly place: number;
}

type RotaPast = Omit<Rota, "id" | "start" | "announce"> & RotaStart;

export interface RotaRecord extends Edited<RotaPast> {
  readonly definition: Rota;
  readonly start: RotaStart;
}

/** A swap, or override: one person covers all or part of another's shift. */
export interface Swap extends Swapped {
  readonly rota: string;
  /** When it was made, ms. */
  readonly at: number;
  /** The person who made it. */
  readonly by: string;
  /**
   * Set while an immediate takeover has been requested but not accepted. The swap does not apply
   * yet.
   */
  readonly isAsked?: true;
  /** Set if the swap was undone. Its `from` and `until` are the cancelled part. */
  readonly undone?: Undone;
}

interface Undone extends Span {
  /** When the swap was undone, in ms, and by whom. `by` is empty if unknown. */
  readonly at: number;
  readonly by: string;
}

export const people = sharedRecord<PersonRecord>({
  name: "person",
  idOf: ({ definition }) => definition.id,
  countMax: PEOPLE_MAX,
  encode: ({ definition, ...edited }) => ({
    ...definition,
    ...storedMethods(definition.ways),
    ...edited,
  }),
  schema: convert(AnyObject, ({ id, name, zone, ways, levels, away, ...edited }) => ({
    definition: accepted(readPerson({ id, name, zone, ways: restoredMethods(ways, levels), away })),
    ...readEdited(edited, (past) => {
      const { zone: before, away: days } = accepted(readPerson({ id, ...past }));
      return { zone: before, away: days };
    }),
  })),
});

export const rotas = sharedRecord<RotaRecord>({
  name: "rota",
  idOf: ({ definition }) => definition.id,
  countMax: ROTAS_MAX,
  lengthMax: ROTA_LENGTH_MAX,
  encode: ({ definition, start, past, ...edited }) => ({
    ...definition,
    ...storedTurn(definition.turn),
    ...start,
    ...edited,
    past: past.map(({ since, value }) => {
      if (value === undefined) return { since };
      const { shift, turn } = storedTurn(value.turn);
      return { since, value: { ...value, turn }, shift };
    }),
  }),
  schema: convert(AnyObject, (fields) => {
    const { id, zone, people: line, start, rest, announce, day, place } = fields;
    const turn = restoredTurn(fields["turn"], fields["shift"]);
    const hours = upgradeStoredHours(fields["hours"]);
    const plain = { id, zone, people: line, turn, hours, rest, announce };
    const whole = readRota({ ...plain, start });
    return {
      // An older release may have changed `turn` so that `start` no longer fits it.
      definition: whole.ok ? whole.value : accepted(readRota(plain)),
      start: readStart({ day, place }),
      ...readEdited(fields, ({ day: first, place: at, ...past }, shift) => {
        const restored = {
          turn: restoredTurn(past["turn"], shift),
          hours: upgradeStoredHours(past["hours"]),
        };
        const { id: _, ...before } = accepted(readRota({ id, ...past, ...restored }));
        return { ...before, ...readStart({ day: first, place: at }) };
      }),
    };
  }),
});

export const swaps = sharedRecord<Swap>({
  name: "swap",
  idOf: ({ id }) => id,
  countMax: SWAPS_MAX,
  schema: Type.Object({
    id: Text,
    rota: Text,
    who: Text,
    by: Text,
    from: Integer,
    until: Integer,
    at: Integer,
    isAsked: Marker,
    undone: Type.Optional(Type.Object({ from: Integer, until: Integer, at: Integer, by: Text })),
  }),
});

export function personEdit(known: PersonRecord | undefined, nowMs: number): Edited<PersonDays> {
  if (known === undefined) return { since: nowMs, isGone: false, past: [] };
  const { zone, away } = known.definition;
  return editedAt(known, { zone, away }, nowMs);
}

export function rotaEdit(known: RotaRecord | undefined, nowMs: number): Edited<RotaPast> {
  if (known === undefined) return { since: nowMs, isGone: false, past: [] };
  const { id: _, start: _start, announce: _announce, ...held } = known.definition;
  return editedAt(known, { ...held, ...known.start }, nowMs);
}

export function personRevisions(record: PersonRecord): Revisions<PersonState> {
  return revisionsOf(record, record.definition, (days) => ({ away: absencesOf(days) }));
}

export function rotaRevisions(record: RotaRecord): Revisions<RotaState> {
  const now = { ...record.definition, ...record.start };
  return revisionsOf(record, now, ({ day, place, ...rota }) => ({ ...ruleOf(rota), day, place }));
}

/** Returns the history after an edit at `nowMs`. `held` is the value that applied until then. */
function editedAt<T>(known: Edited<T>, held: T, nowMs: number): Edited<T> {
  const revisions = allRevisions(known, held);
  const since = nextRevisionTime(revisions, nowMs);
  return { since, isGone: false, past: pastAt(revisions, since) };
}

/** `now` is ignored if the record is deleted. */
function allRevisions<T>({ past, since, isGone }: Edited<T>, now: T): Revisions<T> {
  return [...past, isGone ? { since } : { since, value: now }];
}

function revisionsOf<T, State>(
  edited: Edited<T>,
  now: T,
  stateOf: (value: T) => State,
): Revisions<State> {
  return allRevisions(edited, now).map(({ since, value }) =>
    value === undefined ? { since } : { since, value: stateOf(value) },
  );
}

const readStart = decoder(Type.Object({ day: Integer, place: Integer }));

const StoredRevision = Type.Object({
  since: Integer,
  value: Type.Optional(nullable(AnyObject)),
  shift: Type.Optional(Unknown),
});

const readEdits = decoder(
  Type.Object({ since: Integer, isGone: Flag, past: withDefault(listOf(StoredRevision), []) }),
);

function readEdited<T>(fields: Fields, read: (value: Fields, shift: unknown) => T): Edited<T> {
  const { past, ...edited } = readEdits(fields);
  return {
    ...edited,
    past: past.map(({ since, value, shift }) =>
      value == null ? { since } : { since, value: read(value, shift) },
    ),
  };
}

/** Throws if validation failed. */
function accepted<T>(read: Read<T>): T {
  if (read.ok) return read.value;
  throw new Error(read.error);
}
