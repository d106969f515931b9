/** A person while somebody writes how he or she is reached. */

import { durationMs } from "../components/format.ts";
import type { Person, Rota, Turn, Way } from "../oncall/answers.ts";
import { type Days, daysOf, daysText } from "../oncall/away.ts";
import { ownZone } from "../oncall/zone.ts";

export interface Draft {
  readonly id: string;
  readonly name: string;
  readonly zone: string;
  readonly ways: readonly Way[];
  readonly away: readonly Days[];
}

export function draftOf(known: Person | undefined, id = ""): Draft {
  if (known === undefined) return { id, name: id, zone: ownZone(), ways: [], away: [] };
  return { ...known, away: known.away.map(daysOf) };
}

/** As the server takes it. */
export function definitionOf({ id, name, zone, ways, away }: Draft): Person {
  const days = away.filter(({ first }) => first !== "").map(daysText);
  return { id, name: name.trim() || id, zone, ways: ways.map(withoutEmpty), away: days };
}

/** Fields that nobody has filled in say nothing. */
function withoutEmpty(way: Way): Way {
  const { options, ...plain } = way;
  const said = Object.entries(options ?? {}).filter(([, value]) => value !== "");
  return said.length === 0 ? plain : { ...plain, options: Object.fromEntries(said) };
}

/** An ID for a name: letters and digits, as files are called. */
export function idFor(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}._-]+/gu, "-")
    .replaceAll(/^[-.]+|[-.]+$/g, "")
    .slice(0, 100);
}

/** "at once", "after 3 min"; what the server takes beside it. */
export const AFTERS = [
  ["", "immediately"],
  ["1m", "after 1 min"],
  ["3m", "after 3 min"],
  ["5m", "after 5 min"],
  ["8m", "after 8 min"],
  ["10m", "after 10 min"],
  ["15m", "after 15 min"],
  ["30m", "after 30 min"],
] as const;

export const afterMs = ({ after = "" }: Way): number => durationMs(after);

/** In the order in which they are tried. */
export function inOrder(ways: readonly Way[]): readonly (readonly [at: number, way: Way])[] {
  return ways
    .map((way, at) => [at, way] as const)
    .toSorted(([, a], [, b]) => afterMs(a) - afterMs(b));
}

export interface OwnTurn extends Turn {
  readonly in: string;
  /** The person who has it afterwards; empty: nobody, or not known. */
  readonly follower: string;
}

/** The turns of somebody now and next, in all rotas. */
export function turnsOf(rotas: readonly Rota[], who: string, now: number): readonly OwnTurn[] {
  return rotas
    .flatMap(({ id, turns }) =>
      turns.map((turn, at) => ({ ...turn, in: id, follower: turns[at + 1]?.who ?? "" })),
    )
    .filter((turn) => turn.who === who && turn.until > now && turn.rota === turn.in)
    .toSorted((a, b) => a.from - b.from);
}
