/**
 * Generates the initial configuration: a few keys, each with a comment. Packages ship the default
 * version.
 */

import type { Receiver } from "./receiver.ts";

export interface InitialSettings {
  readonly dataDir: string;
  /** Whether the API listens on all interfaces. */
  readonly isShared: boolean;
  /**
   * An InfluxDB to subscribe to. `ownName` is the hostname by which a remote InfluxDB reaches this
   * host.
   */
  readonly influxdb?: { readonly url: string; readonly ownName?: string };
  /**
   * The database and recording paths of a previous configuration, if they are outside `dataDir`.
   */
  readonly database?: string;
  readonly recordings?: string;
  readonly receiver?: Receiver;
  /**
   * Sets `global-once`. Packages omit it, because an upgrade replaces their file and must not
   * change behaviour.
   */
  readonly isGlobalOnce?: true;
}

/** The settings of the configuration that packages ship. */
export const PACKAGED: InitialSettings = { dataDir: "/var/lib/kapacitor", isShared: true };

export const API_PORT = 9092;

const quoted = (value: unknown): string =>
  Array.isArray(value) ? `[${value.map(quoted).join(", ")}]` : JSON.stringify(value);

export function initialConfig({ dataDir, ...answers }: InitialSettings): string {
  return `# Configuration of kapacitor. Other keys have their defaults: \`kapacitord config\` prints all keys, and \`kapacitor help configuration\`
# explains them. A variable of the environment wins over this file: KAPACITOR_HTTP_BIND_ADDRESS=:9092.
# After a change, restart the daemon or send it SIGHUP.

# The name by which InfluxDB and other members reach this host.
# hostname = "alerts-1.example.com"

# Database, recordings and states.
data_dir = ${quoted(dataDir)}

# Retention policy of points that name none, such as Telegraf's. Scripts then say "telegraf"."autogen".
default-retention-policy = "autogen"

${dataPaths(answers)}${http(answers)}
[logging]
  level = "INFO"

${influxdb(answers)}${alert(answers)}${receiver(answers)}`;
}

type Answers = Omit<InitialSettings, "dataDir">;

function dataPaths({ database, recordings }: Answers): string {
  return [
    database === undefined ? "" : `[storage]\n  boltdb = ${quoted(database)}\n\n`,
    recordings === undefined ? "" : `[replay]\n  dir = ${quoted(recordings)}\n\n`,
  ].join("");
}

function http({ isShared }: Answers): string {
  return isShared
    ? `[http]
  # Everybody who reaches this port can change everything, until there are users: \`kapacitor help passwords and tls\`.
  bind-address = ":${API_PORT}"
`
    : `[http]
  # Only this machine can reach it. ":${API_PORT}" also lets others in.
  bind-address = "127.0.0.1:${API_PORT}"
`;
}

function influxdb({ influxdb }: Answers): string {
  return influxdb === undefined
    ? `# Senders write to http://HOST:${API_PORT}/write?db=NAME. An InfluxDB 1.x can pass on all its points: set enabled = true.
[[influxdb]]
  enabled = false
  urls = ["http://localhost:8086"]
  username = ""
  password = ""
`
    : `# InfluxDB passes on all its points, and answers the queries of batch tasks.
[[influxdb]]
  urls = [${quoted(influxdb.url)}]
  username = ""
  password = ""
${influxdb.ownName === undefined ? "" : `  # Name by which InfluxDB reaches this machine.\n  kapacitor-hostname = ${quoted(influxdb.ownName)}\n`}`;
}

function alert({ isGlobalOnce }: Answers): string {
  if (isGlobalOnce !== true) return "";
  return `
[alert]
  # A receiver with "global = true" gets every alert, but none that another handler sends there.
  global-once = true
`;
}

function receiver({ receiver }: Answers): string {
  if (receiver === undefined) return "";
  const { kind, isList, settings } = receiver;
  const lines = Object.entries(settings).map(([key, value]) => `  ${key} = ${quoted(value)}\n`);
  return `
[${isList ? `[${kind}]` : kind}]
  enabled = true
${lines.join("")}  # Every alert goes to this receiver when its level changes. Without these two lines, only handlers use it.
  global = true
  state-changes-only = true
`;
}
