/** The rotas, as the API answers them, and as the pages reckon with them: times are ms. */

import { get } from "../api/api.ts";

interface TurnAnswer {
  readonly from: string;
  /** Null: it does not end. */
  readonly until: string | null;
  /** ID of a person; null: nobody. */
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

export interface Turn {
  readonly from: number;
  readonly until: number;
  /** Empty: nobody. */
  readonly who: string;
  /** The rota that says so: for its other hours another one does. */
  readonly rota: string;
  /** The person whose turn it is by the order; empty where that person has it. */
  readonly instead: string;
  /** By which another person has it; empty: none. */
  readonly swap: string;
  readonly missing?: Missing | undefined;
  /** The reason why nobody is on call; empty when somebody is. */
  readonly gap: string;
}

export interface Swap {
  readonly id: string;
  readonly rota: string;
  readonly who: string;
  readonly from: string;
  readonly until: string;
  readonly by: string;
  /** The person has not answered yet. */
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
  readonly now: Turn;
  readonly next: Turn | undefined;
  readonly turns: readonly Turn[];
  readonly swaps: readonly Swap[];
}

export interface Problem {
  readonly rota: string;
  readonly kind: "gap" | "absence" | "no-way";
  readonly from: string;
  readonly until: string | null;
  readonly who?: string;
  readonly says: string;
}

export interface Way {
  readonly kind: string;
  readonly after?: string;
  readonly options?: Readonly<Record<string, unknown>>;
}

export interface Person {
  readonly id: string;
  readonly name: string;
  readonly zone: string;
  readonly ways: readonly Way[];
  readonly away: readonly string[];
}

interface Answer {
  readonly rotas: readonly (Omit<Rota, "now" | "next" | "turns"> & {
    readonly now: TurnAnswer;
    readonly next: TurnAnswer | null;
    readonly turns: readonly TurnAnswer[];
  })[];
  readonly problems?: readonly Problem[];
}

export interface OnCall {
  readonly rotas: readonly Rota[];
  readonly people: readonly Person[];
  readonly problems: readonly Problem[];
}

export function turnOf(answer: TurnAnswer): Turn {
  const { from, until, who, rota, instead = "", swap = "", missing, gap = "" } = answer;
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

export function readRotas({ rotas }: Pick<Answer, "rotas">): readonly Rota[] {
  return rotas.map(({ now, next, turns, ...rota }) => ({
    ...rota,
    now: turnOf(now),
    next: next === null ? undefined : turnOf(next),
    turns: turns.map(turnOf),
  }));
}

/** Everybody's turns between two moments. */
export async function loadOnCall(
  span: { readonly from: number; readonly until: number },
  signal: AbortSignal,
): Promise<OnCall> {
  const [from, until] = [span.from, span.until].map((at) => new Date(at).toISOString());
  const [answer, { people }] = await Promise.all([
    get<Answer>(`/oncall?from=${from}&until=${until}`, signal),
    get<{ readonly people: readonly Person[] }>("/people", signal),
  ]);
  return { rotas: readRotas(answer), people, problems: answer.problems ?? [] };
}

/** The name of somebody; of a person who is gone the ID is left. */
export function nameOf(people: readonly Person[], id: string): string {
  return people.find((one) => one.id === id)?.name ?? id;
}

/** The person who uses this browser: users sign in by ID or by name. */
export function personCalled(people: readonly Person[], name: string): Person | undefined {
  const wanted = name.trim().toLowerCase();
  if (wanted === "") return undefined;
  return (
    people.find(({ id }) => id.toLowerCase() === wanted) ??
    people.find((one) => one.name.toLowerCase() === wanted)
  );
}
