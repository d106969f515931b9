/** `silence`: mutes the notifications of matching alerts for a period. Not in upstream. */

import { type JsonRecord, pathPart, record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { NO_POSITIONALS } from "../arguments/positionals.ts";
import { readFutureTime } from "../arguments/time-flag.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";
import { userName } from "../user-name.ts";

const ADD_FLAGS = {
  for: "text",
  starts: "text",
  ends: "text",
  author: "text",
  comment: "text",
} as const;

const PLAN_FLAGS = { hours: "text", zone: "text", author: "text", comment: "text" } as const;

export const silence: Command = command({
  name: "silence",
  summary: "Mute the notifications of matching alerts.",
  help: `Usage: kapacitor silence add [options] MATCHER...
       kapacitor silence list [-all]
       kapacitor silence expire SILENCE_ID...
       kapacitor silence plan ID -hours HOURS [-zone ZONE] [-author NAME] [-comment TEXT] MATCHER...
       kapacitor silence plans
       kapacitor silence remove-plan ID...

Handlers send no notifications for silenced alerts. When the silence ends, they send any changes that it muted.
A silence applies to events that match all its matchers: NAME=VALUE, NAME!=VALUE, NAME=~EXPRESSION or NAME!~EXPRESSION.
NAME is topic, id, level or tag:KEY. An expression must match the whole value. add prints the silence's ID.

plan creates a recurring silence (a weekly maintenance window).
HOURS are days and times in ZONE: "sun 02:00-04:00, mon-fri 22:00-06:00".
remove-plan deletes a recurring silence and expires its current silences.

Options for add:
  -for DURATION     Duration, such as 30m, 8h or 2d.
  -ends TIME        End time, such as 18:00, "friday 18:00" or 2026-11-22T06:00:00Z.
  -starts TIME      Start time. Default: now.
  -author NAME      Default: the USER environment variable.
  -comment TEXT     Reason for the silence.

Options for list:
  -all              Also show expired silences.

Examples:
  $ kapacitor silence add -for 2h -comment "new disks" tag:host=db1 level!=CRITICAL
  $ kapacitor silence add -for 8h "id=~disk:.*"
  $ kapacitor silence plan imports -hours "sun 02:00-04:00" -zone Europe/Berlin topic=disk`,
  json: `add: the silence; list: {"silences": [{"id", "status", "matchers", "starts", "ends",
"author", "comment"}]}; plan: the plan; plans: {"plans": [{"id", "matchers", "zone", "hours", "author", "comment"}]}`,
  changes: true,
  verbs: {
    add: { flags: ADD_FLAGS, positionals: { each: ["text"], rest: "text" }, run: addSilence },
    list: { flags: { all: "boolean" }, positionals: NO_POSITIONALS, run: listSilences },
    plan: {
      flags: PLAN_FLAGS,
      positionals: { each: ["silence-plans", "text"], rest: "text" },
      run: savePlan,
    },
    plans: { positionals: NO_POSITIONALS, run: listPlans },
    "remove-plan": {
      positionals: { each: ["silence-plans"], rest: "silence-plans" },
      run: removePlans,
    },
    expire: { positionals: { each: ["text"], rest: "text" }, run: expireSilences },
  },
});

async function addSilence(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length === 0) throw new UsageError("Must provide at least one matcher.");
  const matchers = flags.rest.map(readMatcher);
  const read = (name: "starts" | "ends", after?: string): string | undefined => {
    const given = flags.text(name);
    return given ? readFutureTime(given, context.environment, { after }) : undefined;
  };
  const starts = read("starts");
  const created = record(
    await context.api.post("/alerts/silences", {
      matchers,
      starts,
      ends: read("ends", starts),
      duration: flags.text("for"),
      author: flags.text("author") ?? userName(context.environment),
      comment: flags.text("comment"),
    }),
  );
  report(context, created, [text(created, "id")]);
}

function readMatcher(arg: string): JsonRecord {
  const match = /^(topic|id|level|tag:[^=!~]+)(=~|!~|!=|=)(.*)$/s.exec(arg);
  if (match === null) {
    const isTag = /^[^=!~:]+(=|!=|!~)/.test(arg);
    throw new UsageError(
      `invalid matcher ${arg}: expected topic, id, level or tag:KEY, followed by =, !=, =~ or !~ and a value` +
        (isTag ? `; to match a tag, use tag:${arg}` : ""),
    );
  }
  const [, name, operator = "", value] = match;
  return { name, value, isRegex: operator.endsWith("~"), isEqual: operator.startsWith("=") };
}

async function listSilences(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length > 0) throw new UsageError(`unexpected argument ${flags.rest[0]}`);
  const response = await context.api.get("/alerts/silences");
  const found = records(response, "silences").filter(
    (one) => flags.isSet("all") || text(one, "status") !== "expired",
  );
  const { timeZone } = context.environment;
  const rows = found.map((one) => [
    text(one, "id"),
    text(one, "status"),
    formatLocalTime(text(one, "starts"), timeZone),
    formatLocalTime(text(one, "ends"), timeZone),
    text(one, "author"),
    records(one, "matchers").map(formatMatcher).join(" "),
    text(one, "comment"),
  ]);
  const headers = ["ID", "Status", "Starts", "Ends", "Author", "Matchers", "Comment"];
  report(context, { silences: found }, tableLines(headers, rows));
}

function formatMatcher(matcher: JsonRecord): string {
  const isEqual = matcher["isEqual"] === true;
  const operator = matcher["isRegex"] === true ? (isEqual ? "=~" : "!~") : isEqual ? "=" : "!=";
  return `${text(matcher, "name")}${operator}${text(matcher, "value")}`;
}

async function savePlan(flags: Flags, context: CommandContext): Promise<void> {
  const [id, ...args] = flags.rest;
  if (id === undefined || args.length === 0) {
    throw new UsageError("Must provide an ID and at least one matcher.");
  }
  const hours = flags.text("hours");
  if (hours === undefined) throw new UsageError("Must provide -hours.");
  const { api, environment } = context;
  const created = record(
    await api.put(`/silences/plans/${pathPart(id)}`, {
      matchers: args.map(readMatcher),
      hours,
      zone: flags.text("zone") ?? environment.timeZone ?? "UTC",
      author: flags.text("author") ?? userName(environment),
      comment: flags.text("comment") ?? "",
    }),
  );
  report(context, created, [`${id}: ${text(created, "hours")}, ${text(created, "zone")}`]);
}

async function listPlans(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length > 0) throw new UsageError(`unexpected argument ${flags.rest[0]}`);
  const plans = records(await context.api.get("/silences/plans"), "plans");
  const rows = plans.map((one) => [
    ...["id", "hours", "zone", "author"].map((key) => text(one, key)),
    records(one, "matchers").map(formatMatcher).join(" "),
    text(one, "comment"),
  ]);
  const headers = ["ID", "Hours", "Zone", "Author", "Matchers", "Comment"];
  report(context, { plans }, tableLines(headers, rows));
}

async function removePlans({ rest: ids }: Flags, { api }: CommandContext): Promise<void> {
  if (ids.length === 0) throw new UsageError("Must provide at least one recurring silence ID.");
  for (const id of ids) await api.delete(`/silences/plans/${pathPart(id)}`);
}

async function expireSilences({ rest: ids }: Flags, { api }: CommandContext): Promise<void> {
  if (ids.length === 0) throw new UsageError("Must provide at least one silence ID.");
  for (const id of ids) await api.delete(`/alerts/silences/${pathPart(id)}`);
}
