/** Which swaps the server accepts from the current user. See `teams/target-owners.ts`. */

import { useContext } from "preact/hooks";
import { CurrentUser, useOwnTeams, usePermits } from "../api/user.ts";
import { useTeamOf } from "../teams/team-filter.tsx";
import type { Schedule } from "./schedule.ts";

/** A responder of another team can only take a shift, and undo that. */
export type SwapScope = "any" | "own" | "none";

export function useSwapScope(): (rota: Pick<Schedule, "id" | "people">) => SwapScope {
  const person = useContext(CurrentUser)?.person;
  const [permits, teams, teamOf] = [usePermits(), useOwnTeams(), useTeamOf("rota")];
  return ({ id, people }) => {
    const team = teamOf(id);
    if (permits("api", team)) return "any";
    if (!permits("respond")) return "none";
    if (teams.length === 0 || team === "") return "any";
    if (person === undefined) return "none";
    return people.includes(person) ? "any" : "own";
  };
}
