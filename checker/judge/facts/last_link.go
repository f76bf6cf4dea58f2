package facts

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// readFaultyLastLink reports whether two nodes have a path with packet loss or high latency, and no healthy path. Package writes
// determines later whether HA tolerates that.
func readFaultyLastLink(f *Facts, open []checker.Incident) bool {
	var slow []*checker.Incident
	for k := range open {
		if i := &open[k]; i.Slow() && i.Severity >= checker.Warning && FaultLasts(f, i) {
			slow = append(slow, i)
		}
	}
	if len(slow)+len(f.Damage) == 0 {
		return false
	}

	faulty := func(p incident.Path) bool {
		return f.Damage[p] != NoKnownHarm || slices.ContainsFunc(slow, func(i *checker.Incident) bool { return i.ShowsOn(p) })
	}

	return slices.ContainsFunc(f.Grades, func(g grade) bool {
		healthy := func(l topology.Link) bool { return !faulty(incident.PathOf(g.Path.A, g.Path.B, l.Number)) }

		return f.Damage[g.Path] != CarriesNothing && !slices.ContainsFunc(f.In.Cluster.Links, healthy)
	})
}

// readRelieved returns the nodes whose Corosync runs with the emergency timers, ascending.
func readRelieved(f *Facts) (nodes []uint32) {
	if f.In.Cluster.Relief.Active() {
		nodes = append(nodes, f.Local.ID)
	}
	for _, p := range f.Peers {
		if p.View != nil && p.View.Relieved && p.InRing() {
			nodes = append(nodes, p.Node.ID)
		}
	}
	slices.Sort(nodes)

	return nodes
}

// ReloadHarms reports whether a reload of Corosync would cancel the emergency timers while they are needed.
func ReloadHarms(f *Facts) bool { return len(f.Writes.Last) > 0 || NeedsRelief(f) }

// NeedsRelief reports whether the emergency timers are set, and their fault lasts.
func NeedsRelief(f *Facts) bool {
	return len(f.Relieved) > 0 && (f.FaultyLastLink || len(f.Writes.Last) > 0 || f.Split != nil)
}
