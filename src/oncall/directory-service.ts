/** Resolves who is on call from the replicated people, rotas and swaps. */

import type { SharedTable } from "#lib/shared-records.ts";
import type { Directory, Person } from "./directory.ts";
import { contactMethodOf } from "./person.ts";
import {
  type PersonRecord,
  personRevisions,
  type RotaRecord,
  rotaRevisions,
  type Swap,
} from "./records.ts";
import type { Revisions } from "./revisions.ts";
import {
  type Duty,
  dutyAt,
  type PersonState,
  type RotaState,
  type ScheduleRecords,
} from "./schedule.ts";

export interface OncallTables {
  readonly people: SharedTable<PersonRecord>;
  readonly rotas: SharedTable<RotaRecord>;
  readonly swaps: SharedTable<Swap>;
}

/** A swap that starts within this time of its creation counts as an immediate takeover, in ms. */
const SUDDEN_MS = 60_000;

/** The maximum tolerated clock skew between members, in ms. */
const CLOCKS_APART_MS = 5 * 60_000;

interface KnownDuty extends Duty {
  readonly from: number;
}

export class DirectoryService implements Directory, ScheduleRecords {
  readonly #tables: OncallTables;
  readonly #people = new Map<string, Revisions<PersonState>>();
  readonly #rotas = new Map<string, Revisions<RotaState>>();
  readonly #swaps = new Map<string, readonly Swap[]>();
  /** Caches the last result per rota, because an alert storm asks for the same times repeatedly. */
  readonly #duties = new Map<string, KnownDuty>();
  readonly #listeners: (() => void)[] = [];

  constructor(tables: OncallTables) {
    this.#tables = tables;
    const { people, rotas, swaps } = tables;
    for (const record of people.list())
      this.#people.set(record.definition.id, personRevisions(record));
    for (const record of rotas.list()) this.#rotas.set(record.definition.id, rotaRevisions(record));
    this.#readSwaps();
    people.onChange((changes) => {
      for (const { id, now } of changes) {
        if (now === undefined) this.#people.delete(id);
        else this.#people.set(id, personRevisions(now));
      }
      this.#changed();
    });
    rotas.onChange((changes) => {
      for (const { id, now } of changes) {
        if (now === undefined) this.#rotas.delete(id);
        else this.#rotas.set(id, rotaRevisions(now));
      }
      this.#changed();
    });
    swaps.onChange(() => {
      this.#readSwaps();
      this.#changed();
    });
  }

  people(rota?: string): readonly Person[] {
    const participants = rota === undefined ? undefined : this.#participants(rota);
    return this.#tables.people
      .list()
      .filter(({ isGone, definition: { id } }) => !isGone && participants?.has(id) !== false)
      .map(({ definition: { id, name, ways } }) => ({ id, name, ways: ways.map(contactMethodOf) }));
  }

  /**
   * Returns everyone who can be on call for the rota, including former members, who may be notified
   * of older alerts.
   */
  #participants(wanted: string): ReadonlySet<string> {
    const rotas = new Set([wanted]);
    const participants = new Set<string>();
    for (const id of rotas) {
      for (const { value } of this.rota(id)) {
        for (const person of value?.people ?? []) participants.add(person);
        if (value?.rest !== undefined) rotas.add(value.rest);
      }
    }
    for (const { rota, who } of this.#tables.swaps.list())
      if (rotas.has(rota)) participants.add(who);
    return participants;
  }

  has(rota: string): boolean {
    return this.#tables.rotas.get(rota)?.isGone === false;
  }

  line(rota: string, atMs: number): readonly string[] {
    const known = this.#duties.get(rota);
    if (known !== undefined && known.from <= atMs && atMs < known.until) return known.line;
    const duty = dutyAt(this, rota, atMs);
    if (this.#rotas.has(rota)) this.#duties.set(rota, { ...duty, from: atMs });
    return duty.line;
  }

  takenOverAt(rota: string): number {
    const sudden = this.swaps(rota).filter(({ at, from }) => from - at < SUDDEN_MS);
    return Math.max(this.#madeAt(rota), ...sudden.map(({ from }) => from));
  }

  /**
   * When the rota was last created or lost a person. Its current people then take over the alerts
   * that were already firing. With clock skew, this time can be slightly in the future.
   */
  #madeAt(rota: string): number {
    const versions = this.rota(rota);
    const made = versions.findLast(({ value }, i) => {
      const before = versions[i - 1]?.value;
      if (value === undefined) return false;
      return before === undefined || before.people.some((one) => !value.people.includes(one));
    });
    return made?.since ?? 0;
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  // This and the following methods implement `ScheduleRecords`.

  rota(id: string): Revisions<RotaState> {
    return this.#rotas.get(id) ?? [];
  }

  person(id: string): Revisions<PersonState> {
    return this.#people.get(id) ?? [];
  }

  swaps(rota: string): readonly Swap[] {
    return this.#swaps.get(rota) ?? [];
  }

  /**
   * Returns the current time in ms, advanced to the latest edit. An edit made on a member whose
   * clock is ahead then applies on all members.
   */
  now(clockMs: number): number {
    const { people, rotas, swaps } = this.#tables;
    let now = clockMs;
    const take = (since: number): void => {
      if (since > now && since < clockMs + CLOCKS_APART_MS) now = since;
    };
    for (const { since } of people.list()) take(since);
    for (const { since } of rotas.list()) take(since);
    for (const { at, undone } of swaps.list()) take(undone?.at ?? at);
    return now;
  }

  /** The swaps that were created, accepted or undone since the given time, in ms. */
  changedSwaps(since: number): readonly Swap[] {
    return this.#tables.swaps.list().filter(({ at, undone }) => (undone?.at ?? at) >= since);
  }

  #readSwaps(): void {
    this.#swaps.clear();
    const counted = this.#tables.swaps
      .list()
      .filter(({ isAsked, from, until }) => isAsked !== true && from < until);
    const inOrder = counted.toSorted((a, b) => a.at - b.at);
    for (const [rota, ofRota] of Map.groupBy(inOrder, (swap) => swap.rota))
      this.#swaps.set(rota, ofRota);
  }

  #changed(): void {
    this.#duties.clear();
    for (const listener of this.#listeners) listener();
  }
}
