package describe

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// TestLineReportedByPeer: only a peer reports a lossy line. This node still names both sites.
func TestLineReportedByPeer(t *testing.T) {
	f := &facts.Facts{}
	f.Now = time.Unix(3600, 0)
	f.Nodes = []topology.Node{{ID: 1, Site: "a"}, {ID: 2, Site: "a"}, {ID: 3, Site: "b"}, {ID: 4, Site: "b"}}

	i := &checker.Incident{Cause: incident.Loss, Since: f.Now.Add(-time.Hour)}
	uplink := incident.Target{Kind: incident.TargetUplink, Sites: []string{"b"}, Nodes: f.Refs([]uint32{3, 4}), Link: incident.AllLinks}

	if got, want := checker.PathsText(markUncertainEnd(f, i, uplink)).String(), "the network between sites a and b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	f.Nodes = append(f.Nodes, topology.Node{ID: 5, Site: "c"})
	if got := markUncertainEnd(f, i, uplink); !got.EitherEnd {
		t.Errorf("with three sites the line is unknown, but the target is %+v", got)
	}
}
