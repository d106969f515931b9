/** Starts a real Loki or VictoriaLogs on loopback. */

import { mkdirSync } from "node:fs";
import { freePort } from "./lab.ts";
import { RealProcess } from "./real-process.ts";

const HOST = "127.0.0.1";

export interface LogLine {
  readonly app: string;
  readonly line: string;
  readonly ms: number;
}

export interface LogStore {
  readonly url: string;
  readonly process: RealProcess;
  push(lines: readonly LogLine[]): Promise<void>;
}

export interface LokiOptions {
  /** Requires a tenant on each request. Lines and rules then belong to this one. */
  readonly tenant?: string;
  /** A rule file for Loki's ruler, and the URL that gets its alerts. */
  readonly ruler?: { readonly rules: string; readonly alertmanager: string };
}

export async function startLoki({ ruler, tenant }: LokiOptions = {}): Promise<LogStore> {
  const loki = new RealProcess("loki");
  const [http, grpc] = [await freePort(HOST), await freePort(HOST)];
  const url = `http://${HOST}:${http}`;
  mkdirSync(loki.path(`rules/${tenant ?? "fake"}`), { recursive: true });
  if (ruler) loki.write(`rules/${tenant ?? "fake"}/rules.yml`, ruler.rules);
  const index = { prefix: "index_", period: "24h" };
  const configuration = {
    auth_enabled: tenant !== undefined,
    analytics: { reporting_enabled: false },
    server: {
      http_listen_address: HOST,
      http_listen_port: http,
      grpc_listen_address: HOST,
      grpc_listen_port: grpc,
      log_level: "warn",
    },
    common: {
      instance_addr: HOST,
      instance_interface_names: ["lo"],
      path_prefix: loki.directory,
      replication_factor: 1,
      ring: { kvstore: { store: "inmemory" } },
      storage: {
        filesystem: { chunks_directory: loki.path("chunks"), rules_directory: loki.path("rules") },
      },
    },
    ingester: { lifecycler: { min_ready_duration: "0s" }, wal: { disk_full_threshold: 0 } },
    schema_config: {
      configs: [
        { from: "2024-01-01", store: "tsdb", object_store: "filesystem", schema: "v13", index },
      ],
    },
    ruler: {
      alertmanager_url: ruler?.alertmanager ?? "",
      rule_path: loki.path("ruler"),
      resend_delay: "1s",
      storage: { type: "local", local: { directory: loki.path("rules") } },
    },
  };
  const args = [`-config.file=${loki.write("loki.yml", JSON.stringify(configuration))}`];
  await start(loki, args, `${url}/ready`);
  return {
    url,
    process: loki,
    push(lines) {
      const streams = lines.map(({ app, line, ms }) => ({
        stream: { app },
        values: [[`${ms}000000`, line]],
      }));
      const headers = { "Content-Type": "application/json", "X-Scope-OrgID": tenant ?? "fake" };
      return post(`${url}/loki/api/v1/push`, JSON.stringify({ streams }), headers);
    },
  };
}

/** The fields of a line that is a JSON object become fields of the log entry. */
export async function startVictoriaLogs(): Promise<LogStore> {
  const store = new RealProcess("victoria-logs");
  const address = `${HOST}:${await freePort(HOST)}`;
  const url = `http://${address}`;
  const args = [`-httpListenAddr=${address}`, "-memory.allowedBytes=200MB"];
  await start(store, args, `${url}/health`);
  return {
    url,
    process: store,
    async push(lines) {
      const entries = lines.map(({ app, line, ms }) => {
        const fields: unknown = line.startsWith("{") ? JSON.parse(line) : {};
        return JSON.stringify({ ...Object(fields), app, _msg: line, _time: new Date(ms) });
      });
      const headers = { "Content-Type": "application/stream+json" };
      await post(`${url}/insert/jsonline?_stream_fields=app`, entries.join("\n"), headers);
      await post(`${url}/internal/force_flush`, "", {});
    },
  };
}

async function start(store: RealProcess, args: readonly string[], ready: string): Promise<void> {
  try {
    await store.start({ args, isUp: async () => (await fetch(ready)).ok });
  } catch (error) {
    await store.close();
    throw error;
  }
}

async function post(url: string, body: string, headers: Record<string, string>): Promise<void> {
  const response = await fetch(url, { method: "POST", body, headers });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
}
