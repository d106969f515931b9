/**
 * Opens copies of these data directories with another version of the program, and looks for everything that README.md names.
 *
 *   bun test/released/2.0.0/check.cjs [PART...]     exit 0: all found; 1: something is missing (each on its own line); 2: not tried
 *
 * The parts are alone, twice, cluster and survivor. They need libfaketime. KEEP=1 leaves the copies and the logs, and PORTS says where to look for
 * free ports. No database is read or changed here, and no text that the program words is compared.
 */

const { spawn } = require("node:child_process");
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

/** What the servers of one part share: a clock, and a proxy that plays Prometheus and all receivers. */
class World {
  offset = 0;
  /** `to` is the name of a webhook, or `remote-write`. */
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
        if (name === "prometheus") return this.answerQuery(decodeURIComponent(`${request.url} ${text}`), response);
        const json = text.startsWith("{") ? JSON.parse(text) : {};
        const message = { to: name, text, json, ms: this.now() };
        this.messages.push(message);
        if (process.env.KEEP === "1") fs.appendFileSync(join(work, `messages-${this.proxy}`), `${new Date(message.ms).toISOString()} ${message.to} ${text}\n`);
        response.writeHead(200, { "Content-Type": "application/json" }).end("{}");
      });
    });
    this.proxy = await bind(proxy);
    return this;
  }

  /** One recording rule fails only after a while, so at first only the stored status says so. Its metric has no series. */
  answerQuery(query, response) {
    const answer = (status, body) => response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
    if (query.includes("broken_total")) return void setTimeout(answer, 7000, 422, { status: "error", errorType: "execution", error: "too many samples" });
    const result = query.includes("job:broken:sum") ? [] : [{ metric: { job: "shop" }, value: [this.now() / 1000, "5"] }];
    answer(200, { status: "success", data: { resultType: "vector", result } });
  }

  /** The alerts with this text in their labels that the routes have sent to the webhook `chat`. */
  routed = (text) => this.messages.flatMap(({ to, json }) => (to === "chat" ? json.alerts : [])).filter(({ labels }) => JSON.stringify(labels).includes(text));
  heard = (text) => this.routed(text).map(({ status }) => status);
}

const processes = new Set();

class Server {
  constructor(name, world, stored) {
    const isMember = name in expected.cluster.ports;
    Object.assign(this, { name, world, stored, ports: {}, isMember, folder: fs.mkdtempSync(join(work, `${name}-`)), host: isMember ? expected.cluster.host : "127.0.0.1" });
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
    const isUp = () => this.ask("GET", "/-/ready", undefined, {}).then(({ status }) => status < 300, () => false);
    if ((await until(() => hasEnded() || isUp(), 120_000)) && !hasEnded()) return this;
    const said = fs.readFileSync(log, "utf8").slice(-600);
    if (hasEnded() && /in use/i.test(said) && tries > 1) return this.start(tries - 1);
    throw new Error(`${name} does not start: ${said}`);
  }

