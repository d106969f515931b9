/** `version`: prints the version of this executable. */

import { NO_POSITIONALS } from "../arguments/positionals.ts";
import type { Command } from "../command.ts";
import { command } from "../command-tree.ts";
import { report } from "../output/output.ts";

export const version: Command = command({
  name: "version",
  summary: "Show the version of this program.",
  help: `Usage: kapacitor version

Shows the version of this program, and the version of InfluxData Kapacitor whose API it implements.`,
  json: '{"platform", "version", "branch", "commit", "api"}',
  flags: {},
  positionals: NO_POSITIONALS,
  async run(_flags, context) {
    const { API_LEVEL, BRANCH, COMMIT, ORIGIN, PLATFORM, VERSION } = await import(
      "#daemon/process/version.ts"
    );
    const origin = { branch: BRANCH, commit: COMMIT, api: API_LEVEL };
    const json = { platform: PLATFORM, version: VERSION, ...origin };
    report(context, json, [`Kapacitor ${PLATFORM} ${VERSION} ${ORIGIN}`]);
  },
});
