/**
 * Opens copies of these data directories with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.9.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are pager, quiet and cluster. They run at the same time, and need libfaketime. KEEP=1 leaves the copies and the logs,
 * and PORTS says where to look for free ports. No database is read or changed here, and no text that the program words is compared.
 */

const { spawn } = require("node:child_process");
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
const { pager: expected, cluster } = JSON.parse(read("expected.json"));
const faketime = ["/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64", "/usr/lib", "/usr/local/lib"]
  .map((folder) => `${folder}/faketime/libfaketimeMT.so.1`)
  .find((file) => fs.existsSync(file));
const work = fs.mkdtempSync(join(tmpdir(), "released-"));
const MINUTE = 60_000;
let [found, missing] = [0, 0];
class NotTried extends Error {}

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
async function until(condition, ms = 30_000) {
  for (const end = Date.now() + ms; Date.now() < end; await sleep(250)) if (await condition()) return true;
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
  console.log(`MISSING ${what}: wanted ${wanted}, found ${seen}`);
}
async function checkSoon(what, is, want = true) {
  let seen;
  await until(async () => fits((seen = await is()), want), missing > 0 ? 30_000 : 90_000);
  check(what, seen, want);
}

// ---- Servers ----

const taken = new Set();
const listen = (listener, port, host) =>
  new Promise((done) => listener.removeAllListeners("listening").once("error", () => done(false)).listen(port, host, () => done(true)));

/** Listens on a free port below those of outgoing connections, and returns it. */
async function bind(listener) {
  const [first, last] = (process.env.PORTS ?? "20000-29999").split("-").map(Number);
  for (let tries = 0; tries < 1000; tries++) {
    const port = first + Math.floor(Math.random() * (last - first + 1));
    if (taken.has(port)) continue;
    taken.add(port);
    if (await listen(listener, port, "127.0.0.1")) return port;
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

function save(file, content) {
  fs.mkdirSync(dirname(file), { recursive: true });
  fs.writeFileSync(file, content, { mode: 0o600 });
}
function unpack(path, folder) {
  if (fs.statSync(join(__dirname, path)).isDirectory()) for (const file of fs.readdirSync(join(__dirname, path))) unpack(`${path}/${file}`, folder);
  else if (path.endsWith(".gz")) save(join(folder, path.slice(0, -3)), gunzipSync(read(path)));
  else save(join(folder, path), read(path));
}

/** What the servers of one part share: a clock that begins two minutes after the kill, and a proxy that plays all receivers. */
async function openWorld(made) {
  const offset = Math.round((Date.parse(made) + 2 * MINUTE - Date.now()) / 1000);
  const requests = [];
  const proxy = await bind(
    createServer((request, response) => {
      const chunks = [];
      request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
        requests.push({ name: new URL(request.url, "http://services.invalid").pathname.split("/")[1], text: String(Buffer.concat(chunks)) });
        response.writeHead(200, { "Content-Type": "application/json" }).end("{}");
      });
    }),
  );
  const sentTo = (name, part) => requests.filter((one) => one.name === name && one.text.includes(part)).map(({ text }) => JSON.parse(text));
  /** The statuses with which the webhook `chat` got the alerts that have this text. */
  const heard = (part) => sentTo("chat", part).flatMap(({ alerts }) => alerts.filter((one) => JSON.stringify(one).includes(part)).map(({ status }) => status));
  return { offset, proxy, sentTo, heard, now: () => Date.now() + offset * 1000 };
}

const servers = new Set();

class Server {
  /** With `speed`, all of the server's clocks run that many times as fast. */
  constructor(name, world, speed) {
    Object.assign(this, { name, world, speed, folder: fs.mkdtempSync(join(work, `${name}-`)), host: name === "pager" ? "127.0.0.1" : cluster.host });
    unpack(name, this.folder);
  }

  environment(speed) {
    // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
    const shift = this.world.offset + Number(process.env.FAKETIME ?? 0);
    const clock = { LD_PRELOAD: faketime, FAKETIME: `${shift < 0 ? "" : "+"}${shift}${speed ? ` x${speed}` : ""}`, FAKETIME_DONT_FAKE_MONOTONIC: speed ? "0" : "1" };
    const proxy = { HTTP_PROXY: `http://127.0.0.1:${this.world.proxy}`, NO_PROXY: this.host };
    return { PATH: process.env.PATH, HOME: this.folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: this.host, ...proxy, ...clock };
  }

