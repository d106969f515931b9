/** The compiled program as a careful operator would try it: who gets in, what is kept, and what is said when not. */

import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, refusedLone, startLone } from "#scripts/lab/lone-daemon.ts";
import { COPIED_AT_ONCE_BYTES } from "#storage/limits.ts";
import { cli, mustRun, until } from "../../../scripts/lab/lab.ts";

const V1 = "/kapacitor/v1";
const SECRET = "key-0a1b2c3d";
const scratch = mkdtempSync(join(tmpdir(), "kapacitor-guards-"));
let open: LoneDaemon;
let guarded: LoneDaemon;

beforeAll(async () => {
  const http = `  auth-enabled = true\n  shared-secret = "${SECRET}"`;
  const sections = "[auth]\n  enabled = true\n  bcrypt-cost = 10";
  [open, guarded] = await Promise.all([
    startLone({ directory: join(scratch, "open") }),
    startLone({ directory: join(scratch, "guarded"), http, sections }),
  ]);
  mustRun(
    "kapacitor",
    "-url",
    guarded.url,
    "user",
    "add",
    "root",
    "-password",
    "long-enough",
    "-admin",
  );
  const as = guarded.url.replace("//", "//root:long-enough@");
  mustRun(
    "kapacitor",
    "-url",
    as,
    "user",
    "add",
    "reader",
    "-password",
    "long-enough",
    "-permissions",
    "all",
  );
});

afterAll(async () => {
  await Promise.all([open?.close(), guarded?.close()]);
  rmSync(scratch, { recursive: true });
});

const basic = (user: string) => ({ Authorization: `Basic ${btoa(`${user}:long-enough`)}` });

async function post(url: string, body: string, headers: Record<string, string> = {}) {
  const answer = await fetch(url, { method: "POST", body, headers });
  return { status: answer.status, origin: answer.headers.get("access-control-allow-origin") };
}

const tasksOf = (url: string): unknown =>
  JSON.parse(mustRun("kapacitor", "-url", url, "-output", "json", "list", "tasks")).tasks.map(
    ({ id }: { id: string }) => id,
  );

/** A task of the open daemon. */
function define(id: string, comment = ""): void {
  const path = join(scratch, "t.tick");
  writeFileSync(path, `stream|from()|log() // ${comment}`);
  mustRun(
    "kapacitor",
    "-url",
    open.url,
    "define",
    id,
    "-tick",
    path,
    "-dbrp",
    "d.r",
    "-cluster=false",
  );
}

describe("with users", () => {
  test("agents that all begin at once after a restart are all let in", async () => {
    await guarded.restart();
    const answers = Array.from({ length: 50 }, (_, i) =>
      post(`${guarded.url}/write?db=d`, `m v=${i}`, basic(i % 2 === 0 ? "root" : "reader")),
    );
    expect(new Set((await Promise.all(answers)).map(({ status }) => status))).toEqual(
      new Set([204]),
    );
  });

  test("what holds all secrets is the administrator's alone", async () => {
    for (const path of ["/debug/pprof/heap?format=heapsnapshot", "/storage/backup"]) {
      const status = async (headers: Record<string, string>) =>
        (await fetch(guarded.url + V1 + path, { headers })).status;
      expect([
        await status({}),
        await status(basic("reader")),
        await status(basic("root")),
      ]).toEqual([401, 403, 200]);
    }
  });

  test("it joins a cluster with a token only", () => {
    const written = readFileSync(join(scratch, "guarded/kapacitor.conf"), "utf8");
    const rpc = /\[rpc\]\s*bind-address = "127\.0\.0\.1:(\d+)"/.exec(written)?.[1] ?? "";
    const add = (...more: string[]) =>
      cli("kapacitorctl", "member", "add", "-url", open.url, `127.0.0.1:${rpc}`, ...more);
    const refused = add();
    expect([refused.code, refused.stderr]).toEqual([
      1,
      expect.stringContaining("only with a token"),
    ]);
    const as = guarded.url.replace("//", "//root:long-enough@");
    const token = mustRun("kapacitorctl", "member", "token", "-url", as).trim();
    expect(add("-token", token)).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^warning: nobody would hear.*\n$/),
    });
  });
});

