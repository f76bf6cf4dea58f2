#!/bin/sh
# bootstrap.sh DIR: makes a Debian 13 machine from Debian's packages: DIR/disk.ext2, DIR/vmlinuz and DIR/initrd.
set -eu
PATH=$PATH:/usr/sbin:/sbin
cd "$1"

mmdebstrap --variant=apt \
    --include=linux-image-amd64,systemd-sysv,udev,zstd,procps,iproute2,ethtool \
    --include=corosync,openvswitch-switch,wireguard-tools,lldpd \
    --customize-hook='download /vmlinuz vmlinuz' \
    --customize-hook='download /initrd.img initrd' \
    trixie new.ext2

resize2fs new.ext2 2G
mv new.ext2 disk.ext2
