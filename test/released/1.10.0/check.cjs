/**
 * Opens copies of these data directories with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/1.10.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are latest, bare, twice, stopped, cluster and kafka. They run at the same time, and need libfaketime. Without KAFKA_HOME, the part kafka is not
 * tried, which changes the exit code only if you name it. KEEP=1 leaves the copies and the logs, and PORTS says where to look for free ports. No
 * database is read or changed here, and no text that the program words is compared.
 */

const { spawn } = require("node:child_process");
const fs = require("node:fs");
const { createServer } = require("node:http");
const net = require("node:net");
const { tmpdir } = require("node:os");
const { dirname, join, resolve } = require("node:path");
const { isDeepStrictEqual } = require("node:util");
const { gunzipSync } = require("node:zlib");
const { Broker, PARTITIONS } = require("./kafka.cjs");

const bin = resolve(process.env.BIN ?? "dist/kapacitor");
const read = (name) => fs.readFileSync(join(__dirname, name));
const expected = JSON.parse(read("expected.json"));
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
  let last;
  await until(async () => fits((last = await is()), want), missing > 0 ? 20_000 : 60_000);
  check(what, last, want);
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
async function freePort() {
  const listener = net.createServer();
  const port = await bind(listener);
  await new Promise((done) => listener.close(done));
  return port;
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

/** What the servers of one part share: a clock, and a proxy that plays all receivers. */
class World {
  offset = 0;
  /** `to` is a webhook, the topic of a push, or `twilio`. */
  messages = [];
  now = () => Date.now() + this.offset * 1000;

  /** It applies to the servers that start afterwards. */
  setClock(ms) {
    this.offset = Math.round((ms - Date.now()) / 1000);
  }

  async open() {
    const proxy = createServer((request, response) => {
      const chunks = [];
      request.on("data", (chunk) => chunks.push(chunk)).on("end", () => {
        const [name, text] = [new URL(request.url, "http://services.invalid").pathname.split("/")[1], String(Buffer.concat(chunks))];
        const json = text.startsWith("{") ? JSON.parse(text) : {};
        const message = { to: name === "push" ? json.topic : name, text, json, ms: this.now() };
        this.messages.push(message);
        if (process.env.KEEP === "1") fs.appendFileSync(join(work, `messages-${this.proxy}`), `${new Date(message.ms).toISOString()} ${message.to} ${text}\n`);
        response.writeHead(200, { "Content-Type": "application/json" }).end("{}");
      });
    });
    this.proxy = await bind(proxy);
    return this;
  }

  /** The statuses with which the webhook `chat` got the alerts that have this text, without health alerts. */
  heard = (text) =>
    this.messages
      .flatMap(({ to, json }) => (to === "chat" ? json.alerts : []))
      .filter(({ labels }) => labels.kapacitor_topic !== "kapacitor" && JSON.stringify(labels).includes(text))
      .map(({ status }) => status);
}

const processes = new Set();

class Server {
  constructor(name, world, ports = {}) {
    const isMember = name in expected.cluster.ports;
    Object.assign(this, { name, world, ports, isMember, folder: fs.mkdtempSync(join(work, `${name}-`)), host: isMember ? expected.cluster.host : "127.0.0.1" });
    unpack(name, this.folder);
  }

  /** Starts anew if another program was quicker at a port. */
  async start(tries = 3) {
    const { folder, host, name, world } = this;
    for (const key of ["HTTP", "RPC", "GOSSIP"]) this.ports[key] = this.isMember ? expected.cluster.ports[name] : await freePort();
    this.address = `${host}:${this.ports.HTTP}`;
    save(join(folder, "kapacitor.conf"), String(read(`${name}/kapacitor.conf`)).replace(/@([A-Z]+)@/g, (_, key) => ({ DIR: folder, ...this.ports })[key]));
    // The machine's clock may be shifted by libfaketime too, as when this check is tried at a later date.
    const shift = world.offset + Number(process.env.FAKETIME ?? 0);
    const clock = { LD_PRELOAD: faketime, FAKETIME: `${shift < 0 ? "" : "+"}${shift}`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
    const env = { PATH: process.env.PATH, HOME: folder, KAPACITOR_HTTP_ANONYMOUS_ACCESS: "unrestricted", KAPACITOR_HOSTNAME: host, HTTP_PROXY: `http://127.0.0.1:${world.proxy}`, NO_PROXY: host, ...clock };
    const log = join(folder, `${name}-${this.ports.HTTP}.log`);
    const child = spawn(bin, ["kapacitord", "-config", "kapacitor.conf"], { cwd: folder, env, stdio: ["ignore", "ignore", fs.openSync(log, "a")] });
    const ended = new Promise((done) => child.once("exit", done));
    this.stop = () => (child.kill("SIGKILL"), ended);
    processes.add(this);
    const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
    const isUp = () => this.ask("GET", "/-/ready").then(({ status }) => status < 300, () => false);
    if ((await until(() => hasEnded() || isUp(), 120_000)) && !hasEnded()) return this;
    const said = fs.readFileSync(log, "utf8").slice(-600);
    if (hasEnded() && /in use/i.test(said) && tries > 1) return this.start(tries - 1);
    throw new Error(`${name} does not start: ${said}`);
  }

  async ask(method, path, body, prefix = "/kapacitor/v1") {
    const headers = { Connection: "close", ...(body && { "Content-Type": "application/json" }) };
    const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
    const response = await fetch(`http://${this.address}${prefix}${path}`, options);
    const text = await response.text();
    return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
  }
  get = async (path) => (await this.ask("GET", path)).json;
  deliver = ({ path, body }) => this.ask("POST", path, body);

  /** The firing alerts that have this text in their ID or message, without health alerts. `sample` leaves out the forecasts, which take the most time. */
  async alertsOf(text) {
    const { events = [] } = (await this.get("/alerts/events?min-level=INFO&sample=1")) ?? {};
    return events.filter(({ id, message, topic }) => topic !== "kapacitor" && `${id} ${message}`.includes(text));
  }
}

// ---- Escalations ----

/** For each alert: who was paged before the kill, and who gets one page when its timer ends. All of them get one recovery. */
const ESCALATIONS = {
  SecondStep: { paged: ["anna"], next: ["ben"] },
  ThirdStep: { paged: ["anna", "ben"], next: ["chris"] },
  NextInRota: { paged: ["anna"], next: ["ben"] },
  FromScript: { paged: ["anna"], next: ["ben"] },
  Looping: { paged: ["anna", "ben"], next: ["anna"] },
  Delayed: { paged: [], next: ["anna"] },
  Reminded: { paged: ["anna"], next: ["anna"] },
  AckKept: { paged: ["anna"], next: [] },
  AckTimesOut: { paged: ["anna"], next: ["anna"] },
  SnoozeEnds: { paged: ["anna"], next: ["anna"] },
  SnoozeLasts: { paged: ["anna"], next: [] },
  ReassignedNow: { paged: ["anna", "chris"], next: [] },
  ReassignedEarlier: { paged: ["anna", "chris"], next: ["anna"] },
  SilenceEnds: { paged: ["anna"], next: ["anna"] },
  SilenceLasts: { paged: ["anna"], next: [] },
  NeverSent: { paged: [], next: [] },
  Grouped: { paged: ["gina"], next: ["hugo"] },
  TwoMethods: { paged: ["dana"], next: ["twilio"] },
  ByLevel: { paged: ["anna"], next: ["ida"] },
  FallbackDue: { paged: ["anna"], next: ["fallback"] },
  FallbackDone: { paged: ["anna", "fallback"], next: [] },
  PagedPerson: { paged: ["erik"], next: ["erik"] },
  PagedReceiver: { paged: ["anna"], next: ["ben"] },
  Tapped: { paged: ["fritz"], next: [] },
  OverInTime: { paged: ["anna"], next: [] },
};
/** The builder notes when a message has arrived, which is a little after the timer has begun. */
const EARLY_MS = 10_000;
/** Less than any timer would be late if it began again at the start. */
const LATE_MS = 30_000;
/** How long before the first timer ends the servers start. A busy machine gets a second attempt. */
const LEADS_MS = [25_000, 90_000];

const resolveAlert = (server, name, labels) => server.ask("POST", "/alerts/webhook", { name, status: "resolved", labels });

async function resolveAll(servers, { pages }) {
  const [server] = servers;
  for (const name of Object.keys(ESCALATIONS)) {
    if (name in pages) await server.ask("POST", "/alerts/ends", { alerts: [{ topic: pages[name].topic, event: pages[name].event }] });
    else if (name === "Grouped") await server.ask("POST", "/alerts/webhook", { alerts: ["web1", "web2"].map((host) => ({ status: "resolved", labels: { alertname: name, host, severity: "critical" } })) });
    else if (name !== "FromScript") await resolveAlert(server, name);
  }
  const point = `load v=5 ${server.world.now()}`;
  await Promise.all(servers.map((one) => one.ask("POST", "/write?db=db&rp=rp&precision=ms", point)));
  const { silences = [] } = (await server.get("/alerts/silences")) ?? {};
  for (const { id, status } of silences) if (status === "active") await server.ask("DELETE", `/alerts/silences/${id}`);
}

/** `before` runs first, on the same copies. Returns the servers and their world, once they are ready in time. */
async function openInTime(names, { due }, before) {
  const firstMs = Math.min(...Object.values(due).map(Date.parse));
  for (const leadMs of LEADS_MS) {
    const world = await new World().open();
    const servers = names.map((name) => new Server(name, world));
    await before?.(servers[0]);
    world.setClock(firstMs - leadMs);
    await Promise.all(servers.map((one) => one.start()));
    if (world.now() < Math.min(Date.parse(due.Tapped), Date.parse(due.OverInTime)) - 12_000) return { servers, world };
    await Promise.all(servers.map((one) => one.stop()));
  }
  throw new NotTried("the servers start too slowly");
}

async function checkEscalations(part, names, stored, { before, meanwhile, unjudged = [] } = {}) {
  const { servers, world } = await openInTime(names, stored, before);
  const [server] = servers;
  const dueMs = (name) => Date.parse(stored.due[name]);
  const about = (name) => world.messages.filter(({ to, text }) => to !== "chat" && text.includes(name));
  const receivers = (messages) => messages.map(({ to }) => to).sort();
  const judged = Object.entries(ESCALATIONS).filter(([name]) => !unjudged.includes(name));

  const readyMs = world.now();
  check(`${part}: the button of an earlier push works`, (await server.ask("POST", stored.tap, undefined, "")).status < 300);
  await resolveAlert(server, "OverInTime");
  const { people = [] } = (await server.get("/people")) ?? {};
  check(`${part}: the contact methods`, Object.fromEntries(people.map(({ id, ways }) => [id, ways])), stored.people);
  const { acks = [] } = (await server.get("/alerts/acks")) ?? {};
  for (const name of ["AckKept", "SnoozeLasts", "ReassignedNow"])
    check(`${part}: ${name} is Anna's`, acks.find(({ event }) => event.includes(name)), { user: "anna" });
  await meanwhile?.(server);

  const lastMs = Math.max(...Object.keys(stored.due).map(dueMs));
  await sleep(lastMs - world.now());
  await until(() => judged.every(([name, { next }]) => about(name).length >= next.length), LATE_MS);
  await sleep(5000);

  // Webhooks say what is a recovery. For a push or a text, only its time does.
  const resolvedMs = world.now();
  const isRecovery = ({ json, ms }) => (json.level ? json.level === "OK" : json.status ? json.status === "resolved" : ms >= resolvedMs);
  // Whoever acknowledges an alert may be told so.
  const isReceipt = ({ to, ms }) => to === "fritz" && ms >= readyMs;
  const everybody = ({ paged, next }) => [...new Set([...paged, ...next])].sort();
  await resolveAll(servers, stored);
  await until(() => judged.every(([name, one]) => about(name).filter(isRecovery).length >= everybody(one).length), 45_000);
  await sleep(4000);

  for (const [name, one] of judged) {
    const pages = about(name).filter((message) => !isRecovery(message) && !isReceipt(message));
    check(`${part}: ${name} pages`, receivers(pages), one.next);
    const offsets = one.next.length === 0 ? [] : pages.map(({ ms }) => ms - dueMs(name));
    check(`${part}: ${name}: pages that are too early or too late, in ms`, offsets.filter((ms) => ms < -EARLY_MS || ms > LATE_MS), []);
    check(`${part}: ${name} sends its recovery to`, receivers(about(name).filter(isRecovery)), everybody(one));
  }
  const others = world.messages.filter(({ to, text }) => to !== "chat" && !Object.keys(ESCALATIONS).some((name) => text.includes(name)));
  check(`${part}: other messages go to`, receivers(others), []);
  await Promise.all(servers.map((one) => one.stop()));
}

// ---- Alert sources ----

async function checkSources(server) {
  const { aws, firing, lateFiring, oldRecovery, recovery } = expected.latest.sources;
  const { heard } = server.world;
  const ids = async (name) => (await server.alertsOf(name)).map(({ id }) => id);
  for (const message of [oldRecovery, lateFiring, ...Object.values(aws).map(({ again }) => again)]) await server.deliver(message);
  await sleep(3000);
  check("a recovery from before an old firing message resolves nothing", (await ids("OldClock")).length, 1);
  check("a firing message in local time that is older than the recovery raises nothing", await ids("LocalTime"), []);
  // The IDs are compared because silences, links and other tools keep them.
  for (const [name, { id }] of Object.entries(aws)) check(`${name}: its next message raises no second alert`, await ids(name), [id]);
  for (const message of [recovery, firing]) await server.deliver(message);
  await until(() => heard("OldClock").length > 0 && heard("LocalTime").length > 0, 10_000);
  check("newer messages count", ["OldClock", "LocalTime"].map(heard), [["resolved"], ["firing"]]);
}

// ---- Parts ----

const PARTS = {
  latest: () => checkEscalations("latest", ["latest"], expected.latest, { meanwhile: checkSources }),

  /** Without `defaults`, release 1.10.0 lets no reassignment expire. A later version may. */
  bare: () => checkEscalations("bare", ["bare"], expected.bare, { unjudged: ["ReassignedEarlier"] }),

  /** The first start may convert the data, and is killed. The second one reads what that start has left. */
  twice: () =>
    checkEscalations("twice", ["latest"], expected.latest, {
      async before(server) {
        server.world.setClock(Date.parse(expected.latest.made) + MINUTE);
        await server.start();
        await sleep(8000);
        await server.stop();
      },
    }),

  /** The shutdown has stored each waiting recovery twice: with its group, and on its own. */
  async stopped() {
    const world = await new World().open();
    const server = new Server("stopped", world);
    world.setClock(Date.parse(expected.stopped.made) + MINUTE);
    await server.start();
    await sleep(3000);
    await server.stop();
    check("stopped: the recoveries wait for their group's interval", world.messages.length, 0);
    world.setClock(Date.parse(expected.stopped.due) - 10_000);
    await server.start();
    const heard = () => ["db1", "web1", "web2", "mail1"].map(world.heard);
    await until(() => heard().flat().length >= 3, 60_000);
    await sleep(4000);
    check("stopped: each recovery is sent once", heard(), [["resolved"], ["resolved"], ["firing"], []]);
    await server.stop();
  },

  async cluster() {
    // The members' addresses are stored. Whoever listens on this port has the turn at them.
    const [turn, { host, ports }] = [net.createServer(), expected.cluster];
    if (!(await until(() => listen(turn, ports.turn, host), 400_000))) throw new NotTried("the cluster's ports are in use");
    await checkEscalations("cluster", ["a", "b"], expected.cluster);
    turn.close();
  },

  /** A new broker gets the records and the commits that the old one had. */
  async kafka() {
    const broker = new Broker(join(work, "broker"), await freePort(), await freePort());
    processes.add(broker);
    await broker.start().catch((error) => Promise.reject(new NotTried(error.message)));
    const records = JSON.parse(gunzipSync(read("records.json.gz")));
    const world = await new World().open();
    const produce = (linesOf, ms = world.now()) => Promise.all(PARTITIONS.map((n) => broker.produce(n, linesOf(n).map((line) => `${line} ${ms}000000`))));
    const report = (ms) => produce((n) => [`system,host=web${n} v=1`], ms);
    const madeMs = Date.parse(expected.kafka.made);
    for (const n of PARTITIONS) await broker.produce(n, records[n]).then(() => broker.commit(n, expected.kafka.committed[n]));
    for (let ms = madeMs; ms < madeMs + 2 * MINUTE; ms += 4000) await report(ms);
    world.setClock(madeMs + 2 * MINUTE);
    const agents = setInterval(() => report().catch(() => {}), 2000);
    const server = await new Server("kafka", world, { KAFKA: broker.port }).start();
    // A message about one host repeats the other one's status, so only the last status counts.
    const heard = (rule, host = "web") => PARTITIONS.map((n) => world.heard(`${rule}-${host}${n}`).at(-1) ?? "");
    const both = (status) => PARTITIONS.map(() => status);

    await produce((n) => [`disk,host=web${n} v=95`]);
    await checkSoon("kafka: hosts that stopped before the kill are reported", () => heard("Silent", "db"), both("firing"));
    check("kafka: replayed records and a firing alert notify nobody", ["Lasting", "Counted", "Summed", "Firing"].flatMap((rule) => heard(rule)).join(""), "");
    await produce((n) => [`mem,host=web${n} v=95`, `fail,host=web${n} v=1`, `bytes,host=web${n} v=1`, `disk,host=web${n} v=5`]);
    await checkSoon("kafka: a firing alert resolves", () => heard("Firing"), both("resolved"));
    await until(() => ["Lasting", "Counted", "Summed"].flatMap((rule) => heard(rule)).every(Boolean), 20_000);
    check("kafka: a .for() of two hours ends", heard("Lasting"), both("firing"));
    check("kafka: a count has each point once", heard("Counted"), both("firing"));
    check("kafka: a large window has its points", heard("Summed"), both("firing"));
    check("kafka: hosts that go on are not reported", heard("Silent"), both(""));
    clearInterval(agents);
    await Promise.all([server.stop(), broker.stop()]);
  },
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  if (!faketime) throw new NotTried("libfaketime is missing: install faketime");
  const named = process.argv.slice(2);
  const unknown = named.find((part) => !(part in PARTS));
  if (unknown) throw new NotTried(`there is no part ${unknown}`);
  const hasKafka = fs.existsSync(join(process.env.KAFKA_HOME ?? work, "bin/kafka-server-start.sh"));
  const noKafka = "the part kafka needs Java, and a distribution of Kafka 4 in KAFKA_HOME";
  const parts = named.length > 0 ? named : Object.keys(PARTS);
  await Promise.all(parts.filter((part) => hasKafka || part !== "kafka").map((part) => PARTS[part]()));
  if (!hasKafka && named.includes("kafka")) throw new NotTried(noKafka);
  if (!hasKafka && named.length === 0) console.log(`not tried: ${noKafka}`);
}

let isEnding = false;
async function end(error) {
  if (isEnding) return;
  isEnding = true;
  if (error instanceof NotTried) console.log(`not tried: ${error.message}`);
  else if (error) check("the run", error.message, "no error");
  const [summary, code] = [`${found} found, ${missing} missing`, missing > 0 ? 1 : error ? 2 : 0];
  await Promise.all([...processes].map((one) => one.stop?.()));
  if (process.env.KEEP === "1") console.log(`kept: ${work}`);
  else fs.rmSync(work, { recursive: true, force: true });
  console.log(summary);
  process.exit(code);
}
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => end(new NotTried(signal)));
run().then(end, end);
