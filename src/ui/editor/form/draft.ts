/** Turns the filled form into a script, or into an edit of a Prometheus rule file. */

import type { RequestBody } from "#api/endpoints.ts";
import type { Measurement } from "#api/scripts.ts";
import { EACH_SERIES, type NotificationOptions } from "#rules/threshold/to-script.ts";
import { call } from "../../api/api.ts";
import { RULES_TOPIC } from "../../routes/use-routed-topics.ts";
import { NEW_FILE } from "../rule-file.ts";
import type { Lookup } from "../use-metrics.ts";
import { ANY_RESULT, type FilledForm } from "./filled-form.ts";
import { scriptOfForm } from "./form-script.ts";
import type { OpenedForm } from "./opened-form.ts";
import { keysOf } from "./rule-keys.ts";

export type Draft =
  | { readonly id: string; readonly script: string }
  | RequestBody<"POST /rule-files/edit">;

interface Surroundings {
  readonly opened: OpenedForm | undefined;
  readonly metric: Lookup;
  /** What the server has received of the form's measurement. */
  readonly seen: Measurement | undefined;
  optionsFor(task: string, topic: string): NotificationOptions;
}

export const idOf = (name: string): string => name.replace(/[^-._\p{L}\p{N}]/gu, "_") || "rule";

/** True if the form writes a rule file. An opened rule or script keeps its format. */
export function isRule(form: FilledForm, opened: OpenedForm | undefined, metric: Lookup): boolean {
  if (opened !== undefined) return opened.rule !== undefined;
  const { isProm, notification, values } = form;
  const resolves = values.missingData === "resolve" || values.direction === ANY_RESULT;
  const isRouted = ["", RULES_TOPIC].includes(notification.address.trim());
  return isProm && resolves && isRouted && metric.database === "";
}

export function draftOf(
  form: FilledForm,
  { metric, opened, optionsFor, seen }: Surroundings,
): Draft {
  const { isProm, notification, values } = form;
  const id = idOf(isProm ? metric.name : `${values.measurement}_${values.field}`);
  if (opened?.rule) return { ...opened.rule.file, rule: keysOf(form, opened.rule.keys) };
  if (isRule(form, opened, metric)) {
    const name = form.name || id;
    const summary = notification.summary.trim() || defaultSummary(name, values.tag, metric);
    const rule = keysOf({ ...form, name, notification: { ...notification, summary } });
    return { name: NEW_FILE, text: "", rule };
  }
  const isSameField = values.field === opened?.form.values.field;
  const source = {
    database: opened?.source?.database ?? metric.database,
    isFloat: isSameField
      ? opened?.source?.isFloat === true
      : seen?.fields[values.field] === "float",
  };
  const options = optionsFor(id, isProm ? RULES_TOPIC : values.measurement);
  return { id, script: scriptOfForm(form, source, options) };
}

function defaultSummary(name: string, tag: string, { labels }: Lookup): string {
  const label = tag === EACH_SERIES ? (labels.find((one) => one === "instance") ?? labels[0]) : tag;
  const where = /^\w+$/.test(label ?? "") ? ` on {{ $labels.${label} }}` : "";
  return `${idOf(name)} is {{ $value | humanize }}${where}`;
}

/** Returns the text for the editor, and the task that it defines. Rejects with `ApiError`. */
export async function written(
  draft: Draft,
  signal?: AbortSignal,
): Promise<{ readonly id: string; readonly script: string; readonly text: string }> {
  if ("script" in draft) return { ...draft, text: draft.script };
  return call("POST /rule-files/edit", { body: draft, signal });
}
