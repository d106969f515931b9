/**
 * Opens copies of this data directory with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.8.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are today, paging and weeks. The last two need libfaketime. KEEP=1 leaves the copies and the logs,
 * and PORTS says where to look for free ports. No database is read or changed here, and no text that the program words is compared.
 */

const { spawn, spawnSync } = require("node:child_process");
const fs = require("node:fs");
const { createServer } = require("node:http");
const net = require("node:net");
const { tmpdir } = require("node:os");
const { dirname, join, resolve } = require("node:path");
const { createInterface } = require("node:readline");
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
  for (const end = Date.now() + ms; Date.now() < end; await sleep(500)) if (await condition()) return true;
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
let smtp;

const MINUTE = 60_000;
const MADE = Date.parse(expected.made);
/** The server's time. */
const now = () => Date.now() + offset * 1000;
const setClock = (ms) => void (offset = Math.round((ms - Date.now()) / 1000));

const ADMIN = `admin:${expected.password}`;
const as = (user) => ({ authorization: `Basic ${btoa(`${user}:${expected.password}`)}` });
async function ask(method, path, body, credentials = as("admin")) {
  const headers = { Connection: "close", "Content-Type": "application/json", ...credentials };
  const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
  const response = await fetch(`http://127.0.0.1:${ports.HTTP}/kapacitor/v1${path}`, options);
  const text = await response.text();
  return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (path) => (await ask("GET", path)).json;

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
  for (const key of ["HTTP", "RPC", "GOSSIP", "INBOX"]) {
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
  setClock(minutes ? MADE + minutes * MINUTE : Date.now());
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
  save("kapacitor.conf", config.replace(/@([A-Z]+)@/g, (_, key) => ({ DIR: folder, SMTP: smtp, MQTT: part === "today", ...ports })[key]));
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

/** Runs a command in a directory with these files. Returns its exit code. */
function command(files, ...words) {
  const directory = fs.mkdtempSync(join(folder, "files-"));
  for (const [path, text] of Object.entries(files)) save(join(directory.slice(folder.length), path), text);
  const child = spawn(bin, words, { cwd: directory, env: { ...environment(), KAPACITOR_URL: `http://${ADMIN}@127.0.0.1:${ports.HTTP}` }, stdio: "ignore" });
  return new Promise((done) => child.once("close", done));
}

/** Stops the server, and starts it again with its clock at `ms`. */
async function restart(ms) {
  check("a clean stop", await stop("SIGTERM"), 0);
  setClock(ms);
  await start("pager");
}

// ---- Receivers and senders ----

let requests = [];
const record = (name, text) => requests.push({ name, text, body: text.startsWith("{") ? JSON.parse(text) : {}, ms: now() });

/** Is the server's proxy. Its response suits both an OAuth provider and a webhook. */
function receive(request, response) {
  const chunks = [];
  request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
    record(new URL(request.url, "http://services.invalid").pathname.split("/")[1], String(Buffer.concat(chunks)));
    response.writeHead(200, { "Content-Type": "application/json" }).end('{"access_token":"dummy-access","expires_in":3600}');
  });
}

/** Records an email once for each recipient. */
function receiveEmail(socket) {
  let [to, text] = [[], undefined];
  socket.write("220 mail.invalid\r\n");
  createInterface({ input: socket, crlfDelay: Infinity }).on("error", () => {}).on("line", (line) => {
    if (text !== undefined && line !== ".") return void (text += `${line}\n`);
    if (text !== undefined) for (const one of to) record(one, text);
    text = line === "DATA" ? "" : undefined;
    to = line.startsWith("MAIL") ? [] : to.concat(/^RCPT TO:<(.*?)>/.exec(line)?.[1] ?? []);
    socket.write(`${{ EHLO: "250-mail.invalid\r\n250 AUTH XOAUTH2", AUTH: "235 OK", DATA: "354 OK", QUIT: "221 OK" }[line.slice(0, 4)] ?? "250 OK"}\r\n`);
  });
}

