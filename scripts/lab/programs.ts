/** Declares the programs that each tier of tests may use, and where they come from. */

import { join } from "node:path";

export type Packages = Readonly<Record<string, string>>;

/** Holds the packages that are unpacked rather than installed. */
export const UNPACKED = join(import.meta.dir, "../../.cache/programs");

/** Holds MySQL's own programs. On the PATH, their names belong to MariaDB. */
export const MYSQL_BIN = join(UNPACKED, "mysql/bin");

/** Kafka's jars from Maven Central. `slf4j-simple` makes the broker log to stderr. */
const KAFKA_VERSION = "4.3.2";
export const KAFKA_ARTIFACTS: readonly string[] = [
  `org.apache.kafka:kafka_2.13:${KAFKA_VERSION}`,
  "org.slf4j:slf4j-simple:1.7.36",
];
export const KAFKA_JARS = join(UNPACKED, `kafka-${KAFKA_VERSION}`);

/** Node.js, and the utilities that even a minimal Debian has. */
const BASE =
  `awk base64 basename bash cat chmod cmp cp cut date dd diff dirname echo env false find flock
  grep gzip head hostname id install ln ls mkdir mkfifo mktemp mv node printenv printf readlink rm
  rmdir sed seq setpriv sh sleep sort stat stty tail tar tee test timeout touch tr true uname uniq
  unshare wc xargs yes`.split(/\s+/);

/** The package of each program. */
const DEFAULT: Packages = {
  "chromium-headless-shell": "chromium-headless-shell",
  curl: "curl",
  faketime: "faketime",
  git: "git",
  influxd: "influxdb",
  ip: "iproute2",
  kcat: "kcat",
  openssl: "openssl",
  prometheus: "prometheus",
  promtool: "prometheus",
  python3: "python3",
};

const BENCH: Packages = {
  ...DEFAULT,
  nft: "nftables",
  "prometheus-alertmanager": "prometheus-alertmanager",
  "prometheus-node-exporter": "prometheus-node-exporter",
  strace: "strace",
};

const KAFKA: Packages = { java: "openjdk-17-jre-headless", mvn: "maven" };

const SLOW: Packages = {
  ...BENCH,
  ...KAFKA,
  amtool: "prometheus-alertmanager",
  collectd: "collectd-core",
  debootstrap: "debootstrap",
  "docker-compose": "docker-compose",
  exim4: "exim4-daemon-light",
  initdb: "postgresql-15",
  "mariadb-install-db": "mariadb-server",
  mosquitto: "mosquitto",
  nginx: "nginx",
  podman: "podman",
  "prometheus-blackbox-exporter": "prometheus-blackbox-exporter",
  rpmbuild: "rpm",
  "systemd-nspawn": "systemd-container",
  vmalert: "victoria-metrics",
};

/**
 * The slow tier's programs that Debian lacks, with their conda-forge packages, by environment. MySQL
 * has its own, because its dependencies would shadow other programs, and MariaDB uses its names.
 */
export const CONDA: Readonly<Record<string, Packages>> = {
  conda: {
    etcd: "etcd",
    helm: "kubernetes-helm",
    "kube-apiserver": "kubernetes-server",
    "kube-controller-manager": "kubernetes-server",
    mailpit: "mailpit",
    ntfy: "ntfy",
    "oauth2-proxy": "oauth2-proxy",
  },
  mysql: { [`${MYSQL_BIN}/mysqld`]: "mysql-server", [`${MYSQL_BIN}/mysql`]: "mysql-client" },
};

export const TIERS = { default: DEFAULT, bench: BENCH, kafka: KAFKA, slow: SLOW };

/** The slow tier's programs that no script installs. `test/README.md` lists their versions. */
const UNPACKAGED = `alertmanager chronograf influxd2 influxdb3 karma kc.sh loki
  mirror moving_avg moving_avg.py outliers outliers.py telegraf victoria-logs vmagent`.split(/\s+/);

/** Tests use these where they are installed, and pass without them. */
const OPTIONAL = ["chromium", "fish", "zsh"];

export const DEFAULT_PROGRAMS: readonly string[] = [...BASE, ...Object.keys(DEFAULT), ...OPTIONAL];

const SLOW_PROGRAMS: readonly string[] = [
  ...DEFAULT_PROGRAMS,
  ...[SLOW, ...Object.values(CONDA)].flatMap(Object.keys),
  ...UNPACKAGED,
];

/** True in a test whose PATH has only the default tier's programs. */
const IS_RESTRICTED = process.env["KAPACITOR_TEST_PROGRAMS"] === "default";

/** Debian installs some servers in directories that are only on root's PATH. */
export const SEARCH_PATH = [
  process.env["PATH"] ?? "",
  ...(IS_RESTRICTED
    ? []
    : [
        "/usr/sbin",
        "/usr/bin",
        "/usr/lib/postgresql/15/bin",
        `${UNPACKED}/usr/bin`,
        `${UNPACKED}/conda/bin`,
      ]),
].join(":");

/** Throws even if the program is installed, because a fresh machine would not have it. */
export function checkDeclared(program: string): void {
  if ((IS_RESTRICTED ? DEFAULT_PROGRAMS : SLOW_PROGRAMS).includes(program)) return;
  throw new Error(
    `the tier of this test does not declare ${program}; see scripts/lab/programs.ts and scripts/testing/tiers.ts`,
  );
}
