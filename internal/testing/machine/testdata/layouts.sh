# The layouts, as ifupdown2 and Proxmox VE's SDN would build them. Cables join eno1 to eno4 with t1 to t4 in the namespace
# "far", which stands for the switches and the two peers. Link N has the addresses 10.10.N.1 here, and .2 and .3 there.

far() { ip -n far "$@"; }
add() { name=$1; shift; ip link add "$name" up "$@"; }
join() { master=$1; shift; for port; do ip link set "$port" master "$master"; ip link set "$port" up; done; }
own() { ip addr add "10.10.$1.1/${3:-24}" dev "$2"; ip link set "$2" up; }
peers() { for n in 2 3; do far addr add "10.10.$1.$n/${3:-24}" dev "$2"; done; far link set "$2" up; }
bridge_() { add "$1" type bridge; join "$@"; }
guest() { ip tuntap add tap100i0 mode tap; join "$1" tap100i0; }
bond() { add bond0 type bond miimon 100 mode "$@"; join bond0 eno1 eno2; }
lacp() { bond 802.3ad lacp_rate fast; }
apart() { own 1 eno4; peers 1 t4; }

far_join() { for t in t1 t2; do far link set $t master "$1"; far link set $t up; done; }
far_switch() { far link add sw up type bridge; far_join sw; }
far_lacp() { far link add sw up type bond miimon 100 mode 802.3ad lacp_rate fast ad_actor_system 02:00:00:00:00:aa; far_join sw; }
far_vlans() { far link set "$1" up; for l in 0 1; do far link add "v$l" link "$1" type vlan id "1$l"; peers $l "v$l"; done; }

reset() {
    [ ! -e /run/lldpd.pid ] || { kill "$(cat /run/lldpd.pid)"; rm -f /run/lldpd.pid; }
    [ ! -e /sys/class/net/ovs-system ] || ovs-vsctl --if-exists del-br vmbr0 -- --if-exists del-br vmbr1
    for ns in '' '-n far'; do
        ip $ns -br link | while read -r name _; do
            name=${name%@*}
            case $name in
                lo) echo 'addr flush lo scope global' ;;
                eno? | t?) printf 'link set %s down nomaster\naddr flush %s\n' "$name" "$name" ;;
                *) echo "link del $name" ;;
            esac
        done | ip $ns -force -batch - 2>/dev/null || true
    done
    ip rule flush; ip rule add priority 32766 table main
    far rule flush; far rule add priority 32766 table main
}

link0() { bridge_ vmbr0 eno1; own 0 vmbr0; peers 0 t1; }

layout_plain() { link0; guest vmbr0; apart; }
layout_one_switch() {
    link0; apart
    ip netns exec far lldpd -I t1,t4
}
layout_aware() {
    add vmbr0 type bridge vlan_filtering 1; join vmbr0 eno1; guest vmbr0; far_vlans t1
    for l in 0 1; do
        bridge vlan add dev eno1 vid "1$l"; bridge vlan add dev vmbr0 vid "1$l" self
        ip link add "vmbr0.1$l" link vmbr0 type vlan id "1$l"; own $l "vmbr0.1$l"
    done
}
layout_vnet() {
    link0; add vnet type bridge; ip link add ln_vnet type veth peer pr_vnet; join vnet ln_vnet; join vmbr0 pr_vnet
    own 1 vnet; peers 1 t1
    sysctl -qw net.ipv4.conf.vmbr0.arp_ignore=1 net.ipv4.conf.vnet.arp_ignore=1
}

bonded() { bridge_ vmbr0 bond0; own 0 vmbr0; peers 0 sw; apart; }
layout_backup() { bond active-backup; far_switch; bonded; }
layout_lacp() { lacp; far_lacp; bonded; }
layout_lacp_alone() { lacp; far_switch; bonded; }
layout_bond_vlans() {
    lacp; far_lacp; far_vlans sw
    for l in 0 1; do ip link add "bond0.1$l" up link bond0 type vlan id "1$l"; done
    bridge_ vmbr0v10 bond0.10; own 0 vmbr0v10; own 1 bond0.11
    bridge_ vmbr0 bond0; guest vmbr0
}

