/**
 * Opens a copy of this data directory with another version of the program and looks for everything README.md names.
 *
 *   bun test/released/1.0.0/check.cjs        exit 0: all found; 1: something is missing (each on its own line)
 *
 * Needs Node.js 18 or later and nothing else. It looks for free ports on 127.0.0.1 from PORT on, by default somewhere between 20000
 * and 30000, where no outgoing connection takes one. KEEP=1 leaves the copy and the logs. The files beside this script are not changed.
 *
 * First each member is alone, so that none can learn from the other what it lost itself; then, in a fresh copy, all are together.
 * The day on which it runs is of no account: see `moveInTime`.
 */

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const { createServer } = require("node:http");
const net = require("node:net");
const { tmpdir } = require("node:os");
const { join, resolve } = require("node:path");
const { isDeepStrictEqual } = require("node:util");

const bin = resolve(process.env.BIN ?? "dist/kapacitor");
const V1 = "/kapacitor/v1";
/** Places above the first port: API, gossip and calls of a, the same of b, receivers, InfluxDB, nobody; then those of the instances. */
const PLACES = [0, 1, 2, 3, 4, 5, 6, 7, 8, 103, 104, 105, 203, 204, 205];
const [RECEIVERS, NOBODY] = [6, 8];
let base;
let [A, B, INSTANCE, REMOVED] = [];
let expected;

const read = (name) => fs.readFileSync(join(__dirname, name), "utf8");
const madeAt = JSON.parse(read("expected.json")).port;
const moved = (text) =>
  text.replace(/127\.0\.0\.1:(\d+)/g, (whole, port) =>
    PLACES.includes(port - madeAt) ? `127.0.0.1:${port - madeAt + base}` : whole,
  );

async function choosePorts() {
  const isFree = (port) =>
    new Promise((done) => {
      const listener = net.createServer().once("error", () => done(false));
      listener.listen(port, "127.0.0.1", () => listener.close(() => done(true)));
    });
  base = Number(process.env.PORT ?? 20_000 + Math.floor(Math.random() * 9_000));
  if (!(base >= 10_000 && base < 65_000)) throw new Error("PORT must be between 10000 and 65000");
  while ((await Promise.all(PLACES.map((place) => isFree(base + place)))).includes(false)) base++;
  [A, B, INSTANCE, REMOVED] = [0, 3, 103, 203].map((place) => `http://127.0.0.1:${base + place}`);
  expected = JSON.parse(moved(read("expected.json")));
}

const work = fs.mkdtempSync(join(tmpdir(), "released-"));
const children = new Set();
let found = 0;
let missing = 0;

const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
/** Without members that are undefined. */
const plain = (value) => (value === undefined ? value : JSON.parse(JSON.stringify(value)));
const pick = (value, keys) => Object.fromEntries(keys.map((key) => [key, value?.[key]]));

function check(what, is, want = true) {
  if (isDeepStrictEqual(plain(is), plain(want))) {
    found++;
    return;
  }
  missing++;
  const [wanted, seen] = [want, is].map((value) => (JSON.stringify(value) ?? "nothing").slice(0, 300));
  console.log(`MISSING ${what}: wanted ${wanted}, found ${seen}`);
}

