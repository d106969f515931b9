/**
 * Shows that a change keeps the behaviour of delivery: `bun test/sim/compare.ts COMMIT [SEEDS]` plays
 * five simulators here and at that commit, and compares their complete output for each seed.
 */

import { existsSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { $ } from "bun";

/** Each plan with its options, and the runner that older commits have instead of `main.ts`. */
const COMMANDS = {
  "cluster/alerts --trace": "run.ts --alerts --trace",
  "paging/stories": "paging/run.ts",
  "oncall --members 3": "oncall/run.ts --members 3",
  "histories/routes --members 3": "histories/run.ts --members 3 --routes",
  "late-data/stories --members 3": "late-data/run.ts --members 3",
};

/** Only the older runners print these totals for a single seed. */
const TOTALS = /^\d+ (months,|stories,|receivers are owed) .*\n/gm;

/** All seeds share a process, because loading the source takes longer than most runs. */
async function outputsOf(directory, command, seeds) {
  const hasMain = existsSync(join(directory, "test/sim/main.ts"));
  const [name, ...flags] = (hasMain ? command : COMMANDS[command]).split(" ");
  const [file, ...plan] = hasMain ? ["test/sim/main.ts", name] : [`test/sim/${name}`];
  const script = `for (let seed = 1; seed <= ${seeds}; seed++) {
    // \`parseArgs\` skips one argument fewer after \`-e\`, and looks for that flag here.
    process.execArgv = [];
    process.argv = [process.execPath, "${file}", ...${JSON.stringify(plan)}, String(seed), ...${JSON.stringify(flags)}];
    await import("./${file}?" + seed);
    console.log("\\0");
  }`;
  const { stderr, stdout } = await $`${process.execPath} -e ${script}`
    .cwd(directory)
    .nothrow()
    .quiet();
  const outputs = stdout.toString().replace(TOTALS, "").split("\0").slice(0, -1);
  if (outputs.length !== seeds) throw new Error(`${command} failed in ${directory}: ${stderr}`);
  return outputs;
}

const [commit, count = "50"] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: bun test/sim/compare.ts COMMIT [SEEDS]");
const other = mkdtempSync(join(tmpdir(), "compare-"));
try {
  await $`git archive ${commit} | tar -x -C ${other}`;
  symlinkSync(resolve("node_modules"), join(other, "node_modules"));
  for (const command of Object.keys(COMMANDS)) {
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
