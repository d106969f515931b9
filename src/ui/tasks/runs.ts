/** The members on which tasks run, and the numbers of all members together. */

import { get, part } from "../api/api.ts";

/** A task as one member has it; the numbers count since it was started there. */
export interface Run {
  readonly id: string;
  /** False: it belongs to that member alone. */
  readonly cluster: boolean;
  readonly status: "enabled" | "disabled";
  readonly executing: boolean;
  readonly error: string;
  readonly points: number;
  readonly alerts: number;
  readonly errors: number;
}

/** The member that was asked comes first. */
export interface MemberRuns {
  readonly id: string;
  readonly "api-address": string;
  readonly answered: boolean;
  readonly tasks: readonly Run[];
}

export interface Everywhere {
  /** False: no member has answered yet. */
  readonly isKnown: boolean;
  readonly points: number;
  readonly alerts: number;
  readonly errors: number;
  /** Members that run it. */
  readonly on: readonly string[];
  /** The only member that has it, where there are others that have not: it dies with that one. */
  readonly onlyOn: string | undefined;
  /** Members that have it and cannot run it, with their reason. */
  readonly failed: readonly { readonly member: string; readonly error: string }[];
  /** Members that did not say: the numbers may be too low. */
  readonly silent: readonly string[];
}

export function everywhere(id: string, members: readonly MemberRuns[]): Everywhere {
  const runs = members.flatMap(({ "api-address": member, tasks }) =>
    tasks.filter((run) => run.id === id).map((run) => ({ ...run, member })),
  );
  const sum = (key: "points" | "alerts" | "errors"): number =>
    runs.reduce((all, run) => all + run[key], 0);
  const silent = members.filter(({ answered }) => !answered).map((one) => one["api-address"]);
  const [only] = runs;
  const isAlone = runs.length === 1 && only?.cluster === false;
  return {
    isKnown: members.length > 0,
    points: sum("points"),
    alerts: sum("alerts"),
    errors: sum("errors"),
    silent,
    on: runs.filter(({ executing }) => executing).map(({ member }) => member),
    onlyOn: isAlone && members.length > 1 && silent.length === 0 ? only.member : undefined,
    failed: runs
      .filter(({ error, status }) => error !== "" && status === "enabled")
      .map(({ member, error }) => ({ member, error })),
  };
}

/** Tasks that belong to other members alone, and are not known to the one that was asked. */
export function elsewhere(
  members: readonly MemberRuns[],
): readonly { readonly id: string; readonly members: readonly string[]; readonly run: Run }[] {
  const [asked, ...others] = members;
  const here = new Set(asked?.tasks.map(({ id }) => id));
  const found = others.flatMap(({ "api-address": member, tasks }) =>
    tasks.filter(({ id }) => !here.has(id)).map((run) => ({ member, run })),
  );
  return [...Map.groupBy(found, ({ run }) => run.id)]
    .flatMap(([id, [first, ...more]]) =>
      first === undefined
        ? []
        : [{ id, run: first.run, members: [first, ...more].map(({ member }) => member) }],
    )
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** As many as one request may name. */
export const ASKED_MAX = 200;

/** The members' answers about these tasks; with no names, about those that belong to one member alone. */
export async function loadRuns(
  ids: readonly string[],
  signal: AbortSignal,
): Promise<readonly MemberRuns[]> {
  const query = ids.slice(0, ASKED_MAX).map((id) => `task=${part(id)}`);
  const path = `/cluster/tasks?${query.join("&")}`;
  return (await get<{ readonly members: readonly MemberRuns[] }>(path, signal)).members;
}
