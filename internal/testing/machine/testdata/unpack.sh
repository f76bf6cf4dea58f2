#!/bin/bash
# unpack.sh DIR: makes DIR/vmlinuz and a small root file system DIR/root from Debian's packages. It installs nothing.
set -euo pipefail
dir=$1 all=$1/packages root=$1/root

if [ ! -d "$all" ]; then
    kernel=$(apt-cache depends linux-image-amd64 | awk '/Depends: linux-image/ { print $2 }')
    mkdir -p "$dir/debs"
    (cd "$dir/debs" && apt-get -q download "$kernel" busybox-static kmod iproute2 ethtool wireguard-tools lldpd \
        openvswitch-common openvswitch-switch libxdp1)
    for deb in "$dir"/debs/*.deb; do dpkg -x "$deb" "$all"; done
fi
export LD_LIBRARY_PATH=$all/usr/lib/x86_64-linux-gnu

mkdir -p "$root"/{bin,sbin,etc,dev,proc,sys,run,tmp,var}
ln -sfn /run "$root/var/run"
cp "$all"/boot/vmlinuz-* "$dir/vmlinuz"

unpacked() { find "$all" -name "$1" -type f -perm -u+x ! -path '*/etc/*' ! -path '*/share/*' -print -quit; }

for name in busybox kmod ip bridge ethtool wg lldpd lldpcli ovs-vsctl ovs-vswitchd ovsdb-server ovsdb-tool; do
    program=$(unpacked $name)
    cp "$program" "$root/bin/"
    for library in $(ldd "$program" 2>/dev/null | grep -o '/[^ ]*'); do install -D "$library" "$root${library#"$all"}"; done
done
mkdir -p "$root/usr/sbin"
ln -sf /bin/lldpcli "$root/usr/sbin/lldpcli"
ln -sf /bin/kmod "$root/sbin/modprobe"
for applet in sh cat mkdir mount kill sysctl; do ln -sf busybox "$root/bin/$applet"; done

cp "$all/usr/share/openvswitch/vswitch.ovsschema" "$root/etc/"
printf 'root:x:0:0::/:/bin/sh\n_lldpd:x:100:100::/run/lldpd:/bin/false\n' >"$root/etc/passwd"
printf 'root:x:0:\n_lldpd:x:100:\n' >"$root/etc/group"
printf 'configure system hostname sw1\nconfigure lldp tx-interval 1\nconfigure lldp tx-hold 60\n' >"$root/etc/lldpd.conf"

# The modules are stored without compression, which is slow in an emulator.
modules=$(dirname "$(find "$all" -name modules.order)")
release=${modules##*/}
mkdir -p "$root/lib/modules/$release" "$dir/tools"
cp "$modules"/modules.{order,builtin*} "$root/lib/modules/$release/"
for tool in modinfo depmod; do ln -sf "$root/bin/kmod" "$dir/tools/$tool"; done

module() {
    local file target=$root/lib/modules/$release/$1.ko
    file=$(find "$modules" -name "${1//[-_]/[-_]}.ko*" -print -quit)
    if [ -n "$file" ] && [ ! -e "$target" ]; then
        xz -dcf "$file" >"$target"
        for needed in $("$dir/tools/modinfo" -F depends "$target" | tr , ' '); do module "$needed"; done
    fi
}
for name in virtio_pci virtio_console virtio_net crc32c_generic bridge bonding 8021q tun veth dummy vxlan ip_gre wireguard openvswitch; do
    module $name
done
"$dir/tools/depmod" -b "$root" "$release"
