#!/bin/sh
# Updates and reboots the nodes of a Proxmox VE cluster, one at a time: see docs/guide/reboot.md. It needs jq.
# Run it outside the cluster, with the node names of corosync.conf: sh update.sh [--check] pve1 pve2 pve3
# With --check it only examines the nodes, and prints the commands that would move their guests.
set -eu

check=false
[ "${1:-}" != --check ] || { check=true; shift; }
[ $# -ge 1 ] || { echo "usage: sh update.sh [--check] NODE..." >&2; exit 1; }

on() { host=$1; shift; ssh -n -o ConnectTimeout=5 -o ServerAliveInterval=5 "root@$host" "$@"; }
preflight() { on "$node" quorumwatch preflight stop "$node" "$@"; }
field() { printf '%s' "$answer" | jq -r "$1"; }
holds() { [ "$(printf '%s' "$1" | jq "$2")" = true ]; }

# examine succeeds if the cluster can spare the node, and each of its guests is known to arrive on another node without
# the shutdown of a VM. Otherwise it prints why not.
examine() {
    answer=$(preflight --json --ignore-guests "$@") &&
        holds "$answer" '.stays == null and all(.checks[]; .topic != "unknown") and all(.guests[]?; .reason != "not-live")' &&
        return

    echo "$node cannot be emptied and rebooted now:" >&2
    preflight >&2
    return 1
}

# run_each runs a list of commands in the answer, each on its own node.
run_each() {
    field "$1"'[]? | .node + " " + .command' | while read -r target command; do on "$target" "$command"; done
}

# await waits up to 30 min for a check.
await() {
    tries=0
    until "$1"; do
        tries=$((tries + 1))
        [ "$tries" -lt 360 ] || { echo "$node: $2" >&2; exit 1; }
        sleep 5
    done
}

boot_id() { on "$node" cat /proc/sys/kernel/random/boot_id; }
ha_status() { on "$node" pvesh get /cluster/ha/status/current --output-format json; }

is_empty() { now=$(preflight --json) && holds "$now" '.guests == null'; }
has_booted() { new=$(boot_id) && [ "$new" != "$old" ]; }
has_quorum() { holds "$(ha_status)" 'any(.type == "quorum" and .status == "OK")'; }
ha_has_settled() { holds "$(ha_status)" 'all(.crm_state != "migrate" and .crm_state != "relocate")'; }
osds_are_up() {
    holds "$(on "$node" 'if [ -e /etc/pve/ceph.conf ]; then ceph health --format json; else echo {}; fi')" '.checks.OSD_DOWN == null'
}

ready=true
for node in "$@"; do
    if examine; then
        echo "$node can be updated."
        field '(.commands[]?.command, .next // empty) | "  " + .'
    else
        ready=false
    fi
done
$ready || { echo "No node was changed." >&2; exit 1; }
! $check || exit 0

for node in "$@"; do
    examine --wait 15m || exit 1
    next=$(field '.next // empty')
    afterwards=$(field '.afterwards // empty')
    echo "Updating $node. If this script fails, finish the node by hand, and then run these commands:"
    field '(.afterwards // empty, (.returns[]? | "on " + .node + ": " + .command)) | "  " + .'

    # The answer has only the commands that this node needs: none for HA without HA, and no noout if that is set already.
    run_each .commands
    [ -z "$next" ] || on "$node" "$next"
    await is_empty "its guests have not left, or it may no longer stop"

    on "$node" 'apt-get update && DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade'
    old=$(boot_id)
    preflight --wait 15m
    on "$node" systemctl reboot || [ $? -eq 255 ] # 255: the connection closed

    # A node that shuts down is still a member for a while. After its boot, it answers yes only when it has joined again.
    await has_booted "it has not come back"
    preflight --wait 15m --ignore-guests # It may have started a guest that was off.
    await has_quorum "its /etc/pve has no quorum"
    await osds_are_up "an OSD is down"

    [ -z "$afterwards" ] || on "$node" "$afterwards"
    run_each .returns
    [ -z "$afterwards" ] || sleep 60 # HA begins to bring its guests back.
    await ha_has_settled "HA is still moving a guest"
done
