/** Parses and validates a rota, which is an on-call schedule. */

import { ROTA_PEOPLE_MAX } from "#alert/limits.ts";
import {
  quoteValue,
  type Read,
  readId,
  readList,
  readMap,
  textOf,
  ValidationError,
  validating,
} from "#lib/input/validation.ts";
import { normalizeHours, parseWeeklyHours, type WeeklyHours } from "#lib/input/weekly-hours.ts";
import { readZone } from "#lib/input/zone.ts";
import { type HandoffRule, readHandoffRule } from "./handoff-rule.ts";
import { type ContactMethodDefinition, readReceiver } from "./person.ts";
import { daysWithHours } from "./rota-hours.ts";
import { readStart } from "./rota-start.ts";

/** The content of a file such as `rotas/storage.yaml`. */
export interface Rota {
  readonly id: string;
  /** The IANA time zone for handoffs and `hours`. */
  readonly zone: string;
  /** Person IDs in rotation order. */
  readonly people: readonly string[];
  readonly turn: string;
  /** A day on which the first person's shift begins. If absent, edits keep the person on call. */
  readonly start?: string;
  /** If absent, the rota applies around the clock. */
  readonly hours?: string;
  /** The ID of the off-hours rota. */
  readonly rest?: string;
  /** The channel in which each handoff is announced. */
  readonly announce?: Pick<ContactMethodDefinition, "kind" | "options">;
}

export interface RotaRule {
  readonly zone: string;
  readonly people: readonly string[];
  readonly turn: HandoffRule;
  readonly hours: WeeklyHours | undefined;
  readonly rest: string | undefined;
  /**
   * For each weekday from Monday, whether its daily shift counts in the rotation. A shift without
   * hours is skipped.
   */
  readonly countedDays: readonly boolean[];
}

const KEYS = ["id", "zone", "people", "turn", "start", "hours", "rest", "announce"] as const;
const EXAMPLE =
  "write {id: storage, zone: Europe/Berlin, people: [anna, ben], turn: weekly, monday 09:00}";

export function readRota(given: unknown): Read<Rota> {
  return validating(() => {
    const { id, zone, people, turn, start, hours, rest, announce } = readMap(given, KEYS, {
      place: "",
      right: EXAMPLE,
    });
    const rota = {
      id: readId("id", id, "storage"),
      zone: readZone(zone),
      people: readPeople(people),
      turn: textOf(turn).trim(),
      ...(start == null ? {} : { start: textOf(start).trim() }),
      ...(hours == null ? {} : { hours: normalizeHours(hours) }),
      ...(rest == null ? {} : { rest: readId("rest", rest, "web") }),
      ...(announce == null ? {} : { announce: readChannel(announce) }),
    };
    const rule = readHandoffRule(turn);
    if (start != null) readStart(start, rule, rota.zone);
    if (rest == null) return rota;
    if (hours == null) {
      throw new ValidationError(
        "rest: an off-hours rota needs hours; also write hours: mon-fri 08:00-18:00",
      );
    }
    if (rest === id) throw new ValidationError("rest: it is the rota itself; name another one");
    return rota;
  });
}

/** Throws `ValidationError`. */
export function ruleOf(rota: Omit<Rota, "id">): RotaRule {
  const turn = readHandoffRule(rota.turn);
  const hours = rota.hours === undefined ? undefined : parseWeeklyHours(rota.hours);
  const countedDays =
    hours === undefined ? Array<boolean>(7).fill(true) : daysWithHours(hours, turn);
  return { zone: rota.zone, people: rota.people, turn, hours, rest: rota.rest, countedDays };
}

function readChannel(given: unknown): NonNullable<Rota["announce"]> {
  const about = {
    place: "announce",
    right: "write announce: {kind: slack, options: {channel: ops}}",
  };
  return readReceiver(readMap(given, ["kind", "options"], about), about);
}

function readPeople(given: unknown): readonly string[] {
  const right = "write people: [anna, ben], in rotation order";
  const people = readList("people", given, { max: ROTA_PEOPLE_MAX, right });
  if (people.length === 0) throw new ValidationError(`people: the list is empty; ${right}`);
  return people.map((one, i) => {
    const id = readId(`people[${i}]`, one, "anna");
    if (people.indexOf(one) === i) return id;
    throw new ValidationError(`people[${i}]: ${quoteValue(id)} appears twice; ${right}`);
  });
}
