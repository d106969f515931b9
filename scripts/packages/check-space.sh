# Fails if a running server lacks the space to upgrade its database. It runs before any file is
# replaced, so that the server keeps running. Part of deb, rpm and install.sh.
check_space() {
  claimed=
  units=$(systemctl list-units --plain --no-legend --state=active kapacitor.service 'kapacitor@*.service' 2>/dev/null | cut -d ' ' -f 1)
  for unit in $units; do
    # The open write-ahead log shows where the database is, however its path is configured.
    pid=$(systemctl show --property=MainPID "$unit" | cut -d = -f 2)
    database=$(readlink /proc/"$pid"/fd/* 2>/dev/null | sed -n 's/-wal$//p' | head -n 1)
    [ -f "$database" ] || continue
    version=$(od -An -tu1 -j60 -N4 "$database" | { read -r a b c d; echo $((a << 24 | b << 16 | c << 8 | d)); })
    [ "$version" -lt @SCHEMA_VERSION@ ] || continue
    needed=$(((@SPACE_FACTOR@ * $(wc -c <"$database") + $(wc -c <"$database-wal")) / 1024))
    # The members of a host can share a file system, and each keeps its copy.
    claimed="$claimed $(df --output=target "$database" | tail -n 1 | tr ' ' _)=$needed"
    total=0
    for claim in $claimed; do
      [ "$(echo "$claim" | cut -d = -f 1)" != "$(echo "${claimed##* }" | cut -d = -f 1)" ] || total=$((total + ${claim##*=}))
    done
    free=$(df -k --output=avail "$database" | tail -n 1)
    [ "$free" -lt "$total" ] || continue
    echo "kapacitor needs $((total / 1024 + 1)) MiB of free space to upgrade $database, but there are $((free / 1024)) MiB." >&2
    echo "Nothing was changed, and the server keeps running. Free some space, and install again." >&2
    return 1
  done
}
check_space || exit 1