/** Returns whether the server has accepted the email. */
async function sendEmail({ to, text }) {
  const socket = net.connect(ports.INBOX, "127.0.0.1").setTimeout(60_000, () => socket.end());
  const lines = ["EHLO site.invalid", "MAIL FROM:<device@site.invalid>", `RCPT TO:<${to}>`, "DATA", `${text}\r\n.`];
  let isAccepted = false;
  for await (const reply of createInterface({ input: socket, crlfDelay: Infinity })) {
    if (reply[3] === "-") continue;
    isAccepted = reply < "4" && lines.length === 0;
    if (reply >= "4" || isAccepted) break;
    socket.write(`${lines.shift()}\r\n`);
  }
  socket.destroy();
  return isAccepted;
}
const email = (address, subject) => ({
  to: `${expected.tokens[address]}@kapacitor.invalid`,
  text: `From: device@site.invalid\r\nSubject: ${subject}\r\nDate: ${new Date(now()).toUTCString()}\r\n\r\nSee the subject.`,
});
/** Sends an email or a request of another tool. Returns whether the server has accepted it. */
const deliver = async (message) =>
  message.to ? sendEmail(message) : (await ask("POST", message.path, message.body, { authorization: `Bearer ${expected.tokens.clouds}` })).status < 300;

/** Speaks MQTT 3.1.1. Its address is part of the stored keys, so it waits while another run has it. */
async function openBroker(retained) {
  const broker = net.createServer((socket) => {
    socket.on("error", () => {}).on("data", (packet) => {
      const type = packet[0] >> 4;
      if (type === 1) socket.write(Buffer.from([0x20, 2, 0, 0]));
      if (type === 12) socket.write(Buffer.from([0xd0, 0]));
      if (type !== 8) return;
      socket.write(Buffer.from([0x90, 3, packet[2], packet[3], 0]));
      for (const [topic, text] of Object.entries(retained))
        socket.write(Buffer.from([0x31, 2 + topic.length + text.length, 0, topic.length, ...Buffer.from(topic + text)]));
    });
  });
  const listen = () => new Promise((done) => broker.removeAllListeners("listening").once("error", () => done(false)).listen(expected.broker, () => done(true)));
  if (!(await until(listen, 120_000))) throw new NotTried("the broker's port is in use");
  return broker;
}

const sentTo = (name, part = "") => requests.filter((one) => one.name === name && one.text.includes(part));
/** The statuses with which a route's webhook got an alert. */
const heard = (name, alert) => sentTo(name).flatMap(({ body }) => body.alerts.filter(({ labels }) => labels.alertname === alert).map(({ status }) => status));

const PAGED = ["anna", "ben", "chris", "dora", "push", "fallback"];
/** The notifications of people and of the fallback about an alert. The fallback must get the key of the incident that it has. */
const notifications = (alert) => PAGED.flatMap((name) => sentTo(name, (name === "fallback" && expected.incidents[alert]) || alert));
/** Only Ursula's acknowledgements are looked for. PagerDuty has a field for them, and people get her name. */
function kindOf({ body, text }) {
  if (body.event_action) return { trigger: "page", acknowledge: "ack", resolve: "recovery" }[body.event_action];
  return body.level === "OK" ? "recovery" : text.includes("ursula") ? "ack" : "page";
}

/** `sample` leaves out the forecasts, which take the most time. */
const firing = async (query = "sample=1") => (await get(`/alerts/events?min-level=INFO&${query}`))?.events ?? [];
const named = (name) => ({ id, message }) => `${id} ${message}`.includes(name);
const alertsOf = async (name) => (await firing()).filter(named(name));
const isFiring = async (name) => (await alertsOf(name)).length > 0;
const selectorsOf = async (name) => (await alertsOf(name)).map(({ topic, id }) => ({ topic, event: id }));
const isNear = (time, ms, margin = 3000) => Math.abs(Date.parse(time) - ms) <= margin;

// ---- What holds on any day ----

async function checkPeople() {
  const methods = async () => (await get("/people/erik"))?.ways;
  check("the contact methods that a person has entered", await methods(), expected.methods);
  const personOf = async (address) => (await ask("GET", "/sessions", undefined, { "X-Forwarded-User": address.split(/\W/)[1], "X-Forwarded-Email": address })).json;
  check("the address of the person's file still links a user", await personOf("erik@file.invalid"), { name: "proxy:file", person: "erik" });
  check("the person's own address links no user", await personOf("erik@own.invalid"), { name: "proxy:own", person: undefined });
  check("exit code of apply", await command(expected.erik, "apply", "."), 0);
  check("apply keeps the person's own contact methods", await methods(), expected.methods);
  check("the holidays of a rota", await get("/rotas/office"), { holidays: expected.holidays, rest: "primary" });
}

async function checkDefinitions() {
  check("the definitions of alert sources", (await get("/alert-sources"))?.sources, expected.sources);
  check("a declared job", (await get("/check-ins"))?.declared, [{ job: "declared", "max-runtime": "2h", "allowed-failures": 3 }]);
  check("an email address accepts email", await deliver(email("ups", "DOWN: MailToday")));
  await checkSoon("the email is read with the address's definition", () => heard("chat", "MailToday"), ["firing"]);
}

