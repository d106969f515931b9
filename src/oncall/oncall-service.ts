/**
 * The API's service for people, rotas and swaps. It validates them against each other and
 * replicates them.
 */

import type { HandlerSpec } from "#alert/handler.ts";
import { ONCALL_PAST_KEPT_MS, ONCALL_SWEEP_MS, ONCALL_WARNED_MS } from "#alert/limits.ts";
import type { HandlerHealth } from "#alert/ports.ts";
import { type Cancel, type Clock, every } from "#lib/clock.ts";
import { type EditResult, Edits, type Refused, refused, saving } from "#lib/edits.ts";
import { errorMessage } from "#lib/errors.ts";
import { encodeJson } from "#lib/formats/json.ts";
import type { Read } from "#lib/input/validation.ts";
import type { Log } from "#lib/log.ts";
import type { Random } from "#lib/random.ts";
import type { SharedTable } from "#lib/shared-records.ts";
import { type DutyProblem, ProblemFinder } from "./coverage-gaps.ts";
import { type OncallTables, RosterService } from "./directory-service.ts";
import { type CalendarLink, CalendarLinks } from "./ical/calendar-links.ts";
import { PEOPLE_TOPIC, wayId } from "./notifications/shift-notification-event.ts";
import {
  type RehearsalParts,
  Rehearsals,
  type RehearsedWay,
} from "./notifications/test-notifications.ts";
import { type PersonDefinition, readPerson, type Span, type WayDefinition } from "./person.ts";
import {
  type PersonRecord,
  personEdit,
  type RotaRecord,
  rotaEdit,
  rotaVersions,
} from "./records.ts";
import { type Rota, readRota } from "./rota.ts";
import { rotaProblem, startOf } from "./rota-edits.ts";
import type { CalendarRecords } from "./schedule.ts";
import { type Turn, turnsBetween, unhurried } from "./shifts.ts";
import { Swaps } from "./swaps.ts";

export interface OncallParts extends OncallTables {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly calendarLinks: SharedTable<CalendarLink>;
  /** Returns a handler's validation error, or `undefined`. */
  check(handler: HandlerSpec): string | undefined;
  /** Returns why a valid handler cannot send from this member, or `undefined`. */
  whyMute(handler: HandlerSpec): string | undefined;
  /** See `TestNotifierDeps`. */
  send: RehearsalParts["send"];
}

export interface OncallProblem {
  readonly kind: "person" | "rota";
  readonly id: string;
  readonly error: string;
}

export class OncallService {
  readonly roster: RosterService;
  readonly swaps: Swaps;
  readonly calendars: CalendarLinks;
  readonly #parts: OncallParts;
  readonly #edits: Edits;
  readonly #rehearsals: Rehearsals;
  #cancelSweep: Cancel = () => {};

