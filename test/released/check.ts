/**
 * Opens a copy of a released version's data directory with this program and looks for everything its README.md names.
 *
 *   bun test/released/check.ts [VERSION]     exit 0: all found; 1: something is missing (each on its own line)
 *
 * KEEP=1 leaves the copy and the logs. The files of the version are not changed.
 */

import { type ChildProcess, spawn } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { freePort } from "#scripts/lab/lab.ts";

/** Rows of the API, and what is expected of them. */
type Row = Readonly<Record<string, unknown>>;
type Named = Row & { readonly id: string };

interface Definitions {
  readonly tasks: readonly Named[];
  readonly templates: readonly Named[];
  readonly handlers: Readonly<Record<string, readonly Named[]>>;
  readonly events: Readonly<Record<string, readonly (Named & { readonly state: Row })[] | null>>;
  readonly silences: readonly Named[];
}

interface Expected {
  readonly made: string;
  readonly admin: string;
  readonly clusterId: string;
  readonly serverIds: Readonly<Record<string, string>>;
  readonly a: Definitions;
  readonly b: Definitions;
  readonly users: unknown;
  readonly logins: readonly string[];
  readonly subscription: { readonly token: string; readonly db: string };
  readonly recordings: readonly Named[];
  readonly replays: readonly Named[];
  readonly states: readonly {
    readonly task: string;
    readonly write: readonly string[];
    readonly out: unknown;
  }[];
  readonly smtp: unknown;
  readonly httppost: Row;
}

interface Told {
  readonly id: string;
  readonly level: string;
}

interface Member {
  readonly process: ChildProcess;
  readonly ended: Promise<unknown>;
}

const PORTS = 13;
const version = join(import.meta.dir, process.argv[2] ?? "0.1.0-early");
const bin = resolve(process.env["KAPACITOR_BINARY"] ?? "dist/kapacitor");
const base = await freePort(
  "127.0.0.1",
  Array.from({ length: PORTS - 1 }, (_, i) => i + 1),
);
const MADE_AT = 38900;
const V1 = "/kapacitor/v1";
const A = `http://127.0.0.1:${base}`;
const B = `http://127.0.0.1:${base + 3}`;
const RESTORED = `http://127.0.0.1:${base + 10}`;

const expected = JSON.parse(readFileSync(join(version, "expected.json"), "utf8")) as Expected;
const work = mkdtempSync(join(tmpdir(), "released-"));
const children = new Set<ChildProcess>();
const told: Record<"hook" | "later", Told[]> = { hook: [], later: [] };
let found = 0;
let missing = 0;

const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));
const basic = (login: string) => ({
  Authorization: `Basic ${Buffer.from(login).toString("base64")}`,
});

/** Without members that are undefined. */
const plain = (value: unknown): unknown =>
  value === undefined ? value : JSON.parse(JSON.stringify(value));

function check(what: string, is: unknown, want: unknown = true): void {
  if (isDeepStrictEqual(plain(is), plain(want))) {
    found++;
    return;
  }
  missing++;
  const [a, b] = [want, is].map((value) => (JSON.stringify(value) ?? "nothing").slice(0, 400));
  console.log(`MISSING ${what}\n  wanted ${a}\n  found  ${b}`);
}

async function ask(
  url: string,
  method: string,
  path: string,
  body?: unknown,
  login = expected.admin,
): Promise<{ readonly status: number; readonly json: Row | undefined }> {
  const response = await fetch(url + path, {
    method,
    headers: url === A || url === RESTORED ? basic(login) : {},
    ...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
    signal: AbortSignal.timeout(15_000),
  });
  const text = await response.text();
  return { status: response.status, json: text.startsWith("{") ? JSON.parse(text) : undefined };
}
const get = async (url: string, path: string): Promise<Row | undefined> =>
  (await ask(url, "GET", V1 + path)).json;
const listOf = (answer: Row | undefined, key: string): readonly Named[] =>
  (answer?.[key] ?? []) as readonly Named[];

async function until(condition: () => boolean | Promise<boolean>, ms = 60_000): Promise<boolean> {
  for (const end = Date.now() + ms; Date.now() < end; await sleep(50))
    if (await condition()) return true;
  return false;
}