async function checkRetained() {
  const topics = () => sentTo("sensors").flatMap(({ body }) => body.series.map(({ tags }) => tags.topic));
  await until(() => topics().includes("sensors/changed"));
  await sleep(1000);
  check("only the retained MQTT message that has changed is evaluated", topics(), ["sensors/changed"]);
}

// ---- What holds two minutes after the kill ----

async function checkSenders() {
  for (const [name, message] of Object.entries(expected.stale)) check(`a late or repeated message about ${name} is accepted`, await deliver(message));
  await sleep(1000);
  const alerts = await firing();
  for (const name of Object.keys(expected.stale))
    check(`a late or repeated message does not change whether ${name} fires`, alerts.some(named(name)), name.endsWith("Firing"));
  for (const message of Object.values(expected.recoveries)) await deliver(message);
  await Promise.all([
    ...Object.keys(expected.recoveries).map((name) => checkSoon(`its sender resolves ${name}`, () => heard("chat", name), ["resolved"])),
    checkSoon("an alert ends with its lifetime", () => heard("chat", "ShortLife"), ["resolved"]),
  ]);
  check("the last unreadable message of a sender", (await get("/alert-sources/rejections"))?.rejections, expected.rejections);
}

const jobAlerts = async (name) => (await alertsOf(name)).map(({ tags }) => tags.job);

async function checkJobs() {
  check("a job that has started", (await get("/check-ins"))?.jobs.find(({ job }) => job === "hanging"), { state: "ok", started: expected.started });
  check("a job that hangs", await jobAlerts("JobHung"), ["stuck"]);
  for (const run of ["stuck?every=1d", "flaky?every=1d&exit=1&allowed-failures=2"]) await ask("POST", `/check-ins/${run}`);
  await checkSoon("its check-in resolves its alert", () => heard("chat", "JobHung"), ["resolved"]);
  await checkSoon("the third failure in a row fires", () => jobAlerts("JobFailed"), ["flaky"]);
}

/** The server first looks at its jobs half a minute after a start. */
async function checkJobsLater() {
  await until(() => isFiring("JobHung"), 45_000);
  check("a job that has not finished in time", await jobAlerts("JobHung"), ["hanging"]);
  await sleep(1000);
  check("an allowed failure does not fire", (await jobAlerts("JobFailed")).includes("tolerated"), false);
}

async function checkHistory() {
  for (const [name, want] of Object.entries(expected.history)) {
    const { events: changes = [] } = (await get(`/alerts/history?since=24h&topic=${want[0].topic}&id=${encodeURIComponent(want[0].id)}`)) ?? {};
    const is = changes.map(({ handlers = [], ...change }, i) => ({
      ...change,
      outcomes: want[i]?.outcomes.filter((one) => handlers.some(({ name, outcome }) => one === `${name} ${outcome}`)),
    }));
    check(`the history of ${name}, with its outcomes`, is, want);
  }
  const [second, split, first] = expected.history.CloudTwice;
  const incident = ({ topic, id, time }) => get(`/alerts/incident?${new URLSearchParams({ topic, id, at: Date.parse(time) + 1000 })}`);
  const [earlier, later] = [await incident(first), await incident(second)];
  check("the first of two incidents of an alarm", isNear(earlier?.began, Date.parse(first.time)) && isNear(earlier?.ended, Date.parse(split.time)));
  check("the second", isNear(later?.began, Date.parse(second.time)) && later?.ended === null);
  check("since when the history is complete", await get("/alerts/history/summary?since=24h"), { completeSince: expected.completeSince });
}

async function checkCalendars() {
  const { own, replaced, rota } = expected.calendars;
  const feed = async (path) => {
    const response = await fetch(`http://127.0.0.1:${ports.HTTP}${path}`, { headers: { Connection: "close" } });
    const text = (await response.text()).replace(/\r\n /g, "");
    return response.ok ? ["office", "spare"].filter((name) => text.includes("BEGIN:VEVENT") && text.includes(name)) : response.status;
  };
  check("a person's calendar has their own shifts", await feed(own), ["office"]);
  check("a person's calendar of a rota", await feed(rota), ["spare"]);
  check("a replaced calendar URL stays revoked", await feed(replaced), 404);
  check("the person is shown the same URL", (await ask("GET", "/people/erik/calendar", undefined, as("erik"))).json, { path: own });
}

