/** The doctor's findings, as sentences with a subject. */

import { visible } from "../components/name.tsx";

export interface Problem {
  /** The members that noticed it, by their API addresses, or `all`. */
  readonly from: string;
  readonly to: string;
  readonly check: string;
  readonly problem: string;
  readonly advice: string;
}

const ALL = "all";

/** The doctor says "it" of the member that a line is about. */
export function problemText({ to, problem }: Problem): string {
  const text = problem.replace(/^it (?=[a-z])/, `${to} `);
  const isNamed = to === ALL || text.includes(to);
  return visible(`${isNamed ? beginning(text) : `${to}: ${text}`}.`);
}

export const adviceText = ({ advice }: Problem): string => visible(`${beginning(advice)}.`);

/** Members that noticed what others did not; empty when that says nothing. */
export const noticedBy = ({ from, to }: Problem): string =>
  from === ALL || from === to ? "" : visible(from);

/** Addresses stay as they are. */
function beginning(text: string): string {
  return /^[a-z]+(?: |$)/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
