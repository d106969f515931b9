/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.3.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, alone, together, spool and pods. All but the first two need libfaketime. KEEP=1 leaves the copies and
 * the logs. No stored byte is read or changed here, and no text that the program words is compared.
 */

const { spawn, spawnSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const { createServer } = require("node:http");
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
async function checkSoon(what, is, want) {
  let seen;
  await until(async () => fits((seen = await is()), want), missing > 0 ? 3000 : 30_000);
  check(what, seen, want);
}

const MEMBERS = ["a", "b"];
const url = (name) => `http://${host}:${ports[name]}`;
const basic = (login) => ({ Authorization: `Basic ${Buffer.from(login).toString("base64")}` });
const bearer = (token) => ({ Authorization: `Bearer ${expected.tokens[token]}` });
async function ask(name, method, path, body, headers = MEMBERS.includes(name) ? basic(expected.admin) : {}) {
  const response = await fetch(`${url(name)}/kapacitor/v1${path}`, {
    ...{ method, headers: { ...headers, Connection: "close" }, signal: AbortSignal.timeout(60_000) },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  return { status: response.status, text, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (name, path) => (await ask(name, "GET", path)).json;
const status = async (...request) => (await ask(...request)).status;
const writeTo = (names, lines) => Promise.all(names.map((name) => ask(name, "POST", "/write?db=db&rp=rp", lines.join("\n"))));
const stamped = (lines, ms = Date.now() + offset * 1000) => lines.map((line, i) => `${line} ${ms - lines.length + i}000000`);
const write = (...lines) => writeTo(MEMBERS, stamped(lines));
const statuses = async (name) => (await get(name, "/cluster"))?.members.map((one) => one.status);

// ---- Servers and receivers ----

let folder;
/** Seconds that the servers' clocks are ahead of the machine's. */
let offset = 0;
let requests = [];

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
  if (hours && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today backup`");
  offset = hours ? Math.round((Date.parse(expected.made) - Date.now()) / 1000) + hours * 3600 : 0;
  folder = fs.mkdtempSync(join(work, `${part}-`));
  requests = [];
  for (const path of [...MEMBERS, "spooled", "kept", "forgotten", "backup.db.gz"]) unpack(path);
}

function environment() {
  // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
  const shift = offset + Number(process.env.FAKETIME ?? 0);
  const clock = shift === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${shift > 0 ? "+" : ""}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  return { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: host, ...clock };
}

async function start(name) {
  const log = join(folder, `${name}.log`);
  const flags = expected.pods.flags[name];
  const words = flags ? ["alertmanager", ...flags] : ["kapacitord", "-config", `${name}/kapacitor.conf`];
  const env = { ...environment(), ...(flags && expected.pods.secret) };
  const child = spawn(bin, words, { cwd: folder, env, stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  child.ended = new Promise((done) => child.once("exit", done));
  running.set(name, child);
  const isUp = await until(() => child.exitCode !== null || ask(name, "GET", "/-/healthy", undefined, {}).catch(() => false), 120_000);
  if (!isUp || child.exitCode !== null) throw new Error(`${name} does not start: ${fs.readFileSync(log, "utf8").slice(-600)}`);
}

async function startMembers() {
  await Promise.all(MEMBERS.map(start));
  for (const name of MEMBERS) await checkSoon(`${name}: members`, () => statuses(name), ["alive", "alive"]);
  for (const name of MEMBERS) await checkSoon(`${name}: readiness`, () => status(name, "GET", "/-/ready"), 200);
}

async function stopAll(signal = "SIGKILL") {
  for (const child of running.values()) child.kill(signal);
  const codes = await Promise.all([...running.values()].map(({ ended }) => Promise.race([ended, sleep(60_000)])));
  for (const child of running.values()) child.kill("SIGKILL");
  running.clear();
  return codes;
}

/** The port is also a lock: a second run waits for the first. */
async function listen() {
  const receive = (request, response) => {
    const chunks = [];
    request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
      const [name, text] = [request.url.split("/")[1], String(Buffer.concat(chunks))];
      requests.push({ name, text, headers: request.headers, body: text.startsWith("{") ? JSON.parse(text) : {} });
      response.end(name === "slack" ? "ok" : "{}");
    });
  };
  const binds = () => new Promise((done) => createServer(receive).once("error", () => done(false)).listen(ports.receivers, host, () => done(true)));
  if (!(await until(binds, 300_000))) throw new NotTried(`${host}:${ports.receivers} is not free`);
}

/** What a receiver got, one text for each alert. Notices to people on call are left out. */
function heard(name) {
  const nameOf = ({ instance, path, host }) => instance ?? path ?? host;
  const shown = ({ body: { alerts, level }, text }) =>
    name.startsWith("route-") ? alerts.map((one) => `${nameOf(one.labels)} ${one.status}`) : name === "slack" ? /Größe \w+/.exec(text)?.[0] : level;
  return requests.filter((one) => one.name === name && one.body.level !== "INFO").flatMap(shown);
}

/** Rows are what it shows, the receiver, its alerts, and how to read them. Nothing more may follow for four seconds. */
async function checkHeard(rows) {
  const got = ([, name, , tidy = (all) => all.sort()]) => tidy(heard(name));
  await until(() => rows.every((row) => got(row).length >= row[2].length), missing > 0 ? 15_000 : 45_000);
  await sleep(4000);
  for (const row of rows) check(row[0], got(row), row[2]);
  return requests.splice(0);
}
/** A flush may fall between two changes of a group. */
const only = (ending) => (all) => all.filter((one) => one.endsWith(ending)).sort();

// ---- What holds on any day ----

async function checkDefinitions(name) {
  for (const { kind, path, keys, rows } of expected.lists) {
    const all = (await get(name, path))?.[kind] ?? [];
    const idOf = (one) => keys.map((key) => one[key]).join(" ");
    for (const row of rows) check(`${name}: ${kind} ${idOf(row)}`, all.find((one) => idOf(one) === idOf(row)), row);
  }
  const rights = async (headers) => [
    ...(await Promise.all(["storage", "web", undefined].map((team) => status(name, "POST", "/definitions/plan", { team, definitions: [] }, headers)))),
    await status(name, "DELETE", "/tasks/none", undefined, headers),
  ];
  check(`${name}: the token of the team storage`, await rights(bearer("storage")), [200, 403, 403, 403]);
  check(`${name}: the token of the team web`, await rights(bearer("web")), [403, 200, 403, 403]);
  check(`${name}: a user in both teams`, await rights(basic("both:dummy-both")), [200, 200, 403, 403]);
  check(`${name}: jobs`, (await get(name, "/check-ins"))?.jobs.map(({ instance }) => instance).sort(), ["db1", "db2", "db3"]);
  const loaded = (await get(name, "/definitions/owners"))?.owners.find((one) => one.name === "loaded/loaded");
  check(`${name}: the file that member a loads`, /loaded\.json/.test(loaded?.file));

  const { notes, ...incident } = expected.incident;
  const page = await get(name, "/alerts/incident?topic=task.noted&id=a");
  check(`${name}: an incident`, page, incident);
  for (const note of notes) check(`${name}: the note "${note}"`, page?.timeline.some(({ text }) => text.includes(note)));
}

/** The rows of an `httpOut` node, whatever the order of its series and columns. Large integers keep their digits. */
function digestOf(text) {
  const { series } = JSON.parse(text.replace(/(?<=[[,])\d{17,}(?=[\],])/g, '"$&"'));
  const rows = (series ?? []).flatMap(({ tags = {}, columns, values }) =>
    values.map((row) => JSON.stringify([...Object.entries(tags), ...columns.map((key, i) => [key, row[i]])].sort())),
  );
  return { rows: rows.length, sha256: createHash("sha256").update(rows.sort().join("\n")).digest("hex") };
}

/** A few more points make each task emit all that it has buffered. A server that never stopped gave the expected result. */
async function checkBuffers(names) {
  await ask(names[0], "PATCH", "/tasks/edited", { status: "enabled" });
  for (const name of names) await checkSoon(`${name}: a disabled task starts`, async () => (await get(name, "/tasks/edited"))?.executing, true);
  for (const { write: lines } of expected.states) await writeTo(names, lines);
  for (const name of names)
    for (const { task, out } of expected.states)
      await checkSoon(`${name}: the points of ${task}`, async () => digestOf((await ask(name, "GET", `/tasks/${task}/o`)).text), out);
}

/** `diff` exits with 0 if the server has exactly the team's files. */
async function checkFiles(name) {
  for (const [path, body] of Object.entries(expected.files.storage)) save(`storage/${path}`, typeof body === "string" ? body : JSON.stringify(body));
  const options = { cwd: join(folder, "storage"), env: { ...environment(), KAPACITOR_URL: url(name), KAPACITOR_TOKEN: expected.tokens.storage }, stdio: "ignore" };
  check(`${name}: exit code of a team's diff`, await new Promise((done) => spawn(bin, ["diff", ".", "-prune"], options).once("exit", done)), 0);
}

// ---- What holds an hour after the kill ----

async function checkAlerts(name) {
  const alerts = (await get(name, "/api/v2/alerts")) ?? [];
  // The fingerprint of a script's alert now also covers the labels alertname and severity.
  const firing = expected.firing.map(({ fingerprint, ...one }) => (one.labels.kapacitor_id ? one : { ...one, fingerprint }));
  for (const one of firing)
    check(`${name}: alert ${one.labels.kapacitor_id ?? one.labels.alertname}`, alerts.find(({ labels }) => fits(labels, one.labels)), one);
}

async function checkDue() {
  const quiet = ["full", "web", "renamed", "moved", "deleted", "noted", "origins"].map((name) => `route-${name}`);
  await checkHeard([
    ["an event that was waiting for the other member", "route-held", ["a firing"]],
    ["an instance that has missed its schedule", "route-jobs", ["db1 firing", "db3 firing"]],
    ...[...quiet, "slack", "proxy", "dropped", "anna", "dora-again"].map((name) => [`"${name}" is up to date and gets nothing`, name, []]),
  ]);
}

async function checkChanges() {
  await write(
    ...["disk,host=db1 v=5", "disk,host=db2,team=other v=5", "raid,host=db1 v=5", "site,host=web1 v=5", "proxy,host=web1 v=5"],
    ...["former,host=a v=5", "moved,host=a v=5", "deleted,host=a v=5", "dropped,host=a v=5", "origins,host=a,path=third v=5"],
    ...["quiet,host=critical v=95", "quiet,host=warning v=75", "planned,host=a v=95", "loud,host=a v=95", "headers,host=a v=95"],
    // The mean falls to 87, if the window is whole.
    ...Array.from({ length: 200 }, () => "full,host=a v=0"),
  );
  await ask("b", "POST", "/check-ins/backup?instance=db1&every=1d");
  const all = await checkHeard([
    ["a team's rota gets the recovery", "anna", ["OK"], (got) => got.slice(-1)],
    ["a team's receiver uses its template", "slack", ["Größe resolved"]],
    ["routes that were made in the editor", "route-web", ["web1 resolved"], (got) => [...new Set(only("resolved")(got))]],
    ["a team's handler", "proxy", ["OK"]],
    ["a renamed task resolves its alert", "route-renamed", ["a resolved"]],
    ["a node that an edit has moved resolves its alert", "route-moved", ["a resolved"]],
    ["the alert of a deleted topic is resolved", "route-deleted", ["a resolved"]],
    ["the receiver of a deleted handler gets its recovery", "dropped", ["OK"]],
    ["each level is resolved with its own tags", "route-origins", ["first resolved", "second resolved"], only("resolved")],
    ["a large window lowers its alert to a warning", "route-full", ["a firing", "a resolved"]],
    ["a silence reads labels", "route-quiet", ["warning firing"]],
    ["a maintenance window reads labels", "route-planned", []],
    ["a silence reads tags", "route-loud", ["a firing"]],
    ["only its own instance resolves a failure", "route-jobs", ["db1 resolved", "db3 firing"]],
    ["an endpoint with changed headers", "headers", ["CRITICAL"]],
  ]);
  const first = (name) => all.find((one) => one.name === name);
  check("a team's group keeps its key", first("route-web")?.body.groupKey, expected.groupKey);
  check("headers from the API and from a file", first("headers")?.headers, { authorization: "Bearer dummy-from-file", "x-shop": "eu" });
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy();
    await startMembers();
    for (const name of MEMBERS) await checkDefinitions(name);
    await checkFiles("b");
    check("clean stops", await stopAll("SIGTERM"), [0, 0]);
    // What this version has written, it can read again.
    await startMembers();
    await checkBuffers(MEMBERS);
  },
  async backup() {
    copy();
    fs.rmSync(join(folder, "a/data"), { recursive: true });
    check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "a/data", "backup.db"], { cwd: folder }).status, 0);
    await start("a");
    await checkDefinitions("a");
    await checkBuffers(["a"]);
  },
  /** Neither member can learn from the other what it has lost. */
  async alone() {
    for (const name of MEMBERS) {
      copy(1);
      await start(name);
      await checkDefinitions(name);
      await checkFiles(name);
      await checkAlerts(name);
      await checkBuffers([name]);
      await stopAll();
    }
  },
  async together() {
    copy(1);
    await startMembers();
    await checkDue();
    await checkChanges();
  },
  /** InfluxDB is down, and would not send these writes again. */
  async spool() {
    const { levels, sum } = expected.spooled;
    const total = async () => (await get("spooled", "/tasks/sum/o"))?.series?.[0]?.values[0][1];
    copy(1);
    await start("spooled");
    await checkSoon("every spooled point counts once", total, sum);
    await checkHeard([["spooled points raise their alerts in order", "spooled", levels, (got) => got]]);
    await stopAll("SIGTERM");
    await start("spooled");
    await writeTo(["spooled"], stamped(["summed v=32"]));
    await checkSoon("they do not count again after another start", total, sum + 32);
  },
  async pods() {
    const active = async (name) => (await get(name, "/api/v2/silences"))?.filter((one) => one.status.state === "active").map(({ id }) => id);
    copy(1);
    await start("kept");
    check("a forgotten pod is no member", await statuses("kept"), ["alive"]);
    await start("forgotten");
    for (const name of ["kept", "forgotten"]) {
      await checkSoon(`${name}: members after its return`, () => statuses(name), ["alive", "alive"]);
      await checkSoon(`${name}: silences after its return`, () => active(name), expected.pods.silences);
    }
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
