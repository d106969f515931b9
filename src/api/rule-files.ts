/** Support for editors of Prometheus rule files. `POST /definitions/apply` saves their rules. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, query } from "./endpoint.ts";
import { integer, number, string } from "./scalars.ts";
import { list, map, named, object, optional } from "./schema.ts";
import { Diagnostic } from "./scripts.ts";
import { TaskStatus } from "./tasks.ts";

export const RuleKeys = named("RuleKeys", {
  alert: string(),
  expr: string(),
  for: optional(string()),
  keep_firing_for: optional(string()),
  labels: optional(map(string())),
  annotations: optional(map(string())),
});
export type RuleKeys = Static<typeof RuleKeys>;

export const VettedRule = named("VettedRule", {
  id: string("The ID of the rule's task."),
  line: integer(),
  keys: RuleKeys,
  script: string("The script of the rule's task."),
  threshold: optional(
    object({
      from: integer("The UTF-16 index in the file of the number that ends the expression."),
      to: integer(),
      script: string("An equivalent script that compares the value itself, for a backtest."),
    }),
  ),
});
export type VettedRule = Static<typeof VettedRule>;

export const SavedRuleFile = named("SavedRuleFile", {
  name: string("The name of the file, without its extension."),
  text: string(),
  tasks: list(object({ id: string(), script: string(), status: TaskStatus })),
});
export type SavedRuleFile = Static<typeof SavedRuleFile>;

const file = { name: string("The name of the file, without its extension."), text: string() };

export const endpoints = {
  "GET /rule-files": {
    id: "findRuleFile",
    access: "team",
    summary: "Rebuilds the Prometheus rule file of a task from the tasks of that file.",
    query: query({ task: string("The ID of a task.") }),
    response: object({ file: optional(SavedRuleFile) }),
  },
  "POST /rule-files/vet": {
    id: "vetRuleFile",
    access: "team",
    summary: "Checks a Prometheus rule file, and converts its alerting rules to scripts.",
    body: object(file),
    response: object({ faults: list(Diagnostic), rules: list(VettedRule) }),
    errors: [400],
  },
  "POST /rule-files/edit": {
    id: "editRuleFile",
    access: "team",
    summary: "Changes or adds a rule in the text of a rule file, and keeps its comments and order.",
    body: object({
      ...file,
      index: optional(integer("The alerting rule to change, from 0. Default: add a rule.")),
      rule: RuleKeys,
    }),
    response: object({ text: string(), id: string(), script: string() }),
    errors: [400],
  },
  "POST /rule-files/summary": {
    id: "previewSummary",
    access: "team",
    summary: "Renders a template with `$labels` and `$value` for one sample.",
    body: object({
      template: string(),
      labels: map(string()),
      value: number(),
      field: optional(string("Renders the message of a script that has the value in this field.")),
    }),
    response: object({ text: string() }),
    errors: [400],
  },
} satisfies Endpoints;
