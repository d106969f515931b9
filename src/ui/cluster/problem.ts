/** Formats the problems that the cluster doctor reports. */

import type { ClusterProblem } from "#api/cluster.ts";
import { escapeHidden } from "../components/name.tsx";

const ALL = "all";

/** Replaces a leading "it" with the address of the affected member. */
export function problemText({ to, problem }: ClusterProblem): string {
  const text = problem.replace(/^it (?=[a-z])/, `${to} `);
  const isNamed = to === ALL || text.includes(to);
  return escapeHidden(`${isNamed ? capitalize(text) : `${to}: ${text}`}.`);
}

export const adviceText = ({ advice }: ClusterProblem): string =>
  escapeHidden(`${capitalize(advice)}.`);

/** Returns who reported the problem. Empty if all members did, or only the affected one. */
export const reportedBy = ({ from, to }: ClusterProblem): string =>
  from === ALL || from === to ? "" : escapeHidden(from);

/** Capitalizes the first word, unless it is an address. */
function capitalize(text: string): string {
  return /^[a-z]+(?: |$)/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
