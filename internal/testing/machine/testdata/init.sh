#!/bin/sh
# Process 1 of the machine.
export PATH=/bin:/sbin
. /layouts.sh
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev; mount -t tmpfs run /run

# Unreachable ports are how peers answer, and a cable that is back must work at once.
tune='net.ipv4.icmp_ratemask=0 net.ipv6.conf.default.disable_ipv6=1 net.ipv4.neigh.default.retrans_time_ms=100'
sysctl -qw net.core.fb_tunnels_only_for_init_net=2 $tune
/sbin/modprobe -a virtio_pci virtio_console virtio_net crc32c_generic tun openvswitch
/sbin/modprobe bonding max_bonds=0
/sbin/modprobe dummy numdummies=0
exec >/dev/hvc0 2>&1

ip netns add far
ip netns exec far sysctl -qw net.ipv4.icmp_ratemask=0 net.ipv6.conf.default.disable_ipv6=1
for n in 1 2 3 4; do
    ip link set "eth$((2 * n - 2))" name "eno$n"
    ip link set "eth$((2 * n - 1))" netns far name "t$n"
done
ip link set lo up; ip -n far link set lo up

INSIDE=1 /machine.test -test.run "TestInside/^($(cat /layouts))\$"
busybox poweroff -f