  constructor(parts: OncallParts) {
    this.#parts = parts;
    this.roster = new RosterService(parts);
    this.calendars = new CalendarLinks({ random: parts.random, table: parts.calendarLinks });
    this.#rehearsals = new Rehearsals(parts);
    this.#edits = new Edits(() => this.roster.now(parts.clock.now().ms));
    const shared = { edits: this.#edits, records: this.roster };
    this.swaps = new Swaps({ ...parts, ...shared, table: parts.swaps });
  }

  /** Starts the periodic removal of old records. */
  open(): void {
    this.#cancelSweep = every(this.#parts.clock, ONCALL_SWEEP_MS, () => void this.#sweep());
  }

  close(): void {
    this.#cancelSweep();
  }

  people(): readonly PersonDefinition[] {
    return definitions(this.#parts.people.list());
  }

  rotas(): readonly Rota[] {
    return definitions(this.#parts.rotas.list());
  }

  savePerson(given: unknown): Promise<EditResult<PersonDefinition>> {
    return this.#edits.edit(readPerson(given), (definition, nowMs) => {
      const { people } = this.#parts;
      const known = people.get(definition.id);
      if (isSame(known, definition)) return saving(definition);
      const problem = this.#waysProblem(definition);
      if (problem !== undefined) return refused("invalid", problem);
      const record = { definition, ...personEdit(known, nowMs) };
      return saving(definition, people.put(record));
    });
  }

  saveRota(given: unknown): Promise<EditResult<Rota>> {
    return this.#edits.edit(readRota(given), (definition, nowMs) => {
      const { rotas } = this.#parts;
      const known = rotas.get(definition.id);
      if (isSame(known, definition)) return saving(definition);
      const problem = rotaProblem(definition, this);
      if (problem !== undefined) return refused("invalid", problem);
      return saving(definition, rotas.put(this.#recordOf(definition, nowMs)));
    });
  }

  /** Validates people and rotas that are to be saved together, and returns their errors. */
  check(set: {
    readonly people: readonly unknown[];
    readonly rotas: readonly unknown[];
  }): readonly OncallProblem[] {
    const [people, rotas] = [set.people.map(readPerson), set.rotas.map(readRota)];
    const valid = <T>(reads: readonly Read<T>[]): readonly T[] =>
      reads.flatMap((read) => (read.ok ? [read.value] : []));
    const others = {
      people: () => [...valid(people), ...this.people()],
      rotas: () => [...valid(rotas), ...this.rotas()],
    };
    return [
      ...problemsOf("person", set.people, people, (person) => this.#waysProblem(person)),
      ...problemsOf("rota", set.rotas, rotas, (rota) => rotaProblem(rota, others)),
    ];
  }

  /** Returns the shifts that a rota would have if it were saved now. */
  preview(given: unknown, span: Span): Read<readonly Turn[]> {
    const read = readRota(given);
    if (!read.ok) return read;
    const { value: definition } = read;
    const problem = rotaProblem(definition, this);
    if (problem !== undefined) return { ok: false, error: problem };
    const versions = rotaVersions(this.#recordOf(definition, this.#parts.clock.now().ms));
    const records: CalendarRecords = {
      rota: (id) => (id === definition.id ? versions : this.roster.rota(id)),
      person: (id) => this.roster.person(id),
      swaps: (id) => this.roster.swaps(id),
    };
    return { ok: true, value: turnsBetween(records, definition.id, span) };
  }

  /**
   * Creates a gap finder for the current people. `health` lists the handlers known to be failing.
   */
  problemFinder(health: readonly HandlerHealth[] = []): ProblemFinder {
    const failing = new Map(
      health.flatMap(({ topic, id, reason }) => (topic === PEOPLE_TOPIC ? [[id, reason]] : [])),
    );
    return new ProblemFinder(this.people(), (person) => this.#whyUnreached(person, failing));
  }

  /** Returns the coverage gaps of all rotas in the coming days. */
  async comingProblems(health?: readonly HandlerHealth[]): Promise<readonly DutyProblem[]> {
    const { clock } = this.#parts;
    const nowMs = clock.now().ms;
    const span = { from: nowMs, until: nowMs + ONCALL_WARNED_MS };
    const finder = this.problemFinder(health);
    const problems: DutyProblem[] = [];
    for await (const rota of unhurried(this.rotas(), clock)) {
      problems.push(...finder.find(rota, turnsBetween(this.roster, rota.id, span), nowMs));
    }
    return problems;
  }

  /** Sends test notifications for a rota. Returns `undefined` if the rota does not exist. */
  async rehearse(id: string): Promise<readonly RehearsedWay[] | undefined> {
    const rota = this.rotas().find((one) => one.id === id);
    return rota && this.#rehearsals.rehearse(rota, this.people());
  }

  deletePerson(id: string): Promise<EditResult<string>> {
    return this.#edits.edit({ ok: true, value: id }, (_, nowMs) => {
      const { people } = this.#parts;
      const known = people.get(id);
      if (known === undefined || known.isGone) return unknown("person", id);
      const uses = this.rotas().filter((rota) => rota.people.includes(id));
      if (uses.length > 0) return inUse(`${id} takes turns in`, uses);
      const gone = { ...known, ...personEdit(known, nowMs), isGone: true };
      return saving(id, people.put(gone));
    });
  }

  deleteRota(id: string): Promise<EditResult<string>> {
    return this.#edits.edit({ ok: true, value: id }, (_, nowMs) => {
      const { rotas } = this.#parts;
      const known = rotas.get(id);
      if (known === undefined || known.isGone) return unknown("rota", id);
      const uses = this.rotas().filter(({ rest }) => rest === id);
      if (uses.length > 0) return inUse(`${id} has the other hours of`, uses);
      const gone = { ...known, ...rotaEdit(known, nowMs), isGone: true };
      const saved = rotas.put(gone);
      return saving(
        id,
        saved.then(() => this.calendars.end(id)).then(() => saved),
      );
    });
  }

