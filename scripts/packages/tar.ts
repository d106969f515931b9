/** Builds a tar archive with an install script, for hosts without deb or rpm. */

import { copyFileSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { HOST_SCRIPTS } from "#cli/host/scripts.ts";
import { CHECK_SPACE } from "./check-space.ts";
import type { PackageInput } from "./deb.ts";
import { run } from "./run.ts";
import { SOURCES } from "./tree.ts";

export function makeTar({ root, architecture, version, folder, isQuick }: PackageInput): string {
  const name = `kapacitor-${version}-linux-${architecture}`;
  const top = join(dirname(root), name);
  mkdirSync(top);
  renameSync(root, join(top, "files"));
  copyFileSync(join(SOURCES, "install.sh"), join(top, "install.sh"));
  writeFileSync(join(top, "check-space.sh"), CHECK_SPACE);
  writeFileSync(join(top, "make-user.sh"), HOST_SCRIPTS.makeUser);
  writeFileSync(join(top, "after-install.sh"), HOST_SCRIPTS.afterInstall);
  const path = join(folder, `${name}.tar.gz`);
  const owner = ["--owner=0", "--group=0", "--numeric-owner"];
  const gzip = `--use-compress-program=gzip -${isQuick ? 1 : 6}`;
  run(["tar", ...owner, gzip, "-cf", path, "-C", dirname(top), name]);
  return path;
}
