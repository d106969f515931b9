/** Draws a team's month from a seed: its rotas, its on-call handler, and what happens when. */

import type { HandlerSpec } from "#alert/handlers/handler.ts";
import { CRITICAL, type Level, OK, WARNING } from "#alert/level.ts";
import { SeededRandom } from "#lib/random.ts";
import { DAY_MS, HOUR_MS, MINUTE_MS } from "#lib/time-units.ts";

export const ZONE = "Europe/Berlin";
/** The month includes the change to summer time. */
export const START_MS = Date.parse("2027-03-03T10:20:00Z");
export const MONTH_MS = 30 * DAY_MS;
export const TOPIC = "disk";
export const TEAM = ["anna", "ben", "chris", "dana", "emil", "fay"] as const;
export const HOSTS = ["db1", "db2"] as const;

export type Action = { readonly atMs: number } & (
  | { readonly kind: "level"; readonly host: string; readonly level: Level }
  | { readonly kind: "ack" | "reassign"; readonly host: string; readonly who: string }
  | { readonly kind: "unack"; readonly host: string }
  | { readonly kind: "silence"; readonly host: string; readonly forMs: number }
  /** Without `who`, these two concern whoever is on call. */
  | {
      readonly kind: "time off";
      readonly who?: string;
      readonly inDays: number;
      readonly days: number;
    }
  | { readonly kind: "delete"; readonly who?: string }
  | { readonly kind: "swap"; readonly who: string; readonly inMs: number; readonly forMs: number }
  | { readonly kind: "edit"; readonly people: readonly string[]; readonly turn: string }
  /** The contact methods of the person on call reject everything until the next action. */
  | { readonly kind: "outage" }
  /** The member is down until the next action. */
  | { readonly kind: "kill"; readonly member: number }
  /** Time passes, so that escalation steps and reminders become due. */
  | { readonly kind: "wait" }
);

export interface Plan {
  readonly seed: number;
  readonly members: number;
  readonly rota: {
    readonly people: readonly string[];
    readonly turn: string;
    readonly hours?: string;
  };
  /** The people of the off-hours rota, if there is one. */
  readonly rest: readonly string[] | undefined;
  /** The people who have a second contact method. */
  readonly withBackup: readonly string[];
  readonly minLevel: Level;
  readonly nextMs: number | undefined;
  readonly repeatMs: number | undefined;
  readonly ackTimeoutMs: number | undefined;
  readonly hasFallback: boolean;
  readonly handler: HandlerSpec;
  readonly actions: readonly Action[];
}

const TURNS = [
  "weekly, monday 09:00",
  "weekly, thursday 17:00",
  "daily 09:00",
  "every 3 days, 02:30",
  "every 36 hours, 08:00",
  "monthly, day 15 09:00",
];
const ACTIONS = 40;

export function randomPlan(seed: number, members: number): Plan {
  const random = new SeededRandom(seed ^ 0x2c1b3c6d);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const somePeople = (): readonly string[] =>
    TEAM.map((id) => ({ id, key: random.float() }))
      .sort((a, b) => a.key - b.key)
      .slice(0, 1 + random.below(5))
      .map(({ id }) => id);
  const hours = pick([undefined, undefined, undefined, "mon-fri 08:00-18:00"]);
  const rest = hours !== undefined && random.below(2) === 0 ? somePeople() : undefined;
  const nextMs = pick([undefined, 15 * MINUTE_MS]);
  const repeatMs = pick([undefined, undefined, HOUR_MS]);
  const ackTimeoutMs = pick([undefined, 4 * HOUR_MS]);
  const hasFallback = random.below(2) === 0;
  const match = pick(["", "level() == CRITICAL", '"value" > 90']);
  const options = {
    rota: "storage",
    ...(nextMs && { next: `${nextMs}ms` }),
    ...(ackTimeoutMs && { "ack-timeout": `${ackTimeoutMs}ms` }),
    ...(hasFallback && { otherwise: "ops" }),
  };
  const hoursUpTo = (most: number): number => (1 + random.below(most)) * HOUR_MS;
  const actionAt = (atMs: number): Action => {
    const [host, who] = [pick(HOSTS), pick(TEAM)];
    const maybe = random.below(2) === 0 ? { who } : {};
    const level = {
      atMs,
      kind: "level",
      host,
      level: pick([OK, WARNING, CRITICAL, CRITICAL]),
    } as const;
    const ack = { atMs, kind: "ack", host, who } as const;
    return pick<Action>([
      ...[level, level, level, level, level, level, ack, ack, ack],
      { atMs, kind: "unack", host },
      { atMs, kind: "reassign", host, who },
      { atMs, kind: "silence", host, forMs: hoursUpTo(48) },
      { atMs, kind: "time off", ...maybe, inDays: random.below(3), days: 1 + random.below(7) },
      { atMs, kind: "swap", who, inMs: pick([0, hoursUpTo(48)]), forMs: hoursUpTo(72) },
      { atMs, kind: "edit", people: somePeople(), turn: pick(TURNS) },
      pick<Action>([
        { atMs, kind: "delete", ...maybe },
        { atMs, kind: "outage" },
        { atMs, kind: "kill", member: random.below(members) },
      ]),
    ]);
  };
  // Each action has its own part of the month, so that two are never closer than an hour.
  const partMs = MONTH_MS / ACTIONS;
  const actions = Array.from({ length: ACTIONS }, (_, i): readonly Action[] => {
    const atMs = START_MS + i * partMs + MINUTE_MS + random.below(partMs - HOUR_MS);
    const wait = { atMs: atMs + (6 + random.below(30)) * MINUTE_MS, kind: "wait" } as const;
    return random.below(4) === 0 ? [actionAt(atMs), wait] : [actionAt(atMs)];
  }).flat();
  const repeat = repeatMs === undefined ? {} : { repeat: `${repeatMs}ms` };
  return {
    seed,
    members,
    rota: { people: somePeople(), turn: pick(TURNS), ...(hours && { hours }) },
    rest,
    withBackup: somePeople().slice(0, 2),
    minLevel: match === "" ? WARNING : CRITICAL,
    nextMs,
    repeatMs,
    ackTimeoutMs,
    hasFallback,
    handler: { id: "night", topic: TOPIC, kind: "oncall", match, options, ...repeat },
    actions,
  };
}
