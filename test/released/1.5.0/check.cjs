/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.5.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, partitions and later. The last one needs libfaketime. KEEP=1 leaves the copies and the logs, and PORTS
 * says where to look for free ports. No database is read or changed here, and no text that the program words is compared.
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
const faketime = ["/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib", "/usr/local/lib"]
  .map((folder) => `${folder}/faketime/libfaketimeMT.so.1`)
  .find((file) => fs.existsSync(file));
const work = fs.mkdtempSync(join(tmpdir(), "released-"));
let [found, missing, part] = [0, 0, ""];
class NotTried extends Error {}

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
async function until(condition, ms = 30_000) {
  for (const end = Date.now() + ms; Date.now() < end; await sleep(200)) if (await condition()) return true;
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
  await until(async () => fits((seen = await is()), want), missing > 0 ? 15_000 : 60_000);
  check(what, seen, want);
}

// ---- The server ----

let folder;
/** Seconds that the server's clock is ahead of the machine's. */
let offset = 0;
let server;
let ports;
let proxy;

const url = () => `http://127.0.0.1:${ports.HTTP}`;
async function ask(method, path, body) {
  const response = await fetch(`${url()}/kapacitor/v1${path}`, { method, body, headers: { Connection: "close" }, signal: AbortSignal.timeout(120_000) });
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (path) => (await ask("GET", path)).json;
const write = (lines) => ask("POST", "/write?db=db&rp=rp", lines.join("\n"));

const taken = new Set();
/** Listens on a free port below those of outgoing connections, and returns it. */
async function bind(listener) {
  const [first, last] = (process.env.PORTS ?? "20000-29999").split("-").map(Number);
  for (let tries = 0; tries < 1000; tries++) {
    const port = first + Math.floor(Math.random() * (last - first + 1));
    if (taken.has(port)) continue;
    taken.add(port);
    if (await new Promise((done) => listener.once("error", () => done(false)).listen(port, "127.0.0.1", () => done(true)))) return port;
  }
  throw new NotTried("no free port");
}
async function freePorts() {
  const chosen = {};
  for (const key of ["HTTP", "RPC", "GOSSIP"]) {
    const listener = net.createServer();
    chosen[key] = await bind(listener);
    await new Promise((done) => listener.close(done));
  }
  return chosen;
}

function save(path, content) {
  fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
  fs.writeFileSync(join(folder, path), content, { mode: 0o600 });
}

function unpack(path) {
  if (fs.statSync(join(__dirname, path)).isDirectory()) for (const file of fs.readdirSync(join(__dirname, path))) unpack(`${path}/${file}`);
  else if (path.endsWith(".gz")) save(path.slice(0, -3), gunzipSync(read(path)));
  else save(path, read(path));
}

/** Makes a fresh copy. With `minutes`, the server starts with its clock that long after the kill. */
function copy(minutes) {
  if (minutes && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today backup partitions`");
  offset = minutes ? Math.round((Date.parse(expected.made) - Date.now()) / 1000) + minutes * 60 : 0;
  folder = fs.mkdtempSync(join(work, `${part}-`));
  [requests, isRejecting] = [[], true];
  for (const path of ["main", "one", "restored", "backup.db.gz"]) unpack(path);
}

function environment() {
  // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
  const shift = offset + Number(process.env.FAKETIME ?? 0);
  const clock = shift === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${shift > 0 ? "+" : ""}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  return { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: "127.0.0.1", HTTP_PROXY: `http://127.0.0.1:${proxy}`, ...clock };
}

/** Starts anew if another program was quicker at a port. */
async function start(name, edit = (text) => text, tries = 3) {
  ports = await freePorts();
  const config = edit(String(read(`${name}/kapacitor.conf`)));
  save("kapacitor.conf", config.replace(/@(\w+)@/g, (_, key) => ({ DIR: folder, ...ports })[key]));
  const log = join(folder, `${name}-${ports.HTTP}.log`);
  server = spawn(bin, ["kapacitord", "-config", "kapacitor.conf"], { cwd: folder, env: environment(), stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  server.ended = new Promise((done) => server.once("exit", done));
  const isUp = () => ask("GET", name === "one" ? "/-/healthy" : "/-/ready").then(({ status }) => status === 200, () => false);
  if ((await until(() => server.exitCode !== null || isUp(), 120_000)) && server.exitCode === null) return;
  const said = fs.readFileSync(log, "utf8").slice(-600);
  if (server.exitCode !== null && /in use/i.test(said) && tries > 1) return start(name, edit, tries - 1);
  throw new Error(`${name} does not start: ${said}`);
}

async function stop(signal = "SIGKILL") {
  server?.kill(signal);
  const code = await Promise.race([server?.ended, sleep(60_000)]);
  server?.kill("SIGKILL");
  return code;
}

/** Runs a command in a directory with these files. Returns its exit code, and a reader of the files. */
function command(files, ...words) {
  const directory = fs.mkdtempSync(join(folder, "files-"));
  for (const [path, text] of Object.entries(files)) save(join(directory.slice(folder.length), path), text);
  const child = spawn(bin, words, { cwd: directory, env: { ...environment(), KAPACITOR_URL: url() }, stdio: "ignore" });
  const file = (path) => fs.readFileSync(join(directory, path), "utf8");
  return new Promise((done) => child.once("close", (code) => done({ code, file })));
}

// ---- Receivers and databases ----

let requests = [];
/** Whether the receiver `rejected` still responds with 400. */
let isRejecting = true;

/** Is the server's proxy, and imitates InfluxDB 3, Loki, Prometheus, Slack and Telegram. Anything else is a webhook. */
function receive(request, response) {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
    const { pathname: path, search } = new URL(request.url, "http://services.invalid");
    const [name, text] = [path.split("/")[1], String(Buffer.concat(chunks)) || search.slice(1)];
    const reply = (body, status = 200) => response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
    if (path.endsWith("/getUpdates")) return void sleep(500).then(() => reply({ ok: true, result: [] }));
    const body = text.startsWith("{") ? JSON.parse(text) : Object.fromEntries(new URLSearchParams(text));
    requests.push({ name, path, text, body, headers: request.headers });
    if (name.startsWith("sql-")) return reply({ v: 1 });
    if (name === "loki" || name === "metrics")
      return path.endsWith("/query") ? reply({ status: "success", data: { resultType: "vector", result: [] } }) : reply({}, 404);
    if (name === "slack") return reply({ ok: true, channel: "C1", ts: `1800000000.${100000 + requests.length}` });
    reply({ ok: true, result: { message_id: 100000, chat: { id: 2 } } }, name === "rejected" && isRejecting ? 400 : 200);
  });
}

const sentTo = (name, part = "") => requests.filter((one) => one.name === name && `${one.path} ${one.text}`.includes(part));
/** The statuses of the alerts that a route's webhook got, optionally only of those with this text in their labels. */
const heard = (name, part = "") =>
  sentTo(name).flatMap(({ body }) => body.alerts.filter(({ labels }) => JSON.stringify(labels).includes(part)).map(({ status }) => status));
const edited = () => [...new Set(sentTo("slack", "chat.update").map(({ body }) => body.ts))].sort();
const ruleOf = async (id) => (await get(`/rule-status?task=${id}`))?.rules.find(({ task }) => task === id);
const health = async () => (await get("/alerts/topics/kapacitor/events?min-level=INFO"))?.events.map(({ id }) => id) ?? [];

// ---- What holds on any day ----

async function checkDefinitions() {
  const { tasks = [] } = (await get("/tasks?script-format=raw")) ?? {};
  for (const row of expected.tasks) check(`the task ${row.id}`, tasks.find(({ id }) => id === row.id), { ...row, executing: true });
  const { jobs = [] } = (await get("/check-ins")) ?? {};
  for (const row of expected.jobs) check(`the schedule of the job ${row.job}`, jobs.find(({ job }) => job === row.job), row);

  const { earlier, marked, mark, rules, editedRules } = expected.files;
  const isKept = async (text) => (await command({ "alertmanager.yml": text }, "export", ".")).file("alertmanager.yml") === text;
  check("whether export keeps routes that were once applied, and others", [await isKept(earlier), await isKept(earlier.replace("3h", "2h"))], [false, true]);
  // A server that does not know the mark skips the file, and so finds no difference.
  const diff = async (text) => (await command({ "kapacitor-team.yaml": "team: storage\n", "alertmanager.yml": text }, "diff", ".")).code;
  const changed = marked.replace("4h", "5h");
  check("exit codes of diff for marked routes, and after an edit", [await diff(marked), await diff(changed)], [0, 2]);
  check("the mark of another cluster makes no difference", (await diff(changed.replace(mark, "0".repeat(mark.length)))) !== 2);
  const { file } = await command({ "rules/shop.yml": rules }, "export", ".");
  check("export writes a rule that was edited in the web UI to its file", file("rules/shop.yml").split("\n").find((line) => line.includes("queue_length"))?.trim(), editedRules.match(/expr: queue.*/)[0]);
}

async function checkSources() {
  const sources = (part) => [...new Set(requests.filter(({ text }) => text.includes(part)).map(({ name }) => name))];
  await checkSoon("an SQL rule stays with the database that was added first", () => sources("jobs"), ["sql-older"]);
  await checkSoon("a query that is valid in two languages stays with Loki", () => sources("shop"), ["loki"]);
  await checkSoon("the header of a group of rules", () => sentTo("metrics", "with_header").some(({ headers }) => headers["x-fixture"] === "stored"));
}

/** The time is saved now and then, so it may be a little earlier. */
async function checkLastInputs() {
  for (const [id, time] of Object.entries(expected.inputs)) {
    const isNear = async () => Math.abs(Date.parse((await ruleOf(id))?.["last-input"]) - Date.parse(time)) < 180_000;
    await checkSoon(`when the rule ${id} last had input`, isNear);
  }
  await checkSoon("a rule that has lost its data", () => ruleOf("lost"), { state: "lost-data" });
  await checkSoon("a rule that has never had data", () => ruleOf("never"), { state: "never-had-data" });
}

// ---- What holds ten minutes after the kill ----

/** The period before the kill may be read again, but none is left out. */
async function checkPeriods() {
  const ends = {
    sql: () => sentTo("sql-older", "jobs").map(({ body }) => Date.parse(body.params.stop)),
    loki: () => sentTo("loki", "shop").map(({ body }) => Math.round(1000 * Number(body.time))),
  };
  for (const [kind, lastMs] of [["sql", Date.parse(expected.periods.sql)], ["loki", 1000 * expected.periods.loki]]) {
    const isRead = (i) => ends[kind]().some((ms) => Math.abs(ms - lastMs - 10_000 * i) < 5);
    await checkSoon(`${kind}: the periods since the kill that are read`, () => Array.from({ length: 55 }, (_, i) => i + 1).filter(isRead).length, 55);
  }
}

async function checkDue() {
  const { muted, telegram } = expected.messages;
  await checkSoon("an alert with noRecoveries that ended during group_wait is sent", () => heard("spike"), ["firing"]);
  await checkSoon("Slack: only the message whose silence has ended is edited", edited, [muted]);
  await checkSoon("Telegram: so is its message", () => sentTo("telegram", "/editMessage").some(({ body }) => Number(body.message_id) === telegram));
}

async function checkRhythms() {
  await checkSoon("a rule with steady data misses it", () => ruleOf("steady"), { state: "lost-data" });
  await checkSoon("its health alert is sent", () => sentTo("health", "steady").length > 0);
  check("a rule whose data may pause still waits", await ruleOf("pausing"), { state: "working" });
  check("an optional input is not lost", (await ruleOf("optional"))?.state !== "lost-data");
}

async function checkHealthAlerts(fed) {
  const { lost, receiver } = expected.health;
  const firing = async () => [(await health()).includes(lost), (await health()).includes(receiver)];
  check("the health alerts of a rule and of a receiver still fire", await firing(), [true, true]);
  check("nobody has heard of them again", sentTo("health").filter(({ text }) => text.includes(lost) || text.includes(receiver)).length, 0);
  isRejecting = false;
  fed.push("lost");
  await write(["rejected,host=b v=95"]);
  await checkSoon("they resolve once data arrives and a notification is accepted", firing, [false, false]);
}

async function checkChanges() {
  await write(expected.split.rest);
  await sleep(5000);
  check("the other line of the last timestamp causes no recovery", heard("split"), []);
  await write(expected.split.healthy);
  await checkSoon("a timestamp without the field does", () => heard("split"), ["resolved"]);
  await write(["calm,host=a v=5"]);
  await checkSoon("Slack: a recovery edits the other message", () => edited().includes(expected.messages.calm));
}

// ---- Parts ----

const withoutDefaults = (text) => text.replace(/^defaults = .*\n/, "").replace("#nobody", "#other");
/** Which of the two changed keys `doctor` names. */
async function namedKeys() {
  const { problems = [], notes = [] } = (await get("/cluster/doctor")) ?? {};
  const text = [...problems, ...notes].filter(({ check }) => check === "configuration").map(({ problem }) => problem).join();
  return ["route-topics", "channel"].filter((key) => text.includes(key));
}
function restore() {
  copy();
  fs.rmSync(join(folder, "main/data"), { recursive: true });
  check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "main/data", "backup.db"], { cwd: folder }).status, 0);
}