async function ask(member, method, path, body, login = expected.admin) {
  const response = await fetch(member + path, {
    method,
    headers: member === A ? { Authorization: `Basic ${Buffer.from(login).toString("base64")}` } : {},
    ...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
    signal: AbortSignal.timeout(90_000),
  });
  const text = await response.text();
  return { status: response.status, text, json: /^[{[]/.test(text) ? JSON.parse(text) : undefined };
}
const get = async (member, path) => (await ask(member, "GET", V1 + path)).json;
const write = (member, lines) => ask(member, "POST", "/write?db=db&rp=rp", lines.join("\n"));

async function until(condition, ms = 30_000) {
  for (const end = Date.now() + ms; Date.now() < end; await sleep(50)) if (await condition()) return true;
  return false;
}

// ---- Members ----

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** How far the copy that is open was moved, ms. */
let shift = 0;
const isBefore = () => Date.now() < Date.parse(expected.made);
/** A moment of the day on which this was made, or of the hundred days after it, as it is in the copy. */
function shifted(ms) {
  const sinceMade = ms - Date.parse(expected.made);
  return sinceMade > -DAY && sinceMade < 100 * DAY ? ms + shift : ms;
}
/** With the times that `keys` name as ms, each changed by `change`. */
const inMs = (value, keys, change = (ms) => ms) =>
  value && JSON.parse(JSON.stringify(value), (key, one) => (keys.includes(key) && typeof one === "string" ? change(Date.parse(one)) : one));

/**
 * What somebody is owed is given up after a week, a swap is forgotten after a year, and `after` counts by the clock: so the times
 * of these rows are moved, as if the copy had been made `shift` later. Addresses get the ports of this run. Nothing else changes, and
 * nothing its length. Pages are changed where they are; those in the log have sums that hold for all pages before them, too.
 */
function moveInTime(database) {
  const renew = (bytes) => {
    const times = /("(?:since|toldAt|from|until|at)":)(?:(\d{13})(?=\D)|"(\d{13})(\d{6}"))/g;
    const text = moved(bytes.toString("latin1")).replace(times, (_, key, ms, msOfNs, rest) =>
      ms ? key + shifted(Number(ms)) : `${key}"${shifted(Number(msOfNs))}${rest}`,
    );
    if (bytes.write(text, "latin1") !== text.length) throw new Error("a page has changed its length");
  };
  const file = fs.readFileSync(database);
  renew(file);
  fs.writeFileSync(database, file);
  if (!fs.existsSync(`${database}-wal`)) return;
  const log = fs.readFileSync(`${database}-wal`);
  const isBig = (log.readUInt32BE(0) & 1) === 1;
  const word = (at) => (isBig ? log.readUInt32BE(at) : log.readUInt32LE(at));
  const frame = 24 + log.readUInt32BE(8);
  let sums = [log.readUInt32BE(24), log.readUInt32BE(28)];
  const add = (from, to) => {
    let [a, b] = sums;
    for (let at = from; at < to; at += 8) {
      a = (a + word(at) + b) >>> 0;
      b = (b + word(at + 4) + a) >>> 0;
    }
    sums = [a, b];
  };
  for (let at = 32; at + frame <= log.length; at += frame) {
    // What is left of an earlier log ends this one.
    if (log.compare(log, 16, 24, at + 8, at + 16) !== 0) break;
    renew(log.subarray(at + 24, at + frame));
    add(at, at + 8);
    add(at + 24, at + frame);
    log.writeUInt32BE(sums[0], at + 16);
    log.writeUInt32BE(sums[1], at + 20);
  }
  fs.writeFileSync(`${database}-wal`, log);
}

const configured = (text, folder) => text.replaceAll("@DIR@", folder).replace(/@P(\d+)@/g, (_, n) => String(base + Number(n)));

/** `idleMs`: for so long the members seem to have been away. */
function copy(folder, isAlone, idleMs) {
  shift = Date.now() - Date.parse(expected.made) - idleMs;
  for (const name of ["a", "b"]) {
    fs.cpSync(join(__dirname, name), join(folder, name), { recursive: true });
    fs.writeFileSync(join(folder, name, "kapacitor.conf"), configured(read(`${name}/kapacitor.conf`), folder));
    const members = join(folder, name, "data/cluster.members");
    const text = moved(fs.readFileSync(members, "utf8"));
    fs.writeFileSync(members, isAlone ? text.replace(/127\.0\.0\.1:\d+/g, `127.0.0.1:${base + NOBODY}`) : text);
  }
  for (const data of ["a/data", "b/data", "b/data/1", "b/data/2"]) moveInTime(join(folder, data, "kapacitor.db"));
}

async function start(folder, name, member, flags = []) {
  // Somebody's outgoing connection may have one of the ports for a moment.
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnce(folder, name, member, flags);
    } catch (error) {
      if (attempt === 5 || !error.message.includes("address already in use")) throw error;
      await sleep(2000);
    }
  }
}

async function startOnce(folder, name, member, flags) {
  const log = join(folder, `${name}${flags.join("")}.log`);
  const child = spawn(bin, ["kapacitord", "-config", join(folder, name, "kapacitor.conf"), ...flags], {
    stdio: ["ignore", "ignore", fs.openSync(log, "w")],
    cwd: folder,
  });
  children.add(child);
  child.ended = new Promise((done) => child.once("exit", done));
  child.ended.then(() => children.delete(child));
  const isUp = () =>
    child.exitCode !== null ||
    fetch(`${member}${V1}/ping`).then(
      () => true,
      () => false,
    );
  if (!(await until(isUp, 120_000)) || child.exitCode !== null) {
    throw new Error(`member ${name} does not start: ${fs.readFileSync(log, "utf8").slice(-1500)}`);
  }
  return child;
}

async function stop(name, child) {
  child.kill("SIGTERM");
  const code = await Promise.race([child.ended, sleep(30_000).then(() => "still running")]);
  check(`${name}: a clean stop`, code, 0);
}

async function kill(...some) {
  for (const child of some) child.kill("SIGKILL");
  await Promise.all(some.map((child) => child.ended));
}

// ---- What the API shows ----

