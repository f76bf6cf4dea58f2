package agent

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe"
)

// TestProbesHaveTheClassOfCorosync: the socket of the running Corosync decides, whatever the file says.
func TestProbesHaveTheClassOfCorosync(t *testing.T) {
	const (
		expedited = 46 << 2
		stopped   = 0
		nodes     = `nodelist {
  node {
    name: a
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: b
    nodeid: 2
    ring0_addr: 10.0.0.2
  }
}
`
	)

	for name, test := range map[string]struct {
		key          string
		socket, want uint8
		finding      bool
	}{
		"no key":                      {"", corosync.DefaultTOS, corosync.DefaultTOS, false},
		"Corosync uses the key":       {"ip_dscp: 46", expedited, expedited, false},
		"Corosync ignores the key":    {"ip_dscp: 46", corosync.DefaultTOS, corosync.DefaultTOS, true},
		"removed without any restart": {"", expedited, expedited, true},
		"Corosync does not run":       {"ip_dscp: 46", stopped, corosync.DefaultTOS, false},
	} {
		config, err := corosync.Parse("corosync.conf", strings.NewReader("totem {\n  version: 2\n  "+test.key+"\n}\n"+nodes))
		if err != nil {
			t.Fatal(err)
		}

		socketTOS := func(at netip.AddrPort) (uint8, bool) {
			return test.socket, test.socket != stopped && at.String() == "10.0.0.1:5405"
		}
		cluster := &corosyncCluster{config: Config{Host: &Host{SocketTOS: socketTOS}}}

		p := &plan{config: config, settings: &Settings{NodeName: "a"}, owners: map[probe.Path]linkKey{}}
		if err := cluster.complete(t.Context(), p); err != nil {
			t.Fatal(err)
		}

		finding := slices.ContainsFunc(p.warnings, func(w corosync.Problem) bool { return w.Key == "totem.ip_dscp" })
		if got := p.targets[0].TOS; got != test.want || finding != test.finding {
			t.Errorf("%s: the probes have TOS %#x; warnings: %v", name, got, p.warnings)
		}
	}
}