  /** Asks as the administrator, unless `as` has other headers. */
  async ask(method, path, body, as = basic("eva", this.stored.passwords.eva)) {
    const headers = { Connection: "close", ...as, ...(body && { "Content-Type": "application/json" }) };
    const options = { method, headers, body: typeof body === "string" ? body : JSON.stringify(body), signal: AbortSignal.timeout(120_000) };
    const response = await fetch(`http://${this.address}${path === "/-/ready" ? "" : "/kapacitor/v1"}${path}`, options);
    const text = await response.text();
    return { status: response.status, json: response.ok && /^[{[]/.test(text) ? JSON.parse(text) : undefined };
  }
  get = async (path) => (await this.ask("GET", path)).json;
}

const basic = (name, password) => ({ Authorization: `Basic ${btoa(`${name}:${password}`)}` });
const bearer = (token) => ({ Authorization: `Bearer ${token}` });

/** Writes the same points to every server, with the agent's token. */
function write(servers, ...lines) {
  const body = lines.map((line) => `${line} ${servers[0].world.now()}`).join("\n");
  return Promise.all(servers.map((one) => one.ask("POST", "/write?db=db&rp=rp&precision=ms", body, bearer(one.stored.tokens.agent))));
}

// ---- What each server has ----

/** The first few differences, so that one lost block gives one line. */
function differences(is, want) {
  const [seen, wanted] = [new Set(is), new Set(want)];
  return [...want.filter((one) => !seen.has(one)).map((one) => `lacks ${one}`), ...is.filter((one) => !wanted.has(one)).map((one) => `has ${one}`)].slice(0, 3);
}

async function checkStored(part, server) {
  const { changes, cookie, history, passwords, states, tasks, tokens } = server.stored;
  const where = `${part}, ${server.name}`;
  const allowed = async (as, method = "GET", body) => (await server.ask(method, "/tasks", body, as)).status < 300;
  const rita = basic("rita", passwords.rita);
  check(`${where}: the administrator signs in`, (await server.ask("GET", "/users")).status, 200);
  check(`${where}: a read-only user reads`, await allowed(rita));
  check(`${where}: a read-only user defines nothing`, await allowed(rita, "POST", { id: "refused", script: 'dbrp "db"."rp"\nstream|from()' }), false);
  check(`${where}: a token works`, await allowed(bearer(tokens.ci)));
  check(`${where}: a token for writes reads nothing`, await allowed(bearer(tokens.agent)), false);
  check(`${where}: a deleted user and a revoked token stay out`, [await allowed(basic("gone", passwords.gone)), await allowed(bearer(tokens.revoked))], [false, false]);
  if (cookie) check(`${where}: a session goes on`, await allowed({ Cookie: cookie, "X-Kapacitor-Page": "1" }));

  check(`${where}: the tasks`, differences(((await server.get("/tasks"))?.tasks ?? []).map(({ id }) => id), tasks), []);
  const { events = [] } = (await server.get("/alerts/topics/many/events")) ?? {};
  const now = events.map(({ id, state }) => `${id} ${state.level} ${state.time} ${state.message}`);
  check(`${where}: the states of 300 alerts`, differences(now, Object.entries(states).map((one) => one.join(" "))), []);
  const { events: past = [] } = (await server.get("/alerts/history?topic=many&limit=1000")) ?? {};
  check(`${where}: their history`, differences(past.map(({ id, level, time, message }) => `${id} ${level} ${time} ${message}`), history), []);
  check(`${where}: the length of their history`, past.length, history.length);
  const known = new Set(changes.map(({ id }) => id));
  const listed = ((await server.get("/changes?limit=500"))?.changes ?? []).filter(({ id }) => known.has(id));
  check(`${where}: the history of changes, in its order`, listed, changes);
}

// ---- The history of changes ----

async function checkRestores(part, servers) {
  const server = servers.at(-1);
  /** Newest first. */
  const changesOf = (name) => server.stored.changes.filter((one) => one.name.endsWith(name) || one.name.startsWith(name));
  const restore = async ({ id }, undo) => (await server.ask("POST", `/changes/${id}/restore`, { undo })).status < 300;
  const limitOf = async (id) => /710\d/.exec((await servers[0].get(`/tasks/${id}`))?.script)?.[0];
  const [third, second, first] = changesOf("Edited");

  const [{ before, after } = {}] = (await server.get(`/changes/${second.id}`))?.files ?? [];
  check(`${part}: both versions of an edit`, [before, after].map((text) => /710\d/.exec(text)?.[0]), ["7101", "7102"]);
  await restore(third, true);
  await checkSoon(`${part}: an edit is undone`, () => limitOf("Edited"), "7102");
  await restore(first, false);
  await checkSoon(`${part}: the first version is restored`, () => limitOf("Edited"), "7101");
  await restore(changesOf("Deleted")[0], true);
  await checkSoon(`${part}: a deleted task is restored`, () => limitOf("Deleted"), "7101");
  check(`${part}: an erased version stays erased`, [await restore(changesOf("Erased")[1], false), await limitOf("Erased")], [false, "7103"]);

  const [handler] = changesOf("secret");
  check(`${part}: the history shows no secret`, JSON.stringify((await server.get(`/changes/${handler.id}`)) ?? {}).includes("dummy-secret"), false);
  await restore(handler, true);
  const restored = { match: "level() == CRITICAL", options: { headers: { Authorization: "Bearer dummy-secret" } } };
  await checkSoon(`${part}: an undo keeps the handler's secret`, () => servers[0].get("/alerts/topics/edited/handlers/secret"), restored);
  await restore(changesOf("smtp")[0], true);
  await checkSoon(`${part}: a setting is undone`, async () => (await servers[0].get("/config/smtp/"))?.options?.from, "first@example.com");
}

// ---- Rules ----

async function checkRules(part, servers) {
  const { world } = servers[0];
  const toMany = () => world.messages.filter(({ to }) => to === "many").map(({ json }) => `${json.id} ${json.level}`).sort();
  const sumsOf = (name) => world.routed(`${name}-web`).map(({ annotations }) => /sum=(\d+);/.exec(annotations.summary)?.[1]);
  await write(servers, "mem,host=web v=95", "bytes,host=web v=2", "errors,host=web v=500", "temperature,host=web v=5", "disk,host=h1 v=97", "disk,host=h4 v=5", "disk,host=h2 v=95");
  await until(() => ["Lasting", "Large", "Timed", "Untaken"].every((name) => world.heard(name).length > 0) && toMany().length >= 2);
  check(`${part}: a .for() of two hours ends`, world.heard("Lasting-web"), ["firing"]);
  check(`${part}: a window of 3,000 points has each once`, sumsOf("Large"), ["6002"]);
  check(`${part}: a window of six hours has each point once`, sumsOf("Timed"), ["1200"]);
  check(`${part}: an alert that no handler takes resolves through the routes`, world.heard("Untaken-web"), ["resolved"]);
  check(`${part}: of 300 alerts, only those that change are sent`, toMany(), ["Many-h2 CRITICAL", "Many-h4 OK"]);
  // Snappy leaves the first occurrence of a name as it is.
  await checkSoon(`${part}: a recording rule writes its series`, () => world.messages.some(({ to, text }) => to === "remote-write" && text.includes("job:good:sum")));
  check(`${part}: an alert on the metric of a failing recording rule stays as it is`, world.heard("ReadsBroken"), []);
}

// ---- Escalations ----

/** For each alert: who was paged before the kill, and who gets one page when its timer ends. All of them get one recovery. */
const ESCALATIONS = {
  SecondStep: { paged: ["anna"], next: ["ben"] },
  FromScript: { paged: ["anna"], next: ["ben"] },
  Looping: { paged: ["anna", "ben"], next: ["anna"] },
  AckKept: { paged: ["anna"], next: [] },
  Renamed: { paged: ["anna"], next: ["ben"] },
  FallbackKept: { paged: ["anna", "fallback"], next: [] },
  Corrected: { paged: ["dana-old", "dana"], next: ["ben"] },
  Reordered: { paged: ["erik-1", "erik-2"], next: ["ben"] },
  PagedRemoved: { paged: ["anna"], next: ["ben"] },
  AckExpired: { paged: ["anna"], next: ["ben"] },
  AckRemoved: { paged: ["anna"], next: ["ben"] },
  SilenceEnded: { paged: ["anna"], next: ["ben"] },
};
/** The builder notes when a message has arrived, which is a little after the timer has begun. */
const EARLY_MS = 10_000;
/** Less than any timer would be late if it began again at the start. */
const LATE_MS = 30_000;
/** How long before the first timer ends the servers start. A busy machine gets a second attempt. */
const LEADS_MS = [30_000, 120_000];

/** `before` runs first, on the same copies. Returns the servers, once they are ready in time. */
async function openInTime(names, stored, before) {
  const firstMs = Math.min(...Object.values(stored.due).map(Date.parse));
  for (const leadMs of LEADS_MS) {
    const world = await new World().open();
    const servers = names.map((name) => new Server(name, world, stored));
    await before?.(servers[0]);
    world.setClock(firstMs - leadMs);
    await Promise.all(servers.map((one) => one.start()));
    if (world.now() < firstMs - 5000) return servers;
    await Promise.all(servers.map((one) => one.stop()));
  }
  throw new NotTried("the servers start too slowly");
}

async function checkEscalations(part, servers) {
  const [server] = servers;
  const { stored, world } = server;
  const dueMs = (name) => Date.parse(stored.due[name]);
  const toPeople = () => world.messages.filter(({ to }) => !["chat", "health", "many", "remote-write"].includes(to));
  const isAbout = (name, { text }) => new RegExp(`\\b${name}\\b`).test(text);
  const about = (name) => toPeople().filter((message) => isAbout(name, message));
  const receivers = (messages) => messages.map(({ to }) => to).sort();
  const isRecovery = ({ json }) => json.level === "OK" || json.status === "resolved";
  const everybody = ({ paged, next }) => [...new Set([...paged, ...next])].sort();
  const judged = Object.entries(ESCALATIONS);

  await sleep(Math.max(0, ...Object.keys(stored.due).map((name) => dueMs(name) - world.now())));
  await until(() => judged.every(([name, { next }]) => about(name).length >= next.length), LATE_MS);
  await sleep(5000);
  for (const [name] of judged) {
    const page = stored.pages[name];
    if (page) await server.ask("POST", "/alerts/ends", { alerts: [{ topic: page.topic, event: page.event }] });
    else if (name !== "FromScript") await server.ask("POST", "/alerts/webhook", { name, status: "resolved" });
  }
  await write(servers, "load,host=web v=5");
  await until(() => judged.every(([name, one]) => about(name).filter(isRecovery).length >= everybody(one).length), 45_000);
  await sleep(4000);

  for (const [name, one] of judged) {
    const pages = about(name).filter((message) => !isRecovery(message));
    check(`${part}: ${name} pages`, receivers(pages), one.next);
    const offsets = one.next.length === 0 ? [] : pages.map(({ ms }) => ms - dueMs(name));
    check(`${part}: ${name}: pages that are too early or too late, in ms`, offsets.filter((ms) => ms < -EARLY_MS || ms > LATE_MS), []);
    check(`${part}: ${name} sends its recovery to`, receivers(about(name).filter(isRecovery)), everybody(one));
  }
  check(`${part}: other messages go to`, receivers(toPeople().filter((message) => !judged.some(([name]) => isAbout(name, message)))), []);
}

// ---- Parts ----

async function checkAll(part, names, stored, before) {
  const servers = await openInTime(names, stored, before);
  for (const server of servers) await checkStored(part, server);
  await Promise.all([checkEscalations(part, servers), checkRules(part, servers), checkRestores(part, servers)]);
  await Promise.all(servers.map((one) => one.stop()));
}

/** The members' addresses are stored. Whoever listens on this port has the turn at them. */
async function inTurn(work) {
  const [turn, { host, ports }] = [net.createServer(), expected.cluster];
  if (!(await until(() => listen(turn, ports.turn, host), 400_000))) throw new NotTried("the cluster's ports are in use");
  await work();
  await new Promise((done) => turn.close(done));
}

const PARTS = {
  alone: () => checkAll("alone", ["alone"], expected.alone),

  /** The first start may convert the data, and is killed. The second one reads what that start has left. */
  twice: () =>
    checkAll("twice", ["alone"], expected.alone, async (server) => {
      server.world.setClock(Date.parse(expected.alone.made) + 15_000);
      await server.start();
      await sleep(8000);
      await server.stop();
    }),

  cluster: () => inTurn(() => checkAll("cluster", ["a", "b"], expected.cluster)),

  /** The member that got none of the definitions from a client must have its own copy of everything. */
  survivor: () => inTurn(() => checkAll("survivor", ["b"], expected.cluster)),
};

async function run() {
  if (!fs.existsSync(bin)) throw new NotTried(`no program at ${bin}: set BIN`);
  if (!faketime) throw new NotTried("libfaketime is missing: install faketime");
  const named = process.argv.slice(2);
  const unknown = named.find((part) => !(part in PARTS));
  if (unknown) throw new NotTried(`there is no part ${unknown}`);
  await Promise.all((named.length > 0 ? named : Object.keys(PARTS)).map((part) => PARTS[part]()));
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
