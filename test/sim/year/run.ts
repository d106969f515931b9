/**
 * Starts the binary on a data directory that is a year old, and prints the notifications that it sends.
 *
 *   bun test/sim/year/run.ts DIRECTORY [--days 365] [--no-start]
 *
 * The year is generated unless the directory already has a database. It ends last midnight.
 */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { startAged, writeYear } from "./aged-server.ts";

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { days: { type: "string", default: "365" }, "no-start": { type: "boolean" } },
});
const directory = resolve(positionals[0] ?? ".cache/year");

if (!existsSync(`${directory}/kapacitor.db`)) {
  const { alerts, outages } = await writeYear(directory, Number(values.days));
  console.log(`planted ${alerts} alerts, and ${outages.length} incidents that paged`);
}
if (values["no-start"]) process.exit(0);

const ntfy = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch(request) {
    console.log(await request.text());
    return Response.json({});
  },
});
const member = await startAged(directory, ntfy.url.href);
console.log(`${member.url} runs with ${member.configPath} as process ${member.pid}`);
for (const signal of ["SIGINT", "SIGTERM"])
  process.on(signal, () => member.kill().then(() => process.exit(0)));