function configure(name: string, text: string, folder = name): void {
  const filled = text
    .replaceAll("@DIR@", work)
    .replace(/@P(\d+)@/g, (_, n) => String(base + Number(n)))
    .replaceAll(`/${name}/`, `/${folder}/`);
  writeFileSync(join(work, folder, "kapacitor.conf"), filled);
}

async function start(name: string, url: string): Promise<Member> {
  const log = join(work, `${name}.log`);
  writeFileSync(log, "");
  const child = spawn(bin, ["kapacitord", "-config", join(work, name, "kapacitor.conf")], {
    stdio: ["ignore", "ignore", openSync(log, "a")],
    cwd: work,
  });
  children.add(child);
  const ended = new Promise<unknown>((done) => child.once("exit", done));
  void ended.then(() => children.delete(child));
  const isUp = () =>
    child.exitCode !== null ||
    fetch(`${url}${V1}/ping`).then(
      () => true,
      () => false,
    );
  if (!(await until(isUp)) || child.exitCode !== null) {
    throw new Error(`member ${name} does not start:\n${readFileSync(log, "utf8").slice(-1500)}`);
  }
  return { process: child, ended };
}

async function stop({ process: child, ended }: Member): Promise<void> {
  child.kill("SIGTERM");
  const code = await Promise.race([ended, sleep(60_000).then(() => "still running")]);
  check("a clean stop", code, 0);
}

const FIELDS = [
  "id",
  "template-id",
  "type",
  "dbrps",
  "script",
  "vars",
  "status",
  "error",
  "created",
  "modified",
  "last-enabled",
];
const pick = (value: Row | undefined, keys: readonly string[]): Row =>
  Object.fromEntries(keys.map((key) => [key, value?.[key]]));
const byId = (list: readonly Named[]) => new Map(list.map((one) => [one.id, one]));

async function checkDefinitions(url: string, name: string, want: Definitions): Promise<void> {
  const tasks = byId(listOf(await get(url, "/tasks?limit=-1&script-format=raw"), "tasks"));
  for (const task of want.tasks)
    check(`${name}: task ${task.id}`, pick(tasks.get(task.id), FIELDS), task);
  const templates = byId(
    listOf(await get(url, "/templates?limit=-1&script-format=raw"), "templates"),
  );
  for (const template of want.templates) {
    check(
      `${name}: template ${template.id}`,
      pick(templates.get(template.id), Object.keys(template)),
      template,
    );
  }
}

async function checkTopics(url: string, name: string, want: Definitions): Promise<void> {
  for (const [topic, handlers] of Object.entries(want.handlers)) {
    const held = byId(
      listOf(await get(url, `/alerts/topics/${encodeURIComponent(topic)}/handlers`), "handlers"),
    );
    for (const handler of handlers)
      check(`${name}: handler ${topic}/${handler.id}`, held.get(handler.id), handler);
    check(`${name}: no other handlers of ${topic}`, held.size, handlers.length);
  }
  for (const [topic, events] of Object.entries(want.events)) {
    const held = byId(
      listOf(await get(url, `/alerts/topics/${encodeURIComponent(topic)}/events`), "events"),
    );
    for (const { id, state } of events ?? [])
      check(`${name}: state of ${topic}/${id}`, held.get(id)?.["state"], state);
  }
  const silences = byId(listOf(await get(url, "/alerts/silences"), "silences"));
  // Where the clock is before the day on which this was made, the expired one has not ended yet.
  const isBefore = Date.now() < Date.parse(expected.made);
  for (const silence of want.silences) {
    const keys = Object.keys(silence).filter((key) => key !== "status" || !isBefore);
    check(
      `${name}: silence ${silence["comment"] || silence["status"]}`,
      pick(silences.get(silence.id), keys),
      pick(silence, keys),
    );
  }
}

