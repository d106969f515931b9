import { expect, test } from "bun:test";
import { join } from "node:path";
import { sectionOf } from "#cli/process/program-section.ts";
import { pagesOfSection, unwritableParts } from "#cli/process/release-startup-memory.ts";

const FILE = "/usr/bin/kapacitor";
const MAPS = `00200000-01a39000 r--p 00000000 fe:00 396342   ${FILE}
01a40000-06849000 r-xp 01838000 fe:00 396342   ${FILE}
0684a000-0685e000 rw-p 06641000 fe:00 396342   ${FILE}
0685e000-06868000 r--p 06656000 fe:00 396342   ${FILE}
7f0000000000-7f0000021000 rw-p 00000000 00:00 0
7f0000100000-7f0000200000 r-xp 00026000 fe:00 77   /usr/lib/libc.so.6
`;

test("only read-only pages are released", () => {
  expect(unwritableParts(MAPS, FILE)).toEqual([
    [0x200000n, 0x1a39000n],
    [0x1a40000n, 0x6849000n],
  ]);
  expect(unwritableParts(MAPS, "/usr/bin/other")).toEqual([]);
  expect(unwritableParts("", FILE)).toEqual([]);
});

test("finds the whole pages of a section that lies within one mapping", () => {
  const pages = (offset: number, size: number) =>
    pagesOfSection(MAPS, FILE, { offset, size }, 0x1000);
  expect(pages(0x6642001, 0x3000)).toEqual([0x684c000n, 0x684e000n]);
  expect(pages(0x6642001, 0x500)).toBeUndefined();
  expect(pages(0x6655000, 0x3000)).toBeUndefined();
});

test("finds a section in an executable, and none in other files", () => {
  const text = sectionOf(process.execPath, ".text");
  expect(text?.offset).toBeGreaterThan(0);
  expect(text?.size).toBeGreaterThan(1_000_000);
  expect(sectionOf(process.execPath, ".none")).toBeUndefined();
  expect(sectionOf(import.meta.path, ".text")).toBeUndefined();
});

test("a process keeps running with less file-backed resident memory", () => {
  const script = `
    import { readFileSync } from "node:fs";
    import { releaseStartupMemory } from "${join(import.meta.dir, "../../src/cli/process/release-startup-memory.ts")}";
    import { silentLog } from "${join(import.meta.dir, "../../src/lib/log.ts")}";
    const resident = () => Number(/RssFile:\\s+(\\d+)/.exec(readFileSync("/proc/self/status", "utf8"))[1]);
    const before = resident();
    await releaseStartupMemory(silentLog);
    console.log(JSON.stringify({ before, after: resident(), sum: [1, 2, 3].reduce((a, b) => a + b) }));`;
  const child = Bun.spawnSync([process.execPath, "-e", script]);
  expect(child.stderr.toString()).toBe("");
  const { before, after, sum } = JSON.parse(child.stdout.toString());
  expect(after).toBeLessThan(before / 2);
  expect(sum).toBe(6);
});