async function checkHolidays() {
  const who = async (day) => (await get(`/oncall?rota=office&from=${day}T12:00:00Z&until=${day}T13:00:00Z`))?.rotas[0].turns[0].who;
  check("the off-hours rota takes the holidays", [await who("2027-04-30"), await who("2027-05-01"), await who("2027-12-26")], ["erik", "anna", "anna"]);
}

async function checkOwed() {
  await Promise.all([
    checkSoon("a firing that is owed to a route's receiver", () => heard("tickets", "OwedFiring"), ["firing"]),
    checkSoon("a recovery that is owed to it", () => heard("tickets", "OwedRecovery"), ["resolved"]),
    checkSoon("the events that are owed to a handler with keep: all", () => sentTo("audit").map(({ body }) => body.level), ["CRITICAL", "OK", "WARNING"]),
    checkSoon("an email that is owed to one of its two recipients", () => ["quick", "slow"].map((to) => sentTo(`${to}@mail.invalid`, "OwedMail").length), [0, 1]),
  ]);
  check("the rotated refresh token is used", new URLSearchParams(sentTo("oauth")[0]?.text).get("refresh_token"), expected.refreshToken);
}

// ---- Escalations ----

/** What people and the fallback had got at the last check of each alert. Anything that comes unasked is an error too. */
const told = Object.fromEntries(
  [...Object.keys(expected.due), "StepsEarly", "StepsAtTwo", "StepsAcked", "StepsBack", "GroupEarly", "GuardFell", "GuardAcked", "OwedPage"].map((alert) => [alert, []]),
);
const toldOf = (alert) => notifications(alert).map((one) => `${one.name} ${kindOf(one)}`).sort();

/** Waits until each of `names` has got one more notification of this kind. */
async function checkTold(what, alert, kind, ...names) {
  await checkSoon(`${alert}: ${what}`, () => toldOf(alert), [...told[alert], ...names.map((name) => `${name} ${kind}`)].sort());
  told[alert] = toldOf(alert);
}
async function checkNobodyElse(when) {
  await sleep(3000);
  for (const alert of Object.keys(told)) {
    check(`${alert}: nobody else is notified ${when}`, toldOf(alert), told[alert]);
    told[alert] = toldOf(alert);
  }
}

async function checkAck(alert, ...names) {
  await ask("POST", "/alerts/acks", { alerts: await selectorsOf(alert) }, as("ursula"));
  await checkTold("those who were paged get the acknowledgement", alert, "ack", ...names);
}
async function checkRecovery(alert, ...names) {
  if (alert.startsWith("To")) await ask("POST", "/alerts/ends", { alerts: await selectorsOf(alert) });
  else for (const { tags } of await alertsOf(alert)) await ask("POST", "/alerts/webhook", { name: alert, status: "resolved", labels: { host: tags.host } });
  await checkTold("those who were paged get the recovery", alert, "recovery", ...names);
}
const checkEnd = (alert, ...names) => checkAck(alert, ...names).then(() => checkRecovery(alert, ...names));

/** Who gets the first page after the kill. */
const NEXT = { StepsAtOne: "ben", StepsHushed: "ben", GroupWaits: "ben", ToRota: "ben", ToReceiver: "ben", GuardWaits: "fallback", StepsSnoozed: "anna", StepsToThree: "chris" };
const dueMs = (alert) => Date.parse(expected.due[alert]);

async function checkForecasts() {
  const alerts = await firing("notifications=true");
  const shown = (alert) => alerts.find(named(alert))?.notifications ?? { recipients: [] };
  const timeOf = (alert, time) => (isNear(time, dueMs(alert)) ? expected.due[alert] : time);
  for (const [alert, who] of Object.entries(NEXT).filter(([name]) => name !== "StepsSnoozed")) {
    const [first] = shown(alert).recipients.filter(({ next }) => next).sort((a, b) => Date.parse(a.next) - Date.parse(b.next));
    check(`${alert}: who is shown as next, and when`, [first?.person ?? first?.name, timeOf(alert, first?.next)], [who, expected.due[alert]]);
  }
  const { name, until: end } = shown("StepsSnoozed").assignee ?? {};
  check("StepsSnoozed: who has snoozed it, and until when", [name, timeOf("StepsSnoozed", end)], ["anna", expected.due.StepsSnoozed]);
  for (const alert of ["StepsAcked", "GuardAcked", "StepsBack"]) check(`${alert}: who has acknowledged it`, shown(alert).assignee, { name: "ursula" });
}

