/** Loads on-call data, and converts its timestamps to milliseconds. */

import { get } from "../api/api.ts";

interface ShiftResponse {
  readonly from: string;
  /** Null if the shift has no end. */
  readonly until: string | null;
  /** The person's ID, or null if nobody is on call. */
  readonly who: string | null;
  readonly rota: string;
  readonly instead?: string;
  readonly swap?: string;
  readonly missing?: Missing;
  readonly gap?: string;
}

interface Missing {
  readonly who: string;
  readonly why: "away" | "gone";
}

export interface Shift {
  readonly from: number;
  readonly until: number;
  /** The person's ID. Empty if nobody is on call. */
  readonly who: string;
  /** The rota that the shift comes from, which may be the off-hours rota. */
  readonly rota: string;
  /** The originally scheduled person, if someone else covers the shift. Otherwise empty. */
  readonly instead: string;
  /** The ID of the swap that changed the shift, or an empty string. */
  readonly swap: string;
  readonly missing?: Missing | undefined;
  /** Why nobody is on call. Empty if someone is. */
  readonly gap: string;
}

export interface Swap {
  readonly id: string;
  readonly rota: string;
  readonly who: string;
  readonly from: string;
  readonly until: string;
  readonly by: string;
  /** The swap has been requested but not accepted yet. */
  readonly asked: boolean;
}

export interface RotaDefinition {
  readonly id: string;
  readonly zone: string;
  readonly people: readonly string[];
  readonly turn: string;
  readonly hours?: string;
  readonly rest?: string;
}

export interface Rota extends RotaDefinition {
  readonly now: Shift;
  readonly next: Shift | undefined;
  readonly turns: readonly Shift[];
  readonly swaps: readonly Swap[];
}

export interface CoverageProblem {
  readonly rota: string;
  readonly kind: "gap" | "absence" | "no-way";
  readonly from: string;
  readonly until: string | null;
  readonly who?: string;
  readonly says: string;
}

export interface ContactMethod {
  readonly kind: string;
  readonly after?: string;
  readonly options?: Readonly<Record<string, unknown>>;
}

export interface Person {
  readonly id: string;
  readonly name: string;
  readonly zone: string;
  readonly ways: readonly ContactMethod[];
  readonly away: readonly string[];
}

interface OnCallResponse {
  readonly rotas: readonly (Omit<Rota, "now" | "next" | "turns"> & {
    readonly now: ShiftResponse;
    readonly next: ShiftResponse | null;
    readonly turns: readonly ShiftResponse[];
  })[];
  readonly problems?: readonly CoverageProblem[];
}

export interface OnCall {
  readonly rotas: readonly Rota[];
  readonly people: readonly Person[];
  readonly problems: readonly CoverageProblem[];
}

export function parseShift(response: ShiftResponse): Shift {
  const { from, until, who, rota, instead = "", swap = "", missing, gap = "" } = response;
  return {
    from: Date.parse(from),
    until: until === null ? Number.POSITIVE_INFINITY : Date.parse(until),
    who: who ?? "",
    rota,
    instead,
    swap,
    missing,
    gap,
  };
}

export function readRotas({ rotas }: Pick<OnCallResponse, "rotas">): readonly Rota[] {
  return rotas.map(({ now, next, turns, ...rota }) => ({
    ...rota,
    now: parseShift(now),
    next: next === null ? undefined : parseShift(next),
    turns: turns.map(parseShift),
  }));
}

/** Loads all people, and the shifts of all rotas in a time range. */
export async function loadOnCall(
  span: { readonly from: number; readonly until: number },
  signal: AbortSignal,
): Promise<OnCall> {
  const [from, until] = [span.from, span.until].map((at) => new Date(at).toISOString());
  const [response, { people }] = await Promise.all([
    get<OnCallResponse>(`/oncall?from=${from}&until=${until}`, signal),
    get<{ readonly people: readonly Person[] }>("/people", signal),
  ]);
  return { rotas: readRotas(response), people, problems: response.problems ?? [] };
}

/** Returns a person's name, or the ID if the person was deleted. */
export function nameOf(people: readonly Person[], id: string): string {
  return people.find((one) => one.id === id)?.name ?? id;
}

/** Finds the person whose ID or name matches a username, ignoring case. */
export function findPerson(people: readonly Person[], name: string): Person | undefined {
  const wanted = name.trim().toLowerCase();
  if (wanted === "") return undefined;
  return (
    people.find(({ id }) => id.toLowerCase() === wanted) ??
    people.find((one) => one.name.toLowerCase() === wanted)
  );
}
