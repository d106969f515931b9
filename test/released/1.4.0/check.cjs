/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.4.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, large, alone and together. The last two need libfaketime. KEEP=1 leaves the copies and the logs. No
 * stored byte is read or changed here, and no text that the program words is compared.
 */

const { spawn, spawnSync } = require("node:child_process");
const fs = require("node:fs");
const { createServer } = require("node:http");
const net = require("node:net");
const { tmpdir } = require("node:os");
const { dirname, join, resolve } = require("node:path");
const { isDeepStrictEqual } = require("node:util");
const { gunzipSync } = require("node:zlib");

const bin = resolve(process.env.BIN ?? "dist/kapacitor");
const read = (name) => fs.readFileSync(join(__dirname, name));
const expected = JSON.parse(read("expected.json"));
const { host, ports } = expected;
const faketime = ["/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib", "/usr/local/lib"]
  .map((folder) => `${folder}/faketime/libfaketimeMT.so.1`)
  .find((file) => fs.existsSync(file));
const work = fs.mkdtempSync(join(tmpdir(), "released-"));
const running = new Map();
let [found, missing, part] = [0, 0, ""];
class NotTried extends Error {}

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
async function until(condition, ms = 30_000) {
  for (const end = Date.now() + ms; Date.now() < end; await sleep(100)) if (await condition()) return true;
  return false;
}

/** `is` without the keys that `want` lacks: later versions may add fields. */
function cut(is, want) {
  if (typeof is !== "object" || typeof want !== "object" || is === null || want === null) return is;
  if (Array.isArray(is)) return is.map((one, i) => cut(one, want[i]));
  return Object.fromEntries(Object.keys(want).map((key) => [key, cut(is[key], want[key])]));
}
const fits = (is, want) => isDeepStrictEqual(cut(is, want), want);

function check(what, is, want = true) {
  if (fits(is, want)) return void found++;
  missing++;
  const [wanted, seen] = [want, cut(is, want)].map((value) => (JSON.stringify(value) ?? "nothing").slice(0, 300));
  console.log(`MISSING ${part}: ${what}: wanted ${wanted}, found ${seen}`);
}
async function checkSoon(what, is, want = true) {
  let seen;
  await until(async () => fits((seen = await is()), want), missing > 0 ? 3000 : 30_000);
  check(what, seen, want);
}

