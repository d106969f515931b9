import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { missingProgram } from "#scripts/lab/real-server.ts";

const PROBE = `import { expect, test } from "bun:test";
import { missingProgram, programPath } from "${resolve("scripts/lab/real-server.ts")}";
test("probe", () => {
  expect(programPath("nginx")).toBeNull();
  expect(Bun.spawnSync(["sh", "-c", "nginx"]).exitCode).toBe(127);
  expect(() => missingProgram("nginx")).toThrow("does not declare nginx");
  expect(Bun.spawnSync(["sh", "-c", "kcat"]).exitCode).toBe(0);
});`;

const RUNNER = `import { runBatch } from "${resolve("scripts/testing/batch.ts")}";
const { failures, report } = await runBatch(["probe.test.ts"], { isFullSize: false });
console.log(JSON.stringify({ failures, tests: report.tests }));`;

test("a test of the default tier cannot find or run an installed program of the slow tier", () => {
  const cwd = mkdtempSync(join(tmpdir(), "programs-"));
  try {
    for (const name of ["nginx", "kcat"])
      writeFileSync(join(cwd, name), "#!/bin/sh\n", { mode: 0o755 });
    writeFileSync(join(cwd, "probe.test.ts"), PROBE);
    const env = { PATH: `${cwd}:${process.env["PATH"]}` };
    const { stdout } = Bun.spawnSync([process.execPath, "-e", RUNNER], { cwd, env });
    expect(JSON.parse(stdout.toString())).toEqual({ failures: [], tests: 1 });
  } finally {
    rmSync(cwd, { recursive: true });
  }
});

test("a program that no tier declares is an error rather than a reason to skip", () => {
  expect(() => missingProgram("perl")).toThrow("does not declare perl");
});
