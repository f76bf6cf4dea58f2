package netdev

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

const sysNet = "/sys/class/net"

// Take reads the network of this host.
func Take() (*Snapshot, error) {
	links, err := netlink.LinkList()
	if err != nil {
		return nil, fmt.Errorf("interfaces: %w", err)
	}
	addresses, err := readAddresses()
	if err != nil {
		return nil, err
	}

	names := map[int]string{}
	for _, l := range links {
		names[l.Attrs().Index] = l.Attrs().Name
	}

	s := &Snapshot{Routes: map[string][]string{}, lookUp: func(q query) []string { return exits(q, names) }}
	var tunnels tunnelReader
	for _, l := range links {
		d := readDevice(l, names)
		d.Addresses, d.Tunnel = addresses[l.Attrs().Index], tunnels.read(l)
		s.Devices = append(s.Devices, d)
	}

	if slices.ContainsFunc(s.Devices, func(d Device) bool { return d.Kind == "openvswitch" }) {
		s.OVS = readOVS()
	}

	return s, nil
}

func readDevice(l netlink.Link, names map[int]string) Device {
	a := l.Attrs()
	d := Device{Name: a.Name, Kind: l.Type(), MTU: a.MTU, Loopback: a.Flags&net.FlagLoopback != 0, Master: names[a.MasterIndex]}

	parent := a.ParentIndex
	if v, ok := l.(*netlink.Vxlan); ok {
		parent = v.VtepDevIndex
	}
	if inOtherNamespace := a.NetNsID >= 0; !inOtherNamespace && parent != a.Index {
		d.Parent = names[parent]
	}

	if d.Parent == "" && !d.leadsToGuest() {
		_, err := os.Stat(filepath.Join(sysNet, d.Name, "device"))
		d.Physical = err == nil
	}
	if d.Physical {
		if driver, err := os.Readlink(filepath.Join(sysNet, d.Name, "device", "driver")); err == nil {
			d.Driver = filepath.Base(driver)
		}
	}
	d.State = readState(&d, a.Slave != nil && a.Slave.SlaveType() == "bond")

	return d
}

func stateFiles(d *Device, bonded bool) []string {
	switch {
	case d.Kind == "bond":
		return []string{fileMode, fileMembers, fileLACPRate, fileAggregate, filePartner}
	case bonded:
		return []string{fileOperState, fileSpeed, fileDuplex, fileMemberLink, fileMemberAggregate, fileMemberPartner}
	case d.Physical:
		return []string{fileOperState, fileSpeed, fileDuplex}
	}

	return nil
}

// readState returns the State of a device as it is now. It leaves out the files that cannot be read.
func readState(d *Device, bonded bool) map[string]string {
	files := stateFiles(d, bonded)
	if files == nil {
		return nil
	}

	state := map[string]string{}
	for _, file := range files {
		if text, err := os.ReadFile(filepath.Join(sysNet, d.Name, file)); err == nil {
			state[file] = strings.TrimSpace(string(text))
		}
	}

	return state
}

// readAddresses returns the addresses by the index of their device.
func readAddresses() (map[int][]Address, error) {
	all, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil {
		return nil, fmt.Errorf("addresses: %w", err)
	}

	out := map[int][]Address{}
	for _, a := range all {
		found := Address{Addr: addrOf(a.IP), Leased: a.Flags&unix.IFA_F_PERMANENT == 0}
		if ones, bits := a.Mask.Size(); a.Peer == nil && bits == found.Addr.BitLen() {
			found.Network = netip.PrefixFrom(found.Addr, ones).Masked()
		}
		out[a.LinkIndex] = append(out[a.LinkIndex], found)
	}

	return out, nil
}

// addrOf returns an invalid address for one that is missing or unspecified.
func addrOf(ip net.IP) netip.Addr {
	if addr, _ := netip.AddrFromSlice(ip); !addr.Unmap().IsUnspecified() {
		return addr.Unmap()
	}

	return netip.Addr{}
}

// exits asks the kernel for the devices of a route. It takes the whole route, because a single packet shows only one of
// several equal-cost paths.
func exits(q query, names map[int]string) (devices []string) {
	options := &netlink.RouteGetOptions{SrcAddr: q.from.AsSlice(), Mark: q.mark, FIBMatch: true}
	routes, _ := netlink.RouteGetWithOptions(q.to.AsSlice(), options) // An error means that there is no route.

	for _, r := range routes {
		devices = append(devices, names[r.LinkIndex])
		for _, hop := range r.MultiPath {
			devices = append(devices, names[hop.LinkIndex])
		}
	}
	slices.Sort(devices)

	return slices.DeleteFunc(slices.Compact(devices), func(name string) bool { return name == "" })
}
