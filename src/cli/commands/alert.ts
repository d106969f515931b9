/** `alert`: lists, explains, acknowledges and resolves alerts. Not in upstream. */

import {
  ACK_FLAGS,
  acknowledgeAlerts,
  addNote,
  HAND_FLAGS,
  NOTE_FLAGS,
  reassignAlert,
  unacknowledgeAlerts,
} from "../alerts/acks.ts";
import { END_FLAGS, resolveAlerts, warnOfOrphans } from "../alerts/ends.ts";
import { HISTORY_FLAGS, showHistory } from "../alerts/history.ts";
import { addMark, listMarks, MARK_FLAGS, MARKS_FLAGS, unmark } from "../alerts/marks.ts";
import { SUMMARY_FLAGS, showSummary } from "../alerts/summary.ts";
import { type JsonRecord, pathPart, record, records, text } from "../api-client/api.ts";
import type { Flags } from "../arguments/flags.ts";
import { NO_POSITIONALS } from "../arguments/positionals.ts";
import { type Command, type CommandContext, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { formatLocalTime, report } from "../output/output.ts";
import { tableLines } from "../output/table.ts";

export const alert: Command = command({
  name: "alert",
  summary: "Show alerts and who was notified, and take them.",
  help: `Usage: kapacitor alert list [-all]
       kapacitor alert history [TOPIC_ID [EVENT_ID]] [options]
       kapacitor alert summary [-since TIME] [-until TIME]
       kapacitor alert trace TOPIC_ID EVENT_ID
       kapacitor alert queue TOPIC_ID HANDLER_ID
       kapacitor alert test TOPIC_ID HANDLER_ID
       kapacitor alert ack TOPIC_ID EVENT_ID [-for 4h] [-comment TEXT] [-user NAME]
       kapacitor alert unack TOPIC_ID EVENT_ID
       kapacitor alert hand TOPIC_ID EVENT_ID HANDLER_ID
       kapacitor alert note TOPIC_ID EVENT_ID TEXT [-user NAME]
       kapacitor alert end TOPIC_ID EVENT_ID [-force] [-user NAME]
       kapacitor alert end -task TASK_ID [-force] [-user NAME]
       kapacitor alert mark TEXT [-at TIME] [-user NAME]
       kapacitor alert marks [-since TIME]
       kapacitor alert unmark MARK_ID...

  list              Shows open alerts, the worst and newest first. With -all also those that ended within a day.
  history           Shows changes of levels, the latest first, with the people who were notified.
  summary           Counts the alerts of the last week, or of another time, and names the noisiest events and tasks.
  trace             Shows why a handler has sent an event or not.
  queue             Shows what a handler has sent, and why events wait.
  test              Sends a test alert through a handler, and says whether the receiver accepted it.
  ack               "I have it": takes open alerts. Handlers with after or repeat then notify nobody else, until the
                    alert is over or gets worse, or for the time of -for. Both IDs may be patterns.
  unack             Gives alerts back.
  hand              Makes a handler of the topic notify. You have the alert until somebody else takes it.
  note              Adds a note to an alert that somebody has.
  end               Ends alerts whose task is gone, disabled or changed. Handlers that notified of an alert notify of its
                    end. Both IDs may be patterns. -force also ends alerts of a running task, which raises them again
                    when their data says so.
  mark              Names a moment in the history, now or at TIME, and prints the mark's ID.
  marks, unmark     List marks, the latest first, and remove them.

history, summary, marks, ack and end work for the whole cluster, the others for the member that answers.
A TIME is 14:18, "2026-11-22 14:18", 2026-11-22T14:18:00Z, or 15m for 15 minutes ago.

Options of history, the first two also of summary:
  -since TIME       Begin, such as 24h.
  -until TIME       End.
  -level LEVEL      Only changes to this level; several with commas.
  -match EXPR       Only events that match, as for a handler: level() >= WARNING.
  -text TEXT        Only events with this text in their message or ID.
  -limit COUNT      Default 100.

Examples:
  $ kapacitor alert list
  $ kapacitor alert history system -since 24h -level CRITICAL
  $ kapacitor alert trace system cpu:host=a
  $ kapacitor alert queue system slack
  $ kapacitor alert test system slack
  $ kapacitor alert ack disk 'disk:host=db-*' -comment "on it"
  $ kapacitor alert end -task disk_alert
  $ kapacitor alert mark outage -at 14:18`,
  json: `list: as GET /kapacitor/v1/alerts/events gives it
history: as GET /kapacitor/v1/alerts/history gives it, with marks
summary: as GET /kapacitor/v1/alerts/history/summary gives it
trace: {"topic", "id", "evaluations": [{"time", "level", "previousLevel", "steps": [{"stage", "handler",
  "verdict", "reason", "at"}]}]}
queue: {"topic", "handler", "kind", counters, "waits": [{"reason", "events", "next"}], "groups": [{"name", "count", "due"}]}
test: {"topic", "handler", "success", "message"}
ack, unack, hand, note: as POST /kapacitor/v1/alerts/acks gives it
end: {"ended": [{"topic", "event"}]}
mark: {"id", "time", "text", "user"}
marks: {"marks": [as mark]}`,
  changes: true,
  verbs: {
    list: { flags: { all: "boolean" }, positionals: NO_POSITIONALS, run: listAlerts },
    history: { flags: HISTORY_FLAGS, positionals: { each: ["topics", "text"] }, run: showHistory },
    summary: { flags: SUMMARY_FLAGS, positionals: NO_POSITIONALS, run: showSummary },
    trace: { positionals: { each: ["topics", "text"] }, run: showTrace },
    queue: { positionals: { each: ["topics", "text"] }, run: showQueue },
    test: { positionals: { each: ["topics", "text"] }, run: testHandler },
    ack: { flags: ACK_FLAGS, positionals: { each: ["topics", "text"] }, run: acknowledgeAlerts },
    unack: { positionals: { each: ["topics", "text"] }, run: unacknowledgeAlerts },
    hand: {
      flags: HAND_FLAGS,
      positionals: { each: ["topics", "text", "text"] },
      run: reassignAlert,
    },
    note: { flags: NOTE_FLAGS, positionals: { each: ["topics", "text", "text"] }, run: addNote },
    end: { flags: END_FLAGS, positionals: { each: ["topics", "text"] }, run: resolveAlerts },
    mark: { flags: MARK_FLAGS, positionals: { each: ["text"] }, run: addMark },
    marks: { flags: MARKS_FLAGS, positionals: NO_POSITIONALS, run: listMarks },
    unmark: { positionals: { each: ["text"], rest: "text" }, run: unmark },
  },
});

/** Returns the two positionals: a topic ID, and an event or handler ID. Throws `UsageError`. */
function topicAndId(
  { rest: [topic, id, ...more] }: Flags,
  what: string,
): readonly [string, string] {
  if (topic === undefined || id === undefined || more.length > 0) {
    throw new UsageError(`Must provide a topic ID and ${what} ID.`);
  }
  return [topic, id];
}

async function testHandler(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, handler] = topicAndId(flags, "a handler");
  const response = record(await context.api.post("/alerts/tests", { topic, handler }));
  const isAccepted = response["success"] === true;
  const line = isAccepted
    ? "The receiver accepted it."
    : `It did not arrive: ${text(response, "message")}`;
  report(context, response, [line]);
}

