/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.2.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, alone, together, later and swapped. All but the first two need libfaketime. KEEP=1 leaves the copies
 * and the logs. No stored byte is read or changed here, and no text that the program words is compared.
 */

const { spawn, spawnSync } = require("node:child_process");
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
  await until(async () => fits((seen = await is()), want), missing > 0 ? 5000 : 30_000);
  check(what, seen, want);
}

const url = (name) => `http://${host}:${ports[name]}`;
const basic = (login) => ({ Authorization: `Basic ${Buffer.from(login).toString("base64")}` });
const bearer = (token) => ({ Authorization: `Bearer ${expected.tokens[token]}` });
async function ask(name, method, path, body, headers = name === "swapped" ? {} : basic(expected.admin)) {
  const response = await fetch(`${url(name)}/kapacitor/v1${path}`, {
    ...{ method, headers: { ...headers, Connection: "close" }, signal: AbortSignal.timeout(60_000) },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (name, path) => (await ask(name, "GET", path)).json;
const status = async (...request) => (await ask(...request)).status;
const toBoth = (path, body) => Promise.all(["a", "b"].map((name) => ask(name, "POST", path, body)));
const now = () => Date.now() + offset * 1000;
const write = (...lines) => toBoth("/write?db=db&rp=rp&precision=ms", lines.map((line) => `${line} ${now()}`).join("\n"));
const ended = (alerts) => alerts.map((one) => ({ ...one, endsAt: new Date(now() - 1000).toISOString() }));

// ---- Servers and receivers ----

const MEMBERS = ["a", "b", "absent"];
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
  for (const path of [...MEMBERS, "swapped", "backup.db.gz"]) unpack(path);
}

function environment() {
  // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
  const shift = offset + Number(process.env.FAKETIME ?? 0);
  const clock = shift === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${shift > 0 ? "+" : ""}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  return { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: host, ...clock };
}

async function start(name) {
  const log = join(folder, `${name}.log`);
  const role = ["alertmanager", ...expected.swapped.flags, "--config.file=swapped/alertmanager.yml"];
  const words = name === "swapped" ? role : ["kapacitord", "-config", `${name}/kapacitor.conf`];
  const child = spawn(bin, words, { cwd: folder, env: environment(), stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  child.ended = new Promise((done) => child.once("exit", done));
  running.set(name, child);
  const isUp = await until(() => child.exitCode !== null || ask(name, "GET", "/-/healthy", undefined, {}).catch(() => false), 120_000);
  if (!isUp || child.exitCode !== null) throw new Error(`${name} does not start: ${fs.readFileSync(log, "utf8").slice(-600)}`);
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
      const text = String(Buffer.concat(chunks));
      requests.push({ name: request.url.split("/")[1], body: text.startsWith("{") ? JSON.parse(text) : {} });
      response.end("{}");
    });
  };
  const binds = () => new Promise((done) => createServer(receive).once("error", () => done(false)).listen(ports.receivers, host, () => done(true)));
  if (!(await until(binds, 300_000))) throw new NotTried(`${host}:${ports.receivers} is not free`);
}

/** What a receiver got, one text for each request. Notices to people on call are left out. */
function heard(name) {
  const nameOf = ({ alertname, job, kapacitor_level }) => job ?? kapacitor_level ?? alertname;
  const shown = ({ alerts, event_action, level }) =>
    name.startsWith("route-") ? alerts.map((one) => `${nameOf(one.labels)} ${one.status}`).sort().join(", ") : (event_action ?? level ?? "message");
  return requests.filter((one) => one.name === name && one.body.level !== "INFO").map(({ body }) => shown(body));
}

/** Rows are what it shows, the receiver, its requests, and how to read them. Nothing more may follow for four seconds. */
async function checkHeard(rows) {
  const got = ([, name, , tidy = (all) => all.sort()]) => tidy(heard(name));
  await until(() => rows.every((row) => got(row).length >= row[2].length), missing > 0 ? 15_000 : 75_000);
  await sleep(4000);
  for (const row of rows) check(row[0], got(row), row[2]);
  return requests.splice(0);
}
/** A request that was in flight at the kill may come twice. */
const distinct = (all) => [...new Set(all)];
/** A flush may fall between two recoveries of a group. */
const recoveries = (all) => all.flatMap((one) => one.split(", ")).filter((one) => one.endsWith("resolved")).sort();

// ---- What holds on any day ----

async function checkDefinitions(name) {
  for (const { kind, path, key, rows } of expected.lists) {
    const all = (await get(name, path))?.[kind] ?? [];
    for (const row of rows) check(`${name}: ${kind} ${row[key]}`, all.find((one) => one[key] === row[key]), row);
  }
  const rights = async (headers) => [await status(name, "GET", "/tasks", undefined, headers), await status(name, "POST", "/api/v2/alerts", [], headers)];
  check(`${name}: a token that may only submit alerts`, await rights(bearer("submits")), [403, 200]);
  check(`${name}: a user who may only submit alerts`, await rights(basic("sender:dummy-sender")), [403, 200]);
  check(`${name}: a password that its user has changed`, await rights(basic("smith:dummy-own")), [200, 403]);
  check(`${name}: a revoked token`, await rights(bearer("revoked")), [401, 401]);
  for (const path of expected.deleted) check(`${name}: ${path} stays deleted`, await status(name, "GET", path), 404);
  check(`${name}: jobs`, (await get(name, "/check-ins"))?.jobs.map(({ job }) => job).sort(), ["failed", "healthy", "missed"]);
}

/** The member that missed the deletions returns. It must learn of them, and bring nothing back. */
async function checkReturn() {
  await Promise.all(["a", "b"].map(start));
  await start("absent");
  for (const name of MEMBERS)
    await checkSoon(`${name}: members`, async () => (await get(name, "/cluster"))?.members.map((one) => one.status), ["alive", "alive", "alive"]);
  for (const path of expected.deleted) await checkSoon(`the returning member deletes ${path}`, () => status("absent", "GET", path), 404);
  await checkSoon("the returning member gets the silence", async () => (await get("absent", "/alerts/silences"))?.silences.length, 1);
  for (const name of MEMBERS) await checkDefinitions(name);
}

/** Applies the stored files again, the person's without its time off. */
async function apply(name, paths) {
  for (const path of paths) save(`files/${path}`, JSON.stringify(expected.files[path]));
  const env = { ...environment(), KAPACITOR_URL: `http://${expected.admin}@${host}:${ports[name]}` };
  check("exit code of apply", await new Promise((done) => spawn(bin, ["apply", "files"], { cwd: folder, env, stdio: "ignore" }).once("exit", done)), 0);
  check("apply removes the file's time off, and keeps the responder's", (await get(name, "/people/nora"))?.away, ["2098-06-01/2098-06-14"]);
}

async function checkSwappedSilences() {
  const active = async () => (await get("swapped", "/api/v2/silences"))?.filter((one) => one.status.state === "active").sort((x, y) => (x.id < y.id ? -1 : 1));
  await checkSoon("silences that were imported, edited and added, without the expired one", active, expected.swapped.silences);
}

// ---- What holds an hour after the kill ----

async function checkAlerts(name) {
  const alerts = (await get(name, "/api/v2/alerts")) ?? [];
  for (const one of expected.firing)
    check(`${name}: alert ${one.labels.alertname ?? ""} of ${one.labels.team}`, alerts.find(({ labels }) => fits(labels, one.labels)), one);
  const acks = (await get(name, "/alerts/acks"))?.acks ?? [];
  for (const one of expected.acks) check(`${name}: acknowledgement of ${one.event}`, acks.find(({ event }) => event === one.event), one);
  const resolved = (await get(name, "/alerts/topics/many/events"))?.events.filter(({ state }) => state.level === "OK");
  check(`${name}: resolved alerts`, new Set(resolved?.map(({ id }) => id)).size, expected.resolved);
  for (const id of ["h0", `h${expected.resolved - 1}`])
    check(`${name}: resolved alert ${id}`, (await get(name, `/alerts/topics/many/events/${id}`))?.state.level, "OK");
}

async function checkDue() {
  await toBoth("/api/v2/alerts", expected.posted);
  await checkHeard([
    ["a group whose receiver was down", "route-down", ["One firing"], distinct],
    ["a group whose group_wait is over", "route-waiting", ["One firing"]],
    ["a group whose repeat_interval is over", "route-repeated", ["One firing"]],
    ["a recovery that waited for group_interval", "route-recovering", ["One firing, Two resolved"]],
    ["a job that has missed its run", "route-jobs", ["failed firing, missed firing"]],
    ["a group's escalation reaches the second person once", "ben", ["CRITICAL"]],
    ["an acknowledged group does not escalate", "dora", []],
    ["an acknowledged group is neither repeated nor acknowledged again", "pagerduty", []],
    ["a held alert is neither repeated nor resolved", "route-held", []],
    ...["route-sent", "route-script", "route-hooks", "mattermost", "webex", "anna", "chris"].map((name) => [`"${name}" is up to date and gets nothing`, name, []]),
    ...["route-far", "route-slow"].map((name) => [`"${name}" is not due and gets nothing`, name, []]),
  ]);
}

async function checkRecoveries() {
  const isEnding = ({ labels }) => ["pager", "taken", "chat"].includes(labels.team) || (labels.team === "sent" && labels.alertname === "Two");
  await toBoth("/api/v2/alerts", ended(expected.posted.filter(isEnding)));
  await write("script,host=web1,team=script v=5", "counted v=4");
  const bodies = [
    { name: "Script", severity: "warning", labels: { shop: "eu" }, status: "resolved" },
    { alerts: [{ status: "resolved", labels: { alertname: "Grafana" } }] },
    { msg: "Up", monitor: { id: 1, name: "Wiki" }, heartbeat: { status: 1 } },
  ];
  for (const body of bodies) await ask("b", "POST", "/alerts/webhook?label=team=hooks", body, bearer("submits"));
  await ask("b", "POST", "/check-ins/failed?every=1d&label=team=jobs", undefined, bearer("submits"));
  const all = await checkHeard([
    ["a group knows its alerts", "route-sent", ["One firing, Two resolved"]],
    ["both levels of a routed script are resolved", "route-script", ["CRITICAL resolved", "WARNING resolved"], recoveries],
    ["the alerts of webhooks are resolved", "route-hooks", ["Grafana resolved", "MonitorDown resolved", "Script resolved"], recoveries],
    ["a failed job is resolved by its next run", "route-jobs", ["failed resolved, missed firing"]],
    ["the acknowledged incident is resolved", "pagerduty", ["resolve"], (got) => got.slice(-1)],
    ["the person who was paged gets the recovery", "chris", ["OK"], (got) => got.slice(-1)],
    ["the person who was not paged gets none", "dora", []],
    ...["mattermost", "webex"].map((name) => [`"${name}" gets the recovery`, name, ["message"]]),
  ]);
  check("a group keeps its key", all.find(({ name }) => name === "route-sent")?.body.groupKey, expected.groupKey);
  check("an incident keeps its key", all.find(({ name }) => name === "pagerduty")?.body.dedup_key, expected.incident);
  for (const name of ["a", "b"]) check(`${name}: a sum goes on`, (await get(name, "/tasks/sum/o"))?.series?.[0]?.values[0][1], 7);
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy();
    await checkReturn();
    await apply("b", ["people/nora.json"]);
    await start("swapped");
    await checkSwappedSilences();
  },
  async backup() {
    copy();
    fs.rmSync(join(folder, "a/data"), { recursive: true });
    check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "a/data", "backup.db"], { cwd: folder }).status, 0);
    await start("a");
    await checkDefinitions("a");
  },
  /** Neither member can learn from the other what it has lost. */
  async alone() {
    for (const name of ["a", "b"]) {
      copy(1);
      await start(name);
      await checkDefinitions(name);
      await checkAlerts(name);
      await stopAll();
    }
  },
  async together() {
    copy(1);
    await Promise.all(["a", "b"].map(start));
    await checkDue();
    await checkRecoveries();
    check("clean stops", await stopAll("SIGTERM"), [0, 0]);
    // What this version has written, it can read again.
    await start("a");
    check("resolved alerts after another start", (await get("a", "/alerts/topics/many/events"))?.events.length, expected.resolved);
  },
  async later() {
    copy(30 * 24);
    await checkReturn();
    const firing = async (team) => (await get("a", `/api/v2/alerts?filter=team%3D${team}`))?.length;
    await checkSoon("the hold of an alert has run out", () => firing("held"), 0);
    check("the alerts of webhooks still fire", await firing("hooks"), 3);
    await apply("a", Object.keys(expected.files));
    check("apply does not bring a cancelled swap back", (await get("a", expected.swaps))?.rotas[0]?.swaps, []);
  },
  async swapped() {
    const { posted } = expected.swapped;
    copy(1);
    await start("swapped");
    await checkSwappedSilences();
    check("alerts", (await get("swapped", "/api/v2/alerts?filter=team%3Dswapped"))?.map(({ labels }) => labels.alertname).sort(), ["After", "Before"]);
    await ask("swapped", "POST", "/api/v2/alerts", posted);
    await checkHeard([["what was sent before or after the swap is not repeated", "route-swapped", []]]);
    await ask("swapped", "POST", "/api/v2/alerts", ended(posted));
    await checkHeard([["both get their recoveries", "route-swapped", ["After resolved", "Before resolved"]]]);
    await stopAll("SIGTERM");
    for (const file of ["swapped/data/silences", "swapped/data/nflog"]) check(`${file} is unchanged`, read(file).equals(fs.readFileSync(join(folder, file))));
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