describe("without", () => {
  test("a foreign web page can neither post a task nor read an answer", async () => {
    const page = { Origin: "http://page.example", "Content-Type": "text/plain" };
    const task = `{"id": "theirs", "script": "dbrp \\"d\\".\\"r\\" stream|from()"}`;
    expect(await post(`${open.url}${V1}/tasks`, task, page)).toEqual({ status: 403, origin: null });
    expect(tasksOf(open.url)).not.toContain("theirs");
    await until("the log names the key", () => open.log().includes("[http] allowed-origins"));
  });

  test("the log warns of unrestricted access from a network", async () => {
    const lone = await startLone({
      directory: join(scratch, "exposed"),
      host: "0.0.0.0",
      http: 'anonymous-access = "unrestricted"',
    });
    const { port } = new URL(lone.url);
    const warning = `anyone who can reach port ${port} has full access: remove anonymous-access`;
    try {
      await until("the warning", () => lone.log().includes(warning));
    } finally {
      await lone.close();
    }
  });

  test("a shared secret is asked for where there are no users, but for writes", async () => {
    const http = `  auth-enabled = true\n  shared-secret = "${SECRET}"`;
    const lone = await startLone({ directory: join(scratch, "secret"), http });
    try {
      const made = basic("eve");
      expect((await fetch(`${lone.url}${V1}/config`, { headers: made })).status).toBe(401);
      expect((await post(`${lone.url}/write?db=d`, "m v=1", made)).status).toBe(204);
    } finally {
      await lone.close();
    }
  });
});

describe("the command line", () => {
  test("does nothing when it does not know an option, and says what it would delete", () => {
    define("victim");
    const run = (...words: string[]) =>
      cli("kapacitor", "-url", open.url, "delete", "tasks", ...words);
    expect(run("--dry", "victim").code).toBe(2);
    expect(run("--dry-run", "victim").stdout).toBe("would delete task victim\n");
    expect(tasksOf(open.url)).toContain("victim");
  });

  test("lists what matched, warns of what did not, and shows controls as text", () => {
    define("shown");
    const list = cli("kapacitor", "-url", open.url, "list", "tasks", "-o", "json");
    expect(list.stdout).toContain('"id": "shown"');
    expect(cli("kapacitor", "-url", open.url, "enable", "nope")).toMatchObject({
      code: 0,
      stderr: "warning: no task matches nope\n",
    });
    const comment = "new disk\u001b[2J";
    mustRun(
      "kapacitor",
      "-url",
      open.url,
      "silence",
      "add",
      "-for",
      "1h",
      "-comment",
      comment,
      "id=x",
    );
    expect(mustRun("kapacitor", "-url", open.url, "silence", "list")).toContain("new disk\\x1b[2J");
  });

  test("restores a backup that only its owner can read", async () => {
    define("kept");
    // So large a database is copied in steps.
    for (const id of ["large1", "large2"]) define(id, "x".repeat(COPIED_AT_ONCE_BYTES / 2));
    const backup = join(scratch, "kapacitor.backup");
    mustRun("kapacitor", "-url", open.url, "backup", backup);
    expect(statSync(backup).mode & 0o777).toBe(0o600);
    expect(statSync(backup).size).toBeGreaterThan(COPIED_AT_ONCE_BYTES);
    const directory = join(scratch, "restored");
    const restore = () => cli("kapacitor", "restore", "-data-dir", directory, backup);
    expect(restore().code).toBe(0);
    expect(restore()).toMatchObject({ code: 3, stderr: expect.stringContaining("not empty") });
    const lone = await startLone({ directory });
    try {
      expect(tasksOf(lone.url)).toEqual(expect.arrayContaining(["kept", "large1", "large2"]));
    } finally {
      await lone.close();
    }
  });
});

test("a log without its database stops the start and stays", async () => {
  const directory = join(scratch, "log-alone");
  const lone = await startLone({ directory });
  mustRun("kapacitor", "-url", lone.url, "silence", "add", "-for", "1h", "id=x");
  const logSize = () => statSync(join(directory, "kapacitor.db-wal")).size;
  await until("the silence has left the log", () => logSize() === 0);
  await fetch(`${lone.url}/kapacitor/v1/alerts/webhook`, { method: "POST", body: '{"name":"x"}' });
  await until("the alert is in the log", () => logSize() > 0);
  await lone.close();
  rmSync(join(directory, "kapacitor.db"));
  const refused = await refusedLone({ directory });
  expect(refused).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("holds what was stored last"),
  });
  expect(logSize()).toBeGreaterThan(0);
});
