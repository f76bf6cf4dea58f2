#!/bin/sh
# Finds a safe rate, and migrates VMs that HA does not manage at that rate: see docs/guide/migrate.md. It needs jq.
# Run it on the source node, with the target and the VMs: sh evacuate.sh pve3 100 101 102
set -eu

target=$1
shift

managed=$(ha-manager config)
for vmid in "$@"; do
    if printf '%s\n' "$managed" | grep -qx "vm:$vmid"; then
        echo "HA manages vm:$vmid, and would drop the limit" >&2
        exit 1
    fi
done

field() { printf '%s' "$answer" | jq -r "$1 // empty"; }
ask() { answer=$(quorumwatch preflight migrate "$(hostname -s)" "$target" --json "$@") || [ -n "$answer" ]; }

# Where a rehearsal could fence nodes, only what earlier migrations have shown counts.
ask --rehearse
[ -z "$(field .instead)" ] || ask

limit=$(field .bwlimit)
if [ "$(field .verdict)" != yes ] && [ -z "$limit" ]; then
    field '.headline, .reason, (.checks[] | select(.topic == "rehearsal") | .text), .instead' >&2
    exit 1
fi

replication=$(field '.checks[] | select(.topic == "replication") | .text')
if [ -n "$replication" ]; then
    echo "$replication" >&2
    exit 1
fi

for vmid in "$@"; do
    qm migrate "$vmid" "$target" --online --with-local-disks ${limit:+--bwlimit "$limit"}
done
