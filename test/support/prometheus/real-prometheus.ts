/**
 * Debian's Prometheus, which scrapes one node exporter each second; both on free ports of this
 * machine.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { missingProgram, type RealServer, startServer } from "#scripts/lab/real-server.ts";
import { freePort } from "../../../scripts/lab/lab.ts";

const EXPORTER = "prometheus-node-exporter";
const HOST = "127.0.0.1";

/** The reason why tests with Prometheus cannot run here; `undefined` when they can. */
export function prometheusMissing(): string | undefined {
  return missingProgram("prometheus") ?? missingProgram(EXPORTER);
}

export interface RealPrometheus {
  readonly url: string;
  /** Stops the exporter. Returns a function that restarts it. */
  stopExporter(): Promise<() => Promise<void>>;
  /** Ends Prometheus itself. */
  stop(): Promise<void>;
  close(): Promise<void>;
}

/**
 * A Prometheus alone, which scrapes a server of the test each second and evaluates rules.
 * `alertmanagers`: the addresses that get its alerts.
 */
export async function startWithRules(
  target: string,
  rules: string,
  alertmanagers: readonly string[] = [],
  more: Pick<Configured, "externalLabels" | "alertRelabeling"> = {},
): Promise<Pick<RealPrometheus, "url" | "close">> {
  const port = await freePort(HOST);
  const server = await startOn(port, { job: "test", target, rules, alertmanagers, ...more });
  return { url: `http://${HOST}:${port}`, close: () => server.close() };
}

/** Starts a Prometheus with historical samples, given in the OpenMetrics format. */
export async function startWithHistory(
  openMetrics: string,
): Promise<Pick<RealPrometheus, "url" | "close">> {
  const port = await freePort(HOST);
  const prepare = (directory: string): void => {
    const file = join(directory, "past.txt");
    writeFileSync(file, openMetrics);
    promtool("tsdb", "create-blocks-from", "openmetrics", file, join(directory, "data"));
  };
  const server = await startOn(port, { job: "none", prepare });
  return { url: `http://${HOST}:${port}`, close: () => server.close() };
}

/** A Prometheus that accepts remote write. A series expires `lookback` after its last sample. */
export async function startStore(lookback: string): Promise<Pick<RealPrometheus, "url" | "close">> {
  const port = await freePort(HOST);
  const flags = ["--web.enable-remote-write-receiver", `--query.lookback-delta=${lookback}`];
  const server = await startOn(port, { job: "none", flags });
  return { url: `http://${HOST}:${port}`, close: () => server.close() };
}

/** Throws `Error` with what it prints when it fails. */
export function promtool(...args: readonly string[]): void {
  const { exitCode, stdout, stderr } = Bun.spawnSync(["promtool", ...args]);
  if (exitCode !== 0) throw new Error(`${stdout.toString()}${stderr.toString()}`);
}

interface Configured {
  readonly job: string;
  /** Absent: nothing is scraped. */
  readonly target?: string;
  readonly rules?: string;
  readonly alertmanagers?: readonly string[];
  readonly externalLabels?: object;
  readonly alertRelabeling?: readonly object[];
  readonly flags?: readonly string[];
  prepare?(directory: string): void;
}

function startOn(
  port: number,
  {
    job,
    target,
    rules,
    alertmanagers = [],
    externalLabels,
    alertRelabeling,
    prepare,
    flags = [],
  }: Configured,
): Promise<RealServer> {
  return startServer(
    "prometheus",
    (directory) => {
      prepare?.(directory);
      const config = join(directory, "prometheus.yml");
      const targets = target === undefined ? [] : [target];
      const text = {
        global: { scrape_interval: "1s", scrape_timeout: "1s", external_labels: externalLabels },
        scrape_configs: [{ job_name: job, static_configs: [{ targets }] }],
        alerting: {
          alert_relabel_configs: alertRelabeling,
          alertmanagers: [{ static_configs: [{ targets: alertmanagers }] }],
        },
        rule_files: rules === undefined ? [] : ["rules.yml"],
      };
      // JSON is valid YAML.
      writeFileSync(config, JSON.stringify(text));
      if (rules !== undefined) writeFileSync(join(directory, "rules.yml"), rules);
      return [
        `--config.file=${config}`,
        `--storage.tsdb.path=${join(directory, "data")}`,
        `--web.listen-address=${HOST}:${port}`,
        ...flags,
      ];
    },
    () =>
      fetch(`http://${HOST}:${port}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
  );
}

export async function startPrometheus(): Promise<RealPrometheus> {
  const [port, exporterPort] = [await freePort(HOST), await freePort(HOST)];
  const url = `http://${HOST}:${port}`;
  const isUp = (address: string) => () =>
    fetch(address).then(
      ({ ok }) => ok,
      () => false,
    );
  const exporterUrl = `http://${HOST}:${exporterPort}/metrics`;
  const startExporter = (): Promise<RealServer> =>
    startServer(
      EXPORTER,
      () => [`--web.listen-address=${HOST}:${exporterPort}`],
      isUp(exporterUrl),
    );
  let exporter = await startExporter();
  const server = await startOn(port, { job: "node", target: `${HOST}:${exporterPort}` });
  return {
    url,
    stopExporter: async () => {
      await exporter.close();
      return async () => {
        exporter = await startExporter();
      };
    },
    stop: () => server.close(),
    close: async () => {
      await exporter.close();
      await server.close();
    },
  };
}