  #recordOf(definition: Rota, nowMs: number): RotaRecord {
    const known = this.#parts.rotas.get(definition.id);
    const edit = rotaEdit(known, nowMs);
    return { definition, start: startOf(definition, known, edit.since), ...edit };
  }

  /** `failing` has the last send error of each contact method's handler. */
  #whyUnreached(
    { id, ways }: PersonDefinition,
    failing: ReadonlyMap<string, string>,
  ): string | undefined {
    if (ways.length === 0) return "there is no way to do it; add ways";
    const { check, whyMute } = this.#parts;
    const whys = ways.map((way, at) => {
      const handler = handlerOf(way);
      return check(handler) ?? whyMute(handler) ?? failing.get(wayId(id, at));
    });
    return whys.includes(undefined) ? undefined : [...new Set(whys)].join("; ");
  }

  /** Returns the first error in a person's contact methods, or `undefined`. */
  #waysProblem({ ways }: PersonDefinition): string | undefined {
    const problems = ways.map((way) => this.#wayProblem(way));
    const at = problems.findIndex((problem) => problem !== undefined);
    return at === -1 ? undefined : `ways[${at}]: ${problems[at]}`;
  }

  #wayProblem(way: WayDefinition): string | undefined {
    const { kind } = way;
    if (kind === "oncall") return "oncall leads to people; name a kind that reaches this one";
    const handler = handlerOf(way);
    const problem = this.#parts.check(handler);
    if (problem !== undefined) return problem;
    // Internal handler kinds reject `after`, which makes them easy to detect.
    const isInside = this.#parts.check({ ...handler, after: "1m" }) !== undefined;
    return isInside ? `${kind} notifies nobody outside; name a kind that does` : undefined;
  }

  async #sweep(): Promise<void> {
    const { clock, log, people, rotas, swaps } = this.#parts;
    const oldest = clock.now().ms - ONCALL_PAST_KEPT_MS;
    const isOver = ({ isGone, since }: PersonRecord | RotaRecord): boolean =>
      isGone && since < oldest;
    try {
      for (const record of people.list().filter(isOver)) await people.delete(record.definition.id);
      for (const record of rotas.list().filter(isOver)) await rotas.delete(record.definition.id);
      for (const { id, until } of swaps.list()) if (until < oldest) await swaps.delete(id);
    } catch (error) {
      log.error("old records of people on call were not removed", { err: errorMessage(error) });
    }
  }
}

function handlerOf({ kind, options }: WayDefinition): HandlerSpec {
  return { id: "way", topic: "oncall", kind, match: "", options: options ?? null };
}

function problemsOf<T>(
  kind: OncallProblem["kind"],
  given: readonly unknown[],
  reads: readonly Read<T>[],
  problemOf: (value: T) => string | undefined,
): readonly OncallProblem[] {
  return reads.flatMap((read, i) => {
    const error = read.ok ? problemOf(read.value) : read.error;
    const id: unknown = Reflect.get(Object(given[i]), "id");
    return error === undefined ? [] : [{ kind, id: typeof id === "string" ? id : "", error }];
  });
}

function definitions<T>(
  records: readonly { readonly definition: T; readonly isGone: boolean }[],
): T[] {
  return records.filter(({ isGone }) => !isGone).map(({ definition }) => definition);
}

function isSame<T>(
  known: { readonly definition: T; readonly isGone: boolean } | undefined,
  definition: T,
): boolean {
  if (known === undefined || known.isGone) return false;
  return encodeJson(known.definition) === encodeJson(definition);
}

function unknown(noun: string, id: string): Refused {
  return refused("unknown", `there is no ${noun} ${id}`);
}

function inUse(what: string, rotas: readonly Rota[]): Refused {
  const names = rotas.map(({ id }) => id).join(", ");
  return refused("in use", `${what} ${names}; change that first`);
}
