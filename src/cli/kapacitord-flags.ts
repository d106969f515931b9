/** The flags of the daemon's commands, for its parser, its help and shell completions. */

import type { FlagKind } from "./arguments/flags.ts";

export interface DaemonFlag {
  readonly name: string;
  readonly kind: FlagKind;
  readonly doc: string;
  /** The value's name in the usage: `path`, `string`. */
  readonly value?: string;
  /** Not shown in the usage. */
  readonly hidden?: true;
}

const CONFIG_FLAG: DaemonFlag = {
  name: "config",
  kind: "text",
  value: "path",
  doc: "configuration file; /dev/null for the compiled defaults",
};
const HOSTNAME_FLAG: DaemonFlag = {
  name: "hostname",
  kind: "text",
  value: "name",
  doc: "overrides hostname",
};

const INSTANCE_FLAG: DaemonFlag = {
  name: "instance",
  kind: "text",
  value: "number",
  doc: "instance number from 1 to 64, to run several members on one host; changes the configured ports and directories",
};

export const RUN_FLAGS: readonly DaemonFlag[] = [
  CONFIG_FLAG,
  HOSTNAME_FLAG,
  INSTANCE_FLAG,
  { name: "pidfile", kind: "text", value: "path", doc: "write the process ID to this file" },
  { name: "log-file", kind: "text", value: "path", doc: "overrides [logging] file" },
  { name: "log-level", kind: "text", value: "level", doc: "overrides [logging] level" },
  {
    name: "blacklist-cidrs",
    kind: "text",
    value: "list",
    doc: "block outgoing HTTP to these ranges, comma separated; private = all private ranges",
  },
  {
    name: "disable-handlers",
    kind: "text",
    value: "list",
    doc: "disable these kinds of alert handlers, comma separated",
  },
  { name: "cpuprofile", kind: "text", value: "path", doc: "", hidden: true },
  { name: "memprofile", kind: "text", value: "path", doc: "", hidden: true },
];

export const CONFIG_FLAGS: readonly DaemonFlag[] = [
  CONFIG_FLAG,
  HOSTNAME_FLAG,
  INSTANCE_FLAG,
  {
    name: "check",
    kind: "text",
    value: "path",
    doc: "validate this file and list its errors",
  },
];

export const INIT_FLAGS: readonly DaemonFlag[] = [
  {
    name: "notify",
    kind: "text",
    value: "address",
    doc: "receiver for all alerts: a webhook URL, an ntfy topic URL or an email address; use KIND=URL for self-hosted services",
  },
  {
    name: "mail-server",
    kind: "text",
    value: "server",
    doc: "SMTP server: host:port or smtp://user:password@host:port (default localhost:25)",
  },
  {
    name: "influxdb",
    kind: "text",
    value: "url",
    doc: "an InfluxDB 1.x to subscribe to; without it, clients write to Kapacitor directly",
  },
  { name: "network", kind: "boolean", doc: "accept connections from other hosts" },
  {
    name: "config",
    kind: "text",
    value: "path",
    doc: "file to write (default: the file that kapacitord uses, or ~/.kapacitor/kapacitor.conf)",
  },
  {
    name: "force",
    kind: "boolean",
    doc: "replace an existing configuration, and keep it as PATH.old",
  },
  { name: "no-test", kind: "boolean", doc: "do not send a test notification" },
  { name: "no-start", kind: "boolean", doc: "only write the configuration" },
];

export const UNIT_FLAGS: readonly DaemonFlag[] = [
  {
    name: "config",
    kind: "text",
    value: "path",
    doc: "configuration file (default /etc/kapacitor/kapacitor.conf)",
  },
  {
    name: "user",
    kind: "text",
    value: "name",
    doc: "user that runs the service (default kapacitor)",
  },
  {
    name: "instances",
    kind: "boolean",
    doc: "print a template unit for several members on this host: kapacitor@1, kapacitor@2, …",
  },
  {
    name: "install",
    kind: "boolean",
    doc: "install the service with its user, directories and configuration, and start it; root only",
  },
];

/** The flags' part of a usage text, one flag per two lines, in the order of declaration. */
export function flagUsage(flags: readonly DaemonFlag[]): string {
  return flags
    .filter(({ hidden }) => hidden !== true)
    .map(({ name, kind, value, doc }) => {
      const argument = kind === "boolean" ? "" : ` ${value ?? "string"}`;
      return `  -${name}${argument}\n    \t${doc}\n`;
    })
    .join("");
}