start_ovs() {
    [ ! -e /run/conf.db ] || return 0
    modprobe openvswitch
    mkdir -p /run/openvswitch
    ovsdb-tool create /run/conf.db /usr/share/openvswitch/vswitch.ovsschema
    ovsdb-server /run/conf.db --remote=punix:/run/openvswitch/db.sock --detach --pidfile >/dev/null 2>&1
    ovs-vswitchd --detach --pidfile >/dev/null 2>&1
}
ovs_vlans() {
    start_ovs; ip tuntap add tap100i0 mode tap
    ovs-vsctl add-br vmbr0 -- "$@" -- add-port vmbr0 tap100i0 \
        -- add-port vmbr0 vlan10 tag=10 -- set interface vlan10 type=internal \
        -- add-port vmbr0 vlan11 tag=11 -- set interface vlan11 type=internal
    own 0 vlan10; own 1 vlan11; ip link set eno1 up
}
layout_ovs() { ovs_vlans add-port vmbr0 eno1; far_vlans t1; }
layout_ovs_bond() {
    ovs_vlans add-bond vmbr0 bond0 eno1 eno2 lacp=active bond_mode=balance-tcp other_config:lacp-time=fast
    ip link set eno2 up; far_lacp; far_vlans sw
}
layout_ovs_apart() {
    start_ovs
    ovs-vsctl add-br vmbr0 -- add-port vmbr0 eno1 -- add-br vmbr1 -- add-port vmbr1 eno4
    ip link set eno1 up; ip link set eno4 up; own 0 vmbr0; own 1 vmbr1; peers 0 t1; peers 1 t4
}

# wireguard NETWORK: link 1 is a tunnel through that network. A further peer, which is no node, is behind link 0.
wireguard() {
    umask 077; wg genkey >/run/near.key; wg genkey >/run/far.key
    ip link add wg0 type wireguard; far link add wg0 type wireguard
    wg set wg0 listen-port 51820 private-key /run/near.key \
        peer "$(wg pubkey </run/far.key)" allowed-ips 10.10.1.2/31 endpoint "$1.2:51820" \
        peer "$(wg genkey | wg pubkey)" allowed-ips 10.10.1.0/24 endpoint 10.10.0.9:51820
    ip netns exec far wg set wg0 listen-port 51820 private-key /run/far.key peer "$(wg pubkey </run/near.key)" allowed-ips 10.10.1.1/32
    own 1 wg0; peers 1 wg0
}
layout_wireguard() { link0; wireguard 10.10.0; }
layout_wireguard_apart() { link0; own 4 eno4; peers 4 t4; wireguard 10.10.4; }
layout_vxlan() {
    link0
    ip link add vxlan_vnet type vxlan id 7 dstport 4789; bridge fdb append 00:00:00:00:00:00 dev vxlan_vnet dst 10.10.0.2
    bridge_ vnet vxlan_vnet; own 1 vnet
    far link add vx type vxlan id 7 dstport 4789 remote 10.10.0.1; peers 1 vx
}
layout_gre() {
    link0
    ip link add gre1 type gre local 10.10.0.1 remote 10.10.0.2; own 1 gre1
    far link add gre1 type gre local 10.10.0.2 remote 10.10.0.1; peers 1 gre1
}

layout_mesh() {
    link0
    for n in 2 3; do
        own 1 "eno$n"; ip route add "10.10.1.$n/32" dev "eno$n"
        far addr add "10.10.1.$n/32" dev "t$n"; far link set "t$n" up
        far rule add from "10.10.1.$n" table "$n"; far route add 10.10.1.1 dev "t$n" table "$n"
    done
}
# routed LINK DEVICE NETWORK: the link's addresses are single ones, with routes through that network.
routed() {
    own "$1" "$2" 32; peers "$1" lo 32
    for n in 2 3; do ip route add "10.10.$1.$n" via "10.10.$3.$n"; done
    far route add "10.10.$1.1" via "10.10.$3.1"
}
layout_fabric() { link0; add dummy_f type dummy; routed 1 dummy_f 0; }
layout_fabric_apart() { own 3 eno1; peers 3 t1; own 4 eno4; peers 4 t4; routed 0 lo 3; routed 1 lo 4; }

# The events other than a pulled cable. Each is the last of its layout, or replaces the one before.
event_half_duplex() { ethtool -s eno4 speed 1000 duplex half autoneg off; }
event_slow() { ethtool -s eno4 speed 100 duplex full autoneg off; }
event_fast() { ethtool -s eno4 speed 1000 duplex full autoneg off; }
event_outside() { far link set t2 nomaster; far link set t2 up; }