async function listAlerts(flags: Flags, context: CommandContext): Promise<void> {
  if (flags.rest.length > 0) throw new UsageError(`unexpected word ${flags.rest[0]}`);
  const recovered = flags.isSet("all") ? "&recovered=1d" : "";
  const response = await context.api.get(`/alerts/events?min-level=INFO${recovered}`);
  const { timeZone } = context.environment;
  const assignees = records(response, "events").map((event) => formatAssignee(event, timeZone));
  const hasAssignees = assignees.some((assignee) => assignee !== "");
  const rows = records(response, "events").map((event, i) => [
    text(event, "level"),
    formatLocalTime(text(event, "time"), timeZone),
    text(event, "topic"),
    text(event, "id"),
    formatNotified(event),
    ...(hasAssignees ? [assignees[i] || (text(event, "level") === "OK" ? "" : "nobody")] : []),
    text(event, "message"),
  ]);
  const headers = ["Level", "Time", "Topic", "Event", "Notified"];
  if (hasAssignees) headers.push("Who has it");
  report(context, response, tableLines([...headers, "Message"], rows));
  await warnOfOrphans(context, records(response, "events"));
}

/**
 * Empty if the server has not evaluated the event since it started, because earlier notifications
 * are unknown.
 */
function formatNotified(event: JsonRecord): string {
  const isSeen = Array.isArray(event["handlers"]);
  // Handlers that did not match the event appear only in its trace.
  const matched = records(event, "handlers").filter((one) => text(one, "outcome") !== "unwanted");
  return [
    ...(text(event, "silence") === "" ? [] : ["silenced"]),
    ...(isSeen && matched.length === 0 ? ["nobody"] : matched.map(formatOutcome)),
  ].join(", ");
}

