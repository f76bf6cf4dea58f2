#!/bin/sh
# Updates and reboots the nodes of a Proxmox VE cluster, one at a time: see docs/guide/reboot.md.
# Run it outside the cluster, with the node names of corosync.conf: sh update.sh pve1 pve2 pve3
set -eu
[ $# -ge 2 ] || { echo "name at least two nodes" >&2; exit 1; }

on() { host=$1; shift; ssh -o ConnectTimeout=5 -o ServerAliveInterval=5 "root@$host" "$@"; }
may_stop() { on "$node" quorumwatch preflight stop "$node" --wait 15m "$@"; }
maintenance() { on "$node" ha-manager crm-command node-maintenance "$1" "$node"; }
if_ceph() { on "$node" "[ ! -e /etc/pve/ceph.conf ] || ceph $*"; }
boot_id() { on "$node" cat /proc/sys/kernel/random/boot_id; }

ha_has_left() {
    status=$(on "$node" ha-manager status) &&
        ! printf '%s\n' "$status" | grep -Eq "^service .* \($node, (started|starting|migrate|relocate|freeze)\)"
}
ha_has_settled() { status=$(on "$node" ha-manager status) && ! printf '%s\n' "$status" | grep -Eq ', (migrate|relocate)\)'; }
has_booted() { new=$(boot_id) && [ "$new" != "$old" ]; }
has_quorum() { status=$(on "$node" ha-manager status) && printf '%s\n' "$status" | grep -q '^quorum OK'; }
osds_are_up() { health=$(if_ceph health detail) && ! printf '%s\n' "$health" | grep -q OSD_DOWN; }

# await waits up to 30 min for a check.
await() {
    tries=0
    until "$1"; do
        tries=$((tries + 1))
        [ "$tries" -lt 360 ] || { echo "$node: $2" >&2; exit 1; }
        sleep 5
    done
}

# carry runs the answer's migrations of guests outside of HA, "away" as printed, or "back".
carry() {
    for move in $(printf '%s\n' "$answer" | sed -n "s/^On $node: //p" | sed 's/ && /\&/g' | tr ' &' ', '); do
        target=$(echo "$move" | cut -d, -f4)
        if [ "$1" = away ]; then
            on "$node" "$(echo "$move" | tr , ' ')"
        else
            on "$target" "$(echo "$move" | awk -F, -v node="$node" '{ $4 = node; print }')"
        fi
    done
}

# migrate runs the migrations in one line of the answer. They take guests of HA to a node that suits them, or back.
migrate() {
    for move in $(printf '%s\n' "$answer" | grep "^$1:" | grep -o 'ha-manager migrate [^ ]* [^ ]*' | tr ' ' ,); do
        on "$node" "$(echo "$move" | tr , ' ')"
    done
}

for node in "$@"; do
    # A guest that is not known to arrive elsewhere ends the update before any change. So does a ring that may not stand it.
    answer=$(may_stop --ignore-guests) || { printf '%s\n' "$answer"; exit 1; }
    printf '%s\n' "$answer"
    if printf '%s\n' "$answer" | grep -Eq '^(Not moved|Stays):|^ +[?] +unknown |^Next:.* relocate '; then
        echo "$node: a guest cannot migrate, or that is unknown; see above, and move or stop it yourself" >&2
        exit 1
    fi

    carry away
    migrate Next
    maintenance enable
    await ha_has_left "HA has not moved its guests"

    # A noout that somebody else has set is theirs to unset.
    osd_map=$(if_ceph osd dump --format json)
    had_noout=$(printf '%s\n' "$osd_map" | grep -Ec '"flags": *"([^"]*,)?noout[,"]') || true
    [ "$had_noout" -gt 0 ] || if_ceph osd set noout
    on "$node" 'apt-get update && apt-get -y dist-upgrade'
    old=$(boot_id)

    may_stop
    on "$node" systemctl reboot || [ $? -eq 255 ] # 255: the connection closed

    # A node that shuts down is still a member for a while. After its boot, it answers yes only when it has joined again.
    await has_booted "it has not come back"
    may_stop --ignore-guests # It may have started a guest that was off.
    await has_quorum "its /etc/pve has no quorum"

    await osds_are_up "an OSD is down"
    [ "$had_noout" -gt 0 ] || if_ceph osd unset noout
    maintenance disable
    carry back

    sleep 60 # HA ends the maintenance.
    migrate Afterwards
    sleep 20 # HA takes up the requests.
    await ha_has_settled "HA is still moving a guest"
done