async function checkCluster(): Promise<void> {
  for (const [url, name] of [
    [A, "a"],
    [B, "b"],
  ] as const) {
    const alive = async () =>
      listOf(await get(url, "/cluster"), "members").filter((one) => one["status"] === "alive");
    // A second reading could find a member that is briefly suspect after its start.
    let seen = [];
    await until(async () => {
      seen = await alive();
      return seen.length === 2;
    });
    const view = await get(url, "/cluster");
    check(`${name}: its server ID`, view?.["local-member-id"], expected.serverIds[name]);
    check(`${name}: the cluster's ID`, view?.["id"], expected.clusterId);
    check(
      `${name}: members alive`,
      seen.map(({ id }) => id).sort(),
      Object.values(expected.serverIds).sort(),
    );
  }
}

async function checkUsers() {
  // The cluster encrypts itself at some point, and from then on, the list also has a scope.
  const users = listOf(await get(A, "/users"), "users").map(({ scope: _, ...user }) => user);
  check("users", users, expected.users);
  for (const login of expected.logins) {
    const { status } = await ask(A, "GET", `${V1}/ping`, undefined, login);
    check(`login of ${login.split(":")[0]}`, status, 204);
  }
  check("a wrong password", (await ask(A, "GET", `${V1}/ping`, undefined, "reader:x")).status, 401);
  const { token, db } = expected.subscription;
  const write = (to: string) =>
    ask(A, "POST", `/write?db=${to}&rp=autogen`, "m v=1 1", `~subscriber:${token}`);
  check("the token of InfluxDB's subscription writes", (await write(db)).status, 204);
  check("the token writes to its own database only", (await write("db")).status, 401);
}

async function checkRecordings() {
  const recordings = byId(listOf(await get(A, "/recordings?limit=-1"), "recordings"));
  for (const one of expected.recordings) {
    check(`recording ${one.id}`, pick(recordings.get(one.id), Object.keys(one)), one);
  }
  check(
    "the interrupted recording has failed",
    recordings.get("interrupted")?.["status"],
    "failed",
  );
  const replays = byId(listOf(await get(A, "/replays?limit=-1"), "replays"));
  for (const one of expected.replays)
    check(`replay ${one.id}`, pick(replays.get(one.id), Object.keys(one)), one);
  for (const [recording, task] of [
    ["stream", "inline"],
    ["batch", "batch"],
  ]) {
    await ask(A, "POST", `${V1}/replays`, {
      id: `again-${recording}`,
      task,
      recording,
      clock: "fast",
      "recording-time": true,
    });
    const replay = () => get(A, `/replays/again-${recording}`);
    await until(async () => (await replay())?.["status"] !== "running");
    check(`recording ${recording} can be replayed`, pick(await replay(), ["status", "error"]), {
      status: "finished",
      error: "",
    });
  }
}

async function checkStates() {
  for (const { task, write, out } of expected.states) {
    const { status } = await ask(A, "POST", "/write?db=db&rp=rp", write.join("\n"));
    check(`${task}: points are taken`, status, 204);
    check(`${task}: goes on where it was`, await get(A, `/tasks/${task}/o`), out);
  }
}

const lastOf = (events: readonly Told[]) =>
  Object.fromEntries(events.map(({ id, level }) => [id, level]));

/** Checks that alerts that waited for their receiver at the kill are sent, and that others are not sent again. */
async function checkWaiting() {
  const want = { crit: "CRITICAL", warn: "WARNING", "was-bad": "OK", "odd ,=/ü%41": "CRITICAL" };
  await until(() => isDeepStrictEqual(lastOf(told.later), want), 30_000);
  check("alerts that waited are told", lastOf(told.later), want);
  check("alerts that had been told are not told again", told.hook, []);
}

async function checkAlerts() {
  const later = 1_767_000_100;
  const lines = [
    "cpu,host=crit v=5",
    "cpu,host=quiet2 v=95",
    "cpu,host=new v=95",
    "inline,host=bad v=0",
  ];
  told.later.length = 0;
  for (const line of lines) await ask(A, "POST", "/write?db=db&rp=rp", `${line} ${later}000000000`);
  await until(() => told.later.length >= 2 && told.hook.length >= 2);
  await sleep(500);
  check("recoveries and new alerts, without what is silenced", lastOf(told.later), {
    crit: "OK",
    new: "CRITICAL",
  });
  check("the same of handlers with a match, and in scripts", lastOf(told.hook), {
    new: "CRITICAL",
    "inline bad": "OK",
  });
}

