/** The compiled program on a small disk of its own that becomes full, or cannot be written to. */

import { afterAll, describe, expect, test } from "bun:test";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { refusedLone, startLone } from "#scripts/lab/lone-daemon.ts";
import { quietPeriod } from "#test/support/until.ts";
import { BINARY, freePort, mustRun, until } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-disk-"));
const disks: SmallDisk[] = [];

afterAll(async () => {
  for (const disk of disks) await disk.close();
  rmSync(scratch, { recursive: true });
});

interface SmallDisk {
  /** Where programs started with `inside` find it. */
  readonly path: string;
  readonly inside: readonly string[];
  /** A file of it, as seen from here. */
  file(name: string): string;
  close(): Promise<void>;
}

/** A file system in memory that only the programs see which are started inside. */
async function smallDisk(name: string, options: string): Promise<SmallDisk> {
  const path = join(scratch, name);
  mkdirSync(path);
  const script = 'mount -t tmpfs -o "$1" small "$0" && echo mounted && exec sleep infinity';
  const holder = Bun.spawn(["unshare", "-rm", "sh", "-c", script, path, options], {
    stdout: "pipe",
    stderr: "ignore",
  });
  await holder.stdout.getReader().read();
  const pid = String(holder.pid);
  const disk = {
    path,
    inside: ["nsenter", "-t", pid, "-U", "-m", "--preserve-credentials"],
    file: (file: string) => join(`/proc/${pid}/root${path}`, file),
    async close() {
      holder.kill("SIGKILL");
      await holder.exited;
    },
  };
  disks.push(disk);
  return disk;
}

const canMount = Bun.spawnSync(["unshare", "-rm", "true"]).success;

