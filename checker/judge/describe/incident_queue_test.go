package describe

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestTrafficInto: the jobs of one site add up, but neither the paths of one node nor the two directions do.
func TestTrafficInto(t *testing.T) {
	backup := func(node uint32, rate float64) seenQueue {
		return seenQueue{incident.Queue{Traffic: incident.Traffic{Load: proxmox.Backup, Node: node, Rate: rate}}, node}
	}
	seen := []seenQueue{backup(1, 400), backup(1, 400), backup(2, 500), backup(3, 800), {by: 4}}

	f := &facts.Facts{}
	f.Nodes = []topology.Node{{ID: 1, Site: "a"}, {ID: 2, Site: "a"}, {ID: 3, Site: "b"}, {ID: 4, Site: "b"}}
	atOnce := trafficInto(f, seen)

	f.Nodes = []topology.Node{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}}
	withoutSites := trafficInto(f, seen)

	if atOnce.Rate != 900 || atOnce.Node != 1 || withoutSites.Rate != 800 {
		t.Errorf("got %+v, and %+v without sites", atOnce, withoutSites)
	}
	if mean := (incident.Traffic{}).With(atOnce).With(trafficInto(f, nil)).With(withoutSites); mean.Rate != 850 {
		t.Errorf("the mean is %+v", mean)
	}
}
