/** A task that is being written: what has changed, what others have changed meanwhile, and what is sent to save it. */

import { diffLines } from "#lib/diff-lines.ts";
import type { Dbrp, Fault, Report, ScriptVars, TriedAlert } from "./answers.ts";

export interface SavedTask {
  readonly id: string;
  readonly script: string;
  readonly vars: ScriptVars;
  readonly status: "enabled" | "disabled";
  readonly "template-id": string;
  readonly dbrps: readonly Dbrp[] | null;
  readonly modified: string;
  /** The task belongs to the cluster; absent where no member but this one has it. */
  readonly cluster?: boolean;
}

export interface Written {
  readonly text: string;
  readonly vars: ScriptVars;
}

/** In whatever order they stand. */
function valuesOf(vars: ScriptVars): string {
  const values = Object.entries(vars).map(([name, { type, value }]) => [name, type, value]);
  return JSON.stringify(values.sort());
}

const areSame = (a: ScriptVars, b: ScriptVars): boolean => a === b || valuesOf(a) === valuesOf(b);

/** Is there something to save? `opened` is the task that it is a change of; absent for a new one. */
export function hasChanged(opened: SavedTask | undefined, { text, vars }: Written): boolean {
  return text !== (opened?.script ?? "") || !areSame(vars, opened?.vars ?? {});
}

/**
 * Decides what to do about the task as the server has it now. `follow`: the server's version says the same, or this side has
 * written nothing, so it is taken over. `ask`: two people have changed it, and one of them must decide. Answers of before the
 * last save are no news.
 */
export function newsOf(
  opened: SavedTask | undefined,
  now: SavedTask | undefined,
  written: Written,
): "none" | "follow" | "ask" {
  if (opened === undefined || now === undefined || !isLater(now.modified, opened.modified))
    return "none";
  const isSame = now.script === opened.script && areSame(now.vars, opened.vars);
  const areAgreed = !hasChanged(now, written);
  return isSame || areAgreed || !hasChanged(opened, written) ? "follow" : "ask";
}

/** Times of the server, exact to the nanosecond, whose last zeros may be left out. */
function isLater(a: string, b: string): boolean {
  const whole = (time: string): string =>
    time.replace(/^([^.Z]*)\.?(\d*)Z$/, (_, to, rest) => to + rest.padEnd(9, "0"));
  return whole(a) > whole(b);
}

/** From their version to this one, as lines with `+`, `-` and a space before them. */
export function differences(theirs: SavedTask, { text, vars }: Written): readonly string[] {
  const lines = diffLines(theirs.script, text);
  const names = [...new Set([...Object.keys(theirs.vars), ...Object.keys(vars)])].sort();
  const said = (of: ScriptVars, name: string): string =>
    of[name] === undefined ? "" : `var ${name} = ${JSON.stringify(of[name]?.value)}`;
  const changed = names.filter((name) => said(theirs.vars, name) !== said(vars, name));
  return [
    ...lines,
    ...changed.flatMap((name) => [
      ...(theirs.vars[name] === undefined ? [] : [`- ${said(theirs.vars, name)}`]),
      ...(vars[name] === undefined ? [] : [`+ ${said(vars, name)}`]),
    ]),
  ];
}

export interface Choices {
  readonly id: string;
  readonly runs: boolean;
  /** The database and policy whose points the task gets, as `telegraf.autogen`; empty where the script names them. */
  readonly source: string;
  /** For the whole cluster, or for the member that shows the page alone. */
  readonly isShared: boolean;
}

/** Names of policies hold no dots by custom, those of databases now and then. */
function dbrpOf(text: string): Dbrp {
  const dot = text.lastIndexOf(".");
  return { db: text.slice(0, dot), rp: text.slice(dot + 1) };
}

export interface SaveRequest {
  readonly method: "POST" | "PATCH";
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

/** One request, so that the task runs by the new script or goes on by the old one, and nobody's change is lost. */
export function saveRequest(
  saved: SavedTask | undefined,
  { text: script, vars }: Written,
  { id, runs, source, isShared }: Choices,
): SaveRequest {
  const status = runs ? "enabled" : "disabled";
  if (saved === undefined) {
    const dbrps = source === "" ? {} : { dbrps: [dbrpOf(source)] };
    const cluster = isShared ? { cluster: true } : {};
    return {
      method: "POST",
      path: "/tasks",
      body: { id, script, vars, status, ...dbrps, ...cluster },
    };
  }
  const changed = saved["template-id"] === "" ? { script, vars } : { vars };
  const cluster = isShared && saved.cluster !== true ? { cluster: true } : {};
  const query = `restart=true&if-modified=${encodeURIComponent(saved.modified)}`;
  return {
    method: "PATCH",
    path: `/tasks/${encodeURIComponent(saved.id)}?${query}`,
    body: { ...changed, status, ...cluster },
  };
}

/** The state of the numbers below the script, while they are not those of the script as it is. */
export function statusOf(
  fault: Fault | undefined,
  isRunning: boolean,
  alert: TriedAlert | undefined,
): string {
  if (fault !== undefined) return `Line ${fault.line} has an error. Showing the previous result.`;
  if (!isRunning) return "";
  if (alert?.simple !== true) return "Running…";
  const more = alert["series-left-out"];
  return more === 0 ? "Recalculating…" : `Evaluating ${more.toLocaleString("en")} more series…`;
}

/** The part of `telegraf.autogen.cpu` before the measurement. */
export function sourceOf(report: Report | undefined): string {
  const [first = "telegraf.autogen."] = report?.measurements ?? [];
  return first.split(".").slice(0, 2).join(".");
}
