#!/bin/sh
# Installs kapacitor on this host from the folder in which it lies: ./install.sh
# With a PREFIX only the files are put below it: ./install.sh PREFIX
set -eu
cd "$(dirname "$0")"
prefix=${1:-}
found=$(ls /lib/ld-linux* /lib64/ld-linux* 2>/dev/null | head -n 1 || true)
if [ -z "$found" ]; then
  echo "kapacitor needs the GNU C library (glibc) 2.17 or later, which this host does not have" >&2
  exit 1
fi
if [ -z "$prefix" ] && [ "$(id -u)" != 0 ]; then
  echo "only root can install for the whole host; ./install.sh PREFIX puts the files elsewhere" >&2
  exit 1
fi
if ! ./files/usr/bin/kapacitor version >/dev/null; then
  echo "this program does not run here; is it for another processor than $(uname -m)?" >&2
  exit 1
fi
[ -n "$prefix" ] || . ./check-space.sh
if [ -e /usr/lib/systemd/system/kapacitor.service ]; then is_upgrade=yes; else is_upgrade=; fi
mkdir -p "$prefix/"
# A running program cannot be written over, but replaced.
rm -f "$prefix/usr/bin/kapacitor"
cp -RPf files/. "$prefix/"
if [ -z "$prefix" ]; then
  . ./make-user.sh
  . ./after-install.sh
fi
"$prefix/usr/bin/kapacitor" version