/** Lists and what names their rows. */
const LISTS = {
  tasks: ["/tasks?limit=-1&script-format=raw", ({ id }) => id],
  templates: ["/templates?limit=-1&script-format=raw", ({ id }) => id],
  handlers: ["/alerts/handlers", ({ topic, id }) => `${topic}/${id}`],
  events: ["/alerts/events", ({ topic, id }) => `${topic}/${id}`],
  silences: ["/alerts/silences", ({ id, comment }) => `${comment} (${id})`],
  plans: ["/silences/plans", ({ id }) => id],
  people: ["/people", ({ id }) => id],
  rotas: ["/rotas", ({ id }) => id],
  acks: ["/alerts/acks", ({ topic, event }) => `${topic}/${event}`],
  marks: ["/alerts/marks", ({ id, text }) => `${text} (${id})`],
  history: ["/alerts/history?limit=1000", ({ topic, id, time, level }) => `${topic}/${id} ${level} ${time}`],
};
const ONE = {
  tasks: "task",
  templates: "template",
  handlers: "handler",
  events: "state",
  silences: "silence",
  plans: "weekly silence",
  people: "person",
  rotas: "rota",
  acks: "acknowledgement",
  marks: "mark",
  history: "history",
};

/** The daemon's own alerts, its notices to people on call and the silences of plans come and go with the machine and the day. */
const isLasting = ({ topic = "", comment = "", ends }) => !topic.startsWith("kapacitor") && !(ends && comment.startsWith("plan: "));

async function checkList(member, name, kind, rows) {
  const [path, nameOf] = LISTS[kind];
  const key = kind === "history" ? "events" : kind;
  const times = kind === "acks" ? ["since"] : [];
  const all = inMs((await get(member, path))?.[key] ?? [], times);
  const held = new Map(all.filter(isLasting).map((row) => [nameOf(row), row]));
  for (const row of inMs(rows, times, shifted)) {
    const is = held.get(nameOf(row));
    const leftOut = {
      events: ["details"],
      // Where the clock is before the day on which this was made, what is over has not ended yet, and what waits comes anew.
      silences: isBefore() ? ["status"] : [],
      history: isBefore() && row.topic === "queued" ? ["at"] : [],
      // A rule's error is that of its last query.
      tasks: row.id?.startsWith("kept.") ? ["error"] : [],
    };
    const keys = Object.keys(row).filter((key) => !leftOut[kind]?.includes(key));
    check(`${name}: ${ONE[kind]} ${nameOf(row)}`, is && pick(is, keys), pick(row, keys));
  }
  if (kind !== "history")
    check(
      `${name}: no other ${kind}`,
      [...held.keys()].filter((key) => !rows.some((row) => nameOf(row) === key)),
      [],
    );
}

async function checkDetails(member, name, events) {
  for (const { topic, id, details } of events) {
    const event = await get(member, `/alerts/topics/${encodeURIComponent(topic)}/events/${encodeURIComponent(id)}`);
    check(`${name}: details of ${topic}/${id}`, event?.state?.details, details);
  }
}

async function checkMember(member, name, want, kinds = Object.keys(LISTS)) {
  for (const kind of kinds) await checkList(member, name, kind, want[kind]);
  if (kinds.includes("events")) await checkDetails(member, name, want.events);
}

async function checkIdentity(member, name, want) {
  const view = await get(member, "/cluster");
  check(`${name}: its ID`, view["local-member-id"], want.id);
  check(`${name}: its cluster`, view.id, want.cluster);
  for (const one of want.zones) {
    const { id, zone } = view.members.find(({ id }) => id === one.id) ?? {};
    check(`${name}: member ${one.id} in ${one.zone}`, { id, zone }, one);
  }
}

/** Handlers with `after` or `repeat` notify when they were to, not that long after the start. */
async function checkSteps(member, name, steps) {
  const { events } = await get(member, "/alerts/events");
  for (const { topic, id, next } of steps) {
    const is = inMs(events.find((one) => one.topic === topic && one.id === id)?.next ?? [], ["at"]);
    for (const step of inMs(next, ["at"], shifted)) {
      const { at } = is.find(({ handler }) => handler === step.handler) ?? {};
      check(`${name}: when ${step.handler} notifies of ${topic}/${id}`, Math.abs(at - step.at) < 1000 ? step.at : at, step.at);
    }
  }
}