const PARTS = {
  async today() {
    copy();
    await start("main");
    await checkLastInputs();
    await checkSources();
    check("a clean stop", await stop("SIGTERM"), 0);
    // What this version has written, it can read again.
    requests = [];
    await start("main");
    await checkLastInputs();
    await checkDefinitions();
    await checkSources();
  },
  async backup() {
    restore();
    await start("main");
    check("the settings that differ with the same configuration", await namedKeys(), []);
    await checkLastInputs();
    await checkDefinitions();
    await checkSources();
    await stop();
    restore();
    await start("main", withoutDefaults);
    check("the settings that differ from the backup", await namedKeys(), ["route-topics", "channel"]);
    await stop();
    copy();
    await start("main", (text) => withoutDefaults(text).replace("/main/data", "/restored/data"));
    check("the same in a directory that this release has restored", await namedKeys(), ["route-topics", "channel"]);
  },
  /** The other partition stays down, so only the stored list of members knows of it. */
  async partitions() {
    copy();
    const [stored, free] = [expected.partitioned.ports.two, await freePorts()];
    const path = "one/data/cluster.members";
    const moved = (port) => free[Object.keys(stored).find((key) => stored[key] === Number(port))] ?? port;
    save(path, String(read(path)).replace(/(?<=127\.0\.0\.1:)\d+/g, moved));
    await start("one");
    const namesOf = (members = []) => members.map(({ partition }) => partition).sort();
    await checkSoon("the partitions of the members", async () => namesOf((await get("/cluster"))?.members), namesOf(expected.partitioned.members));
    await checkSoon("a health alert for the partition that is down", async () => (await health()).includes("input:partition:two"));
  },
  async later() {
    copy(10);
    await start("main");
    const [fed, began] = [["always"], Date.now()];
    const feeder = setInterval(() => write(fed.map((name) => `${name},host=a v=5`)).catch(() => {}), 500);
    try {
      await Promise.all([checkRhythms(), checkPeriods(), checkDue()]);
      // A health alert that nothing keeps up resolves within this time.
      await sleep(began + 40_000 - Date.now());
      await checkHealthAlerts(fed);
      await checkChanges();
    } finally {
      clearInterval(feeder);
    }
  },
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  proxy = await bind(createServer(receive));
  for (part of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
    await PARTS[part]();
    await stop();
  }
}

async function end(error) {
  await stop();
  if (error instanceof NotTried) console.log(`not tried: ${error.message}`);
  else if (error) check("the run", error.message, "no error");
  if (process.env.KEEP === "1") console.log(`kept: ${work}`);
  else fs.rmSync(work, { recursive: true, force: true });
  console.log(`${found} found, ${missing} missing`);
  process.exit(missing > 0 ? 1 : error ? 2 : 0);
}
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => end(new NotTried(signal)));
run().then(end, end);
