/** Support for TICKscript editors. Nothing here is stored. */

import type { Static } from "@sinclair/typebox";
import { AlertRecipient } from "./alert-routes.ts";
import { type Endpoints, flag, query } from "./endpoint.ts";
import { RuleForm } from "./rule-form.ts";
import { boolean, integer, number, oneOf, string } from "./scalars.ts";
import { list, map, named, object, optional } from "./schema.ts";
import { Dbrp, GivenVars, TaskType, Vars } from "./tasks.ts";

export const Diagnostic = named("Diagnostic", {
  line: integer("1-based, or 0 for the whole script."),
  char: integer("1-based byte column."),
  message: string(),
  hint: string(),
  summary: optional(string("A short form of the message.")),
  replacement: optional(string("The name that was probably meant at this position.")),
});
export type Diagnostic = Static<typeof Diagnostic>;

export const ScriptNode = object({
  name: string(),
  line: integer("0 for an implicit node."),
  parents: list(string()),
});
export type ScriptNode = Static<typeof ScriptNode>;

export const VetResult = named("VetResult", {
  faults: list(Diagnostic),
  type: oneOf(["stream", "batch", ""]),
  template: boolean("The script declares vars without a value."),
  vars: Vars,
  dbrps: list(Dbrp),
  nodes: list(ScriptNode),
  form: optional(RuleForm),
});
export type VetResult = Static<typeof VetResult>;

export const WITH_FORM = { form: flag("Adds `form` if the rule form can express the rule.") };

const word = { name: string(), takes: string("The parameter types."), doc: string() };

export const Word = named("Word", word);
export type Word = Static<typeof Word>;

export const ScriptWords = named("ScriptWords", {
  nodes: list(object({ ...word, properties: list(object({ ...word, opens: list(Word) })) })),
  udfs: list(Word),
  functions: list(object({ ...word, example: string() })),
});
export type ScriptWords = Static<typeof ScriptWords>;

export const Measurement = named("Measurement", {
  ...Dbrp.properties,
  measurement: string(),
  points: integer(),
  fields: map(string(), "The type of each field."),
  tags: list(string()),
  "tag-values": map(integer(), "The number of distinct values of each tag."),
  "status-tags": optional(list(string(), "The tags that change when a series fails or recovers.")),
});
export type Measurement = Static<typeof Measurement>;

export const Udf = named("Udf", {
  name: string(),
  wants: TaskType,
  provides: TaskType,
  options: map(
    list(oneOf(["bool", "int", "float", "string", "duration"])),
    "The argument types of each option.",
  ),
});
export type Udf = Static<typeof Udf>;

const Script = named("Script", { script: string() });

export const ScriptAlert = named("ScriptAlert", {
  level: string(),
  topic: string("Empty if the alert node has none."),
  routed: boolean("The topic goes through the routes."),
  muted: boolean("A silence or a time interval applies now."),
  handlers: list(string(), "The handlers in the script."),
  recipients: list(AlertRecipient),
  nobody: optional(
    oneOf(["no-receiver", "no-route", "no-topic", "no-handler"], "Why there are no recipients."),
  ),
  "depends-on-data": optional(boolean("Routes can also match the labels of the data.")),
});
export type ScriptAlert = Static<typeof ScriptAlert>;

export const endpoints = {
  "POST /scripts/recipients": {
    id: "listScriptRecipients",
    access: "team",
    summary: "Lists who would be notified of a script's alerts, by the labels that it sets.",
    body: object({
      id: string(),
      script: string(),
      vars: optional(GivenVars),
      team: optional(string()),
    }),
    response: object({
      alerts: list(ScriptAlert, "One for each alert node and level."),
      effects: optional(list(string(), "For a saved task: the effects that the edit states.")),
      advisories: optional(list(string(), "The other effects of the edit on paging.")),
    }),
    errors: [400],
  },
  "POST /scripts/advise": {
    id: "adviseOnScript",
    access: "team",
    summary: "Checks a script against the data that this member has received.",
    query: query({
      queries: flag("Has the databases check the script's queries. Needs the permission `api`."),
    }),
    body: object({
      script: string(),
      vars: optional(GivenVars),
      dbrps: optional(list(Dbrp, "Used if the script declares none. Default: all.")),
    }),
    response: object({
      advisories: list(object({ line: integer(), message: string() })),
      notes: optional(list(object({ line: integer(), message: string() }))),
      "query-error": optional(string("Why a database rejects one of the queries.")),
    }),
    errors: [400],
  },
  "POST /scripts/vet": {
    id: "vetScript",
    access: "team",
    summary: "Checks a script for errors, like `kapacitor vet`.",
    query: query({
      fixes: flag("Adds `summary` and `replacement` to errors that have them."),
      ...WITH_FORM,
    }),
    body: Script,
    response: VetResult,
    errors: [400],
  },
  "POST /scripts/format": {
    id: "formatScript",
    access: "team",
    summary: "Formats a script, like `kapacitor fmt`.",
    body: Script,
    response: Script,
    errors: [400],
  },
  "GET /scripts/words": {
    id: "listScriptWords",
    access: "read",
    summary: "Lists the nodes, properties and functions that scripts may call, with their help.",
    response: ScriptWords,
  },
  "GET /measurements": {
    id: "listMeasurements",
    access: "read",
    summary: "Lists the measurements that this member has received, with their fields and tags.",
    response: object({
      measurements: list(Measurement),
      partition: optional(string("Set if the cluster has other partitions, which are not listed.")),
    }),
  },
  "GET /measurements/values": {
    id: "listFieldValues",
    access: "team",
    summary: "Returns the recent values of a field, and collects further ones for two minutes.",
    query: query({
      db: string(),
      rp: string(),
      measurement: string(),
      field: string(),
      filter: string("Matchers on tags, as in the rule form."),
    }),
    response: object({
      series: list(
        object({
          tags: map(string()),
          times: list(number(), "Milliseconds since 1970."),
          values: list(number()),
        }),
      ),
      truncated: boolean("There are more series."),
      "filtered-out": optional(integer("The number of series that the filter excludes.")),
    }),
  },
  "GET /udfs": {
    id: "listUdfs",
    access: "read",
    summary: "Lists the user-defined functions of this member.",
    response: object({ udfs: list(Udf) }),
  },
} satisfies Endpoints;