describe.skipIf(!canMount)("a disk", () => {
  test("that is full loses no alert: the writer gets an error and retries, and nothing is sent twice", async () => {
    const { path: disk, inside, file } = await smallDisk("full", "size=24m");
    const directory = join(scratch, "on-full");
    const lone = await startLone({ directory, disk, inside });
    const fill = (): void => {
      expect(() => {
        for (;;) writeFileSync(file("fill"), Buffer.alloc(65_536), { flag: "a" });
      }).toThrow("ENOSPC");
    };
    const write = async (ids: readonly string[]) => {
      const taken: string[] = [];
      const refused = new Map<string, string>();
      for (const id of ids) {
        const url = `${lone.url}/kapacitor/v1/write?db=d&rp=r`;
        const answer = await fetch(url, {
          method: "POST",
          body: `cpu,host=${id} v=95 ${id.slice(1)}`,
        });
        if (answer.status === 204) taken.push(id);
        else refused.set(id, await answer.text());
      }
      return { taken, refused };
    };
    const known = async (): Promise<ReadonlySet<string>> => {
      const answer = await fetch(`${lone.url}/kapacitor/v1/alerts/topics/cpu/events`);
      const { events } = (await answer.json()) as { readonly events: readonly { id: string }[] };
      return new Set(events.map(({ id }) => id));
    };
    const told = join(directory, "told");
    const ids = (name: string): readonly string[] =>
      Array.from({ length: 30 }, (_, i) => `${name}${i}`);
    try {
      const script = join(scratch, "cpu.tick");
      writeFileSync(
        script,
        `stream|from().measurement('cpu').groupBy('host')
    |alert().id('{{ index .Tags "host" }}').crit(lambda: "v" > 90).topic('cpu').log('${told}')`,
      );
      mustRun("kapacitor", "-url", lone.url, "define", "cpu", "-tick", script, "-dbrp", "d.r");
      mustRun("kapacitor", "-url", lone.url, "enable", "cpu");
      // The checkpoint after a change of a definition would make room again.
      await until("the log is empty", () => statSync(file("kapacitor.db-wal")).size === 0);
      fill();
      let { refused } = await write(ids("a"));
      expect(refused.get("a29")).toContain("write the points again");
      expect(refused.get("a29")).toContain(join(disk, "kapacitor.db"));
      ({ refused } = await write([...refused.keys()]));
      rmSync(file("fill"));
      await until("all are taken", async () => {
        ({ refused } = await write([...refused.keys()]));
        return refused.size === 0;
      });
      const lines = readFileSync(told, "utf8").trim().split("\n");
      const heard = lines.map((line) => (JSON.parse(line) as { readonly id: string }).id);
      expect(heard.sort()).toEqual([...ids("a")].sort());
      fill();
      const { taken } = await write(ids("b"));
      const start = await lone.stop();
      rmSync(file("fill"));
      await start();
      const left = await known();
      expect([...ids("a"), ...taken].filter((id) => !left.has(id))).toEqual([]);
    } finally {
      await lone.close();
    }
  });

  test("that is full at a restart lets a standalone server start and alert, without its PID file", async () => {
    const { path: disk, inside, file } = await smallDisk("full-at-start", "size=24m");
    const directory = join(scratch, "on-full-at-start");
    mkdirSync(directory);
    symlinkSync(disk, join(directory, "data"));
    const withPidFile = [...inside, "sh", "-c", 'exec "$@" -pidfile "$0"', join(disk, "pid")];
    const http = 'anonymous-access = "send"';
    const lone = await startLone({ directory, disk, http, inside: withPidFile });
    // The operator token is on the small disk.
    const kapacitor = (...words) => Bun.$`${inside} ${BINARY} -url ${lone.url} ${words}`.text();
    try {
      const [script, told] = [join(directory, "cpu.tick"), join(directory, "told")];
      writeFileSync(told, "");
      writeFileSync(script, `stream|from()|alert().crit(lambda: "v" > 90).log('${told}')`);
      await kapacitor("define", "cpu", "-tick", script, "-dbrp", "d.r");
      await kapacitor("enable", "cpu");
      const start = await lone.stop();
      rmSync(file("pid"));
      expect(() => {
        for (;;) writeFileSync(file("fill"), Buffer.alloc(4_096), { flag: "a" });
      }).toThrow("ENOSPC");
      await start();
      await fetch(`${lone.url}/kapacitor/v1/write?db=d&rp=r`, { method: "POST", body: "cpu v=95" });
      await until("the alert", () => readFileSync(told, "utf8").includes("CRITICAL"));
      expect(await kapacitor("list", "tasks")).toContain("cpu");
      expect(lone.log()).toContain("the server starts without it");
      expect(lone.log()).toContain(`free some space in ${join(directory, "data")}`);
    } finally {
      await lone.close();
    }
  });

  test("that is full stops a migration and changes nothing, but does not stop a migrated server", async () => {
    const { path: disk, inside, file } = await smallDisk("migrated", "size=8m");
    const options = { directory: join(scratch, "on-migrated"), disk, inside };
    const fill = () =>
      expect(() => {
        for (;;) writeFileSync(file("fill"), Buffer.alloc(4_096), { flag: "a" });
      }).toThrow("ENOSPC");
    const released = Bun.gunzipSync(
      readFileSync("test/released/1.10.0/stopped/data/kapacitor.db.gz"),
    );
    writeFileSync(file("kapacitor.db"), released);
    fill();
    const { code, stderr } = await refusedLone(options);
    expect([code, stderr]).toEqual([1, expect.stringContaining(`MiB of free space in ${disk}`)]);
    expect(readdirSync(file("")).sort()).toEqual(["fill", "kapacitor.db"]);
    expect(readFileSync(file("kapacitor.db")).equals(released)).toBe(true);

    rmSync(file("fill"));
    // The stored routes name a host that does not exist, so their requests go to a closed port.
    const proxy = `HTTP_PROXY=http://127.0.0.1:${await freePort("127.0.0.1")}`;
    const lone = await startLone({ ...options, inside: [...inside, "env", proxy] });
    try {
      const start = await lone.stop();
      fill();
      await start();
      expect(await (await fetch(`${lone.url}/api/v2/alerts`)).text()).toContain("Lasting");
    } finally {
      await lone.close();
    }
  });

  test("that is full is reported to the heartbeat service; a process that hangs calls nobody", async () => {
    const { path: disk, inside, file } = await smallDisk("watched", "size=24m");
    const calls: string[] = [];
    const service = Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch(request) {
        calls.push(new URL(request.url).pathname);
        return new Response();
      },
    });
    const at = `http://127.0.0.1:${service.port}`;
    const sections = `[heartbeat]\n  url = "${at}/ok"\n  fail-url = "${at}/fail"\n  interval = "1s"\n`;
    const lone = await startLone({
      directory: join(scratch, "watched-home"),
      disk,
      inside,
      sections,
    });
    try {
      await until("a call", () => calls.includes("/ok"));
      expect(calls).not.toContain("/fail");
      expect(() => {
        for (;;) writeFileSync(file("fill"), Buffer.alloc(4_096), { flag: "a" });
      }).toThrow("ENOSPC");
      await until("a call of the other address", () => calls.includes("/fail"));
      rmSync(file("fill"));
      await until("calls as before", () => calls.at(-1) === "/ok");
      lone.pause();
      // Calls that were under way may still arrive.
      await quietPeriod(1_000);
      calls.length = 0;
      await quietPeriod(2_500);
      expect(calls).toEqual([]);
    } finally {
      await lone.close();
      await service.stop(true);
    }
  });

  test("that cannot be written to stops the start with its path and the reason", async () => {
    const { path: disk, inside } = await smallDisk("read-only", "ro");
    const refused = await refusedLone({ directory: join(scratch, "on-read-only"), disk, inside });
    expect(refused.code).toBe(1);
    expect(refused.stderr).toContain(join(disk, "kapacitor.db"));
    expect(refused.stderr).toContain("read-only");
  });
});
