/** `diff`: shows what `apply` would change. Not in upstream. */

import { type Command, DifferencesFound, UsageError } from "../command.ts";
import { command } from "../command-tree.ts";
import { EXIT_PROBLEMS } from "../exit-codes.ts";
import { report } from "../output/output.ts";

const FLAGS = { prune: "boolean", cluster: "boolean" } as const;

export const diff: Command = command({
  name: "diff",
  summary: "Show what apply would change.",
  help: `Usage: kapacitor diff DIRECTORY [-prune] [-cluster]

Compares files with the server, line by line: apply adds lines with +, and removes lines with -.
Exit codes: 0 no differences, 2 differences, 1 errors. kapacitor help apply lists the files.

Options:
  -prune      Also show what apply -prune would delete.
  -cluster    Treat new tasks as cluster tasks, as apply -cluster does.`,
  json: '{"changes": [{"kind", "name", "path", "change"}]}; change is create, change or delete',
  flags: FLAGS,
  positionals: { each: ["directory"] },
  failureCode: EXIT_PROBLEMS,
  async run(flags, context) {
    const [directory, ...more] = flags.rest;
    if (directory === undefined || more.length > 0) {
      throw new UsageError("Must provide one directory.");
    }
    const { compare } = await import("../apply/compare.ts");
    const { planJson, formatPlan } = await import("../apply/plan.ts");
    const options = { prune: flags.isSet("prune"), cluster: flags.isSet("cluster") };
    const plan = await compare(directory, context, options);
    const { lines, colours } = formatPlan(plan);
    report(context, planJson(plan), lines, colours);
    if (plan.length > 0) throw new DifferencesFound();
  },
});
