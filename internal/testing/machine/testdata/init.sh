#!/bin/sh
# systemd runs this when the machine has booted, and powers it off afterwards. /mnt is the folder that TestMachine shares.
set -e
modprobe virtio_console
udevadm settle
exec >/dev/hvc0 2>&1

# As on Proxmox VE, bridges and bonds have the address of a port.
printf '[Match]\nOriginalName=*\n[Link]\nMACAddressPolicy=none\n' >/etc/systemd/network/99-default.link
udevadm control --reload

# Unreachable ports are how peers answer, and a cable that is back must work at once.
tune='net.ipv4.icmp_ratemask=0 net.ipv6.conf.default.disable_ipv6=1'
sysctl -qw net.core.fb_tunnels_only_for_init_net=2 net.ipv4.neigh.default.retrans_time_ms=100 $tune
modprobe bonding max_bonds=0
modprobe dummy numdummies=0

ip netns add far
ip netns exec far sysctl -qw $tune
ip -n far link set lo up
for n in 1 2 3 4; do
    ip link set "eth$((2 * n - 2))" name "eno$n"
    ip link set "eth$((2 * n - 1))" netns far name "t$n"
done

printf 'configure system hostname sw1\nconfigure lldp tx-interval 1\nconfigure lldp tx-hold 60\n' >/etc/lldpd.conf

. /mnt/cluster.sh
install_cluster

cp /mnt/machine.test /usr/local/bin/
INSIDE=1 machine.test -test.v -test.run "TestInside/^($(cat /mnt/selected))\$"
