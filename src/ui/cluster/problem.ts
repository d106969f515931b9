/** Formats the problems that the cluster doctor reports. */

import { escapeHidden } from "../components/name.tsx";

export interface Problem {
  /** The API addresses of the members that reported the problem, or `all`. */
  readonly from: string;
  readonly to: string;
  readonly check: string;
  readonly problem: string;
  readonly advice: string;
}

const ALL = "all";

/** Replaces a leading "it" with the address of the affected member. */
export function problemText({ to, problem }: Problem): string {
  const text = problem.replace(/^it (?=[a-z])/, `${to} `);
  const isNamed = to === ALL || text.includes(to);
  return escapeHidden(`${isNamed ? capitalize(text) : `${to}: ${text}`}.`);
}

export const adviceText = ({ advice }: Problem): string => escapeHidden(`${capitalize(advice)}.`);

/** Returns who reported the problem. Empty if all members did, or only the affected one. */
export const reportedBy = ({ from, to }: Problem): string =>
  from === ALL || from === to ? "" : escapeHidden(from);

/** Capitalizes the first word, unless it is an address. */
function capitalize(text: string): string {
  return /^[a-z]+(?: |$)/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
