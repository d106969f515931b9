/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.6.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, paging, rules, fleet and partitions. The last four need libfaketime. KEEP=1 leaves the copies and the logs,
 * and PORTS says where to look for free ports. No database is read or changed here, and no text that the program words is compared.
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
  await until(async () => fits((seen = await is()), want), missing > 0 ? 45_000 : 120_000);
  check(what, seen, want);
}

// ---- The server ----

let folder;
/** Seconds that the server's clock is ahead of the machine's. */
let offset = 0;
const now = () => Date.now() + 1000 * offset;
let server;
let ports;
let proxy;

const ADMIN = `admin:${expected.pager.password}`;
async function ask(method, path, body, authorization = server.name === "pager" && `Basic ${btoa(ADMIN)}`) {
  const headers = { Connection: "close", "Content-Type": "application/json", ...(authorization && { authorization }) };
  const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
  const response = await fetch(`http://127.0.0.1:${ports.HTTP}/kapacitor/v1${path}`, options);
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (path) => (await ask("GET", path)).json;
const write = (lines, rp = "rp") => ask("POST", `/write?db=db&rp=${rp}&precision=ms`, lines.join("\n"));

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

/** Makes a fresh copy of a server. With `minutes`, the server starts with its clock that long after the kill. */
function copy(name, minutes) {
  if (minutes && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today backup`");
  offset = minutes ? Math.round((Date.parse(expected[name].made) - Date.now()) / 1000) + minutes * 60 : 0;
  folder = fs.mkdtempSync(join(work, `${part}-`));
  requests = [];
  unpack(name);
}

function environment() {
  // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
  const shift = offset + Number(process.env.FAKETIME ?? 0);
  const clock = shift === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${shift > 0 ? "+" : ""}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  return { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: "127.0.0.1", HTTP_PROXY: `http://127.0.0.1:${proxy}`, ...clock };
}

/** Starts anew if another program was quicker at a port. */
async function start(name, tries = 3) {
  ports = await freePorts();
  const config = String(read(`${name}/kapacitor.conf`));
  save("kapacitor.conf", config.replace(/@(\w+)@/g, (_, key) => ({ DIR: folder, ...ports })[key]));
  const log = join(folder, `${name}-${ports.HTTP}.log`);
  server = spawn(bin, ["kapacitord", "-config", "kapacitor.conf"], { cwd: folder, env: environment(), stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  Object.assign(server, { name, log, ended: new Promise((done) => server.once("exit", done)) });
  const isUp = () => ask("GET", "/-/ready").then(({ status }) => status === 200, () => false);
  if ((await until(() => server.exitCode !== null || isUp(), 120_000)) && server.exitCode === null) return;
  const said = fs.readFileSync(log, "utf8").slice(-600);
  if (server.exitCode !== null && /in use/i.test(said) && tries > 1) return start(name, tries - 1);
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
  const child = spawn(bin, words, { cwd: directory, env: { ...environment(), KAPACITOR_URL: `http://${ADMIN}@127.0.0.1:${ports.HTTP}` }, stdio: "ignore" });
  const file = (path) => (fs.existsSync(join(directory, path)) ? fs.readFileSync(join(directory, path), "utf8") : "");
  return new Promise((done) => child.once("close", (code) => done({ code, file })));
}

// ---- Receivers and databases ----

let requests = [];

const REPLIES = { sql: { v: 1 }, jira: { issues: [], key: "OPS-1" }, rocketchat: { success: true }, wechat: { errcode: 0, access_token: "dummy" } };
/** Is the server's proxy, and imitates InfluxDB 3, Jira, Rocket.Chat and WeChat. Anything else is a webhook. */
function receive(request, response) {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
    const [name, text] = [new URL(request.url, "http://services.invalid").pathname.split("/")[1], String(Buffer.concat(chunks))];
    requests.push({ name, text, body: text.startsWith("{") ? JSON.parse(text) : {}, head: request.url + JSON.stringify(request.headers) });
    response.writeHead(200, { "Content-Type": "application/json" }).end(JSON.stringify(REPLIES[name] ?? {}));
  });
}

const sentTo = (name, part = "") => requests.filter((one) => one.name === name && one.text.includes(part));
/** The alerts of this name that a route's webhook got. */
const alertsAt = (name, alert) => sentTo(name).flatMap(({ body }) => body.alerts ?? []).filter(({ labels }) => labels.alertname === alert);
const heard = (name, alert) => alertsAt(name, alert).map(({ status }) => status);
/** The people who got this level of an alert, once for each notification. */
const paged = (alert, level = "CRITICAL") =>
  ["anna", "ben", "chris", "dora"].flatMap((who) => sentTo(who, alert).filter(({ body }) => body.level === level).map(() => who));
const post = (name, status, labels) => ask("POST", "/alerts/webhook", { name, status, labels });
const firing = async () => (await get("/alerts/events?min-level=INFO"))?.events.map(({ id }) => id) ?? [];
const entriesOf = async ({ query }) => (await get(`/alerts/timeline?${query}`))?.entries ?? [];

// ---- What holds on any day ----

/** Entries may be worded, split or merged differently, as long as their times have the same names and notes. */
async function checkTimeline(what, timeline) {
  const entries = await entriesOf(timeline);
  for (const { time, words } of timeline.entries) {
    const near = entries.filter((one) => Math.abs(Date.parse(one.time) - Date.parse(time)) < 1000);
    check(`${what} at ${time}`, near.length > 0 && words.filter((word) => near.some(({ text }) => text.includes(word))), words);
  }
}

async function checkRecords() {
  const { declared, jobs, report, rotas, timeline } = expected.pager;
  await checkTimeline("the timeline", timeline);
  const { people = [] } = (await get(`/oncall/report?${report.period}`))?.response ?? {};
  for (const { id, incidents, acknowledge: { count, median } } of report.people) {
    const is = people.find((one) => one.id === id);
    check(`the response times of ${id}`, [is?.incidents, is?.acknowledge.count, Math.abs(is?.acknowledge.median - median) < 1], [incidents, count, true]);
  }
  for (const row of rotas) check(`the rota ${row.id}`, await get(`/rotas/${row.id}`), row);
  const checkIns = await get("/check-ins");
  for (const row of declared) check(`the declared job ${row.job}`, checkIns?.declared?.find(({ job }) => job === row.job), row);
  for (const row of jobs) check(`the last run of ${row.job}`, checkIns?.jobs.find(({ job }) => job === row.job), row);
}

async function checkIntegrations() {
  const { opsgenie, pagerduty } = expected.pager.keys;
  const resolveWith = async (key) => (await ask("POST", "/v2/enqueue", { routing_key: key, event_action: "resolve", dedup_key: "key-1" }, "")).status;
  const resolved = (name) => alertsAt("chat", name).filter(({ status }) => status === "resolved").map(({ labels }) => labels);
  check("the alerts of integrations have not resolved", [...resolved("FromMonitor"), ...resolved("FromScanner")], []);
  check("statuses for a wrong key and the stored one", [await resolveWith("wrong"), await resolveWith(pagerduty)], [401, 202]);
  check("an integration key cannot read", [401, 403].includes((await ask("GET", "/alerts/events", undefined, `Bearer ${pagerduty}`)).status));
  await ask("POST", "/v2/alerts/alias-1/close?identifierType=alias", {}, `GenieKey ${opsgenie}`);
  await checkSoon("a PagerDuty sender resolves its alert", () => resolved("FromMonitor"), [{ integration: "monitor", source: "db1" }]);
  await checkSoon("a team's Opsgenie sender closes its alert", () => resolved("FromScanner"), [{ team: "web", severity: "warning" }]);

  await post("Hosted", "firing");
  const names = ["incidentio", "jira", "rocketchat", "wechat"];
  const isSent = (name) => sentTo(name, "Hosted").length > 0 && sentTo(name).some(({ head }) => head.includes(`dummy-${name}`));
  await checkSoon("the new receivers send with their stored secrets", () => names.filter(isSent), names);
}

async function checkFiles() {
  const keepsEdit = async (path, text, more) => {
    const { file } = await command({ [path]: text.replace("09:00", "10:00"), ...more }, "export", ".");
    // The exit code is ignored, because the record also names files that are left out here.
    return file("people/anna.yaml") !== "" && file(path).includes("10:00");
  };
  check("export keeps an edit of a file that was applied", await keepsEdit("rotas/managers.yaml", expected.pager.files.applied));
  const record = { ".kapacitor-export": read("files/kapacitor-export") };
  check("export keeps an edit of a file that was exported", await keepsEdit("rotas/spare.yaml", String(read("files/spare.yaml")), record));
}

async function checkImport() {
  const { code, file } = await command({ "saved.json": read("files/pagerduty.json") }, "import", "pagerduty", ".", "-from", "saved.json");
  check("import reads saved responses", [code, file("rotas/shop.yaml").includes("anna")], [0, true]);
}

// ---- What holds ten minutes after the kill ----

const CLIMBING = { Climbing: "a route", Grouped: "a group", Direct: "a handler", Spike: "an alert with noRecoveries that is over" };

async function checkEscalations() {
  await checkSoon("the fallback follows the last loop", () => heard("fallback", "Looping"), ["firing"]);
  check("only the rest of that loop is paged", paged("Looping"), ["ben"]);
  for (const [name, what] of Object.entries(CLIMBING)) await checkSoon(`${what} pages only its third step`, () => paged(name), ["chris", "dora"]);
  check("an acknowledged alert pages nobody", paged("Taken"), []);
  await post("Climbing", "resolved");
  await checkSoon("the people of all steps get the recovery", () => paged("Climbing", "OK"), ["anna", "ben", "chris", "dora"]);
}

async function checkShifts() {
  const { days, files, shifts } = expected.pager;
  const shiftsOf = async (rota) => {
    const turns = (await get(`/oncall?rota=${rota}&from=${days[0]}`))?.rotas[0]?.turns ?? [];
    return days.map((day) => turns.findLast(({ from }) => Date.parse(from) <= Date.parse(day))?.who ?? "-").join(" ");
  };
  for (const [rota, want] of Object.entries(shifts)) check(`ten days of the rota ${rota}`, await shiftsOf(rota), want);
  check("the swaps are known to be those of a file", await get("/rotas/swapped?export=true"), { "prune-swaps": true });
  await command({ "rotas/swapped.yaml": files.withoutSwaps }, "apply", ".");
  check("a file cancels only its own swaps", await shiftsOf("swapped"), shifts.swapped.replace(/ben|chris|-/g, "anna"));
  await post("Holiday", "firing");
  await checkSoon("during a pause, only the fallback is notified", () => [heard("fallback", "Holiday"), paged("Holiday")], [["firing"], []]);
}

async function checkJobs() {
  // After a start, jobs get time to retry their check-ins.
  await until(() => heard("chat", "JobMissed").length > 0, 120_000);
  await checkSoon("a declared job that never ran is missed", () => alertsAt("chat", "JobMissed"), [{ labels: { job: "never", service: "shop" } }]);
  await ask("POST", "/check-ins/never?instance=db1");
  await checkSoon("its check-in needs no schedule", () => heard("chat", "JobMissed"), ["firing", "resolved"]);
}

/** A server that starts after the silence has begun need not record it. */
async function checkSilence() {
  const { planned } = expected.pager;
  if (now() > Date.parse(planned.starts)) return console.log("skipped: the scheduled silence, because the start took too long");
  await sleep(Date.parse(planned.starts) - now());
  await checkSoon("a scheduled silence names who created it", async () => (await entriesOf(planned)).some(({ text }) => text.includes("dora")));
}

/** The last periods before the kill may be read again. */
async function checkPeriods() {
  const { made, periods } = expected.rules;
  const ends = (table) => sentTo("sql", table).map(({ body }) => Date.parse(body.params?.stop));
  const asked = (list) => list.filter((want) => ends("jobs").some((ms) => Math.abs(ms - want) < 5));
  const since = Array.from({ length: 55 }, (_, i) => periods.read.at(-1) + 10_000 * (i + 1));
  await checkSoon("the periods that an earlier restart had missed are read", () => asked(periods.unread), periods.unread);
  await checkSoon("the periods since the kill that are read", () => asked(since).length, since.length);
  check("the periods between them are not read again", asked(periods.read.slice(-4, -2)), []);
  const minutes = () => ends("latest").map((ms) => (ms - Date.parse(made)) / 60_000);
  await checkSoon("a rule with noCatchUp reads only the present", () => minutes().some((m) => m > 9) && !minutes().some((m) => m > 0 && m <= 9));
}

async function checkHealthAlerts() {
  const { accepted, alerts } = expected.rules;
  const still = (await firing()).filter((id) => [accepted, ...alerts].includes(id)).sort();
  check("a lost input, its follow-up and the daily summary fire, and an accepted loss does not", still, alerts);
  check("nobody has heard of them again", [accepted, ...alerts].filter((id) => sentTo("health", id).length > 0), []);
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy("pager");
    await start("pager");
    await checkRecords();
    check("a clean stop", await stop("SIGTERM"), 0);
    // What this version has written, it can read again.
    await start("pager");
    await checkRecords();
    await checkFiles();
    await checkIntegrations();
    await checkImport();
    await stop();
    copy("one");
    await start("one");
    await checkTimeline("the history of a member that is gone", expected.one.timeline);
  },
  async backup() {
    copy("backup.db.gz");
    check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "pager/data", "backup.db"], { cwd: folder }).status, 0);
    await start("pager");
    await checkRecords();
    await checkFiles();
    await checkIntegrations();
  },
  async paging() {
    copy("pager", 10);
    await start("pager");
    await Promise.all([checkSilence(), checkEscalations(), checkShifts(), checkJobs()]);
  },
  async rules() {
    copy("rules", 10);
    await start("rules");
    const began = Date.now();
    const feeder = setInterval(() => ["rp", "other"].forEach((rp) => write(["always,host=a v=5"], rp).catch(() => {})), 1000);
    try {
      await checkSoon("an incident from a backlog is sent, and then its recovery", () => heard("outlasted", "late"), ["firing", "resolved"]);
      await checkPeriods();
      // A health alert that nothing keeps up resolves within this time.
      await sleep(began + 45_000 - Date.now());
      check("a route whose group_wait is longer than that incident gets nothing", heard("patient", "late"), []);
      await checkHealthAlerts();
    } finally {
      clearInterval(feeder);
    }
  },
  async fleet() {
    const { backlog, sum, written } = expected.fleet;
    copy("fleet", 1);
    await start("fleet");
    await write(backlog);
    const events = () => sentTo("total").map(({ body }) => [body.level, body.data.series[0].values[0][1]]);
    await checkSoon("the waiting points are summed with the backlog of the other host", () => events()[0], ["CRITICAL", sum]);
    const lines = () => fs.readFileSync(server.log, "utf8").split("\n").filter((line) => line.includes("total"));
    const isSaveTime = (time) => Math.abs(Date.parse(time) - Date.parse(written)) < 4000;
    await checkSoon("the log names the rule and its last save before the crash", () => lines().some((line) => line.match(/\d{4}-[\d-]+T[\d:.]+Z/g)?.some(isSaveTime)));
  },
  async partitions() {
    copy("one", 10);
    await start("one");
    const startMs = now() - 150_000;
    const healthy = (first, count) => write(Array.from({ length: count }, (_, i) => `gap,host=g v=5 ${startMs + 1000 * (first + i)}`));
    await healthy(0, 20);
    await write(["moved,instance=m v=95"]);
    await checkSoon("a sender that has moved keeps its count", () => heard("chat", "moved"), ["firing"]);
    const sides = () => alertsAt("sides", "stray").filter(({ labels }) => labels.side === "two");
    await checkSoon("the labels that only the other member had sent are resolved", sides, [{ status: "resolved" }]);
    await sleep(5000);
    check("after a partition was lost, a window with a gap causes no recovery", heard("chat", "gap"), []);
    await healthy(20, 120);
    await checkSoon("a full window does", () => heard("chat", "gap"), ["resolved"]);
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
