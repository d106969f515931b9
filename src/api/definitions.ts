/** Sets of definitions: validating them, comparing them with the server, and applying them. */

import type { Static } from "@sinclair/typebox";
import { PersonBody, RecurringSilenceBody, RotaBody } from "./definition-shapes.ts";
import { type Endpoints, flag, query } from "./endpoint.ts";
import { HandlerBody } from "./handlers.ts";
import { boolean, integer, oneOf, string } from "./scalars.ts";
import { list, map, named, nullable, object, optional, options, unchecked } from "./schema.ts";
import { SilenceBody } from "./silences.ts";
import { TaskBody, TemplateBody } from "./tasks.ts";

const KIND =
  "Such as `template`, `task`, `handler`, `silence`, `plan`, `person`, `rota` or `alertmanager`.";

export const DefinitionSet = named("DefinitionSet", {
  templates: optional(list(TemplateBody)),
  tasks: optional(list(TaskBody)),
  "deleted-tasks": optional(list(string(), "IDs of tasks that no template has to fit.")),
  handlers: optional(list(HandlerBody)),
  silences: optional(list(SilenceBody)),
  plans: optional(list(unchecked(RecurringSilenceBody))),
  people: optional(list(unchecked(PersonBody))),
  rotas: optional(list(unchecked(RotaBody))),
});
export type DefinitionSet = Static<typeof DefinitionSet>;

export const DefinitionProblem = named("DefinitionProblem", {
  kind: string(KIND),
  id: string("TOPIC/ID for a handler, and the index for a silence."),
  error: string(),
});
export type DefinitionProblem = Static<typeof DefinitionProblem>;

export const DeclaredDefinition = named("DeclaredDefinition", {
  kind: string(`${KIND} A plan is a recurring silence.`),
  path: string("The file that declares it, for errors and plans."),
  rule: optional(boolean("The task was generated from a Prometheus rule.")),
  body: options(
    "The properties of its file, with `id`, and with `script` for a task or template. For `alertmanager`: the `file` name, its `text`, and `templates` with `name` and `text`.",
  ),
});
export type DeclaredDefinition = Static<typeof DeclaredDefinition>;

export const DesiredState = named("DesiredState", {
  definitions: list(DeclaredDefinition),
  prune: optional(
    list(
      string(),
      "Deletes the other definitions of these kinds. `rule` stands for the tasks of Prometheus rules.",
    ),
  ),
  delete: optional(list(string(), "Deletes these definitions. Each is `KIND NAME`.")),
  team: optional(
    string(
      "The team that owns the definitions. Those of other owners are neither changed nor pruned.",
    ),
  ),
  "take-over": optional(
    boolean("Takes over the declared definitions that have another team, or none."),
  ),
  cluster: optional(
    boolean("The default of `cluster` for new tasks. Default: `share-by-default`."),
  ),
  author: optional(string("The default author of silences.")),
  "confirmed-deletions": optional(
    list(
      string(),
      "If given, the request fails if it would delete anything else. Each is `KIND NAME`.",
    ),
  ),
});
export type DesiredState = Static<typeof DesiredState>;

export const PlannedChange = named("PlannedChange", {
  kind: string(KIND),
  name: string(),
  path: string("The file, without its extension."),
  change: oneOf(["create", "change", "delete"]),
});
export type PlannedChange = Static<typeof PlannedChange>;

export const ChangedFile = named("ChangedFile", {
  path: string(),
  before: nullable(string()),
  after: nullable(string()),
});
export type ChangedFile = Static<typeof ChangedFile>;

export const NotifiedChange = named("NotifiedChange", {
  rule: string("The ID of a task."),
  level: string(),
  before: list(string()),
  after: list(string()),
});
export type NotifiedChange = Static<typeof NotifiedChange>;

export const DefinitionOwner = named("DefinitionOwner", {
  kind: string(KIND),
  name: string("The ID, or TOPIC/ID for a handler."),
  team: optional(string()),
  file: optional(string("The file that a member loads it from.")),
});
export type DefinitionOwner = Static<typeof DefinitionOwner>;

export const AppliedVersion = named("AppliedVersion", {
  definition: string("`KIND KEY`."),
  file: optional(string("The checksum of the applied file. A deletion has none.")),
  changed: boolean("True if the definition was changed or deleted on the server since."),
  earlier: list(string(), "The checksums of earlier versions."),
  directory: optional(string("The working copy that was applied.")),
  at: integer("The time of the apply, in Unix milliseconds."),
  "known-for-ms": integer("The time since the first recorded apply, in milliseconds."),
});
export type AppliedVersion = Static<typeof AppliedVersion>;

