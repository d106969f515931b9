/**
 * The hosts of the production guide. Each has its own network, host name, processes, `/etc` and
 * `/var`, so the guide's names, ports and paths work as printed. No host has a route to the outside.
 * Small scripts stand in for `systemctl`, `scp` and `apt`. Requires root.
 */

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { BINARY } from "#scripts/lab/lab.ts";
import { NetLab } from "#scripts/lab/net-lab.ts";
import { programPath } from "#scripts/lab/real-server.ts";
import { nginxConfig } from "#test/support/nginx.ts";

const HOSTS = ["a", "b", "c", "kapacitor", "influxdb", "prometheus", "admin"];

/** The services that the test process provides on port 443. */
export const SERVICES = ["sso.example", "hc.example", "hooks.slack.com", "events.pagerduty.com"];

const SYSTEMCTL = `#!/bin/bash
unit=$2
pid=$(cat /run/$unit.main 2>/dev/null)
[ $1 = reload ] && exec kill -HUP $pid
if [ -n "$pid" ]; then
  if [ $1 = kill ]; then kill -KILL $pid; else kill $pid; fi
  while kill -0 $pid 2>/dev/null; do sleep 0.05; done
  rm /run/$unit.main
fi
[ $1 = restart ] || exit 0
as() { echo setpriv --reuid $1 --regid $1 --clear-groups; }
case $unit in
  kapacitor) port=9092 run="$(as kapacitor) kapacitord -config /etc/kapacitor/kapacitor.conf" ;;
  nginx) port=443 run="nginx -e stderr" ;;
  influxdb) port=8086 run="${programPath("influxd")} -config /etc/influxdb/influxdb.conf" ;;
  prometheus) port=9090 run="$(as prometheus) prometheus --config.file /etc/prometheus/prometheus.yml --storage.tsdb.path /var/lib/prometheus" ;;
esac
cd /
env -i PATH=$PATH SSL_CERT_FILE=/etc/ssl/public.pem $(cat /etc/default/$unit 2>/dev/null) $run >> /var/log/$unit.log 2>&1 &
echo $! > /run/$unit.main
until (: < /dev/tcp/127.0.0.1/$port) 2>/dev/null; do
  kill -0 $! 2>/dev/null || { cat /var/log/$unit.log; exit 1; }
  sleep 0.05
done
`;

const PROGRAMS = (directory: string) => ({
  systemctl: SYSTEMCTL,
  scp: `#!/bin/bash\nexec cp -rp $2 ${directory}/\${3%%.example:*}\${3#*:}\n`,
  // test/packages/ installs the real package. Its effect on a running member is a restart.
  apt: "#!/bin/sh\necho Setting up kapacitor\nexec systemctl restart kapacitor\n",
});

/** A reload needs the master process. */
const NGINX = nginxConfig("/var/log", "include /etc/nginx/conf.d/*.conf;").replace(
  "master_process off;",
  "master_process on;",
);

/** What each host has before the guide begins. */
const FILES = {
  "etc/nsswitch.conf": "hosts: files\n",
  "etc/passwd": ["root:x:0:0", "kapacitor:x:901:901", "prometheus:x:902:902", "nobody:x:903:903"]
    .map((user) => `${user}::/:/bin/sh\n`)
    .join(""),
  "etc/group": "root:x:0:\nkapacitor:x:901:\nprometheus:x:902:\nnogroup:x:903:\n",
  "etc/ssl/openssl.cnf": readFileSync("/etc/ssl/openssl.cnf", "utf8"),
  "etc/nginx/nginx.conf": `daemon off;\n${NGINX}`,
  "etc/influxdb/influxdb.conf": `reporting-disabled = true
[meta]\ndir = "/var/lib/influxdb/meta"
[data]\ndir = "/var/lib/influxdb/data"\nwal-dir = "/var/lib/influxdb/wal"
[monitor]\nstore-enabled = false\n`,
  "etc/prometheus/prometheus.yml": "global: {scrape_interval: 5s}\nscrape_configs:\n",
};

const DIRECTORIES =
  "etc/default etc/kapacitor etc/cron.daily var/backups var/home var/log var/lib/kapacitor var/lib/prometheus run";

export class Site {
  readonly #directory = mkdtempSync(join(tmpdir(), "kapacitor-site-"));
  readonly #holders = new Map<string, Bun.Subprocess>();
  #network: NetLab;

