package agent_test

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// withMonitors is a Proxmox VE of which only ceph.conf is known.
type withMonitors struct{ conf string }

func (withMonitors) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (p withMonitors) Latest() proxmox.Snapshot {
	return proxmox.Snapshot{At: time.Now(), CephMonitors: proxmox.ParseCephMonitors(p.conf)}
}

// TestCablingAndCeph: the standing knows the link whose port leads to the quorum device, and the site that Ceph needs.
func TestCablingAndCeph(t *testing.T) {
	tier.Long(t)

	layout := scenario.Cluster{Sites: []int{2, 2}, Links: 2, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}}
	management := netip.MustParseAddr("192.0.2.1")

	// Each link has its own card. The address for management is on a VLAN of the second one.
	host := dropping(time.Now())
	host.Source = func(netip.Addr) (netip.Addr, error) { return management, nil }
	host.Interfaces = func(ends []netdev.End) (out []nic.Interface, _ error) {
		for _, end := range ends {
			i := nic.Interface{Link: end.Link, Address: end.Addr, Name: fmt.Sprint("eno", end.Link)}
			if end.Addr == management {
				i.Name = "eno1.7"
				i.Below = []string{"eno1"}
			}
			i.Ports = []nic.Port{{Name: strings.TrimSuffix(i.Name, ".7")}}
			out = append(out, i)
		}
		return out, nil
	}

	prepare := func(n *simulation.Node) {
		n.Config.Host = host
		n.Config.Proxmox = withMonitors{conf: "[mon.a1]\n[mon.a2]\n[mon.b1]\n"}
	}
	inWorld(t, layout, prepare, func(w *world) {
		w.Sleep(10 * time.Second)

		s := w.Report(4).Standing
		if s.Cabling == nil || !s.Cabling.DeviceKnown || !slices.Equal(s.Cabling.DeviceLinks, []int{1}) {
			t.Errorf("the cabling is %+v", s.Cabling)
		}
		if want := "quorum survives the loss of any one node, but not of site a (for Ceph)"; s.State != checker.Safe || s.Reason.String() != want {
			t.Errorf("the standing is %v: %v; want Safe: %s", s.State, s.Reason, want)
		}

		// Without b1 Corosync can spare another node, and Ceph cannot.
		w.Stop(scenario.Stoppage{What: fault.CorosyncStopped, Node: 3})
		w.Sleep(20 * time.Second)

		s = w.Report(4).Standing
		costsCeph := func(f checker.NextFailure) bool {
			return f.Name == "node a1" && f.Worse && f.Now.MayFail == checker.Yes && strings.Contains(f.Now.Text, "leaves Ceph without quorum")
		}
		if s.State != checker.AtRisk || s.SpareNodes != 0 || !slices.ContainsFunc(s.Next, costsCeph) {
			t.Errorf("without b1 the standing is %+v", s)
		}
	})
}
