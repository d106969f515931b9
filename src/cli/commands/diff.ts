/** `diff`: shows what `apply` would change. Not in upstream. */

import { boolean, positional } from "../arguments/definitions.ts";
import type { Command } from "../command.ts";
import { command } from "../command.ts";
import { DifferencesFound, UsageError } from "../errors.ts";
import { EXIT_PROBLEMS } from "../exit-codes.ts";
import { report } from "../output/output.ts";

const ARGS = {
  directory: positional("DIRECTORY", "directory"),
  prune: boolean("Also show what apply -prune would delete."),
  cluster: boolean("Treat new tasks as cluster tasks, as apply -cluster does."),
};

export const diff: Command = command({
  name: "diff",
  summary: "Show what apply would change.",
  description: `Compares files with the server, line by line: apply adds lines with +, and removes lines with -.
Exit codes: 0 no differences, 2 differences, 1 errors. kapacitor help apply lists the files.`,
  json: '{"changes": [{"kind", "name", "path", "change"}]}; change is create, change or delete',
  args: ARGS,
  failureCode: EXIT_PROBLEMS,
  async run(args, context) {
    const [directory, ...more] = args.rest;
    if (directory === undefined || more.length > 0) {
      throw new UsageError("Must provide one directory.");
    }
    const { compare } = await import("../apply/compare.ts");
    const { planJson, formatPlan } = await import("#definitions/plan.ts");
    const options = { prune: args.prune === true, cluster: args.cluster === true };
    const plan = await compare(directory, context, options);
    const { lines, colours } = formatPlan(plan);
    report(context, planJson(plan), lines, colours);
    if (plan.length > 0) throw new DifferencesFound();
  },
});