async function checkLoadDirectory({ process: member }: Member): Promise<void> {
  rmSync(join(work, "a/load/tasks/loaded.tick"));
  member.kill("SIGHUP");
  const ids = async () =>
    listOf(await get(A, "/tasks?limit=-1&fields=id"), "tasks").map(({ id }) => id);
  await until(async () => !(await ids()).includes("loaded"), 10_000);
  const left = expected.a.tasks.map(({ id }) => id).filter((id) => id !== "loaded");
  check("a task whose file is gone is gone, others stay", (await ids()).sort(), left.sort());
}

async function checkBackup() {
  mkdirSync(join(work, "restored/data"), { recursive: true });
  mkdirSync(join(work, "restored/load"));
  cpSync(join(version, "backup.db"), join(work, "restored/data/kapacitor.db"));
  const text = readFileSync(join(version, "a/kapacitor.conf"), "utf8");
  configure(
    "a",
    text
      .replace("[load]\n  enabled = true", "[load]\n  enabled = false")
      .replace(/@P([012])@/g, "@P1$1@"),
    "restored",
  );
  const child = await start("restored", RESTORED);
  await checkDefinitions(RESTORED, "backup", expected.a);
  await checkTopics(RESTORED, "backup", expected.a);
  check("backup: users", await get(RESTORED, "/users"), { users: expected.users });
  await stop(child);
}

async function run(): Promise<void> {
  if (!existsSync(bin)) throw new Error(`no program at ${bin}`);
  const hook = createServer((request, response) => {
    let body = "";
    request.on("data", (chunk) => {
      body += chunk;
    });
    request.on("end", () => {
      const { id, level } = JSON.parse(body);
      told[request.url === "/hook" ? "hook" : "later"].push({ id, level });
      response.end();
    });
  });
  await new Promise<void>((done) => hook.listen(base + 6, "127.0.0.1", done));
  for (const name of ["a", "b"]) {
    cpSync(join(version, name), join(work, name), { recursive: true });
    configure(name, readFileSync(join(version, name, "kapacitor.conf"), "utf8"));
    const members = join(work, name, "data/cluster.members");
    const moved = readFileSync(members, "utf8").replace(
      /127\.0\.0\.1:(\d+)/g,
      (_, port) => `127.0.0.1:${Number(port) - MADE_AT + base}`,
    );
    writeFileSync(members, moved);
  }
  let [a, b] = await Promise.all([start("a", A), start("b", B)]);
  await checkDefinitions(A, "a", expected.a);
  await checkDefinitions(B, "b", expected.b);
  await checkCluster();
  await checkTopics(A, "a", expected.a);
  await checkTopics(B, "b", expected.b);
  await checkWaiting();
  await checkUsers();
  check("override of smtp", (await get(A, "/config/smtp/"))?.["options"], expected.smtp);
  const endpoint = (await get(A, "/config/httppost/added"))?.["options"] as Row | undefined;
  const added = { ...expected.httppost, url: endpoint?.["url"] };
  check("override that adds an endpoint", endpoint, added);
  await checkStates();
  await checkAlerts();
  await checkRecordings();
  await checkLoadDirectory(a);
  await Promise.all([stop(a), stop(b)]);
  // This version can read its own data after a restart.
  a = await start("a", A);
  const kept = { ...expected.a, tasks: expected.a.tasks.filter(({ id }) => id !== "loaded") };
  await checkDefinitions(A, "a, started again", kept);
  await stop(a);
  await checkBackup();
  hook.close();
  hook.closeAllConnections();
}

run()
  .catch((error: unknown) => {
    missing++;
    console.log(`FAILED ${error instanceof Error ? error.message : String(error)}`);
  })
  .finally(() => {
    for (const child of children) child.kill("SIGKILL");
    if (process.env["KEEP"] === "1") console.log(`kept: ${work}`);
    else rmSync(work, { recursive: true, force: true });
    console.log(`${found} found, ${missing} missing`);
    process.exit(missing === 0 ? 0 : 1);
  });
