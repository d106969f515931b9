/** `list`: tables of the objects on the server. */

import { compareBytes } from "#lib/formats/json.ts";
import { compileGlob } from "#lib/glob.ts";
import {
  type ApiClient,
  ApiError,
  type JsonRecord,
  pathPart,
  record,
  records,
  text,
} from "../api-client/api.ts";
import { handlersMatching, LIST_DEFAULTS, topicsMatching } from "../api-client/matching.ts";
import type { Args, Completion, Parsed } from "../arguments/definitions.ts";
import { positional } from "../arguments/definitions.ts";
import type { Command, CommandContext, Verb } from "../command.ts";
import { command, verb } from "../command.ts";
import { UsageError } from "../errors.ts";
import type { Colour } from "../output/messages.ts";
import {
  columnWidth,
  formatDbrps,
  formatLocalTime,
  formatMembers,
  left,
  report,
  right,
} from "../output/output.ts";
import { formatSize } from "../output/size.ts";
import { fetchTaskHealth, type TaskHealth, taskHealthOf } from "../output/task-status.ts";

const patternsOf = (kind: Completion) => ({ patterns: positional("[PATTERN]...", kind) });

export const list: Command = command({
  name: "list",
  summary: "List tasks, templates, recordings, replays, topics, handlers, measurements.",
  description: `Lists all definitions of a kind, or those whose IDs match one of the patterns.`,
  examples: [
    "kapacitor list tasks",
    "kapacitor list tasks 'cpu_*'",
    "kapacitor list topic-handlers cpu",
  ],
  json: `{"tasks": […]}, {"templates": […]} and so on, with the rows that the API returns for all patterns;
tasks and templates without script and graph, topic handlers with their "topic"`,
  verbs: {
    tasks: listVerb(
      "Tasks. In a cluster, with the members that run them.",
      "tasks",
      patternsOf("tasks"),
      listTasks,
    ),
    templates: listVerb(
      "Templates with their vars.",
      "templates",
      patternsOf("templates"),
      listTemplates,
    ),
    recordings: listVerb(
      "Recordings with their size.",
      "recordings",
      patternsOf("recordings"),
      listRecordings,
    ),
    replays: listVerb("Replays with their status.", "replays", patternsOf("replays"), listReplays),
    topics: listVerb("Topics with their level.", "topics", patternsOf("topics"), listTopics),
    "topic-handlers": listVerb(
      "Handlers with the health of their receivers: ok, slow or failing.",
      "handlers",
      { topic: positional("[TOPIC_PATTERN]", "topics"), ...patternsOf("topic-handlers") },
      listHandlers,
    ),
    "service-tests": listVerb(
      "Services that service-tests can test.",
      "services",
      patternsOf("service-tests"),
      listServiceTests,
    ),
    measurements: listVerb(
      "Measurements that the server has received since it started, with fields and tags.",
      "measurements",
      patternsOf("text"),
      listMeasurements,
    ),
  },
  run: rejectKind,
});

interface Listing {
  readonly rows: readonly JsonRecord[];
  readonly lines: readonly string[];
  /** Colours of highlighted lines, by index. */
  readonly colours?: ReadonlyMap<number, Colour>;
}

type Lister = (patterns: readonly string[], context: CommandContext) => Promise<Listing>;

/** `key` is the property of the JSON output that holds the rows. */
function listVerb(description: string, key: string, args: Args, lister: Lister): Verb {
  return verb(description, args, async ({ rest }, context) => {
    const { rows, lines, colours } = await lister(rest, context);
    report(context, { [key]: rows }, lines, colours);
  });
}

function rejectKind({ rest: [kind] }: Parsed): never {
  if (kind === undefined) {
    throw new UsageError(
      "Must specify 'tasks', 'recordings', 'replays', 'topics', or 'topic-handlers'",
    );
  }
  const other = OTHER_LIST_COMMANDS[kind.toLowerCase()];
  throw new Error(
    `cannot list '${kind}' did you mean 'tasks', 'recordings', 'replays', 'topics', 'topic-handlers' or 'service-tests'?${other === undefined ? "" : ` Try: kapacitor ${other}`}`,
  );
}

/** Suggestions for kinds that another command lists, or that have another name. */
const OTHER_LIST_COMMANDS: Readonly<Record<string, string>> = {
  alerts: "alert list",
  alert: "alert list",
  events: "alert list",
  silences: "silence list",
  users: "user list",
  members: "member list",
  handlers: "list topic-handlers",
  config: "config",
  task: "list tasks",
  topic: "list topics",
};

type PagedKind = "tasks" | "templates" | "recordings" | "replays";

/** The fields that each table needs, and the additional fields for JSON output. */
const FIELDS: Readonly<
  Record<PagedKind, { readonly table: readonly string[]; readonly json: readonly string[] }>
> = {
  tasks: {
    table: ["type", "status", "executing", "dbrps", "stats"],
    json: ["template-id", "vars", "error", "created", "modified", "last-enabled"],
  },
  templates: { table: ["type", "vars"], json: ["error", "created", "modified"] },
  recordings: { table: ["type", "size", "date", "status"], json: ["error", "progress"] },
  replays: {
    table: ["task", "recording", "status", "clock", "date"],
    json: ["recording-time", "error", "progress"],
  },
};

