/**
 * Shows that a change keeps the behaviour of delivery: `bun test/sim/compare.ts COMMIT [SEEDS]` plays
 * five simulators here and at that commit, and compares their complete output for each seed.
 */

import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { $ } from "bun";

const COMMANDS = [
  "test/sim/run.ts --alerts --trace",
  "test/sim/paging/run.ts",
  "test/sim/oncall/run.ts --members 3",
  "test/sim/histories/run.ts --members 3 --routes",
  "test/sim/late-data/run.ts --members 3",
];

/** All seeds share a process, because loading the source takes longer than most runs. */
async function outputsOf(directory, command, seeds) {
  const [file, ...flags] = command.split(" ");
  const script = `for (let seed = 1; seed <= ${seeds}; seed++) {
    // \`parseArgs\` skips one argument fewer after \`-e\`, and looks for that flag here.
    process.execArgv = [];
    process.argv = [process.execPath, "${file}", String(seed), ...${JSON.stringify(flags)}];
    await import("./${file}?" + seed);
    console.log("\\0");
  }`;
  const { stderr, stdout } = await $`${process.execPath} -e ${script}`
    .cwd(directory)
    .nothrow()
    .quiet();
  const outputs = stdout.toString().split("\0").slice(0, -1);
  if (outputs.length !== seeds) throw new Error(`${command} failed in ${directory}: ${stderr}`);
  return outputs;
}

const [commit, count = "50"] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: bun test/sim/compare.ts COMMIT [SEEDS]");
const other = mkdtempSync(join(tmpdir(), "compare-"));
try {
  await $`git archive ${commit} | tar -x -C ${other}`;
  symlinkSync(resolve("node_modules"), join(other, "node_modules"));
  for (const command of COMMANDS) {
    const before = await outputsOf(other, command, Number(count));
    const after = await outputsOf(".", command, Number(count));
    const differing = before.flatMap((output, i) => (output === after[i] ? [] : i + 1));
    const lines = after.join("").split("\n").length;
    const result = differing.length === 0 ? "identical" : `seeds ${differing.join(", ")} differ`;
    console.log(`${command}: ${result} (${count} seeds, ${lines} lines)`);
    if (differing.length > 0) process.exitCode = 1;
  }
} finally {
  rmSync(other, { recursive: true });
}
