/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.7.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today and paging. The second needs libfaketime. KEEP=1 leaves the copies and the logs,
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
  for (const end = Date.now() + ms; Date.now() < end; await sleep(1000)) if (await condition()) return true;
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
  await until(async () => fits((seen = await is()), want), missing > 0 ? 30_000 : 90_000);
  check(what, seen, want);
}

// ---- The server ----

let folder;
/** Seconds that the server's clock is ahead of the machine's. */
let offset = 0;
let server;
let ports;
let proxy;

const ADMIN = `admin:${expected.password}`;
async function ask(method, path, body, authorization = `Basic ${btoa(ADMIN)}`) {
  const headers = { Connection: "close", "Content-Type": "application/json", ...(authorization && { authorization }) };
  const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
  const response = await fetch(`http://127.0.0.1:${ports.HTTP}/kapacitor/v1${path}`, options);
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (path) => (await ask("GET", path)).json;
const write = (...lines) => ask("POST", "/write?db=db&rp=rp&precision=ms", lines.join("\n"));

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
  if (minutes && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today`");
  offset = minutes ? Math.round((Date.parse(expected.made) - Date.now()) / 1000) + minutes * 60 : 0;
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
  Object.assign(server, { ended: new Promise((done) => server.once("exit", done)) });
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

/** Is the server's proxy. Its response suits both InfluxDB 3 and a webhook. */
function receive(request, response) {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
    const [name, text] = [new URL(request.url, "http://services.invalid").pathname.split("/")[1], String(Buffer.concat(chunks))];
    requests.push({ name, text, body: text.startsWith("{") ? JSON.parse(text) : {} });
    response.writeHead(200, { "Content-Type": "application/json" }).end('{"v":1}');
  });
}

const sentTo = (name, part = "") => requests.filter((one) => one.name === name && one.text.includes(part));
/** The statuses with which a route's webhook got an alert. */
const heard = (name, alert) => sentTo(name).flatMap(({ body }) => body.alerts.filter(({ labels }) => labels.alertname === alert).map(({ status }) => status));
/** The people who got this level of an alert, once for each notification. */
const paged = (alert, level = "CRITICAL") =>
  ["anna", "ben", "chris"].flatMap((who) => sentTo(who, alert).filter(({ body }) => body.level === level).map(() => who));

// ---- What holds on any day ----

async function checkSilences() {
  check("exit code of apply", (await command(expected.silences, "apply", ".")).code, 0);
  const { silences = [] } = (await get("/alerts/silences")) ?? {};
  const isActive = (host) => silences.some(({ matchers, status }) => status === "active" && matchers[0].value === host);
  check("apply leaves a silence ended that a person has ended", !isActive("ended"));
  check("also if it was edited before", !isActive("edited"));
  check("a silence that an apply has ended returns with its file", isActive("pruned"));
}

async function checkExport() {
  const { old, settings } = expected.exported;
  const thresholdAfter = async (script, more) => {
    const { file } = await command({ ".kapacitor-export": read("kapacitor-export"), "tasks/spare.tick": script, ...more }, "export", ".");
    return file("people/anna.yaml") !== "" && /66|77|88/.exec(file("tasks/spare.tick"))?.[0];
  };
  check("export writes a script again that was reset", await thresholdAfter(old), "77");
  check("also beside the settings file of the last export", await thresholdAfter(old, { "tasks/spare.yaml": settings }), "77");
  check("export keeps a new edit", await thresholdAfter(old.replace("66", "88")), "88");
}

async function checkOpsgenie() {
  const { alertId, alias, key, requestId } = expected.opsgenie;
  const { json } = await ask("GET", `/v2/alerts/requests/${requestId}`, undefined, `GenieKey ${key}`);
  check("an Opsgenie sender gets the status of its request", json?.data, { success: true, alias });
  await ask("POST", `/v2/alerts/${alertId}/close`, {}, `GenieKey ${key}`);
  await checkSoon("it closes its alert with the ID that it was given", () => heard("chat", "FromScanner").at(-1), "resolved");
}

// ---- What holds two minutes after the kill ----

async function checkEscalations() {
  await ask("POST", "/alerts/acks", { alerts: [expected.again], action: "unack" }, `Basic ${btoa(`anna:${expected.password}`)}`);
  await Promise.all([
    checkSoon("a group whose host has changed pages only its third step", () => paged("Moving"), ["chris"]),
    checkSoon("an alert that returns continues its escalation", () => paged("Returning").includes("chris")),
    checkSoon("a page of an earlier round does not count", () => paged("Again").includes("ben")),
    checkSoon("a return to CRITICAL pages again", () => paged("Dropped"), ["anna"]),
    checkSoon("a return to WARNING pages again", () => paged("Faded", "WARNING"), ["anna"]),
  ]);
}

async function checkMuted() {
  await sleep(10_000);
  check("nothing is sent during the silence", [...heard("chat", "Gone"), ...heard("chat", "Bounced"), ...paged("Relapsed")], []);
  await ask("DELETE", `/alerts/silences/${expected.muting}`);
  await Promise.all([
    checkSoon("a muted relapse pages when the silence ends", () => paged("Relapsed"), ["anna"]),
    checkSoon("a muted recovery is sent", () => heard("chat", "Gone"), ["resolved"]),
    checkSoon("an alert that has returned after a muted recovery is sent again", () => heard("chat", "Bounced"), ["firing"]),
  ]);
}

async function checkCounter() {
  const uncounted = () => {
    const rows = sentTo("count").map(({ body: { series } }) => [Date.parse(series[0].values[0][0]), series[0].values[0][series[0].columns.indexOf("state_count")]]);
    const [ms, count] = rows.sort(([a], [b]) => a - b).at(-1) ?? [];
    return ms > Date.parse(expected.made) + 120_000 ? Math.round((ms - Date.parse(expected.countedFrom)) / 10_000) + 1 - count : undefined;
  };
  await checkSoon("periods that the counter of an SQL rule lacks", uncounted, 0);
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy("pager");
    await start("pager");
    await checkExport();
    await checkOpsgenie();
  },
  async paging() {
    copy("pager", 2);
    await start("pager");
    await write("Returning,host=a v=95", "Dropped,host=a v=95", "Faded,host=a v=65");
    await write(expected.recovery, ...expected.rewritten);
    await Promise.all([checkEscalations(), checkMuted(), checkCounter(), checkSilences()]);
    check("a reassignment still waits for its answer", paged("Handed"), []);
    check("a clean stop", await stop("SIGTERM"), 0);

    offset += 15 * 60;
    await start("pager");
    await Promise.all([
      checkSoon("an unanswered reassignment ends", () => paged("Handed"), ["anna"]),
      checkSoon("an incident from an interrupted backlog is sent, and then its recovery", () => heard("delayed", "Backlog"), ["firing", "resolved"]),
    ]);
    await sleep(3000);
    check("points that are written again are not sent again", heard("delayed", "Rewritten"), []);
    check("an alert that fired throughout the silence is not sent again", heard("chat", "Steady"), []);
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
