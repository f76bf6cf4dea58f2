package scenario_test

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/lab"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRealShutdown shuts three real nodes down in any order and at any speed, and starts them again, time after time.
// A round takes about 17 s. A late message about one fails the next.
func TestRealShutdown(t *testing.T) {
	tier.Nightly(t)
	lab.Require(t)
	tier.RealTime(t)

	c := scenario.Cluster{Sites: []int{3}, Links: 1}
	w := stoppingWorld{newLabWorld(t, c, build(t))}

	seeds := tier.Series(t, 0, 0, 20)
	for k, seed := range seeds {
		afterwards := 2 * time.Second
		if k == len(seeds)-1 {
			afterwards = 8 * time.Second
		}

		s := scenario.GenerateShutdown(seed, c, 4*time.Second)
		if violations := scenario.PlayShutdown(w, nil, s, afterwards); len(violations) > 0 {
			t.Fatalf("seed %d: %v\n%s\n%v", seed, s, strings.Join(violations, "\n"), w.lab.Quality())
		}
		t.Logf("seed %d was silent", seed)
	}
}

// stoppingWorld is a laboratory whose nodes are shut down as by systemd.
type stoppingWorld struct{ *labWorld }

func (w stoppingWorld) StopAgent(node uint32) {
	w.must(syscall.Kill(w.agents[node-1].PID(), syscall.SIGTERM))
}

// Stop lets the agent of a node end before its power goes.
func (w stoppingWorld) Stop(s scenario.Stoppage) {
	if s.What == fault.PowerOff {
		w.must(w.agents[s.Node-1].Do(labscenario.Stop))
	}
	w.labWorld.Stop(s)
}

func (w stoppingWorld) Boot(node uint32) {
	w.off[node] = false
	w.must(w.agents[node-1].Do(labscenario.Start))
}