/** Concatenates the rows that match each pattern. */
async function rowsOf(
  kind: PagedKind,
  patterns: readonly string[],
  { api, output }: CommandContext,
): Promise<JsonRecord[]> {
  const { table, json } = FIELDS[kind];
  const fields = output === "json" ? [...table, ...json] : table;
  const rows: JsonRecord[] = [];
  for (const pattern of patterns.length === 0 ? [""] : patterns) {
    rows.push(...(await api.list(`/${kind}`, kind, { ...LIST_DEFAULTS[kind], fields, pattern })));
  }
  return rows;
}

function ids(rows: readonly JsonRecord[], key = "id"): string[] {
  return rows.map((row) => text(row, key));
}

async function listTasks(patterns: readonly string[], context: CommandContext) {
  const found = await rowsOf("tasks", patterns, context);
  const rows = found.toSorted((a, b) => compareBytes(text(a, "id"), text(b, "id")));
  const width = columnWidth(ids(rows), 2);
  const dbrpsHead = "Databases and Retention Policies";
  const healths = await Promise.all(rows.map((row) => healthOfRow(row, context)));
  // The Members and Errors columns appear only if some task has a value for them.
  const hasMembers = rows.some((row) => row["members"] !== undefined);
  const trailingColumns = [
    { head: dbrpsHead, cells: rows.map(formatDbrps) },
    { head: "Members", cells: hasMembers ? rows.map(formatMembers) : [] },
    { head: "Errors", cells: healths.map(({ text }) => text) },
  ].filter(({ cells }, i) => i === 0 || cells.some((cell) => cell !== ""));
  const endOf = (i: number): string =>
    trailingColumns
      .map(({ head, cells }, at) => {
        const cell = i < 0 ? head : (cells[i] ?? "");
        return at === trailingColumns.length - 1
          ? cell
          : left(cell, columnWidth([head, ...cells], 0));
      })
      .join("");
  const line = (cells: readonly [string, string, string, string], i: number): string =>
    left(cells[0], width) + left(cells[1], 10) + left(cells[2], 10) + left(cells[3], 10) + endOf(i);
  const lines = [
    line(["ID", "Type", "Status", "Executing"], -1),
    ...rows.map((row, i) =>
      line([text(row, "id"), text(row, "type"), text(row, "status"), text(row, "executing")], i),
    ),
  ];
  const failing = healths.flatMap(({ isFailing }, i): [number, Colour][] =>
    isFailing ? [[i + 1, "red"]] : [],
  );
  return { rows, lines, colours: new Map(failing) };
}

/**
 * Fetches the error only for an enabled task that is not running, because the server must parse the
 * script to find it.
 */
async function healthOfRow(row: JsonRecord, { api, output }: CommandContext): Promise<TaskHealth> {
  const isDead = text(row, "status") === "enabled" && text(row, "executing") === "false";
  if (output === "json") return { text: "", isFailing: false };
  if (!isDead) return fetchTaskHealth({ ...row, error: "" }, api);
  return taskHealthOf((await api.find(`/tasks/${pathPart(text(row, "id"))}`)) ?? row);
}

async function listTemplates(patterns: readonly string[], context: CommandContext) {
  const rows = await rowsOf("templates", patterns, context);
  const width = columnWidth(ids(rows), 2);
  const line = (id: string, type: string, vars: string) =>
    left(id, width) + left(type, 10) + left(vars, 40);
  const lines = [
    line("ID", "Type", "Vars"),
    ...rows.map((row) => {
      const vars = Object.keys(record(row["vars"])).sort().join(",");
      return line(text(row, "id"), text(row, "type"), vars);
    }),
  ];
  return { rows, lines };
}

async function listRecordings(patterns: readonly string[], context: CommandContext) {
  const { timeZone } = context.environment;
  const rows = await rowsOf("recordings", patterns, context);
  const width = columnWidth(ids(rows), 2);
  const line = (id: string, type: string, status: string, size: string, date: string) =>
    left(id, width) + left(type, 8) + left(status, 10) + left(size, 10) + left(date, 23);
  const lines = [
    line("ID", "Type", "Status", "Size", "Date"),
    ...rows.map((row) =>
      line(
        text(row, "id"),
        text(row, "type"),
        text(row, "status"),
        formatSize(Number(row["size"])),
        formatLocalTime(text(row, "date"), timeZone),
      ),
    ),
  ];
  return { rows, lines };
}

