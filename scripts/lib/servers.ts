/**
 * Installs the real servers that tests use from Debian packages, when running as root.
 *
 * Nothing is started here. Tests start their own instances on free ports.
 */

const PACKAGES: Readonly<Record<string, string>> = {
  "chromium-headless-shell": "chromium-headless-shell",
  collectd: "collectd-core",
  exim4: "exim4-daemon-light",
  faketime: "faketime",
  influxd: "influxdb",
  ip: "iproute2",
  kcat: "kcat",
  mosquitto: "mosquitto",
  nft: "nftables",
  openssl: "openssl",
  prometheus: "prometheus",
  "prometheus-alertmanager": "prometheus-alertmanager",
  "prometheus-node-exporter": "prometheus-node-exporter",
};

/** Programs that only `--full` needs: a load balancer, vmalert, and those for packages. */
const HOSTS: Readonly<Record<string, string>> = {
  debootstrap: "debootstrap",
  "docker-compose": "docker-compose",
  nginx: "nginx",
  podman: "podman",
  rpmbuild: "rpm",
  "systemd-nspawn": "systemd-container",
  vmalert: "victoria-metrics",
};

interface InstallOptions {
  readonly withHosts?: boolean;
  readonly mayInstall?: boolean;
}

/**
 * Installs missing packages. Returns a line of explanation for each server that is still missing.
 */
export function installServers({
  withHosts = false,
  mayInstall = true,
}: InstallOptions = {}): readonly string[] {
  const packages = withHosts ? { ...PACKAGES, ...HOSTS } : PACKAGES;
  const absentNow = Object.keys(packages).filter((program) => Bun.which(program) === null);
  // Installing a second mail server would remove the one that this machine uses.
  const hasMail = Bun.which("sendmail") !== null;
  const missing = absentNow.filter((program) => program !== "exim4" || !hasMail);
  if (missing.length === 0) return [];
  const names = missing.map((program) => packages[program] ?? program);
  if (!mayInstall) {
    return missing.filter(isNeeded).map((program) => `skip  ${program} is not installed`);
  }
  if (process.getuid?.() !== 0 || Bun.which("apt-get") === null) {
    return missing
      .filter(isNeeded)
      .map((program) => `skip  ${program} is not installed, and only root may: apt-get install`);
  }
  console.log(`installing system packages with apt-get: ${names.join(" ")}`);
  const quiet = { stdout: "ignore", stderr: "pipe", stdin: "ignore" } as const;
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  Bun.spawnSync(["apt-get", "update", "-q"], { ...quiet, env });
  const install = Bun.spawnSync(
    ["apt-get", "install", "-qy", "--no-install-recommends", ...names],
    { ...quiet, env },
  );
  const absent = missing.filter((program) => Bun.which(program) === null);
  return absent
    .filter(isNeeded)
    .map((program) => `skip  ${program}: ${install.stderr.toString().trim().split("\n").at(-1)}`);
}

/** Tests fall back to the full Chromium, which is only slower. */
function isNeeded(program: string): boolean {
  return program !== "chromium-headless-shell" || Bun.which("chromium") === null;
}