  /** `files` are added to every host. */
  static async open(files: Record<string, string>): Promise<Site> {
    const site = new Site();
    site.#network = await NetLab.open(HOSTS.length);
    try {
      for (const host of HOSTS) await site.#boot(host, files);
    } catch (error) {
      await site.close();
      throw error;
    }
    return site;
  }

  /** The address of the test process. */
  get gateway(): string {
    return this.#network.gateway;
  }

  address(host: string): string {
    return this.#network.host(HOSTS.indexOf(host));
  }

  /** Relative paths start at the home directory. */
  path(host: string, path: string): string {
    return join(this.#directory, host, path.startsWith("/") ? "" : "var/home", path);
  }

  write(host: string, path: string, text: string, options = {}): void {
    mkdirSync(dirname(this.path(host, path)), { recursive: true });
    writeFileSync(this.path(host, path), text, options);
  }

  log(host: string, unit = "kapacitor"): string {
    const path = this.path(host, `/var/log/${unit}.log`);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  /** Runs a command in the host's shell, which keeps exported variables. */
  async run(host: string, command: string): Promise<{ printed: string; code: number }> {
    const script = `exec 2>&1; cd; . .env; trap 'export -p > ~/.env' EXIT\n${command}`;
    const holder = `/proc/${this.#holders.get(host).pid}/ns`;
    const enter = ["net", "uts"].map((kind) => `--${kind}=${holder}/${kind}`);
    const shell = Bun.spawn(
      [
        "nsenter",
        ...enter,
        `--mount=${holder}/mnt`,
        `--pid=${holder}/pid_for_children`,
        "timeout",
        "120",
        "bash",
        "-c",
        script,
      ],
      {
        env: {
          PATH: "/usr/local/bin:/usr/sbin:/usr/bin",
          HOME: "/var/home",
          LANG: "C.UTF-8",
          SSL_CERT_FILE: "/etc/ssl/public.pem",
        },
        stdin: "ignore",
        stdout: "pipe",
      },
    );
    const [printed, code] = await Promise.all([shell.stdout.text(), shell.exited]);
    return { printed: printed.trimEnd(), code };
  }

  /** Like `run`, but throws if the command fails. */
  async must(host: string, command: string): Promise<string> {
    const { printed, code } = await this.run(host, command);
    if (code !== 0) throw new Error(`${host}: ${command}: exit ${code}\n${printed}`);
    return printed;
  }

  async close(): Promise<void> {
    for (const holder of this.#holders.values()) {
      holder.stdin.end();
      await holder.exited;
    }
    await this.#network.close();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  /** The holder is the host's first process. When its input closes, all of the host's processes end. */
  async #boot(host: string, files: Record<string, string>): Promise<void> {
    const root = this.path(host, "/");
    const names = HOSTS.map((name) => `${this.address(name)} ${name}.example ${name}`);
    const hosts = ["127.0.0.1 localhost", ...names, `${this.gateway} ${SERVICES.join(" ")}`, ""];
    const all = { ...FILES, ...files, "etc/hosts": hosts.join("\n"), "var/home/.env": "" };
    for (const [path, text] of Object.entries(all)) this.write(host, `/${path}`, text);
    for (const [name, text] of Object.entries(PROGRAMS(this.#directory)))
      this.write(host, `/bin/${name}`, text, { mode: 0o755 });
    const script = `cd ${root} && mkdir -p ${DIRECTORIES} && hostname ${host}
      chown 901 var/lib/kapacitor && chown 902 var/lib/prometheus
      touch bin/kapacitor && ln -s kapacitor bin/kapacitord && ln -s kapacitor bin/kapacitorctl
      mount --bind bin /usr/local/bin && mount --bind ${BINARY} /usr/local/bin/kapacitor
      for name in run var etc; do mount --bind $name /$name; done
      echo ready && exec 3<&0
      cat <&3 & wait`;
    const isolated = [
      "unshare",
      "--mount-proc",
      "--uts",
      "--pid",
      "--kill-child",
      "bash",
      "-ec",
      script,
    ];
    const launch = this.#network.launch(HOSTS.indexOf(host));
    const holder = Bun.spawn([...launch, ...isolated], { stdin: "pipe", stdout: "pipe" });
    this.#holders.set(host, holder);
    if ((await holder.stdout.getReader().read()).done) throw new Error(`${host} did not start`);
  }
}
