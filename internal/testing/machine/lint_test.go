package machine

import (
	_ "embed"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
)

//go:embed testdata/corosync.conf
var conf string

// findings returns the codes that a scene adds to those of corosync.conf.
func findings(t *testing.T, s Scene) string {
	config, err := corosync.Parse("corosync.conf", strings.NewReader(conf))
	if err != nil {
		t.Fatal(err)
	}

	in := lint.Input{Config: config, Local: 1}
	usual := lint.Check(in)

	in.Interfaces = s.Interfaces()
	for _, end := range Ends() {
		for k, peer := range end.Peers {
			exit := s.Network.Routes[peer.String()+" from "+end.Addr.String()][0]
			in.Routes = append(in.Routes, lint.Route{Link: end.Link, Node: uint32(2 + k), Interface: exit})
		}
	}

	var codes []string
	for _, f := range lint.Check(in) {
		if !slices.ContainsFunc(usual, func(u finding.Finding) bool { return u.Code == f.Code }) {
			codes = append(codes, f.Code)
		}
	}
	slices.Sort(codes)

	return strings.Join(slices.Compact(codes), " ")
}

func TestFindings(t *testing.T) {
	const crowded = "links-one-port shared-with-guests"

	for _, tt := range []struct{ layout, event, want string }{
		{"one_switch", "", ""},
		{"lacp", "", ""},
		{"mesh", "", ""},
		{"fabric_apart", "", ""},
		{"ovs_apart", "", ""},

		{"plain", "", "shared-with-guests"},
		{"plain", "half_duplex", "port-slow shared-with-guests"},
		{"backup", "", "bond-active-backup"},
		{"lacp", "pull eno2", "bond-port-down"},
		{"lacp", "outside", "bond-port-down"},
		{"lacp_alone", "", "bond-alone"},
		{"aware", "", crowded},
		{"bond_vlans", "", crowded},
		{"ovs", "", crowded},
		{"ovs_bond", "outside", "bond-port-down " + crowded},
		{"fabric", "", "links-one-port"},
		{"wireguard", "", "link-tunnel links-one-port"},
		{"wireguard_apart", "", "link-tunnel"},
		{"vxlan", "", "link-tunnel links-one-port"},
	} {
		if got := findings(t, Recorded(t, tt.layout).After(t, tt.event)); got != tt.want {
			t.Errorf("%s %s: found %q, want %q", tt.layout, tt.event, got, tt.want)
		}
	}
}

// TestUnknownPorts takes away what a reader without privileges cannot see.
func TestUnknownPorts(t *testing.T) {
	for _, layout := range []string{"ovs", "ovs_bond", "wireguard", "vxlan"} {
		s := Recorded(t, layout)[0]

		s.Network.OVS = nil
		for _, d := range s.Network.Devices {
			if d.Tunnel != nil {
				d.Tunnel.Remotes = nil
			}
		}

		if ports := s.Interfaces()[1].Ports; len(ports) > 0 {
			t.Errorf("%s: link 1 has the ports %+v", layout, ports)
		}
	}
}
