/** A backup gives the same files as its server, and one of them brings a deleted task back. */

import { afterAll, beforeAll, expect, test } from "bun:test";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LoneDaemon, startLone } from "#scripts/lab/lone-daemon.ts";
import { DISTANT_HANDOFF } from "#test/support/distant-handoff.ts";
import { mustRun } from "../../../scripts/lab/lab.ts";

const scratch = mkdtempSync(join(tmpdir(), "kapacitor-backup-files-"));
const backup = join(scratch, "kapacitor.backup");

const FILES = {
  "templates/limit.tick": `var m string\nstream|from().measurement(m)|alert().crit(lambda: "v" > 1.0)`,
  "tasks/disk.tick": `dbrp "t"."a"\nstream|from().measurement('disk')|alert().crit(lambda: "v" > 9.0).topic('disk')`,
  "tasks/cpu.yaml":
    "template-id: limit\ndbrps:\n- {db: t, rp: a}\nvars:\n  m: {type: string, value: cpu}\nstatus: disabled",
  "handlers/disk.ops.yaml":
    "topic: disk\nid: ops\nkind: post\noptions: {url: 'http://127.0.0.1:1/'}\ngroup: {wait: 1m}",
  "check-ins/backup.yaml": "every: 1d",
  "alertmanager.yml": "route: {receiver: ops}\nreceivers: [{name: ops}]",
  "people/ann.yaml": "id: ann\nzone: UTC\nways:\n- {kind: log, options: {path: /tmp/ann.log}}",
  "rotas/night.yaml": `id: night\nzone: UTC\npeople: [ann]\nturn: ${DISTANT_HANDOFF}`,
  "silence-plans/nights.yaml":
    "id: nights\nmatchers: [topic=disk]\nzone: UTC\nhours: mon-fri 00:00-06:00\nauthor: me",
};

let daemon: LoneDaemon;
const run = (...words: readonly string[]): string =>
  mustRun("kapacitor", "-url", daemon.url, ...words);

beforeAll(async () => {
  daemon = await startLone({ directory: join(scratch, "data") });
  const files = join(scratch, "files");
  for (const [path, text] of Object.entries(FILES)) await Bun.write(join(files, path), `${text}\n`);
  run("apply", files);
  run("export", join(scratch, "first"));
  run("backup", backup);
});
afterAll(async () => {
  await daemon?.close();
  rmSync(scratch, { recursive: true, force: true });
});

function textsBelow(directory: string): Readonly<Record<string, string>> {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" });
  const files = paths.filter((path) => /\w\.\w+$/.test(path)).toSorted();
  return Object.fromEntries(
    files.map((path) => [path, readFileSync(join(directory, path), "utf8")]),
  );
}

test("a backup gives the files that its server gives", () => {
  const [live, old] = [join(scratch, "live"), join(scratch, "old")];
  run("export", live);
  mustRun("kapacitor", "export", "-backup", backup, old);
  const texts = textsBelow(old);
  expect(texts).toEqual(textsBelow(live));
  expect(Object.keys(texts)).toEqual([...Object.keys(FILES), "tasks/disk.yaml"].toSorted());
});

test("a deleted task comes back from its file alone", () => {
  run("delete", "tasks", "disk");
  const one = join(scratch, "one");
  const wrote = mustRun("kapacitor", "export", "-backup", backup, "-only", "tasks/disk.tick", one);
  expect(wrote).toBe(
    "wrote tasks/disk.tick\nwrote tasks/disk.yaml\n1 definition, 2 files written\n",
  );
  expect(run("apply", one)).toContain("created task disk");
  expect(run("list", "tasks", "disk")).toContain("disk");
});

test("what a backup does not have is named, and a file that is none", () => {
  const fails = (...words: readonly string[]): string => {
    try {
      return mustRun("kapacitor", "export", ...words, join(scratch, "none"));
    } catch (error) {
      return String(error);
    }
  };
  expect(fails("-backup", backup, "-only", "tasks/gone")).toContain(
    "nothing in the backup matches tasks/gone; omit -only to export everything",
  );
  const text = join(scratch, "text");
  writeFileSync(text, "no database");
  expect(fails("-backup", text)).toContain("text is not a database of this program");
  const half = join(scratch, "half");
  cpSync(backup, half);
  writeFileSync(half, readFileSync(backup).subarray(0, 20_000));
  expect(fails("-backup", half)).toContain("half is damaged");
});