async function checkOnCall(member, name) {
  const { turns, swaps, beforeTheEdit, calendars } = expected.oncall;
  const of = async (rota, from, until) => {
    const span = `from=${new Date(from).toISOString()}&until=${new Date(until).toISOString()}`;
    return (await get(member, `/oncall?rota=${rota}&${span}`))?.rotas?.[0];
  };
  for (const { rota, from, until, turns: want } of turns) {
    const is = (await of(rota, from, until))?.turns?.map((turn, i) => pick(turn, Object.keys(want[i] ?? turn)));
    check(`${name}: turns and absences of rota ${rota} in ${from.slice(0, 7)}`, is, want);
  }
  for (const rota of new Set(swaps.map((swap) => swap.rota))) {
    const want = inMs(swaps, ["from", "until"], shifted).filter((swap) => swap.rota === rota);
    const is = inMs((await of(rota, Date.now(), Date.now() + 60 * DAY))?.swaps, ["from", "until"]);
    check(`${name}: swaps of rota ${rota}`, is?.map((swap) => pick(swap, Object.keys(want[0]))), want);
  }
  const who = async (rota, ms) => (await of(rota, ms, ms + 1000))?.turns?.[0]?.who;
  const made = Date.parse(expected.made);
  const inDays = await Promise.all([1, 11, 21].map((days) => who("swapped", shifted(made + days * DAY))));
  check(`${name}: who has a turn that was asked for, given away, and taken and undone`, inDays, ["chris", "anna", "chris"]);
  check(`${name}: who had a rota before its edit`, await who("edited", shifted(beforeTheEdit)), "dora");
  const calendar = await fetch(member + calendars.kept);
  check(`${name}: the address of a calendar`, [calendar.status, /^SUMMARY:night: ben/m.test(await calendar.text())], [200, true]);
  for (const which of ["replaced", "ended"]) {
    check(`${name}: the address of a calendar that was ${which}`, (await fetch(member + calendars[which])).status, 404);
  }
}

const pending = async () =>
  ((await get(A, "/api/v1/alerts"))?.data?.alerts ?? [])
    .filter(({ state }) => state === "pending")
    .map((one) => pick(one, ["labels", "state", "activeAt"]));

async function alone() {
  const folder = join(work, "alone");
  copy(folder, true, 0);
  const { a, instance } = expected.members;
  // Topics of a's own tasks are at b only while a answers.
  const b = { ...expected.members.b };
  for (const kind of ["events", "history", "steps"]) b[kind] = b[kind].filter(({ topic }) => !topic.startsWith("main:"));
  const running = await Promise.all([
    start(folder, "a", A),
    start(folder, "b", B),
    start(folder, "b", INSTANCE, ["-instance", "1"]),
  ]);
  for (const [member, name, want] of [
    [A, "a", a],
    [B, "b", b],
    [INSTANCE, "instance", instance],
  ]) {
    await checkIdentity(member, `${name} alone`, want);
    await checkMember(member, `${name} alone`, want);
    const owed = /^kapacitor_alerts_owed (\d+)/m.exec((await ask(member, "GET", "/metrics")).text)?.[1];
    // No receiver listens, so that more may be owed by now.
    check(`${name} alone: events that are owed`, Math.min(Number(owed), want.owed), want.owed);
    if (name === "instance") continue;
    await checkSteps(member, `${name} alone`, want.steps);
    await checkOnCall(member, `${name} alone`);
    if (isBefore()) continue;
    const { text } = await ask(member, "GET", `${V1}/debug/vars`);
    for (const noun of ["handler", "task"]) {
      const age = Number(new RegExp(`"${noun}_last_sync_age_ms": ?(\\d+)`).exec(text)?.[1]);
      check(`${name} alone: when it last shared its ${noun}s`, age > 0);
    }
  }
  await checkSoon("alerts of rules that are pending, and since when", pending, expected.pending);
  await write(A, ["loaded2 v=7 1"]);
  check("loaded-from-template: runs with its vars", await last(A, "loaded-from-template"), [7]);
  await kill(...running);
}

// ---- What receivers get ----

/** Name → events, with what a digest names in `events`. */
const told = new Map();
const heard = (name) => told.get(name) ?? [];
const levels = (name) => Object.fromEntries(heard(name).map(({ id, level }) => [id, level]));
const scaled = [];

