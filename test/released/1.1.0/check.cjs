/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.1.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, backup, alone and together. The last two need libfaketime. KEEP=1 leaves the copies and the logs.
 * No stored byte is read or changed here, and no text that the program words is compared.
 */

const { spawn, spawnSync } = require("node:child_process");
const fs = require("node:fs");
const { createServer } = require("node:http");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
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
/** Judges the value that ended the wait. A second reading could find a member that is briefly suspect after its start. */
async function checkSoon(what, is, want) {
  let seen;
  await until(async () => fits((seen = await is()), want), missing > 0 ? 5000 : 30_000);
  check(what, seen, want);
}

const url = (name) => `http://${host}:${ports[name]}`;
const basic = (login) => ({ Authorization: `Basic ${Buffer.from(login).toString("base64")}` });
async function ask(name, method, path, body, headers = basic(expected.admin)) {
  const response = await fetch(`${url(name)}/kapacitor/v1${path}`, {
    ...{ method, headers: { ...headers, Connection: "close" }, signal: AbortSignal.timeout(90_000) },
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (name, path) => (await ask(name, "GET", path)).json;
const toBoth = (path, body) => Promise.all(["a", "b"].map((name) => ask(name, "POST", path, body)));
const write = (...lines) => toBoth("/write?db=db&rp=rp&precision=ms", lines.map((line) => `${line} ${Date.now() + offset * 1000}`).join("\n"));

// ---- Members and receivers ----

let folder;
/** Seconds that the members' clocks are ahead of the machine's. */
let offset = 0;
let requests = [];

/** Makes a fresh copy. With `isAnHourLater`, members start with their clocks an hour after the kill. */
function copy(isAnHourLater) {
  if (isAnHourLater && !faketime) throw new NotTried("libfaketime is missing: install faketime, or run `check today backup`");
  offset = isAnHourLater ? Math.round((Date.parse(expected.made) - Date.now()) / 1000) + 3600 : 0;
  folder = fs.mkdtempSync(join(work, `${part}-`));
  requests = [];
  for (const name of ["a", "b", "removed"]) {
    fs.mkdirSync(join(folder, name, "data"), { recursive: true });
    fs.writeFileSync(join(folder, `${name}.conf`), String(read(`${name}/kapacitor.conf`)).replaceAll("@DIR@", folder));
    for (const file of fs.readdirSync(join(__dirname, name, "data"))) {
      const bytes = read(`${name}/data/${file}`);
      fs.writeFileSync(join(folder, name, "data", file.replace(/\.gz$/, "")), file.endsWith(".gz") ? gunzipSync(bytes) : bytes, { mode: 0o600 });
    }
  }
}

async function start(name) {
  const log = join(folder, `${name}.log`);
  const clock = offset === 0 ? {} : { LD_PRELOAD: faketime, FAKETIME: `${offset > 0 ? "+" : ""}${offset}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
  const env = { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", ...clock };
  const child = spawn(bin, ["kapacitord", "-config", `${name}.conf`], { cwd: folder, env, stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
  child.ended = new Promise((done) => child.once("exit", done));
  running.set(name, child);
  const isUp = await until(() => child.exitCode !== null || ask(name, "GET", "/-/healthy", undefined, {}).catch(() => false), 120_000);
  if (!isUp || child.exitCode !== null) throw new Error(`member ${name} does not start: ${fs.readFileSync(log, "utf8").slice(-600)}`);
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
  const receive = async (request, response) => {
    const chunks = [];
    request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
      const [name, text] = [request.url.split("/")[1], String(Buffer.concat(chunks))];
      const body = text.startsWith("{") ? JSON.parse(text) : Object.fromEntries(new URLSearchParams(text));
      requests.push({ name, body, headers: request.headers });
      response.writeHead(name === "twilio" ? 201 : 200).end(name === "route-chat" ? "ok" : `{"sid":"CA2"}`);
    });
  };
  const binds = () => new Promise((done) => createServer(receive).once("error", () => done(false)).listen(ports.receivers, host, () => done(true)));
  if (!(await until(binds, 300_000))) throw new NotTried(`${host}:${ports.receivers} is not free`);
}

/** What a receiver got, one text for each request. Notices to people on call are left out. */
function heard(name) {
  const shown = ({ id, level, alerts, attachments, To }) => {
    if (name === "grouped") return level;
    if (name === "route-chat") return attachments[0].title;
    if (name.startsWith("route-")) return alerts.map(({ labels, status }) => `${labels.alertname} ${status}`).sort().join(", ");
    return To ?? (name.startsWith("emil") ? level : `${id} ${level}`);
  };
  return requests.filter((one) => one.name === name && one.body.level !== "INFO").map(({ body }) => shown(body));
}

/** Rows are what it shows, the receiver, and its requests. Nothing more may follow for three seconds. */
async function checkHeard(rows) {
  const got = ([, name, , tidy = (all) => all.sort()]) => tidy(heard(name));
  await until(() => rows.every((row) => got(row).length >= row[2].length), missing > 0 ? 15_000 : 60_000);
  await sleep(3000);
  for (const row of rows) check(row[0], got(row), row[2]);
  return requests.splice(0);
}
/** A request that was in flight at the kill may come twice. */
const inOrder = (all) => all.filter((one, i) => one !== all[i - 1]);

// ---- What holds on any day ----

async function checkDefinitions(name) {
  for (const { kind, path, key, rows } of expected.members[name].lists) {
    const all = (await get(name, path))?.[kind] ?? [];
    const nameOf = (row) => key.map((one) => row[one]).join("/");
    for (const row of rows) check(`${name}: ${kind} ${nameOf(row)}`, all.find((one) => nameOf(one) === nameOf(row)), row);
  }
  check(`${name}: a deleted task stays deleted`, (await ask(name, "GET", "/tasks/deleted")).status, 404);
  for (const { rota, path, turns } of expected.shifts) check(`${name}: shifts of ${rota} in 2098`, (await get(name, path))?.rotas[0]?.turns, turns);
  check(`${name}: a calendar link`, (await fetch(url(name) + expected.calendar)).status, 200);
  check(`${name}: a shared setting`, (await get(name, "/config/smtp/"))?.options, { from: "kapacitor@example.com", password: true });
  check(`${name}: a shared setting that was reset`, (await get(name, "/config/ntfy/"))?.options, { topic: "" });
  const receivers = (await get(name, "/api/v2/receivers"))?.map((one) => one.name) ?? [];
  check(`${name}: receivers of alertmanager.yml that are gone`, ["sent", "waiting", "far", "repeated", "chat"].filter((one) => !receivers.includes(one)), []);
  const silence = (await get(name, "/api/v2/silences"))?.find(({ comment }) => comment === "by amtool");
  check(`${name}: a silence of the Alertmanager API`, silence?.matchers, [{ name: "job", value: "db.*", isRegex: true }]);
}

/** The statuses of reading, of changing a task and of writing a point. */
async function rights(name, headers) {
  const tries = [["GET", "/tasks"], ["DELETE", "/tasks/none"], ["POST", "/write?db=db&rp=rp", "none v=1"]];
  const statuses = [];
  for (const [method, path, body] of tries) {
    statuses.push((await ask(name, method, path, body, headers)).status);
    if (statuses[0] === 401) break;
  }
  return statuses;
}
const [READS, WRITES, ALL, NONE] = [[200, 403, 403], [403, 403, 204], [200, 204, 204], [401]];
const bearer = (token) => ({ Authorization: `Bearer ${expected.tokens[token]}` });

async function checkAccess(name) {
  const logins = { "responder:dummy-responder": READS, "changed:dummy-nëw": READS, "local:dummy-local": name === "b" ? ALL : NONE };
  for (const [login, want] of Object.entries({ ...logins, "changed:dummy-changed": NONE, "removed:dummy-removed": NONE }))
    check(`${name}: login ${login}`, await rights(name, basic(login)), want);
  for (const [token, want] of Object.entries({ reads: READS, writes: WRITES, revoked: NONE }))
    check(`${name}: token "${token}"`, await rights(name, bearer(token)), want);
}

async function checkApplied(name, ids) {
  const tasks = async () => (await get(name, "/tasks?pattern=applied-*"))?.tasks.filter((one) => one.executing && one.script.includes("2")).map(({ id }) => id).sort();
  await checkSoon(`${name}: tasks of the interrupted apply`, tasks, ids.map((id) => `applied-${id}`));
  await checkSoon(`${name}: person of the interrupted apply`, () => get(name, "/people/applied"), { zone: "UTC" });
}

async function checkCluster() {
  for (const name of ["a", "b"])
    await checkSoon(`${name}: members`, async () => (await get(name, "/cluster"))?.members.map(({ status }) => status), ["alive", "alive"]);
}
const checkIdentity = async (name) => check(`${name}: identity and cluster key`, await get(name, "/cluster"), expected.members[name].cluster);

// ---- What holds an hour after the kill ----

async function checkSessions(name) {
  for (const [session, want] of Object.entries({ open: 200, signOn: 200, signedOut: 401, oldPassword: 401 }))
    check(`${name}: session "${session}"`, (await ask(name, "GET", "/tasks", undefined, { Cookie: expected.sessions[session], "X-Kapacitor-Page": "1" })).status, want);
  for (const [token, want] of Object.entries({ expiring: READS, expired: NONE })) check(`${name}: token "${token}"`, await rights(name, bearer(token)), want);
}

async function checkAlerts(name) {
  const events = (await get(name, "/alerts/events"))?.events ?? [];
  for (const one of expected.firing) check(`${name}: alert ${one.topic}/${one.id}`, events.some((event) => fits(event, one)));
  const at = events.find(({ id }) => id === "steps")?.next?.find(({ handler }) => handler === "far")?.at;
  check(`${name}: a step is due when it was to be`, Math.abs(Date.parse(at) - Date.parse(expected.far)) < 10_000 ? expected.far : at, expected.far);
  check(`${name}: acknowledgements`, (await get(name, "/alerts/acks"))?.acks.filter(({ topic }) => topic === "steps"), [{ event: "taken", user: "root" }]);
  check(`${name}: history`, (await get(name, "/alerts/history?topic=pending"))?.events.map(({ level }) => level), ["WARNING", "CRITICAL", "WARNING"]);
  check(`${name}: newest annotations`, (await get(name, "/api/v2/alerts?filter=alertname%3DTwo"))?.[0]?.annotations, { summary: "newest" });
  const { from, until: to } = expected.swap;
  check(`${name}: a swap in 300 days`, (await get(name, `/oncall?rota=hours&from=${from}&until=${to}`))?.rotas[0]?.swaps, [expected.swap]);
}

async function checkDue() {
  await toBoth("/api/v2/alerts", expected.posted);
  const upToDate = ["plain", "shared", "inline", "grouped", "seldom", "successor", "anna", "emil", "route-sent"];
  await checkHeard([
    ["a receiver that was down gets the newest level", "down", ["pending WARNING"], (all) => all.slice(-1)],
    ["so does one that did not answer", "unanswered", ["pending WARNING"], (all) => all.slice(-1)],
    ["keep: all sends every level, in order", "archive", ["pending WARNING", "pending CRITICAL", "pending WARNING"], inOrder],
    ["what changed during a silence is sent", "silenced", ["meanwhile CRITICAL", "silenced OK"]],
    ["a step that is due, unless acknowledged", "soon", ["steps CRITICAL"]],
    ["a reminder that is due, unless acknowledged", "again", ["steps CRITICAL"]],
    ["a former receiver gets its recovery", "former", ["moved OK"], inOrder],
    ["the escalation reaches the second person", "ben", ["night CRITICAL"]],
    ["ack-timeout pages again", "dora", ["timeout CRITICAL"]],
    ["a manual page reaches the second contact method", "emil-later", ["CRITICAL"]],
    ["an unanswered call is made again", "twilio", ["+15005550006"]],
    ["a deleted task's alert is resolved", "deleted", ["deleted OK"], inOrder],
    ["a route's group whose group_wait is over", "route-waiting", ["Waiting firing"]],
    ["a route's group whose repeat_interval is over", "route-repeated", ["Repeated firing"]],
    ...upToDate.map((name) => [`"${name}" is up to date and gets nothing`, name, []]),
    ...["far", "chris", "anna-warnings", "route-far"].map((name) => [`"${name}" is not due and gets nothing`, name, []]),
  ]);
}

async function checkRecoveries() {
  await write(...["plain", "steps", "grouped", "moved", "night", "inline"].map((topic) => `${topic},host=${topic} v=5`), "counted v=4");
  const two = expected.posted.find(({ labels }) => labels.alertname === "Two");
  await toBoth("/api/v2/alerts", [{ ...two, endsAt: new Date(Date.now() + offset * 1000 - 1000).toISOString() }, { ...two, labels: { alertname: "Fresh", team: "chat" } }]);
  const notified = { plain: "plain", shared: "plain", inline: "inline", seldom: "steps", soon: "steps", successor: "moved", anna: "night", ben: "night" };
  const all = await checkHeard([
    ...Object.entries(notified).map(([name, id]) => [`"${name}" gets the recovery`, name, [`${id} OK`]]),
    ...["far", "chris", "former"].map((name) => [`"${name}" gets no recovery`, name, []]),
    ["a group stays critical while one alert fires", "grouped", ["CRITICAL"]],
    ["a route's group knows its alerts, and leaves the inhibited one out", "route-sent", ["One firing, Two resolved"]],
    ["a template of alertmanager.yml", "route-chat", ["ü FRESH of chat"]],
  ]);
  check("a route's group keeps its key", all.find(({ name }) => name === "route-sent")?.body.groupKey, expected.groupKey);
  check("the secret of a shared setting is used", all.find(({ name }) => name === "shared")?.headers["x-key"], "dummy");
  for (const name of ["a", "b"]) check(`${name}: a sum goes on`, (await get(name, "/tasks/sum/o"))?.series?.[0]?.values[0][1], 7);
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy(false);
    await Promise.all(["a", "b"].map(start));
    await checkCluster();
    for (const name of ["a", "b"]) for (const one of [checkIdentity, checkDefinitions, checkAccess]) await one(name);
    await checkApplied("a", ["changed", "local", "new"]);
    await checkApplied("b", ["changed", "new"]);
    // A member with an empty disk gets only what is stored as the cluster's.
    fs.rmSync(join(folder, "removed/data"), { recursive: true });
    await start("removed");
    await checkSoon("a new member gets the shared settings", async () => (await get("removed", "/config/smtp/"))?.options.from, "kapacitor@example.com");
    await checkSoon("a new member gets the tokens", () => rights("removed", bearer("reads")), READS);
  },
  async backup() {
    copy(false);
    fs.rmSync(join(folder, "a/data"), { recursive: true });
    fs.writeFileSync(join(folder, "backup.db"), gunzipSync(read("backup.db.gz")));
    check("exit code of restore", spawnSync(bin, ["restore", "-data-dir", "a/data", "backup.db"], { cwd: folder }).status, 0);
    await start("a");
    await checkDefinitions("a");
    await checkAccess("a");
  },
  /** Neither member can learn from the other what it has lost. */
  async alone() {
    for (const name of ["a", "b"]) {
      copy(true);
      await start(name);
      for (const one of [checkIdentity, checkDefinitions, checkAlerts, checkSessions, checkAccess]) await one(name);
      await stopAll();
    }
  },
  async together() {
    copy(true);
    await Promise.all(["a", "b", "removed"].map(start));
    await checkDue();
    await checkRecoveries();
    await checkCluster();
    check("the removed member has not joined again", (await ask("removed", "GET", "/-/ready")).status, 503);
    check("the key can be rotated", (await ask("a", "POST", "/cluster/key")).status, 204);
    check("clean stops", await stopAll("SIGTERM"), [0, 0, 0]);
    // What this version has written, it can read again.
    await start("a");
    await checkDefinitions("a");
    await checkSessions("a");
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
