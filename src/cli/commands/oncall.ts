/** `oncall`: shows who is on call, and manages shift swaps. Not in upstream. */

import { parseClock } from "#lib/input/day-and-clock.ts";
import { REPORT_FLAGS, showOncallReport } from "../alerts/oncall-report.ts";
import { type JsonRecord, pathPart, record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { NO_POSITIONALS } from "../arguments/positionals.ts";
import { readFutureTime } from "../arguments/time-flag.ts";
import { type Command, type CommandContext, ProblemsFound, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";
import { userName } from "../user-name.ts";

const FLAGS = { for: "text", from: "text", until: "text", user: "text" } as const;

export const oncall: Command = command({
  name: "oncall",
  summary: "Show who is on call now and next, and take over turns.",
  help: `Usage: kapacitor oncall
       kapacitor oncall take ROTA [-for 4h] [-from TIME] [-until TIME] [-user PERSON]
       kapacitor oncall give ROTA PERSON [-for 4h] [-from TIME] [-until TIME] [-user NAME]
       kapacitor oncall swaps
       kapacitor oncall undo SWAP_ID...
       kapacitor oncall rehearse ROTA
       kapacitor oncall calendar ROTA [-renew|-end]
       kapacitor oncall report [ROTA] [-past 1d]

Without an argument, oncall lists for each rota who is on call now, until when, and who is next. Below the table it
lists problems of the next four weeks: gaps, people who are away, and people who cannot be notified.

  take              You take a turn over: from now to its end, or in the given time. This also accepts a turn that a
                    colleague gives you.
  give              You give a turn to another person. You keep the current turn until that person takes it.
  swaps             Lists the turns that people have taken over.
  undo              Ends swaps.
  rehearse          Sends a test to all people of the rota in all their ways, and shows which receivers accepted it.
  calendar          Prints the address at which calendar programs subscribe to the rota. It shows names and times
                    without a login.
  report            Lists the alerts that notified people, and changes of rules that would have let them sleep.

Files define people and rotas: kapacitor help apply.

A TIME is friday, 18:00, "friday 18:00", "2027-04-02 18:00" or 2027-04-02T18:00:00Z. A day without a time begins
when the rota changes hands.

Options:
  -for DURATION     Length, such as 4h or 2d.
  -from TIME        Begin; default: now.
  -until TIME       End.
  -user PERSON      Your name; default: USER of the environment.
  -renew            Replace the calendar's address.
  -end              End the calendar's address.
  -past DURATION    Time that the report covers; default: 1d.

Examples:
  $ kapacitor oncall
  $ kapacitor oncall take storage -for 4h
  $ kapacitor oncall give storage ben -from friday -until monday
  $ kapacitor oncall rehearse storage
  $ kapacitor oncall report storage -past 1d

The exit code is 1 when a receiver did not accept a rehearsal.`,
  json: `no word, swaps: as GET /kapacitor/v1/oncall gives it
take, give: {"id", "rota", "who", "from", "until", "by", "asked"}
calendar: {"path", "url"}
report: as GET /kapacitor/v1/oncall/report gives it
rehearse: {"sent": [{"who", "way", "kind", "error"}]}`,
  changes: true,
  default: "list",
  verbs: {
    list: { positionals: NO_POSITIONALS, run: listRotas },
    take: { flags: FLAGS, positionals: { each: ["rotas"] }, run: takeShift },
    give: { flags: FLAGS, positionals: { each: ["rotas", "people"] }, run: giveShift },
    swaps: { positionals: NO_POSITIONALS, run: listSwaps },
    calendar: {
      flags: { renew: "boolean", end: "boolean" },
      positionals: { each: ["rotas"] },
      run: showCalendar,
    },
    rehearse: { positionals: { each: ["rotas"] }, run: sendTestNotifications },
    report: { flags: REPORT_FLAGS, positionals: { each: ["rotas"] }, run: showOncallReport },
    undo: { positionals: { each: ["text"], rest: "text" }, run: cancelSwaps },
  },
});

async function listRotas({ rest }: Flags, context: CommandContext): Promise<void> {
  if (rest.length > 0) throw new UsageError(`unexpected word ${rest[0]}`);
  const response = await context.api.get("/oncall");
  const { timeZone } = context.environment;
  const rows = records(response, "rotas").map((rota) => {
    const now = record(rota["now"]);
    const next = rota["next"] === null ? undefined : record(rota["next"]);
    const until = now["until"] === null ? "" : formatLocalTime(text(now, "until"), timeZone);
    return [
      text(rota, "id"),
      whoOf(now),
      until,
      next === undefined ? "" : whoOf(next),
      noteOn(now),
    ];
  });
  const table = tableLines(["Rota", "Now", "Until", "Next", "Note"], rows);
  const none = ["There is no rota yet: kapacitor help apply shows the files that define one."];
  const problems = [
    ...new Set(records(response, "problems").map((one) => problemLine(one, timeZone))),
  ];
  const below = problems.length === 0 ? [] : ["", ...problems];
  report(context, response, rows.length === 0 ? none : [...table, ...below]);
}

function problemLine(problem: JsonRecord, timeZone: string | undefined): string {
  const description = text(problem, "says");
  if (text(problem, "kind") === "no-way") return description;
  const [from, until] = [text(problem, "from"), text(problem, "until")].map((time) =>
    formatLocalTime(time, timeZone),
  );
  return `${description} (from ${from} until ${until})`;
}

function whoOf(shift: JsonRecord): string {
  return shift["who"] === null ? "nobody" : text(shift, "who");
}

function noteOn(shift: JsonRecord): string {
  const [gap, instead] = [text(shift, "gap"), text(shift, "instead")];
  if (gap !== "") return gap;
  const { missing } = shift;
  if (missing !== undefined) {
    const why = text(record(missing), "why") === "away" ? "is away" : "is no longer there";
    return `${text(record(missing), "who")} ${why}, and nobody has taken over`;
  }
  return instead === "" ? "" : `instead of ${instead}`;
}

async function takeShift(flags: Flags, context: CommandContext): Promise<void> {
  const [rota, ...more] = flags.rest;
  if (rota === undefined || more.length > 0) throw new UsageError("Must provide a rota ID.");
  const user = flags.text("user") ?? userName(context.environment);
  const known = await rotaOf(rota, context);
  const isAccepting = ["for", "from", "until"].every((name) => !flags.isSet(name));
  const requested = records(known, "swaps").find(
    (swap) => swap["asked"] === true && text(swap, "who") === user,
  );
  if (isAccepting && requested !== undefined) {
    const path = `/oncall/swaps/${pathPart(text(requested, "id"))}/accept`;
    return reportSwap(record(await context.api.post(path, {})), context);
  }
  await swap({ rota, who: user, user }, known, flags, context);
}

async function giveShift(flags: Flags, context: CommandContext): Promise<void> {
  const [rota, who, ...more] = flags.rest;
  if (rota === undefined || who === undefined || more.length > 0) {
    throw new UsageError("Must provide a rota ID and the ID of a person.");
  }
  const user = flags.text("user") ?? userName(context.environment);
  await swap({ rota, who, user }, await rotaOf(rota, context), flags, context);
}

async function rotaOf(rota: string, { api }: CommandContext): Promise<JsonRecord> {
  const [known = {}] = records(await api.get("/oncall", { rota }), "rotas");
  return known;
}

async function swap(
  request: JsonRecord,
  rota: JsonRecord,
  flags: Flags,
  context: CommandContext,
): Promise<void> {
  const [handoff = ""] = /\d\d?:\d\d$/.exec(text(rota, "turn")) ?? [];
  const dayStart = { zone: text(rota, "zone"), second: parseClock(handoff) ?? 9 * 3600 };
  const read = (name: "from" | "until", after?: string): string | undefined => {
    const given = flags.text(name);
    return given === undefined
      ? undefined
      : readFutureTime(given, context.environment, { after, dayStart });
  };
  const from = read("from");
  const until = read("until", from);
  const body = { ...request, from, until, duration: flags.text("for") };
  reportSwap(record(await context.api.post("/oncall/swaps", body)), context);
}

function reportSwap(created: JsonRecord, context: CommandContext): void {
  const { timeZone } = context.environment;
  const [from, until] = [text(created, "from"), text(created, "until")].map((time) =>
    formatLocalTime(time, timeZone),
  );
  const [user, rota] = [text(created, "who"), text(created, "rota")];
  const line =
    created["asked"] === true
      ? `${user} is asked to take ${rota} until ${until}, and has it after kapacitor oncall take ${rota}`
      : `${user} has ${rota} from ${from} until ${until}`;
  report(context, created, [line]);
}

async function listSwaps({ rest }: Flags, context: CommandContext): Promise<void> {
  if (rest.length > 0) throw new UsageError(`unexpected word ${rest[0]}`);
  const response = await context.api.get("/oncall");
  const { timeZone } = context.environment;
  const swaps = records(response, "rotas").flatMap((rota) => records(rota, "swaps"));
  const rows = swaps.map((one) => [
    text(one, "id"),
    text(one, "rota"),
    text(one, "who"),
    ...[text(one, "from"), text(one, "until")].map((time) => formatLocalTime(time, timeZone)),
    one["asked"] === true ? "has not answered" : "",
  ]);
  report(context, response, tableLines(["ID", "Rota", "Who", "From", "Until", "Note"], rows));
}

async function cancelSwaps({ rest: ids }: Flags, { api }: CommandContext): Promise<void> {
  if (ids.length === 0) throw new UsageError("Must provide at least one swap ID.");
  for (const id of ids) await api.delete(`/oncall/swaps/${pathPart(id)}`);
}

async function sendTestNotifications({ rest }: Flags, context: CommandContext): Promise<void> {
  const [rota, ...more] = rest;
  if (rota === undefined || more.length > 0) throw new UsageError("Must provide a rota ID.");
  const response = record(await context.api.post(`/rotas/${pathPart(rota)}/rehearse`, {}));
  const results = records(response, "sent");
  const rows = results.map((result) => [
    text(result, "who"),
    text(result, "kind"),
    text(result, "error") === "" ? "sent" : text(result, "error"),
  ]);
  report(context, response, tableLines(["Who", "Kind", "Sent"], rows));
  if (results.some((result) => text(result, "error") !== "")) throw new ProblemsFound();
}

async function showCalendar(flags: Flags, context: CommandContext): Promise<void> {
  const [rota, ...more] = flags.rest;
  if (rota === undefined || more.length > 0) throw new UsageError("Must provide a rota ID.");
  if (flags.isSet("renew") && flags.isSet("end"))
    throw new UsageError("Give either -renew or -end.");
  const { api } = context;
  const path = `/rotas/${pathPart(rota)}/calendar`;
  if (flags.isSet("end")) return api.delete(path);
  const known = flags.isSet("renew") ? {} : record(await api.get(path));
  const address = text(known, "path") === "" ? record(await api.post(path, {})) : known;
  report(context, address, [text(address, "url") || `${api.origin}${text(address, "path")}`]);
}
