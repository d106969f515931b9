/**
 * Installs the programs that tests use from Debian packages, when running as root, and from
 * conda-forge and Maven Central. Tests start their own servers on free ports.
 */

import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import {
  CONDA,
  KAFKA_ARTIFACTS,
  KAFKA_JARS,
  type Packages,
  TIERS,
  UNPACKED,
} from "../lab/programs.ts";
import { programPath } from "../lab/real-server.ts";

type Entry = readonly [program: string, name: string];

/** Installing their packages would start a service, so they are unpacked into the checkout. */
const ONLY_UNPACKED = new Set(["influxd"]);

interface InstallOptions {
  readonly tier?: keyof typeof TIERS;
  readonly mayInstall?: boolean;
}

/** Installs missing packages. Returns advice about what is still missing. */
export function installServers({
  tier = "bench",
  mayInstall = true,
}: InstallOptions = {}): readonly string[] {
  const wanted = missingPackages(TIERS[tier]);
  const canInstall = mayInstall && process.getuid?.() === 0 && Bun.which("apt-get") !== null;
  if (canInstall && wanted.length > 0) install(wanted);
  const missing = [...new Set(missingPackages(TIERS[tier]).map(([, name]) => name))];
  return [
    ...(missing.length > 0 ? [`To run all tests: apt-get install ${missing.join(" ")}`] : []),
    ...(tier === "slow" ? Object.entries(CONDA) : []).flatMap(([environment, packages]) =>
      installFromConda(environment, packages, mayInstall),
    ),
    ...("mvn" in TIERS[tier] ? installKafka(mayInstall) : []),
  ];
}

/** Returns advice if Kafka is still missing. */
function installKafka(mayInstall: boolean): readonly string[] {
  const maven = programPath("mvn");
  if (mayInstall && maven !== null && !existsSync(KAFKA_JARS)) downloadKafka(maven);
  return existsSync(KAFKA_JARS) ? [] : ["To install Kafka: ./scripts/test --kafka"];
}

/** The jars get their final path last, so that an interrupted download does not count. */
function downloadKafka(maven: string): void {
  console.log(`getting Kafka with Maven: ${KAFKA_ARTIFACTS.join(" ")}`);
  mkdirSync(UNPACKED, { recursive: true });
  const project = mkdtempSync(`${KAFKA_JARS}-download-`);
  const coordinates = (artifact: string): string => {
    const [group, name, version] = artifact.split(":");
    return `<groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version>`;
  };
  const dependencies = KAFKA_ARTIFACTS.map((one) => `<dependency>${coordinates(one)}</dependency>`);
  writeFileSync(
    `${project}/pom.xml`,
    `<project><modelVersion>4.0.0</modelVersion>${coordinates("kapacitor:tests:1")}
<dependencies>${dependencies.join("")}</dependencies></project>`,
  );
  const command = [maven, "-B", "-q", "dependency:copy-dependencies", "-DoutputDirectory=jars"];
  const { success, stdout, stderr } = Bun.spawnSync(command, { cwd: project });
  if (!success) console.log(`${stdout}${stderr}`.trim());
  else if (!existsSync(KAFKA_JARS)) renameSync(`${project}/jars`, KAFKA_JARS);
  rmSync(project, { recursive: true });
}

/** Returns advice if programs are still missing. */
function installFromConda(
  environment: string,
  packages: Packages,
  mayInstall: boolean,
): readonly string[] {
  if (missingPackages(packages).length === 0) return [];
  const command = [
    "micromamba",
    "create",
    "-qy",
    "-p",
    `${UNPACKED}/${environment}`,
    "-c",
    "conda-forge",
    ...new Set(Object.values(packages)),
  ];
  if (mayInstall && Bun.which("micromamba") !== null) Bun.spawnSync(command, { stderr: "inherit" });
  return missingPackages(packages).length === 0 ? [] : [`To run all tests: ${command.join(" ")}`];
}

function missingPackages(packages: Packages): readonly Entry[] {
  // Installing a second mail server would remove the one that this machine uses.
  const hasMail = programPath("sendmail") !== null;
  return Object.entries(packages).filter(
    ([program]) => programPath(program) === null && !(program === "exim4" && hasMail),
  );
}

function install(packages: readonly Entry[]): void {
  console.log(
    `getting system packages with apt-get: ${packages.map(([, name]) => name).join(" ")}`,
  );
  mkdirSync(UNPACKED, { recursive: true });
  const run = (...command: string[]): void => {
    const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
    const { success, stderr } = Bun.spawnSync(command, { cwd: UNPACKED, stdout: "ignore", env });
    if (!success) console.log(stderr.toString().trim());
  };
  run("apt-get", "update", "-q");
  const installed = packages.flatMap(([program, name]) => (ONLY_UNPACKED.has(program) ? [] : name));
  withoutServices(() => run("apt-get", "install", "-qy", "--no-install-recommends", ...installed));
  const unpack =
    'apt-get download "$1" && dpkg-deb --fsys-tarfile "$1"_*.deb | tar -x "./usr/bin/$0" && rm ./*.deb';
  for (const entry of packages) if (ONLY_UNPACKED.has(entry[0])) run("sh", "-c", unpack, ...entry);
}

/** Debian's packages ask this program whether they may start a service. */
const SERVICE_POLICY = "/usr/sbin/policy-rc.d";

/** Keeps the packages that `work` installs from starting services, now and after a reboot. */
function withoutServices(work: () => void): void {
  const hasPolicy = existsSync(SERVICE_POLICY);
  const before = enabledUnits();
  if (!hasPolicy) writeFileSync(SERVICE_POLICY, "#!/bin/sh\nexit 101\n", { mode: 0o755 });
  try {
    work();
  } finally {
    if (!hasPolicy) rmSync(SERVICE_POLICY);
  }
  const added = [...enabledUnits().difference(before)];
  // A machine that had no units has just got systemd itself, as a dependency.
  if (before.size > 0 && added.length > 0)
    Bun.spawnSync(["systemctl", "disable", "--now", ...added]);
}

function enabledUnits(): ReadonlySet<string> {
  if (Bun.which("systemctl") === null) return new Set();
  const { stdout } = Bun.spawnSync([
    "systemctl",
    "list-unit-files",
    "--state=enabled",
    "--no-legend",
  ]);
  return new Set(stdout.toString().match(/^\S+/gm));
}