async function checkResponses() {
  await checkTold("a page that is owed to a failing contact method", "OwedPage", "page", "dora");
  await checkNobodyElse("after the kill");
  await checkForecasts();
  await ask("POST", "/alerts/acks", { alerts: await selectorsOf("StepsBack"), action: "unack" });
  await Promise.all([
    checkEnd("StepsEarly", "anna"),
    checkEnd("StepsAtTwo", "anna", "ben"),
    checkEnd("GroupEarly", "anna"),
    checkEnd("GuardFell", "anna", "fallback"),
    checkEnd("OwedPage", "ben", "dora"),
    checkTold("the notice of a return does not count as a page", "StepsBack", "page", "anna").then(() => checkRecovery("StepsBack", "anna")),
  ]);
}

/** The page must come while this server runs, and not before its time. */
async function checkDue(alert) {
  await sleep(dueMs(alert) - now());
  await checkTold("the next page is sent", alert, "page", NEXT[alert]);
  check(`${alert}: pages before ${expected.due[alert]}`, notifications(alert).filter(({ ms }) => ms < dueMs(alert) - 3000).length, 0);
}

// ---- Parts ----

const PARTS = {
  async today() {
    copy("pager");
    const broker = await openBroker({ ...expected.retained, "sensors/changed": '{"v":3}' });
    await start("pager");
    await Promise.all([checkRetained(), checkPeople(), checkDefinitions()]);
    await stop();
    broker.close();
  },
  async paging() {
    copy("pager", 2);
    await start("pager");
    await checkHistory();
    await Promise.all([checkResponses(), checkOwed(), checkSenders(), checkJobs(), checkCalendars(), checkHolidays()]);
    check("a page to one person is not repeated early", sentTo("push", "ToPerson").length, 0);

    // The second steps become due while this server runs.
    await restart(dueMs("StepsAtOne") - 20_000);
    await deliver(email("nas", "MailBurst"));
    await Promise.all([
      ...Object.keys(NEXT).filter((alert) => alert !== "StepsToThree").map(checkDue),
      checkSoon("an unanswered page to one person is repeated", () => sentTo("push", "ToPerson").length > 0),
    ]);
    check("GroupWaits: its page lists both hosts", ["web1", "web2"].map((host) => sentTo("ben", "GroupWaits")[0]?.text.includes(host)), [true, true]);
    const pagedMs = now();
    await Promise.all([checkEnd("GroupWaits", "anna", "ben"), checkEnd("GuardWaits", "anna", "fallback"), checkEnd("ToRota", "anna", "ben")]);
    await Promise.all([checkNobodyElse("after 15 minutes"), checkJobsLater()]);
    check("an email soon after the last one begins no incident", heard("chat", "MailBurst"), []);
    check("an alert with a long lifetime still fires", await isFiring("LongLife"));
    check("the health alert about a token that was refused", await isFiring("input:token:lapsed:refused"));

    await restart(pagedMs + (expected.waits.ben + 1) * MINUTE);
    await deliver(email("nas", "MailBurst"));
    await Promise.all([
      checkDue("StepsToThree"),
      ...["StepsAtOne", "StepsHushed", "ToReceiver"].map((alert) => checkTold("the third step is paged", alert, "page", "chris")),
      checkTold("the escalation goes on after the snooze", "StepsSnoozed", "page", "ben"),
      checkSoon("an email after a quiet half hour begins an incident", () => heard("chat", "MailBurst").at(-1), "firing"),
    ]);
    await Promise.all([
      ...["StepsAtOne", "StepsToThree", "StepsHushed", "ToReceiver"].map((alert) => checkEnd(alert, "anna", "ben", "chris")),
      checkEnd("StepsSnoozed", "anna", "ben"),
      checkRecovery("StepsAcked", "anna", "ben"),
      checkRecovery("GuardAcked", "anna", "fallback"),
    ]);
    await checkNobodyElse("after 46 minutes");
  },
  async weeks() {
    copy("pager", 17 * 24 * 60);
    await start("pager");
    const lastData = async () => (await get("/alerts/stale"))?.alerts.find(({ id }) => id === "LostSeries-a")?.["last-data"];
    await Promise.all([
      checkSoon("an alert without data, and the time of its last data", async () => isNear(await lastData(), Date.parse(expected.lastData), 3 * MINUTE)),
      checkSoon("a token that was used is about to expire", () => isFiring("input:token:clouds")),
    ]);
    check("one that was never used is not reported", await isFiring("input:token:unused"), false);
  },
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  proxy = await bind(createServer(receive));
  smtp = await bind(net.createServer(receiveEmail));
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
