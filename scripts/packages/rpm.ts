/** Builds the rpm package. */

import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HOST_SCRIPTS } from "#cli/host/scripts.ts";
import { NAMES } from "./binaries.ts";
import { CHECK_SPACE } from "./check-space.ts";
import { EPOCH, type PackageInput } from "./deb.ts";
import { run } from "./run.ts";

export function makeRpm({ root, architecture, version, folder, isQuick }: PackageInput): string {
  const { rpm } = NAMES[architecture];
  const work = `${root}.rpm`;
  mkdirSync(work);
  // Upstream's package owns this file, so an upgrade would delete it if ours did not list it.
  mkdirSync(join(root, "etc/kapacitor"), { recursive: true });
  copyFileSync(
    join(root, "usr/share/kapacitor/kapacitor.conf"),
    join(root, "etc/kapacitor/kapacitor.conf"),
  );
  const { afterInstall, beforeRemove, makeUser } = HOST_SCRIPTS;
  const spec = join(work, "kapacitor.spec");
  writeFileSync(
    spec,
    `%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload ${isQuick ? "w1.gzdio" : "w1.xzdio"}
Name: kapacitor
Epoch: ${EPOCH}
Version: ${version}
Release: 1
Summary: Highly available alerting and on-call for InfluxDB and Prometheus
License: MIT
AutoReqProv: no
Requires: /bin/sh
Requires(post): shadow-utils
Requires: glibc >= 2.17

%description
Evaluates alerting rules, routes notifications, and pages the people on call.
It replaces InfluxData Kapacitor 1.x, and migrates its data.

%install
cp -a ${root}/. %{buildroot}/

%files
%defattr(-,root,root)
/usr/bin/*
/usr/lib/systemd/system/kapacitor*.service
/usr/share/*/*
%dir /etc/kapacitor
%config(noreplace) %attr(640,root,kapacitor) /etc/kapacitor/kapacitor.conf
%config(noreplace) /etc/logrotate.d/kapacitor

%pre
${CHECK_SPACE}
${makeUser}
%post
if [ "$1" = 1 ]; then is_upgrade=; else is_upgrade=yes; fi
${afterInstall}
%preun
[ "$1" = 0 ] || exit 0
${beforeRemove}`,
  );
  run([
    "rpmbuild",
    "-bb",
    `--target=${rpm}-linux`,
    `--define=_topdir ${work}`,
    `--define=_rpmdir ${folder}`,
    "--define=_rpmfilename %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm",
    spec,
  ]);
  return join(folder, `kapacitor-${version}-1.${rpm}.rpm`);
}