const MEMBERS = ["a", "b"];
const url = (name) => `http://${host}:${ports[name]}`;
const login = { Authorization: `Basic ${Buffer.from(expected.admin).toString("base64")}` };
async function ask(name, method, path, body) {
  const response = await fetch(`${url(name)}/kapacitor/v1${path}`, {
    ...{ method, headers: { ...(name !== "large" && login), Connection: "close" }, signal: AbortSignal.timeout(120_000) },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (name, path) => (await ask(name, "GET", path)).json;
const writeTo = (names, lines) => Promise.all(names.map((name) => ask(name, "POST", "/write?db=db&rp=rp", lines.join("\n"))));
const now = () => Date.now() + offset * 1000;
const write = (lines, ms = now()) => writeTo(MEMBERS, lines.map((line) => `${line} ${ms}000000`));

// ---- Servers, receivers and databases ----

let folder;
/** Seconds that the servers' clocks are ahead of the machine's. */
let offset = 0;
let requests = [];
/** Whether the SQL database and the log stores still return their rows. */
let hasRows = true;
/** The clicks that Telegram has yet to hand out. */
const clicks = [];

function save(path, content) {
  fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
  fs.writeFileSync(join(folder, path), content, { mode: 0o600 });
}

function unpack(path) {
  if (fs.statSync(join(__dirname, path)).isDirectory()) for (const file of fs.readdirSync(join(__dirname, path))) unpack(`${path}/${file}`);
  else if (path.endsWith(".gz")) save(path.slice(0, -3), gunzipSync(read(path)));
  else save(path, path.endsWith(".conf") ? String(read(path)).replaceAll("@DIR@", folder) : read(path));
}

/** Makes a fresh copy. With `hours`, servers start with their clocks that long after the kill. */
function copy(hours) {
  if (hours && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today backup large`");
  offset = hours ? Math.round((Date.parse(expected.made) - Date.now()) / 1000) + hours * 3600 : 0;
  folder = fs.mkdtempSync(join(work, `${part}-`));
  [requests, hasRows] = [[], true];
  for (const path of [...MEMBERS, "large", "backup.db.gz"]) unpack(path);
}

function environment() {
  // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
  const shift = offset + Number(process.env.FAKETIME ?? 0);
  const clock = shift === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${shift > 0 ? "+" : ""}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  return { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", ...expected.environment, ...clock };
}

async function start(name) {
  const log = join(folder, `${name}.log`);
  const child = spawn(bin, ["kapacitord", "-config", `${name}/kapacitor.conf`], { cwd: folder, env: environment(), stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  child.ended = new Promise((done) => child.once("exit", done));
  running.set(name, child);
  const isUp = await until(() => child.exitCode !== null || ask(name, "GET", "/-/healthy").catch(() => false), 120_000);
  if (!isUp || child.exitCode !== null) throw new Error(`${name} does not start: ${fs.readFileSync(log, "utf8").slice(-600)}`);
}

async function startMembers() {
  await Promise.all(MEMBERS.map(start));
  for (const name of MEMBERS) await checkSoon(`${name}: members`, async () => (await get(name, "/cluster"))?.members.map((one) => one.status), ["alive", "alive"]);
  for (const name of MEMBERS) await checkSoon(`${name}: readiness`, async () => (await ask(name, "GET", "/-/ready")).status, 200);
}

async function stopAll(signal = "SIGKILL") {
  for (const child of running.values()) child.kill(signal);
  const codes = await Promise.all([...running.values()].map(({ ended }) => Promise.race([ended, sleep(60_000)])));
  for (const child of running.values()) child.kill("SIGKILL");
  running.clear();
  return codes;
}

/** Runs a command in a directory with one file. Returns its exit code and all that it printed. */
function command(name, path, text, ...words) {
  const directory = fs.mkdtempSync(join(folder, "files-"));
  save(join(directory.slice(folder.length), path), text);
  const env = { ...environment(), KAPACITOR_URL: `http://${expected.admin}@${host}:${ports[name]}` };
  const child = spawn(bin, words, { cwd: directory, env, stdio: ["ignore", "pipe", "pipe"] });
  let printed = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (printed += chunk));
  return new Promise((done) => child.once("close", (code) => done({ code, printed })));
}

/** Imitates InfluxDB 3, Loki, VictoriaLogs, Slack and Telegram. Anything else is a webhook. */
async function answer(path, text, headers) {
  const name = path.split("/")[1];
  if (name === "sql") return headers.authorization === "Bearer dummy-sql-token" ? (hasRows ? { host: "db1", v: 95 } : "") : 401;
  if (name === "loki" || name === "vlogs") {
    const row = { metric: { host: "web1", ...(name === "vlogs" && { __name__: "lines" }) }, value: [now() / 1000, "3"] };
    return path.endsWith("query") ? { status: "success", data: { resultType: "vector", result: hasRows ? [row] : [] } } : 404;
  }
  if (path.endsWith("/getUpdates")) return sleep(500).then(() => ({ ok: true, result: clicks.splice(0) }));
  requests.push({ name, path, text, body: text.startsWith("{") ? JSON.parse(text) : {} });
  return name === "slack" ? { ok: true, channel: "C1", ts: `1800000000.${100000 + requests.length}` } : { ok: true, result: { message_id: 1000 } };
}

function receiveMail(socket) {
  let text = "";
  socket.on("error", () => {}).write("220 ready\r\n");
  socket.on("data", (chunk) => {
    text += chunk;
    if (text.startsWith("DATA\r\n") && !text.endsWith("\r\n.\r\n")) return void (text === "DATA\r\n" && socket.write("354 go on\r\n"));
    if (text.startsWith("DATA")) requests.push({ name: "mail", text, body: {} });
    socket.write(text.startsWith("QUIT") ? "221 bye\r\n" : "250 ok\r\n");
    text = "";
  });
}

/** The port is also a lock: a second run waits for the first. */
async function listen() {
  const receive = (request, response) => {
    const chunks = [];
    request.on("data", (chunk) => chunks.push(chunk)).on("end", async () => {
      const body = await answer(request.url.split("?")[0], String(Buffer.concat(chunks)), request.headers);
      response.writeHead(typeof body === "number" ? body : 200, { "Content-Type": "application/json" }).end(body && JSON.stringify(body));
    });
  };
  const binds = (server, port) => new Promise((done) => server.once("error", () => done(false)).listen(port, host, () => done(true)));
  if (!(await until(() => binds(createServer(receive), ports.receivers), 300_000))) throw new NotTried(`${host}:${ports.receivers} is not free`);
  if (!(await binds(net.createServer(receiveMail), ports.mail))) throw new NotTried(`${host}:${ports.mail} is not free`);
}

const sentTo = (name) => requests.filter((one) => one.name === name);

/** What a receiver got, one text for each alert of a route. Notices to people on call are left out. */
function heard(name) {
  const shown = ({ body: { alerts, level } }) =>
    name.startsWith("route-") ? alerts.map(({ labels, status }) => `${labels.path ?? labels.host} ${labels.severity ?? "-"} ${status}`) : (level ?? "message");
  return sentTo(name).filter(({ body }) => body.level !== "INFO").flatMap(shown);
}

/** Rows are what it shows, the receiver, its alerts, and how to read them. Nothing more may follow for four seconds. */
async function checkHeard(rows) {
  const got = ([, name, , tidy = (all) => all.sort()]) => tidy(heard(name));
  await until(() => rows.every((row) => got(row).length >= row[2].length), missing > 0 ? 15_000 : 45_000);
  await sleep(4000);
  for (const row of rows) check(row[0], got(row), row[2]);
}
/** A flush may fall between two changes of a group. */
const distinct = (all) => [...new Set(all)].sort();

// ---- What holds on any day ----

async function checkDefinitions(name) {
  for (const { kind, path, keys, rows } of expected.lists) {
    const all = (await get(name, path))?.[kind] ?? [];
    const idOf = (one) => keys.map((key) => one[key]).join(" ");
    for (const row of rows) check(`${name}: ${kind} ${idOf(row)}`, all.find((one) => idOf(one) === idOf(row)), row);
  }
  check(`${name}: the SQL database`, (await get(name, "/config/sql/app"))?.options, expected.sql);

  // A server that lacks the key of the references skips the file, and so finds no difference in the second one.
  const { exported, unedited } = expected.files;
  const diff = async (text) => (await command(name, "alertmanager.yml", text, "diff", ".")).code;
  check(`${name}: exit codes of diff for the exported routes, and after an edit`, [await diff(exported), await diff(exported.replace("4h", "5h"))], [0, 2]);
  const { printed } = await command(name, "tasks/edited.tick", unedited, "diff", ".");
  check(`${name}: who has edited a task in the web UI`, printed.includes("erika"));
}

/** A few more points make each task show its state. A server that never stopped gave the expected result. */
async function checkStates(names) {
  for (const { task, write: lines, values } of expected.states) {
    await ask(names[0], "PATCH", `/tasks/${task}`, { status: "enabled" });
    for (const name of names) await checkSoon(`${name}: the task ${task} runs`, async () => (await get(name, `/tasks/${task}`))?.executing);
    await writeTo(names, lines);
    for (const name of names) await checkSoon(`${name}: the state of ${task}`, () => valuesOf(name, task), values);
  }
}
async function valuesOf(name, task) {
  const { columns, values } = (await get(name, `/tasks/${task}/o`))?.series?.[0] ?? {};
  return values?.map((row) => row[columns.indexOf("v")]);
}

// ---- What holds an hour after the kill ----

async function checkAlerts(name) {
  const alerts = (await get(name, "/api/v2/alerts")) ?? [];
  for (const one of expected.firing)
    check(`${name}: alert ${one.labels.alertname} ${one.labels.host}`, alerts.find(({ labels }) => fits(labels, one.labels)), one);
}

const open = (name, link, action) => fetch(url(name) + link, action && { method: "POST", body: new URLSearchParams({ do: action }) }).then(({ status }) => status);

async function checkPages(name) {
  for (const [kind, link] of Object.entries(expected.links)) {
    const altered = link.slice(0, -1) + (link.endsWith("A") ? "B" : "A");
    check(`${name}: the short link of the kind ${kind}, and an altered one`, [await open(name, link), await open(name, altered)], [200, 404]);
  }
}

async function checkDue() {
  const quiet = [...["sql", "loki", "vlogs", "stopped", "absent", "split", "env", "also", "instead", "team"].map((name) => `route-${name}`), "ntfy", "mail"];
  await checkHeard([
    ["an alert escalates to the next person", "ben", ["CRITICAL"]],
    ["a group escalates with one message", "dora", ["CRITICAL"]],
    ["an acknowledged group does not escalate", "fritz", []],
    ...[...quiet, "telegram", "slack", "anna", "chris", "emil"].map((name) => [`"${name}" is up to date and gets nothing`, name, []]),
  ]);
}

async function checkResponses() {
  const taken = async () => (await get("a", "/alerts/acks"))?.acks.map(({ user }) => user).sort();
  await open("b", expected.links.alert, "take");
  await checkSoon("the link of an alert", taken, ["anna", "emil", "emil"]);
  await open("b", expected.links.group, "take");
  await checkSoon("the link of a group", taken, ["anna", "chris", "chris", "emil", "emil"]);
  clicks.push({ update_id: 1, callback_query: { id: "1", from: { id: 77 }, data: expected.button, message: { message_id: 1, chat: { id: 2 }, text: "a" } } });
  await checkSoon("a button in Telegram", taken, ["anna", "chris", "chris", "emil", "emil", "tanja"]);
  await open("b", expected.links.swap, "accept");
  await checkSoon("the link of a request to take over", async () => (await get("a", "/oncall"))?.rotas.find(({ id }) => id === "spare")?.now?.who, "fritz");
  await sleep(3000);
}

async function checkChanges() {
  [requests, hasRows] = [[], false];
  await write([
    ...["env", "threaded", "updated", "served", "paged", "chat", "also", "instead"].map((name) => `${name},host=a v=5`),
    ...["grouped", "taken"].flatMap((name) => [`${name},host=a v=5`, `${name},host=b v=5`]),
    // The line with the condition for a warning does not come.
    "split,host=a load=1",
  ]);
  for (let minutes = 30; minutes > 0; minutes--) await write(["stopped,host=a,path=kept v=5", "absent,host=a,path=kept v=5"], now() - minutes * 60_000);
  const [{ status }] = await write(["partial,host=a v=95", "partial,host=b v=invalid"]);
  check("the status of a write with an invalid line", status, 400);
  const last = (all) => all.slice(-1);
  await checkHeard([
    ["a row that is gone resolves its alert", "route-sql", ["db1 critical resolved"]],
    ["so does a rule for Loki", "route-loki", ["web1 - resolved"]],
    ["and one for VictoriaLogs", "route-vlogs", ["web1 - resolved"]],
    ["a firing series that has stopped is resolved", "route-stopped", ["gone critical resolved"]],
    ["a healthy series that has stopped fires", "route-absent", ["gone critical firing"]],
    ["a series with several lines keeps the result of the other line", "route-split", ["a critical resolved", "a warning firing"], distinct],
    ["the defaults accept the valid line, and route a task without a topic", "route-partial", ["a critical firing"]],
    ["a secret from the environment", "route-env", ["a critical resolved"]],
    ["teams: also", "route-also", ["a critical resolved"]],
    ["teams: instead", "route-instead", ["a critical resolved"]],
    ["the team gets only the first of these", "route-team", ["a critical resolved"]],
    ["a route sends through a service", "ntfy", ["message"]],
    ["two emails", "mail", ["message", "message"]],
    ...["anna", "ben", "chris", "dora", "emil"].map((name) => [`${name} gets the recovery`, name, ["OK"], last]),
  ]);
  const slack = (method, key) => distinct(sentTo("slack").flatMap(({ path, body }) => (path.endsWith(method) ? (body[key] ?? "none") : [])));
  const { handler, route, updated } = expected.messages;
  check("the recoveries in Slack are replies", slack("chat.postMessage", "thread_ts"), [handler, route].sort());
  check("the first messages in Slack are edited", slack("chat.update", "ts"), [handler, route, updated].sort());
  for (const [name, thread] of Object.entries(expected.mails))
    check(`the email of a ${name} stays in its thread`, sentTo("mail").find(({ text }) => text.includes(`${name}@`))?.text.includes(thread));
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy();
    await startMembers();
    for (const name of MEMBERS) await checkDefinitions(name);
    check("clean stops", await stopAll("SIGTERM"), [0, 0]);
    // What this version has written, it can read again.
    await startMembers();
    await checkStates(MEMBERS);
  },
  async backup() {
    copy();
    fs.rmSync(join(folder, "a/data"), { recursive: true });
    check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "a/data", "backup.db"], { cwd: folder }).status, 0);
    await start("a");
    await checkDefinitions("a");
    await checkStates(["a"]);
  },
  /** A point with the value 0 makes each group add its sum to the total once more. */
  async large() {
    const { groups, sum, listed } = expected.large;
    const level = async () => (await get("large", "/alerts/topics/kapacitor/events"))?.events.find(({ id }) => id === listed)?.state.level;
    copy();
    await start("large");
    await writeTo(["large"], Array.from({ length: groups }, (_, i) => `many,host=h${i} v=0 1700000001000000000`));
    await checkSoon("the sum of every group", () => valuesOf("large", "many"), [2 * sum]);
    await checkSoon("a health alert that is only listed resolves", level, "OK");
    await sleep(2000);
    check("nobody hears of it", sentTo("health").filter(({ body }) => body.id === listed).length, 0);
  },
  /** Neither member can learn from the other what it has lost. */
  async alone() {
    for (const name of MEMBERS) {
      copy(1);
      await start(name);
      await checkDefinitions(name);
      await checkAlerts(name);
      await checkPages(name);
      await checkStates([name]);
      await stopAll();
    }
  },
  async together() {
    copy(1);
    await startMembers();
    await checkDue();
    await checkResponses();
    await checkChanges();
  },
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  await listen();
  for (part of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
    await PARTS[part]();
    await stopAll();
  }
}

async function end(error) {
  await stopAll();
  if (error instanceof NotTried) console.log(`not tried: ${error.message}`);
  else if (error) check("the run", error.message, "no error");
  if (process.env.KEEP === "1") console.log(`kept: ${work}`);
  else fs.rmSync(work, { recursive: true, force: true });
  console.log(`${found} found, ${missing} missing`);
  process.exit(missing > 0 ? 1 : error ? 2 : 0);
}
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => end(new NotTried(signal)));
run().then(end, end);
