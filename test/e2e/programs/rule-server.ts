/** A server for one rule file, and a receiver for the alerts that another evaluator posts. */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { BINARY } from "#scripts/lab/lab.ts";
import { startLone } from "#scripts/lab/lone-daemon.ts";
import { openDirectory, undo } from "../influxdb/influx-lab.ts";

const sorted = (object) =>
  Object.entries(object)
    // Alertmanager drops the empty labels that vmalert posts.
    .filter(([, value]) => value !== "")
    .map((pair) => pair.join("="))
    .sort()
    .join(",");

/** An alert's labels and annotations, as one comparable line. */
const lineOf = ({ labels, annotations = {} }) => `${sorted(labels)} ${sorted(annotations)}`.trim();

export async function openRuleServer(sections: string) {
  const directory = openDirectory();
  const daemon = await startLone({ directory, sections });
  undo.push(() => daemon.close());
  const alerts = join(directory, "alerts");
  mkdirSync(join(alerts, "rules"), { recursive: true });
  const get = async (path) => (await fetch(`${daemon.url}${path}`)).json();
  return {
    daemon,
    get,
    /** Writes the rule file, and runs a command on its directory. */
    async run(rules: string, ...words: string[]) {
      writeFileSync(join(alerts, "rules/rules.yml"), rules);
      const child = Bun.spawn([BINARY, "kapacitor", "-url", daemon.url, ...words, alerts], {
        stdout: "pipe",
        stderr: "pipe",
      });
      const texts = [child.stdout, child.stderr].map((stream) => new Response(stream).text());
      return { output: (await Promise.all(texts)).join(""), code: await child.exited };
    },
    firing: async () => (await get("/api/v2/alerts")).map(lineOf).sort(),
  };
}

/** Serves Alertmanager's API. `forwardTo` gets the alerts too. */
export function openAlertSink(forwardTo?: string) {
  const alerts = new Map();
  const server = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const body = await request.text();
      const headers = { "Content-Type": "application/json" };
      if (forwardTo) await fetch(`${forwardTo}/api/v2/alerts`, { method: "POST", body, headers });
      for (const alert of JSON.parse(body)) alerts.set(sorted(alert.labels), alert);
      return new Response();
    },
  });
  undo.push(() => server.stop(true));
  return {
    url: `http://127.0.0.1:${server.port}`,
    firing: () =>
      [...alerts.values()]
        .filter(({ endsAt }) => Date.parse(endsAt) > Date.now())
        .map(lineOf)
        .sort(),
  };
}