  /** Starts anew if another program was quicker at a port. */
  async start(tries = 3) {
    const { folder, name } = this;
    this.ports = name === "pager" ? await freePorts() : { HTTP: cluster.ports[name] };
    this.address = `${this.host}:${this.ports.HTTP}`;
    save(join(folder, "kapacitor.conf"), String(read(`${name}/kapacitor.conf`)).replace(/@([A-Z]+)@/g, (_, key) => ({ DIR: folder, ...this.ports })[key]));
    const log = join(folder, `${name}-${tries}.log`);
    const child = spawn(bin, ["kapacitord", "-config", "kapacitor.conf"], { cwd: folder, env: this.environment(this.speed), stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
    const ended = new Promise((done) => child.once("exit", done));
    this.stop = () => (child.kill("SIGKILL"), ended);
    servers.add(this);
    const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
    // A member may not be ready until its peer is there.
    const isUp = () => this.ask("GET", name === "pager" ? "/-/ready" : "/ping").then(({ status }) => status < 300, () => false);
    if ((await until(() => hasEnded() || isUp(), 120_000)) && !hasEnded()) return this;
    const said = fs.readFileSync(log, "utf8").slice(-600);
    if (hasEnded() && /in use/i.test(said) && tries > 1) return this.start(tries - 1);
    throw new Error(`${name} does not start: ${said}`);
  }

  /** `user` can be a token. */
  async ask(method, path, body, user = "admin") {
    const authorization = user.startsWith("kap_") ? `Bearer ${user}` : `Basic ${btoa(`${user}:${expected.password}`)}`;
    const headers = { Connection: "close", "Content-Type": "application/json", ...(this.name === "pager" && { authorization }) };
    const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
    const response = await fetch(`http://${this.address}/kapacitor/v1${path}`, options);
    const text = await response.text();
    return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
  }
  get = async (path) => (await this.ask("GET", path)).json;

  /** The firing alerts that have this text in their ID or message, without health alerts. `sample` leaves out the forecasts, which take the most time. */
  async alertsOf(text, query = "sample=1") {
    const { events = [] } = (await this.get(`/alerts/events?min-level=INFO&${query}`)) ?? {};
    return events.filter(({ id, message, topic }) => topic !== "kapacitor" && `${id} ${message}`.includes(text));
  }
  isFiring = async (text) => (await this.alertsOf(text)).length > 0;

  /** Whether `doctor` names each of these IDs or addresses among its problems. */
  async doctorNames(...texts) {
    const problems = JSON.stringify((await this.get("/cluster/doctor"))?.problems ?? []);
    return texts.map((text) => problems.includes(text));
  }

  /** Applies a directory with these files. Returns the exit code. */
  apply(files) {
    const cwd = fs.mkdtempSync(join(this.folder, "files-"));
    for (const [path, text] of Object.entries(files)) save(join(cwd, path), text);
    const env = { ...this.environment(), KAPACITOR_URL: `http://admin:${expected.password}@${this.address}` };
    return new Promise((done) => spawn(bin, ["apply", "."], { cwd, env, stdio: "ignore" }).once("close", done));
  }

  /** Sends an email or a request of another tool. It must be accepted. */
  async deliver(what, message) {
    const isAccepted = message.to ? await this.#sendEmail(message) : (await this.ask("POST", message.path, message.body, expected.tokens.tools)).status < 300;
    check(`${what} is accepted`, isAccepted);
  }

  async #sendEmail({ to, text }) {
    const socket = net.connect(this.ports.INBOX, "127.0.0.1").setTimeout(60_000, () => socket.end());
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
}

// ---- Two minutes after the kill ----

async function checkPeople(server) {
  check("exit code of apply", await server.apply(expected.erik.files), 0);
  check("a method that is deleted from a file goes although its person has changed it, and their own stays", (await server.get("/people/erik"))?.ways, expected.erik.methods);
  const isTaken = async (person, topic) => (await server.ask("PATCH", `/people/${person}`, { methods: [{ kind: "ntfy", options: { topic } }] }, person)).status < 300;
  check("a person who has entered no address can enter one", await isTaken("hugo", "hugo-new"));
  check("one who has entered 20 today can return to one of them", await isTaken("gina", "gina-0"));
  check("but cannot enter another", await isTaken("gina", "gina-new"), false);
}

/** The status of each silence, by the name of the alert that it matches. */
async function silencesOf(server) {
  const { silences = [] } = (await server.get("/alerts/silences")) ?? {};
  return Object.fromEntries(Object.entries(expected.silences).map(([name, id]) => [name, silences.find((one) => one.id === id) ?? {}]));
}
const activeOf = async (server) => Object.entries(await silencesOf(server)).flatMap(([name, { status }]) => (status === "active" ? name : []));
const allBut = (...names) => Object.keys(expected.silences).filter((name) => !names.includes(name));

async function checkSilences(server) {
  const silences = await silencesOf(server);
  const having = (key) => Object.keys(silences).filter((name) => silences[name][key]);
  check("the silences that end with their alerts", having("end-with-alerts"), allBut("HushFixed", "ClickOne", "ClickTwo"));
  check("those of them that have matched an alert", having("has-matched"), allBut("HushFixed", "ClickOne", "ClickTwo", "HushPlanned"));
  await server.ask("DELETE", `/alerts/silences/${expected.silences.ClickOne}?batch=true`);
  check("the silences of one action are expired together, and no others", await activeOf(server), allBut("ClickOne", "ClickTwo"));
}

async function checkSeverities(server) {
  const pages = (name) => server.world.sentTo("anna", name).filter(({ level }) => level === "CRITICAL").length;
  for (const name of ["SeveritySteady", "SeverityDipped"]) await server.deliver(`the message about ${name}`, expected.severities[name]);
  await checkSoon("an acknowledged alert that returns to its severity pages again", () => pages("SeverityDipped") > 0);
  check("one that has kept its severity does not", pages("SeveritySteady"), 0);
}

/** The IDs are compared because silences, links and other tools keep them. */
async function checkSource(server, name) {
  const { again, id, recovery } = expected.sources[name];
  const ids = async () => (await server.alertsOf(name)).map((one) => one.id);
  await server.deliver(`the next message about ${name}`, again);
  await sleep(1000);
  check(`${name}: its next message raises no second alert`, await ids(), [id]);
  await server.deliver(`the recovery of ${name}`, recovery);
  await checkSoon(`${name}: its recovery resolves it`, ids, []);
  await checkSoon(`${name}: its receiver gets only the recovery`, () => server.world.heard(name), ["resolved"]);
}

async function checkReports(server) {
  const { declared, jobs = [] } = (await server.get("/check-ins")) ?? {};
  check("the jobs that check in by email", declared, expected.declared);
  check("the subject of a failed report", jobs.find(({ job }) => job === "backup"), { "failed-report": expected.failedReport });
  await server.deliver("an older report", expected.emails.older);
  await server.deliver("a repeated report", expected.emails.repeated);
  await sleep(2000);
  check("an older report of a success resolves nothing", await server.isFiring("job=backup"));
  check("a repeated report does not count as a second failure", await server.isFiring("job=scrub"), false);
  const report = (subject) => ({
    to: expected.emails.older.to,
    text: `From: device@site.invalid\r\nSubject: ${subject}\r\nDate: ${new Date(server.world.now()).toUTCString()}\r\nMessage-ID: <new@site.invalid>\r\n\r\nSee the subject.`,
  });
  for (const subject of ["Backup succeeded", "Scrub failed"]) await server.deliver("a new report", report(subject));
  await checkSoon("a new report of a success resolves its job's alert, and a second failure fires", () => Promise.all(["job=backup", "job=scrub"].map(server.isFiring)), [false, true]);
}

async function checkResponses(server) {
  const alerts = () => server.alertsOf("", "notifications=true");
  const assignees = async (name) => (await alerts()).filter(({ id }) => id.includes(name)).map(({ notifications }) => notifications?.assignee);
  const kindOf = async (name) => (await assignees(name)).map((one) => one?.until && { name: one.name, isSnooze: one.snoozed === true });
  check("a snooze", await kindOf("AckSnoozed"), [{ name: "anna", isSnooze: true }]);
  check("an acknowledgement with a timeout is no snooze", await kindOf("AckTimed"), [{ name: "anna", isSnooze: false }]);

  const { status } = await fetch(`http://${server.address}${expected.tap}`, { method: "POST", headers: { Connection: "close" } });
  check("the one-tap button of a push works", status < 300);
  const taken = () => Promise.all(["web1", "web2", "web3"].map(async (host) => (await assignees(`host=${host}`))[0]?.name ?? "nobody"));
  await until(async () => (await taken())[1] !== "nobody", 5000);
  check("it acknowledges only the alerts that the push has shown", await taken(), ["fritz", "fritz", "nobody"]);

  const { topic, event, link } = expected.page;
  check("the link of a manual page", JSON.stringify(await server.get(`/alerts/incident?${new URLSearchParams({ topic, id: event })}`) ?? "").includes(link));
}

async function checkProblems(server) {
  check("the sender of an email to an invalid address", (await server.get("/alert-sources/rejections"))?.rejections, expected.rejections);
  const { accepted, open } = expected.unreadable;
  await checkSoon("doctor names an unreadable row, but not one whose loss was accepted", () => server.doctorNames(open, accepted), [true, false]);
}

// ---- Parts ----

const PARTS = {
  async pager() {
    const server = await new Server("pager", await openWorld(expected.made)).start();
    const sources = Object.keys(expected.sources).map((name) => checkSource(server, name));
    await Promise.all([...sources, ...[checkPeople, checkSilences, checkSeverities, checkReports, checkResponses, checkProblems].map((one) => one(server))]);
    await server.stop();
  },

  /** Five quiet minutes must pass in one process, so this server's clocks run fast. */
  async quiet() {
    const server = await new Server("pager", await openWorld(expected.made), 30).start();
    await until(async () => !(await activeOf(server)).includes("HushOver"), 40_000);
    await sleep(2000);
    check("after five minutes, only the silence whose alerts are all over has ended", await activeOf(server), allBut("HushOver"));
    const hasOutput = async ({ topic, id }) => JSON.stringify(await server.get(`/alerts/topics/${topic}/events/${encodeURIComponent(id)}`)).includes(expected.outputs.dump);
    await checkSoon("a failed job whose alert was lost fires again, with its output", async () => Promise.all((await server.alertsOf("job=dump")).map(hasOutput)), [true]);
    await server.stop();
  },

  async cluster() {
    // The clone's address is stored like those of the members. Whoever listens there has the turn at all of them.
    const clone = createServer((_, response) => response.writeHead(cluster.clone.status, { Connection: "close" }).end(cluster.clone.text));
    if (!(await until(() => listen(clone, cluster.ports.clone, cluster.host), 180_000))) throw new NotTried("the cluster's ports are in use");
    const world = await openWorld(cluster.made);
    const [a, b] = ["a", "b"].map((name) => new Server(name, world));

    // Member b has never had the series, so it would raise the event anew. It starts after a has.
    await a.start();
    await a.ask("POST", "/write?db=db&rp=rp&precision=ms", `load,host=web1 v=95 ${world.now()}`);
    await checkSoon("an alert whose event was dropped fires with its next point", () => a.isFiring("Unpublished-web1"));

    await b.start();
    await checkSoon("the member with yesterday's disk catches up", () => b.isFiring("Newer"));
    const named = checkSoon("doctor names a clone that is still running", () => a.doctorNames(`${cluster.host}:${cluster.ports.clone}`), [true]);
    await sleep(5000);
    for (const member of [a, b]) {
      check(`${member.name}: an alert that has finished since that disk stays finished`, await member.isFiring("Finished"), false);
      check(`${member.name}: one that has not still fires`, await member.isFiring("Lasting"));
    }
    check("nobody is notified of those alerts", ["Finished", "Lasting", "Newer"].flatMap(world.heard), []);
    await named;
    await Promise.all([a.stop(), b.stop()]);
    clone.close();
  },
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  if (!faketime) throw new NotTried("libfaketime is missing: install faketime");
  const parts = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS);
  const unknown = parts.find((part) => !(part in PARTS));
  if (unknown) throw new NotTried(`there is no part ${unknown}`);
  await Promise.all(parts.map((part) => PARTS[part]()));
}

let isEnding = false;
async function end(error) {
  if (isEnding) return;
  isEnding = true;
  if (error instanceof NotTried) console.log(`not tried: ${error.message}`);
  else if (error) check("the run", error.message, "no error");
  const [summary, code] = [`${found} found, ${missing} missing`, missing > 0 ? 1 : error ? 2 : 0];
  await Promise.all([...servers].map((server) => server.stop()));
  if (process.env.KEEP === "1") console.log(`kept: ${work}`);
  else fs.rmSync(work, { recursive: true, force: true });
  console.log(summary);
  process.exit(code);
}
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => end(new NotTried(signal)));
run().then(end, end);
