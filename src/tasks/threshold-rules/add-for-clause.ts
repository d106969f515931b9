/**
 * Changes a script so that its alert wakes fewer people: adds `.for(5m)` behind `|alert()` or changes its duration, and adds
 * `.startWhen(…)` with hours.
 */

import type { NodeDefinition } from "#tick/environment.ts";
import { indexOf, lineStarts } from "./threshold-positions.ts";

/** UTF-16 indices in the script, and what takes the place of what stands there. */
export interface ScriptEdit {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

const ALERT = /\|?\s*alert\s*\(\s*\)/y;
const WAIT = /\.?\s*for\s*\(\s*/y;
const DURATION = /\d+(?:ns|us|u|µ|ms|s|m|h|d|w)(?=\s*\))/y;

/** `undefined` where no number stands that could be another one: a var or an environment says it. */
export function waitEdit(
  script: string,
  { calls, position }: Pick<NodeDefinition, "calls" | "position">,
  minutes: number,
): ScriptEdit | undefined {
  const starts = lineStarts(script);
  const wait = calls.findLast(({ name }) => name === "for");
  if (wait !== undefined) {
    const from = endOf(WAIT, script, indexOf(script, starts, wait.position));
    const to = from === undefined ? undefined : endOf(DURATION, script, from);
    return from === undefined || to === undefined ? undefined : { from, to, text: `${minutes}m` };
  }
  return behindAlert(script, position, `.for(${minutes}m)`);
}

/** Whole hours on the clocks of a zone, the first one included. */
export interface OpenHours {
  readonly from: number;
  readonly until: number;
  readonly zone: string;
}

/** The alert begins between these hours only. */
export function hoursEdit(
  script: string,
  { position }: Pick<NodeDefinition, "position">,
  hours: OpenHours,
): ScriptEdit | undefined {
  return behindAlert(script, position, startText(hours));
}

export function startText({ from, until, zone }: OpenHours): string {
  const hour = `hour("time", '${zone}')`;
  return `.startWhen(lambda: ${hour} >= ${from} AND ${hour} < ${until})`;
}

/** `undefined` where no `|alert()` stands, as for a `deadman`. */
function behindAlert(
  script: string,
  position: NodeDefinition["position"],
  property: string,
): ScriptEdit | undefined {
  if (position === undefined) return undefined;
  const at = endOf(ALERT, script, indexOf(script, lineStarts(script), position));
  if (at === undefined) return undefined;
  const [, indent] = /^\n([ \t]*)\./.exec(script.slice(at)) ?? [];
  const line = indent === undefined ? "" : `\n${indent}`;
  return { from: at, to: at, text: `${line}${property}` };
}

/** Where what is found at this place ends. */
function endOf(pattern: RegExp, script: string, at: number): number | undefined {
  pattern.lastIndex = at;
  return pattern.test(script) ? pattern.lastIndex : undefined;
}

export const edited = (script: string, { from, to, text }: ScriptEdit): string =>
  script.slice(0, from) + text + script.slice(to);
