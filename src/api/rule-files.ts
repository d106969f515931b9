/** Support for editors of Prometheus rule files. `POST /definitions/apply` saves their rules. */

import type { Static } from "@sinclair/typebox";
import { type Endpoints, flag, query } from "./endpoint.ts";
import { FormValues, RuleForm } from "./rule-form.ts";
import { integer, number, oneOf, string } from "./scalars.ts";
import { list, map, named, object, optional, optionals } from "./schema.ts";
import { Diagnostic, Measurement, WITH_FORM } from "./scripts.ts";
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
  form: optional(RuleForm),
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

const { isProm, name, notification } = RuleForm.properties;

export const RuleFormBody = object({
  isProm,
  name,
  values: object(optionals(FormValues.properties)),
  notification,
  team: optional(string()),
  seen: optional(Measurement),
  metric: optional(object({ name: string(), database: string(), labels: list(string()) })),
  file: object({
    ...file,
    index: optional(integer("The alerting rule to change, from 0. Default: add a rule.")),
  }),
  opened: optional(RuleForm),
  keys: optional(RuleKeys),
});
export type RuleFormBody = Static<typeof RuleFormBody>;

export const RuleFormAnswer = object({
  values: FormValues,
  format: oneOf(["script", "rule"]),
  "default-name": string(),
  "default-address": optional(string("Absent if the routes choose the receiver.")),
  query: optional(string("The PromQL expression without the threshold.")),
  error: optional(string()),
  draft: optional(object({ text: string(), id: string(), script: string() })),
});
export type RuleFormAnswer = Static<typeof RuleFormAnswer>;

export const endpoints = {
  "POST /rule-form": {
    id: "previewRuleForm",
    access: "team",
    summary: "Fills in the defaults of the rule form, and writes its script or Prometheus rule.",
    body: RuleFormBody,
    response: RuleFormAnswer,
    errors: [400],
  },
  "GET /rule-files": {
    id: "findRuleFile",
    access: "team",
    summary: "Rebuilds the Prometheus rule file of a task from the tasks of that file.",
    query: query({ task: string("The ID of a task.") }),
    response: object({ file: optional(SavedRuleFile) }),
  },
  "GET /rule-conditions": {
    id: "listRuleConditions",
    access: "read",
    summary: "Describes when each task alerts. Tasks that this member does not have are left out.",
    query: query({
      task: list(string(), "Task IDs, at most 200."),
      yaml: flag("Also returns each Prometheus rule as a rule file."),
    }),
    response: object({
      rules: list(object({ task: string(), condition: string(), yaml: optional(string()) })),
    }),
    errors: [400],
  },
  "POST /rule-files/vet": {
    id: "vetRuleFile",
    access: "team",
    summary: "Checks a Prometheus rule file, and converts its alerting rules to scripts.",
    query: query(WITH_FORM),
    body: object(file),
    response: object({ faults: list(Diagnostic), rules: list(VettedRule) }),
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
