package source

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/ceph"
)

// The words of --ceph that are no nodes.
const (
	cephNone    = "none"
	cephOutside = "outside"
	cephDevice  = "qdevice"
)

// addCeph replaces the monitors that an agent reports by those of --ceph, or else by those of a ceph.conf.
func (p *Plan) addCeph(ctx context.Context, in *whatif.Input) (err error) {
	c := &in.Cluster

	file := p.CephConfig
	if file == "" && p.aboutThisNode() && c.Conf.File != whatif.Planned {
		file = OwnCephFile()
	}

	switch {
	case p.Ceph == cephNone:
		c.Ceph = nil
	case p.Ceph != "":
		c.Ceph, err = p.namedMonitors(in)
	case file != "":
		c.Ceph, err = p.monitorsOf(ctx, file, c)
	}

	return err
}

// namedMonitors returns the monitors of --ceph. They may be on a node or a device that a change adds.
func (p *Plan) namedMonitors(in *whatif.Input) (*whatif.Ceph, error) {
	const advice = "--ceph pve1,pve2,pve3; outside is a monitor at a separate site, qdevice one on the QDevice's server"

	changed, err := in.Cluster.With(p.allChanges(&in.Cluster))
	if err != nil {
		return nil, err
	}
	hosts := append(in.Cluster.Hosts(), changed.Hosts()...)

	named := &whatif.Ceph{}
	for _, name := range whatif.SplitList(p.Ceph) {
		m := whatif.Monitor{Name: name}

		switch {
		case slices.ContainsFunc(hosts, func(h whatif.Host) bool { return h.Name == name }):
			m.Node = name
		case name == cephDevice && changed.Quorum.Device != nil:
			m.WithDevice = true
		case name != cephOutside:
			return nil, input.Errorf(advice, "--ceph: the cluster has no %q", name)
		}

		if name != cephOutside && slices.Contains(named.Monitors, m) {
			return nil, input.Errorf(advice, "--ceph names %s twice", name)
		}
		named.Monitors = append(named.Monitors, m)
	}
	if len(named.Monitors) == 0 {
		return nil, input.Errorf(advice, "--ceph names no monitor")
	}

	return named, nil
}

// monitorsOf returns the monitors of the Ceph of a ceph.conf. It asks Ceph itself, also about its pools, unless the cluster is
// taken to be healthy.
func (p *Plan) monitorsOf(ctx context.Context, file string, c *whatif.Cluster) (*whatif.Ceph, error) {
	text, err := ReadFile(file, MaxText)
	if err != nil {
		return nil, input.WithHint(err, "--ceph none leaves Ceph out, and --ceph NODE,NODE,NODE names its monitors")
	}

	if !p.Healthy {
		quorum, err := ceph.ReadQuorum(ctx, ctl.Exec{}, file)
		if err == nil {
			data := (&ceph.Pools{Runner: ctl.Exec{}, Conf: file}).Read(ctx)
			placed := whatif.PlaceQuorum(cmp.Or(data.Quorum, &quorum), c.Hosts(), c.DeviceHost())
			placed.PlaceData(data, c.Hosts())

			return placed, nil
		}

		p.notes = append(p.notes, fmt.Sprintf("Ceph could not be asked (%v), so the monitors in %s are assumed to run", err, file))
	}

	monitors := proxmox.ParseCephMonitors(string(text))
	if len(monitors) == 0 && p.CephConfig != "" {
		return nil, input.Errorf("--ceph NODE,NODE,NODE names the monitors", "%s has neither mon_host nor a section [mon.NAME]", file)
	}

	return whatif.PlaceMonitors(monitors, c.Hosts(), c.DeviceHost()), nil
}

// CephConfig is where Proxmox VE keeps the configuration of its own Ceph.
const CephConfig = "/etc/pve/ceph.conf"

// OwnCephFile returns the ceph.conf of this node's cluster; "" if it has none.
func OwnCephFile() string {
	if !cephConfigured(CephConfig, "/etc/ceph/ceph.conf") {
		return ""
	}

	return CephConfig
}

// cephConfigured reports whether a ceph.conf may exist. While /etc/pve is not mounted, only the link to it shows that.
func cephConfigured(file, link string) bool {
	if _, err := os.Stat(file); !os.IsNotExist(err) {
		return true
	}

	target, err := os.Readlink(link)

	return err == nil && target == file
}