/** The first part of a path is the status that its owner wants, the second his name. */
function receive(request, response) {
  let body = "";
  request.on("data", (chunk) => (body += chunk));
  request.on("end", () => {
    const [, status, name] = request.url.split(/[/?]/);
    if (name === "prometheus") {
      const asked = new URLSearchParams(request.method === "POST" ? body : request.url.split("?")[1]);
      const [metric] = (asked.get("query") ?? "").split(" ");
      const value = [Number(asked.get("time")) || Date.parse(asked.get("time")) / 1000, "1"];
      const result = ["firing", "soon", "far"].includes(metric) ? [{ metric: { __name__: metric, instance: "web1" }, value }] : [];
      response.setHeader("Content-Type", "application/json");
      response.end(JSON.stringify({ status: "success", data: { resultType: "vector", result } }));
      return;
    }
    if (name === "kubernetes") {
      if (request.method === "PUT") scaled.push(JSON.parse(body).spec.replicas);
      const copies = scaled.at(-1) ?? 3;
      response.end(
        JSON.stringify({ metadata: { name: "web", namespace: "default", resourceVersion: "1" }, spec: { replicas: copies } }),
      );
      return;
    }
    told.set(name, [...heard(name), /^\s*\{/.test(body) ? JSON.parse(body) : body]);
    response.writeHead(Number(status)).end("{}");
  });
}

async function listen() {
  const server = createServer(receive);
  const isOpen = await until(async () => {
    const error = await new Promise((done) => server.once("error", done).listen(base + RECEIVERS, "127.0.0.1", () => done()));
    if (error !== undefined && error.code !== "EADDRINUSE") throw error;
    return error === undefined;
  });
  if (!isOpen) throw new Error(`port ${base + RECEIVERS} is in use`);
  return server;
}

/** `is` is looked at until it is as wanted, or for too long. */
/** Judges the value that ended the wait. A second reading could find a member that is briefly suspect after its start. */
async function checkSoon(what, is, want) {
  let seen;
  await until(async () => isDeepStrictEqual(plain((seen = await is())), plain(want)));
  check(what, seen, want);
}

/** What waited for its receiver at the kill, and nothing that had been told. */
async function checkWaiting() {
  const late = { crit: "CRITICAL", warn: "WARNING", "was-bad": "OK", "odd ,=/ü%41": "CRITICAL" };
  await checkSoon("alerts whose receiver was down are told", () => levels("later"), { ...late, x: "CRITICAL" });
  await checkSoon("an alert whose receiver refused it is told", () => levels("refuses"), { refused: "CRITICAL" });
  const groups = () => Object.fromEntries(heard("digest").map((one) => [one.message, one.events.map(({ id }) => id).sort()]));
  await checkSoon("events that waited for others of their group are told together", groups, {
    "storm:dc=eu: 2": ["web1", "web2"],
    "storm:dc=us: 1": ["db1"],
    "storm:dc=asia: 1": ["told2"],
  });
  const queue = () => heard("slow").map(({ id, level }) => `${id} ${level}`);
  const inOrder = () => queue().sort((a, b) => a.slice(0, 2).localeCompare(b.slice(0, 2)));
  await checkSoon("alerts behind a slow receiver are told, in order", inOrder, ["q1 WARNING", "q1 CRITICAL", "q2 CRITICAL"]);
  const gathered = () => heard("gathering").map(({ events }) => [...new Set(events.map(({ id }) => id))].sort());
  await checkSoon("a group whose time had not come is told", gathered, [["q1", "q2"]]);
  const isReminded = () => JSON.stringify(heard("alertmanager")).includes("reminded is CRITICAL");
  await checkSoon("Alertmanager is reminded of an open alert", isReminded, true);
  check("alerts that had been told are not told again", ["hook", "copied", "first", "links", "several"].flatMap(heard), []);
}

/** What `aggregate` had gathered is in its next summary, which a shorter interval brings about. */
async function checkGathered() {
  const { topic, ...handler } = expected.members.a.handlers.find(({ kind }) => kind === "aggregate");
  const path = `${V1}/alerts/topics/${topic}/handlers/${encodeURIComponent(handler.id)}`;
  await ask(A, "PUT", path, { ...handler, options: { ...handler.options, interval: 1e9 } });
  const sum = () => heard("summed").reduce((all, { message }) => all + Number.parseInt(message), 0);
  await checkSoon("events that were gathered for a summary", sum, 5);
  await ask(A, "PUT", path, handler);
}

/** An hour has passed. Notices of turns and swaps, which depend on the day, have a colon in their IDs. */
async function checkAnswering() {
  const ids = (name) => () => heard(name).map(({ id }) => id).filter((id) => !id.includes(":")).sort();
  const nobodys = ["for-short", "given-back", "open", "worse"];
  await checkSoon("after: who is due is told of the alerts that nobody has", ids("second"), nobodys);
  await checkSoon("repeat: who is due is told again, once", ids("again"), nobodys);
  await checkSoon("after, in a script", ids("in-script"), ["in-script"]);
  await checkSoon("the next person on call is told", ids("anna"), ["night"]);
  check("who is not due is told nothing", ["far", "seldom", "asked", "ben"].flatMap((name) => ids(name)()), []);
  await write(A, ["handed", "open"].map((host) => `steps,host=${host} v=5 1767000100000000000`));
  const ends = (name) => () => heard(name).filter(({ level }) => level === "OK").map(({ id }) => id).sort();
  await checkSoon("who was told before the kill is told of the end", ends("seldom"), ["handed", "open"]);
  await checkSoon("who was asked to take over is told of the end", ends("asked"), ["handed"]);
  check("who was not told is not told of the end", ends("far")(), []);
  const { id } = expected.oncall.swaps.find(({ asked }) => asked);
  await ask(B, "POST", `${V1}/oncall/swaps/${id}/accept`, {});
  await checkSoon("a turn that was asked for can be accepted", async () => (await get(A, "/oncall?rota=swapped")).rotas?.[0].now.who, "dora");
  const free = isBefore() ? "other" : "unplanned";
  await write(A, ["planned", free].map((host) => `steps,host=${host} v=95 1767000100000000000`));
  await until(() => levels("first")[free] !== undefined);
  await sleep(500);
  check("a weekly silence holds today, a deleted one does not", pick(levels("first"), ["planned", free]), { [free]: "CRITICAL" });
}

/** Prometheus still has `firing`, `soon` and `far`. */
async function checkRules() {
  const names = () => heard("rules").map(({ id, level }) => `${/alertname=(\w+)/.exec(id)?.[1]} ${level}`).sort();
  const fresh = { ...expected.received[0], labels: { alertname: "Fresh", severity: "critical" } };
  for (const member of [A, B]) await ask(member, "POST", `${V1}/api/v2/alerts`, [...expected.received, fresh]);
  // Rules go by the times of their answers, and `Soon` needs two minutes since this was made.
  if (Date.now() < Date.parse(expected.made) + 120_000) return;
  const want = ["Ends OK", "Fresh CRITICAL", "Moved OK", "Soon WARNING"];
  await checkSoon("rules and received alerts go on: what has changed is told, and nothing else", names, want);
  check("a rule whose `for` is not over stays pending", await pending(), expected.pending.filter(({ labels }) => labels.alertname === "Far"));
}

/** A member that was removed from the cluster sends nothing, until somebody wants it to. */
async function checkRemoved() {
  await write(REMOVED, ["aside,host=before v=95 1767000100000000000"]);
  await sleep(1000);
  check("a removed member sends nothing", heard("aside"), []);
  await ask(REMOVED, "POST", `${V1}/cluster/resume`);
  await write(REMOVED, ["aside,host=after v=95 1767000101000000000"]);
  await checkSoon("it sends when it is told to resume", () => levels("aside").after, "CRITICAL");
}

/** Takes out of the way what kept alerts from being told. At once: the longer it lasts, the more seldom anybody tries. */
async function makeWay() {
  await sleep(1000);
  check("what is silenced, or of a service that is off, is not told", ["hushed", "archive", "talk"].flatMap(heard), []);
  for (const member of [A, B]) await ask(member, "POST", `${V1}/config/talk/`, { set: { enabled: true } });
  const { id } = expected.members.a.silences.find(({ comment }) => comment === "ended by check");
  check("a silence can be ended", (await ask(A, "DELETE", `${V1}/alerts/silences/${id}`)).status, 204);
}

async function checkOwed() {
  const levelsOf = (name) => () => heard(name).map(({ level }) => level);
  await checkSoon("after a silence how things are is told", levelsOf("hushed"), ["WARNING"]);
  await checkSoon("after a silence keep: all tells everything, in order", levelsOf("archive"), [
    "WARNING",
    "CRITICAL",
    "WARNING",
  ]);
  await checkSoon("what waited for a service is told when it is on", () => heard("talk").map(({ title }) => title), ["off"]);
}

/** Every kind of handler does what it was defined for. */
async function checkKinds(folder) {
  told.delete("alertmanager");
  await write(A, ["kinds,host=new v=95 1767000100000000000"]);
  for (const { id, kind } of expected.members.a.handlers.filter(({ topic }) => topic === "kinds")) {
    const file = join(folder, `${kind}.json`);
    const isTold = () =>
      ["exec", "log"].includes(kind) ? fs.existsSync(file) && fs.statSync(file).size > 0 : heard(kind).length > 0;
    check(`a handler of kind ${id} tells`, await until(isTold, 15_000));
  }
}

async function checkAlerts() {
  for (const name of ["later", "hook"]) told.delete(name);
  const lines = ["cpu,host=crit v=5", "cpu,host=quiet2 v=95", "cpu,host=new v=95", "inline,host=bad v=0"];
  await write(
    A,
    lines.map((line) => `${line} 1767000100000000000`),
  );
  await checkSoon("recoveries and new alerts, without what is silenced", () => levels("later"), { crit: "OK", new: "CRITICAL" });
  await checkSoon("the same of handlers with a match, and in scripts", () => levels("hook"), {
    new: "CRITICAL",
    "inline bad": "OK",
  });
}

// ---- Members together ----

async function checkCluster() {
  for (const name of ["a", "b"]) {
    const member = name === "a" ? A : B;
    const alive = async () => (await get(member, "/cluster")).members.filter(({ status }) => status === "alive").length;
    await checkSoon(`${name}: members that are alive`, alive, 2);
  }
}

async function checkEnds() {
  const { events } = await get(A, "/alerts/history?limit=1000");
  for (const { topic, id, level, time, handlers } of expected.ends) {
    const event = events.find((one) =>
      isDeepStrictEqual(pick(one, ["topic", "id", "level", "time"]), { topic, id, level, time }),
    );
    const known = event?.handlers.map(({ handler, outcome }) => `${handler} ${outcome}`);
    for (const end of handlers) check(`history of ${topic}/${id} ${level}: ${end}`, known?.includes(end));
  }
}

async function checkUsers() {
  // The cluster encrypts itself at some point, and from then on, the list also has a scope.
  const users = (await get(A, "/users")).users.map(({ scope, ...user }) => user);
  for (const user of expected.users)
    check(
      `user ${user.name}`,
      users.find(({ name }) => name === user.name),
      user,
    );
  const status = async (...request) => (await ask(A, ...request)).status;
  for (const login of expected.logins)
    check(`login of ${login.split(":")[0]}`, await status("GET", `${V1}/ping`, undefined, login), 204);
  check("a wrong password", await status("GET", `${V1}/ping`, undefined, "reader:x"), 401);
  const [reader, writer, configurer, watcher, prometheus] = expected.logins;
  const tries = [["GET", "/tasks"], ["GET", "/alerts/events"], ["DELETE", "/tasks/disabled"], ["GET", "/config"]];
  const answers = await Promise.all(tries.map(([method, path]) => status(method, V1 + path, undefined, watcher)));
  check("who may read can, and nothing else", answers, [200, 200, 403, 403]);
  check("who may send alerts can", await status("POST", "/api/v2/alerts", [], prometheus), 200);
  check("who may not write cannot", await status("POST", "/write?db=db&rp=rp", "m v=1 1", reader), 403);
  check("who may write can", await status("POST", "/write?db=db&rp=rp", "m v=1 1", writer), 204);
  check("who may change the configuration can", await status("GET", `${V1}/config`, undefined, configurer), 200);
  const { token, db } = expected.subscription;
  const subscribed = (to) => status("POST", `/write?db=${to}&rp=autogen`, "m v=1 1", `~subscriber:${token}`);
  check("the token of InfluxDB's subscription writes", await subscribed(db), 204);
  check("the token writes to its own database only", await subscribed("db"), 401);
}

async function checkOverrides(member, overrides) {
  for (const [path, options] of Object.entries(overrides)) {
    check(`override of ${path}`, (await get(member, `/config/${path}`))?.options, options);
  }
}

async function checkStates() {
  for (const { task, held, write: lines, out } of expected.states) {
    check(`${task}: shows what it had`, await get(A, `/tasks/${task}/o`), held);
    await write(A, lines);
    check(`${task}: goes on where it was`, await get(A, `/tasks/${task}/o`), out);
  }
  for (const [member, task] of [
    [B, "only-b"],
    [INSTANCE, "alone-state"],
  ]) {
    await write(member, ["counted v=3 3"]);
    const { series } = (await get(member, `/tasks/${task}/o`)) ?? {};
    check(`${task}: goes on where it was`, series?.[0].values[0][1], 6);
  }
}

const last = async (member, task) => (await get(member, `/tasks/${task}/o`))?.series?.[0].values[0].slice(1);

/** Tasks that run what they were defined with, not what is beside them. */
async function checkPrograms() {
  await write(A, ["newer v=1 1", "shared v=1 1", "shared v=3 3", "shared v=2 4"]);
  check("newer-than-template: runs its own text", await last(A, "newer-than-template"), [2]);
  const shared = async () =>
    (await last(A, "everywhere-from-template")) ??
    (await write(B, ["shared v=3 3", "shared v=2 4"]), last(B, "everywhere-from-template"));
  check("everywhere-from-template: runs with its vars", await shared(), [3]);
  await write(A, ["scaled v=5 1767000010000000000"]);
  await sleep(300);
  check("autoscale: keeps to its cool-down", scaled, []);
  // After a stall, a member leaves scaling to the others until it has heard from them.
  const scale = async () => (await write(A, ["scaled v=4 1767009000000000000"]), scaled);
  await checkSoon("autoscale: scales after it", scale, [4]);
}

async function checkRecordings() {
  const rows = async (kind) => new Map((await get(A, `/${kind}?limit=-1`))[kind].map((one) => [one.id, one]));
  const [recordings, replays] = [await rows("recordings"), await rows("replays")];
  for (const one of expected.recordings) check(`recording ${one.id}`, pick(recordings.get(one.id), Object.keys(one)), one);
  check("the interrupted recording has failed", recordings.get("interrupted")?.status, "failed");
  for (const one of expected.replays) check(`replay ${one.id}`, pick(replays.get(one.id), Object.keys(one)), one);
  for (const { said, ...body } of expected.backtests) {
    const { json } = await ask(A, "POST", `${V1}/backtests`, body);
    const events = json?.alerts?.map((alert) => alert.events.map((one) => pick(one, ["id", "time", "level", "message"])));
    check(`recording ${body.recording}: what is in it`, events ?? json, said);
  }
  for (const [recording, task] of [
    ["stream", "inline"],
    ["batch", "batch"],
  ]) {
    const id = `again-${recording}`;
    await ask(A, "POST", `${V1}/replays`, { id, task, recording, clock: "fast", "recording-time": true });
    const replay = async () => pick(await get(A, `/replays/${id}`), ["status", "error"]);
    await checkSoon(`recording ${recording} can be replayed`, replay, { status: "finished", error: "" });
  }
}

/** Files of the load directory are remembered: what one of them defined goes when it is gone at the start, and nothing else. */
const isLoaded = ({ id }) => id.startsWith("loaded");

function emptyLoadDirectory(folder) {
  for (const part of ["tasks", "templates", "handlers"]) {
    for (const file of fs.readdirSync(join(folder, "a/load", part))) fs.rmSync(join(folder, "a/load", part, file));
  }
}

async function checkLoadDirectory() {
  for (const kind of ["tasks", "templates", "handlers"]) {
    const ids = async () => (await get(A, LISTS[kind][0]))[kind].map(({ id }) => id);
    for (const { id } of expected.members.a[kind].filter(isLoaded)) {
      await checkSoon(`${ONE[kind]} ${id} goes with its file`, async () => (await ids()).includes(id), false);
    }
    const others = expected.members.a[kind].filter((one) => !isLoaded(one)).map(({ id }) => id);
    check(`${kind} without a file stay`, (await ids()).sort(), others.sort());
  }
}

async function together() {
  const folder = join(work, "together");
  copy(folder, false, HOUR);
  emptyLoadDirectory(folder);
  const server = await listen();
  let [a, b, instance, removed] = await Promise.all([
    start(folder, "a", A),
    start(folder, "b", B),
    start(folder, "b", INSTANCE, ["-instance", "1"]),
    start(folder, "b", REMOVED, ["-instance", "2"]),
  ]);
  await checkCluster();
  await makeWay();
  await checkLoadDirectory();
  await checkEnds();
  await checkUsers();
  await checkOverrides(A, expected.overrides);
  await checkOverrides(B, expected.overridesOfB);
  await checkStates();
  await checkPrograms();
  await checkRecordings();
  await checkWaiting();
  await checkOwed();
  await checkGathered();
  await checkAnswering();
  await checkRules();
  await checkRemoved();
  await checkKinds(folder);
  await checkAlerts();
  await Promise.all([stop("a", a), stop("b", b), stop("instance", instance), stop("removed", removed)]);
  // What this version wrote it can read again.
  a = await start(folder, "a", A);
  const kept = ["tasks", "templates", "handlers"].map((kind) => [kind, expected.members.a[kind].filter((one) => !isLoaded(one))]);
  const want = { ...expected.members.a, ...Object.fromEntries(kept) };
  await checkMember(A, "a, started again", want, ["tasks", "templates", "handlers", "plans", "people", "rotas", "marks", "history"]);
  await kill(a);
  server.close();
  server.closeAllConnections();
}

async function backup() {
  const folder = join(work, "backup");
  fs.mkdirSync(join(folder, "restored/load"), { recursive: true });
  shift = Date.now() - Date.parse(expected.made);
  fs.writeFileSync(join(folder, "backup.db"), fs.readFileSync(join(__dirname, "backup.db")));
  moveInTime(join(folder, "backup.db"));
  const restoring = spawn(bin, ["restore", "-data-dir", join(folder, "restored/data"), join(folder, "backup.db")], {
    stdio: "ignore",
  });
  check("the backup can be restored", await new Promise((done) => restoring.once("exit", done)), 0);
  const text = read("a/kapacitor.conf")
    .replaceAll("/a/", "/restored/")
    .replace("[load]\nenabled = true", "[load]\nenabled = false");
  fs.writeFileSync(join(folder, "restored/kapacitor.conf"), configured(text, folder));
  const child = await start(folder, "restored", A);
  await checkMember(A, "backup", expected.members.a);
  await checkOnCall(A, "backup");
  const { users } = (await get(A, "/users")) ?? {};
  check("backup: users", users, expected.users);
  await kill(child);
}

async function run() {
  if (!fs.existsSync(bin)) throw new Error(`no program at ${bin}: set BIN`);
  await choosePorts();
  for (const part of [alone, together, backup]) {
    const began = Date.now();
    await part();
    if (process.env.KEEP === "1") console.log(`${part.name}: ${Date.now() - began} ms`);
  }
}

run()
  .catch((error) => {
    missing++;
    console.log(`FAILED ${error.stack || error}`);
  })
  .finally(() => {
    for (const child of children) child.kill("SIGKILL");
    if (process.env.KEEP === "1") console.log(`kept: ${work}`);
    else fs.rmSync(work, { recursive: true, force: true });
    console.log(`${found} found, ${missing} missing`);
    process.exit(missing === 0 ? 0 : 1);
  });
