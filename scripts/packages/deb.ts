/** Builds the deb package. */

import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HOST_SCRIPTS } from "#cli/host/scripts.ts";
import { type Architecture, NAMES } from "./binaries.ts";
import { CHECK_SPACE } from "./check-space.ts";
import { run } from "./run.ts";

/**
 * Upstream's version numbers are higher. The epoch stops package managers from treating upstream as
 * an upgrade.
 */
export const EPOCH = 1;

/** After a removal, `postinst` gets a former version too. Only `preinst` can tell that from an upgrade. */
const MARKER = "/run/kapacitor-new-installation";
const MARK_INSTALLATION = `[ "$1" != install ] || touch ${MARKER} || true\n`;
const DETECT_UPGRADE = `if [ -e ${MARKER} ]; then is_upgrade=; else is_upgrade=\${2:-}; fi\nrm -f ${MARKER}\n`;

export interface PackageInput {
  /** The root of the installed file tree. The control files are added to it. */
  readonly root: string;
  readonly architecture: Architecture;
  readonly version: string;
  readonly folder: string;
  /** Uses fast compression, for tests. The package is 50% larger. */
  readonly isQuick: boolean;
}

export function makeDeb({ root, architecture, version, folder, isQuick }: PackageInput): string {
  const { deb } = NAMES[architecture];
  const { afterInstall, beforeRemove, makeUser } = HOST_SCRIPTS;
  const control = join(root, "DEBIAN");
  mkdirSync(control);
  const kilobytes = run(["du", "-sk", "--exclude=DEBIAN", root]).split("\t")[0];
  writeFileSync(
    join(control, "control"),
    `Package: kapacitor
Version: ${EPOCH}:${version}
Architecture: ${deb}
Maintainer: The kapacitor authors <kapacitor@localhost>
Installed-Size: ${kilobytes}
Depends: libc6 (>= 2.17), passwd
Section: admin
Priority: optional
Description: highly available alerting and on-call for InfluxDB and Prometheus
 Evaluates alerting rules, routes notifications, and pages the people on call.
 It replaces InfluxData Kapacitor 1.x, and migrates its data.
`,
  );
  writeFileSync(join(control, "conffiles"), "/etc/logrotate.d/kapacitor\n");
  const script = (name: string, when: string, body: string, first = ""): void => {
    const path = join(control, name);
    writeFileSync(path, `#!/bin/sh\nset -e\n${first}[ "$1" = ${when} ] || exit 0\n${body}`);
    chmodSync(path, 0o755);
  };
  script("preinst", "upgrade", CHECK_SPACE, MARK_INSTALLATION);
  script("postinst", "configure", DETECT_UPGRADE + makeUser + afterInstall);
  script("prerm", "remove", beforeRemove);
  const path = join(folder, `kapacitor_${version}_${deb}.deb`);
  // Each further xz level saves 2% and takes twice as long. Debian supports zstd only from version
  // 12.
  const packing = isQuick ? ["-Zgzip", "-z1"] : ["-Zxz", "-z1"];
  run(["dpkg-deb", "--root-owner-group", ...packing, "--build", root, path]);
  return path;
}
