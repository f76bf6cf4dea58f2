# A cluster of three nodes. pve1 is the machine itself, where systemd runs Corosync and the packaged agent. pve2 and pve3 run
# the same programs in the network namespace "far", each with a name and with folders of its own.

install_cluster() {
    cp /mnt/corosync.conf /etc/corosync/
    corosync-keygen >/dev/null
    mkdir -p /etc/libqb /var/lib/quorumwatch

    dpkg -i /mnt/quorumwatch.deb >/dev/null
    systemctl is-active quorumwatch

    # Three agents at the usual rate would take most of an emulated processor.
    echo 'probe: {interval: 200ms}' >/etc/quorumwatch/quorumwatch.yaml
    systemctl stop quorumwatch
}

# as_peer NODE COMMAND...
as_peer() {
    export QUORUMWATCH_COROSYNC_NODE="$1" QUORUMWATCH_WEB_LISTEN="127.0.0.${1#pve}:8412"
    shift
    exec "$@"
}

# run_peer NODE: the peers share a network namespace, so the sockets of Corosync must be files.
run_peer() {
    hostname "$1"
    for folder in /run /tmp /dev/shm /var/log /var/lib/corosync /var/lib/quorumwatch /etc/libqb; do mount -t tmpfs "$1" $folder; done
    touch /etc/libqb/force-filesystem-sockets

    corosync -f &
    while :; do
        until [ -e /run/start-agent ]; do sleep 1; done
        rm -rf /run/start-agent /var/lib/quorumwatch/*
        (as_peer "$1" quorumwatch agent) || true
    done
}

# Corosync runs on from one layout to the next, because starting it takes long.
start_cluster() {
    systemctl start corosync
    for node in pve2 pve3; do
        systemctl -q is-active $node || systemd-run -q --unit $node -p Nice=-10 -p StandardOutput=null \
            ip netns exec far unshare -mu sh -ec ". /mnt/cluster.sh; run_peer $node"
    done
}

# The agents begin each layout without a past. Otherwise the pulled cables of earlier ones would make the cluster unstable.
start_agents() {
    for node in pve2 pve3; do (on $node touch /run/start-agent); done

    rm -rf /var/lib/quorumwatch/*
    systemctl start quorumwatch
}

stop_agents() {
    for node in pve2 pve3; do pkill -KILL -x quorumwatch -P "$(systemctl show -P MainPID $node)" || true; done
    systemctl stop quorumwatch
}

# on NODE COMMAND...
on() {
    node=$1; shift
    if [ "$node" = pve1 ]; then exec "$@"; fi

    as_peer "$node" nsenter -t "$(systemctl show -P MainPID "$node")" -m -u -n "$@"
}

describe_cluster() {
    SYSTEMD_COLORS=0 journalctl -n 15 -o cat -u quorumwatch
    quorumwatch status | cat
}