export const AppliedVersions = named("AppliedVersions", {
  cluster: string("The ID of the cluster."),
  member: string("The ID of this member."),
  merge: boolean("True if `merge-exports` is set."),
  existing: list(string(), "The definitions of all owners. Each is `KIND KEY`."),
  applied: list(AppliedVersion),
});
export type AppliedVersions = Static<typeof AppliedVersions>;

const notes = optional(list(string(), "Those of the warnings that need no correction."));
const advisories = optional(
  list(string(), "Further warnings, which fail `-strict-all` but not `-strict`."),
);

const errors = optional(
  list(string(), "Those of the advisories that name a skipped file, and make `apply` fail."),
);

const scriptNotes = optional(list(string(), "Remarks on scripts, which fail no check."));
const effects = optional(
  list(string(), "The effects on paging that the files state, such as those of a deleted route."),
);

export const Plan = named("Plan", {
  changes: list(PlannedChange),
  files: list(ChangedFile, "The differences, as `kapacitor export` would write them."),
  warnings: list(string()),
  notes,
  "script-notes": scriptNotes,
  advisories,
  errors,
  effects,
  undeclared: optional(
    list(string(), "Definitions from the web UI that have no file and stay. Each is `KIND NAME`."),
  ),
  notified: optional(
    list(
      NotifiedChange,
      "Who is notified for each affected rule, by the labels that its script sets.",
    ),
  ),
});
export type Plan = Static<typeof Plan>;

export const Applied = named("Applied", {
  changes: list(PlannedChange),
  warnings: list(string()),
  notes,
  "script-notes": scriptNotes,
  advisories,
  errors,
  effects,
});
export type Applied = Static<typeof Applied>;

export const endpoints = {
  "GET /definitions": {
    id: "exportDefinitions",
    access: "team",
    summary: "Returns the definitions of a team with their secrets, by kind.",
    query: query({ team: string("Default: the definitions without a team.") }),
    response: object({ definitions: map(list(options())) }),
  },
  "GET /definitions/owners": {
    id: "listOwners",
    access: "read",
    summary: "Lists the definitions that belong to a team or to a file that the server loads.",
    query: query({ kind: list(string(), "Lists only these kinds.") }),
    response: object({ owners: list(DefinitionOwner) }),
    cacheable: true,
  },
  "GET /definitions/edits": {
    id: "listEditedDefinitions",
    access: "read",
    summary: "Lists the definitions that were saved in the web UI since they were last applied.",
    response: object({ definitions: list(string(), "Each is `KIND KEY`.") }),
  },
  "GET /definitions/applied": {
    id: "listAppliedVersions",
    access: "read",
    summary: "Lists the version of each definition that was last applied, for `kapacitor export`.",
    query: query({ team: string("The team whose versions the caller may see.") }),
    response: AppliedVersions,
  },
  "GET /teams": {
    id: "listTeams",
    access: "read",
    summary: "Lists the teams that have definitions.",
    response: object({ teams: list(string()) }),
  },
  "POST /definitions/check": {
    id: "checkDefinitions",
    access: "api",
    summary: "Validates a set of related definitions, and lists those that would be rejected.",
    query: query({ force: flag("Accepts handlers whose services are not configured.") }),
    body: DefinitionSet,
    response: object({ problems: list(DefinitionProblem) }),
    errors: [400],
  },
  "POST /definitions/plan": {
    id: "planDefinitions",
    access: "team",
    summary: "Lists what applying a desired state would change, like `kapacitor diff`.",
    query: query({
      check: flag("Also validates the changes, and lists the warnings of all definitions."),
      advise: flag("Lists the advisories of all definitions, which `check` also does."),
      changed: flag("Leaves out the warnings and advisories of definitions that do not change."),
    }),
    body: DesiredState,
    response: Plan,
    errors: [400, 409],
  },
  "POST /definitions/apply": {
    id: "applyDefinitions",
    access: "team",
    summary: "Makes all changes that a desired state needs, or none, like `kapacitor apply`.",
    query: query({ directory: string("Identifies the working copy, for its next export.") }),
    body: DesiredState,
    response: Applied,
    errors: [400, 409, 500],
  },
} satisfies Endpoints;