/** The assignee, or the next escalation step. */
function formatAssignee(
  event: JsonRecord,
  timeZone: CommandContext["environment"]["timeZone"],
): string {
  const { acknowledged = null } = event;
  if (acknowledged !== null) return text(record(acknowledged), "user");
  const [next] = records(event, "next");
  if (next === undefined) return "";
  return `nobody; ${text(next, "handler")} ${formatLocalTime(text(next, "at"), timeZone)}`;
}

/** The handler's name, followed by the outcome if it sent no notification. */
function formatOutcome(one: JsonRecord): string {
  const [handler, outcome] = [text(one, "handler"), text(one, "outcome")];
  return outcome === "told" ? handler : `${handler} (${outcome})`;
}

async function showTrace(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, id] = topicAndId(flags, "an event").map(pathPart);
  const response = await context.api.get(`/alerts/topics/${topic}/events/${id}/trace`);
  const { timeZone } = context.environment;
  const rows = records(response, "evaluations").flatMap((evaluation) => {
    const time = formatLocalTime(text(evaluation, "time"), timeZone, true);
    const level = `${text(evaluation, "previousLevel")}→${text(evaluation, "level")}`;
    const steps = records(evaluation, "steps");
    if (steps.length === 0) return [[time, level, "", "", "", "", "no handler is attached"]];
    return steps.map((step) => [
      time,
      level,
      ...["handler", "stage", "verdict"].map((key) => text(step, key)),
      formatLocalTime(text(step, "at"), timeZone, true),
      text(step, "reason"),
    ]);
  });
  const headers = ["Time", "Level", "Handler", "Stage", "Verdict", "At", "Reason"];
  report(context, response, tableLines(headers, rows));
}

/** Empty for zero, which hides the row. */
function formatNonZero(response: JsonRecord, key: string): string {
  const count = text(response, key);
  return count === "0" ? "" : count;
}

async function showQueue(flags: Flags, context: CommandContext): Promise<void> {
  const [topic, id] = topicAndId(flags, "a handler").map(pathPart);
  const response = await context.api.get(`/alerts/topics/${topic}/handlers/${id}/queue`);
  const stopped = record(response["stopped"]);
  const counters = ["sent", "failed", "retried", "superseded", "expired", "dropped", "waiting"];
  const rows = [
    ...["topic", "handler", "kind", ...counters].map((key) => [key, text(response, key)] as const),
    ["in flight", text(response, "inFlight")] as const,
    ["put off by the receiver", formatNonZero(response, "slowed")] as const,
    ["accepted per second", text(response, "perSecond")] as const,
    ["stopped by match", text(stopped, "matchFalse")] as const,
    ["stopped by a failing match", text(stopped, "matchError")] as const,
    ["silenced", text(stopped, "silenced")] as const,
    ["health", text(response, "health")] as const,
    ["last error", text(response, "lastError")] as const,
    ["cannot run here", text(response, "broken")] as const,
  ].filter(([name, shown]) => shown !== "" || name === "last error");
  const lines = rows.map(
    ([name, shown]) => `${name.charAt(0).toUpperCase()}${name.slice(1)}: ${shown}`,
  );
  const { timeZone } = context.environment;
  const groups = records(response, "groups").map((group) => [
    text(group, "name"),
    text(group, "count"),
    formatLocalTime(text(group, "due"), timeZone, true),
  ]);
  const table = groups.length === 0 ? [] : tableLines(["Group", "Events", "Due"], groups);
  const waits = records(response, "waits").map((wait) => [
    text(wait, "reason"),
    text(wait, "events"),
    wait["next"] === undefined ? "" : formatLocalTime(text(wait, "next"), timeZone, true),
  ]);
  const why = waits.length === 0 ? [] : tableLines(["Why they wait", "Events", "Next"], waits);
  report(context, response, [...lines, ...why, ...table]);
}