async function listReplays(patterns: readonly string[], context: CommandContext) {
  const { timeZone } = context.environment;
  const rows = await rowsOf("replays", patterns, context);
  const idWidth = columnWidth(ids(rows), 2);
  const taskWidth = columnWidth(ids(rows, "task"), 4);
  const recordingWidth = columnWidth(ids(rows, "recording"), 9);
  const line = (...cells: readonly [string, string, string, string, string, string]) =>
    left(cells[0], idWidth) +
    left(cells[1], taskWidth) +
    left(cells[2], recordingWidth) +
    left(cells[3], 9) +
    left(cells[4], 8) +
    left(cells[5], 23);
  const lines = [
    line("ID", "Task", "Recording", "Status", "Clock", "Date"),
    ...rows.map((row) =>
      line(
        text(row, "id"),
        text(row, "task"),
        text(row, "recording"),
        text(row, "status"),
        text(row, "clock"),
        formatLocalTime(text(row, "date"), timeZone),
      ),
    ),
  ];
  return { rows, lines };
}

async function listTopics(patterns: readonly string[], { api }: CommandContext) {
  const rows: JsonRecord[] = [];
  for (const pattern of patterns.length === 0 ? [""] : patterns) {
    rows.push(...(await topicsMatching(api, pattern)));
  }
  const idWidth = columnWidth(ids(rows), 2);
  const levelWidth = columnWidth(ids(rows, "level"), 8);
  const line = (id: string, level: string, collected: string) =>
    left(id, idWidth) + left(level, levelWidth) + right(collected, 10);
  const lines = [
    line("ID", "Level", "Collected"),
    ...rows.map((row) => line(text(row, "id"), text(row, "level"), text(row, "collected"))),
  ];
  return { rows, lines };
}

async function listHandlers(patterns: readonly string[], { api }: CommandContext) {
  const [topicPattern = "", ...handlerPatterns] = patterns;
  const rows: JsonRecord[] = [];
  for (const topic of ids(await topicsMatching(api, topicPattern))) {
    for (const pattern of handlerPatterns.length === 0 ? [""] : handlerPatterns) {
      for (const spec of await handlersMatching(api, topic, pattern)) {
        rows.push({ topic, ...spec });
      }
    }
  }
  const widths = ["topic", "id", "kind"].map((key) => columnWidth(ids(rows, key), 10));
  const line = (cells: readonly string[], health: string) =>
    cells.map((cell, i) => left(cell, widths[i] ?? 0)).join("") + health;
  const health = await fetchHandlerHealth(api);
  const known = new Map(records(health ?? {}, "handlers").map((one) => [handlerKey(one), one]));
  const shown = rows.map((row) => {
    const found = known.get(handlerKey({ topic: row["topic"], handler: row["id"] }));
    const cells = [text(row, "topic"), text(row, "id"), text(row, "kind")];
    return found === undefined
      ? { row, line: line(cells, "") }
      : { row: { ...row, health: found["health"] }, line: line(cells, healthText(found)) };
  });
  const head = line(["Topic", "ID", "Kind"], health === undefined ? "" : "Health");
  return { rows: shown.map(({ row }) => row), lines: [head, ...shown.map((one) => one.line)] };
}

/**
 * Returns `undefined` if the server does not report handler health. The list is still useful
 * without it.
 */
async function fetchHandlerHealth(api: ApiClient): Promise<JsonRecord | undefined> {
  try {
    return await api.get("/alerts/health");
  } catch (error) {
    if (error instanceof ApiError && error.status !== 0) return undefined;
    throw error;
  }
}

function handlerKey(handler: JsonRecord): string {
  return JSON.stringify([text(handler, "topic"), text(handler, "handler")]);
}

/** A short status, with the receiver's error. */
function healthText(handler: JsonRecord): string {
  const reason = text(handler, "reason");
  switch (text(handler, "health")) {
    case "unused":
      return "-";
    case "slow":
      return `slow: ${text(handler, "waiting")} queued`;
    case "failing":
      return `failing: ${reason}`;
    case "broken":
      return `cannot run: ${reason}`;
    default:
      return text(handler, "health");
  }
}

async function listServiceTests(patterns: readonly string[], { api }: CommandContext) {
  const rows: JsonRecord[] = [];
  for (const pattern of patterns.length === 0 ? [""] : patterns) {
    rows.push(...records(await api.get("/service-tests", { pattern }), "services"));
  }
  return { rows, lines: ["Service Name", ...ids(rows, "name")] };
}

async function listMeasurements(
  patterns: readonly string[],
  { api }: CommandContext,
): Promise<Listing> {
  const globs = patterns.map(compileGlob);
  const rows = records(await api.get("/measurements"), "measurements").filter(
    (row) => globs.length === 0 || globs.some((glob) => glob(text(row, "measurement"))),
  );
  const headers = ["Database", "Measurement", "Points", "Tags", "Fields"];
  const cells = rows.map((row) => [
    `${text(row, "db")}.${text(row, "rp")}`,
    text(row, "measurement"),
    String(row["points"]),
    (row["tags"] as readonly string[]).join(","),
    Object.keys(record(row["fields"])).join(","),
  ]);
  const widths = headers.map((_, i) =>
    columnWidth(
      [headers, ...cells].map((row) => row[i] ?? ""),
      0,
    ),
  );
  const lines = [headers, ...cells].map((row) =>
    row.map((cell, i) => (i === row.length - 1 ? cell : left(cell, widths[i] ?? 0))).join(""),
  );
  return { rows, lines };
}
