package measure_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/probe/stamp"
)

// TestPortsOfCorosync checks that a measurement uses the agents' port on link 7, and avoids Corosync's even if asked for it.
func TestPortsOfCorosync(t *testing.T) {
	file := filepath.Join(t.TempDir(), "corosync.conf")
	if err := os.WriteFile(file, []byte(corosynctest.StretchedConf(8)), 0o600); err != nil {
		t.Fatal(err)
	}

	var c config.Config
	c.Probe.Port = 5412
	h, err := measure.Look(t.Context(), c, file)
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		remote      string
		asked, want uint16
	}{
		{"10.50.1.2", 0, 5412},
		{"10.57.1.2", 0, 5420},
		{"10.50.1.2", 5405, 5413},
		{"10.57.1.2", 6000, 6000},
		{"198.51.100.7", 0, 5412},
	} {
		target := measure.Target{Remote: netip.MustParseAddr(test.remote)}
		if got := h.Probes(stamp.Master{}, test.asked).PortTo(target); got != test.want {
			t.Errorf("%s with --port %d: port %d, want %d", test.remote, test.asked, got, test.want)
		}
	}
}
