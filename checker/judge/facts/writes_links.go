package facts

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
)

// This file finds the links that carry Corosync's traffic between two nodes. A healthy backup link protects HA only if knet
// uses it, and in passive mode knet stays on the preferred link for as long as enough of its pings are answered.

// stallingLoss is the loss of round trips that can explain a countdown. On real daemons, the lowest packet loss that
// has caused one was 5 % in each direction.
const stallingLoss policy.RoundTrips = 0.08

// linkMode returns totem.link_mode, as the model of the writes has it.
func (f *Facts) linkMode() totem.LinkMode {
	if f.In.Writes == nil {
		return totem.Passive
	}

	return f.In.Writes.Mode
}

// workingPaths returns the paths between the ends of p that are not down, in the order in which knet prefers them.
func (f *Facts) workingPaths(p incident.Path) (paths []incident.Path) {
	links := slices.Clone(f.In.Cluster.Links)
	slices.SortStableFunc(links, func(a, b topology.Link) int { return cmp.Compare(b.Priority, a.Priority) })

	for _, l := range links {
		if path := incident.PathOf(p.A, p.B, l.Number); !f.IsDown(path) {
			paths = append(paths, path)
		}
	}

	return paths
}

// BackupOf returns the path that knet would use without p. It returns false if there is none.
func (f *Facts) BackupOf(p incident.Path) (incident.Path, bool) {
	others := slices.DeleteFunc(f.workingPaths(p), func(other incident.Path) bool { return other == p })
	if len(others) == 0 {
		return incident.Path{}, false
	}

	return others[0], true
}

// isPreferred reports whether p alone carries the traffic between its ends whenever knet has it up.
func (f *Facts) isPreferred(p incident.Path) bool {
	return f.linkMode() == totem.Passive && slices.Index(f.workingPaths(p), p) == 0
}

// isConnected reports whether knet has a path up at one of its ends.
func (f *Facts) isConnected(p incident.Path) bool {
	return slices.ContainsFunc(f.Grades, func(g grade) bool { return g.Path == p && g.connected })
}

// loses reports whether a path loses at least a share of its round trips.
func (f *Facts) loses(p incident.Path, share policy.RoundTrips) bool {
	return f.Damage[p] == LosesMuch || (f.Damage[p] == LosesSome && f.LossOf(p).InTenSeconds >= share)
}

// lossInUse is the packet loss that may be holding up the writes to /etc/pve.
type lossInUse struct {
	// paths are the lossy paths of those members whose traffic takes no healthy link, in order. A write needs all members,
	// so one such pair of nodes can stall the writes of any node.
	paths []incident.Path

	// explainedAt is when a network partition, or a bad link without a backup, last explained all countdowns.
	explainedAt time.Time
}

// readLossInUse finds the lossy paths that may be delaying writes. prev is the State of the last Step.
func readLossInUse(f *Facts, prev *State) lossInUse {
	// After a repair, the countdowns go on until the ring has formed and each LRM has tried again.
	const recovery = 3 * resuming

	loss := lossInUse{explainedAt: prev.lossInUse.explainedAt}
	if f.Split != nil || len(prev.writes.Last) > 0 {
		loss.explainedAt = f.Now
	}
	if f.Within(loss.explainedAt, recovery) {
		return loss
	}

	healthy := func(p incident.Path) bool { return !f.loses(p, stallingLoss) }
	for p := range f.Damage {
		if healthy(p) || !f.sharesWrites(p.A) || !f.sharesWrites(p.B) {
			continue
		}

		used := f.workingPaths(p)
		if f.linkMode() != totem.Active {
			used = used[:min(1, len(used))]
		}
		if len(used) > 0 && !slices.ContainsFunc(used, healthy) {
			loss.paths = append(loss.paths, p)
		}
	}
	slices.SortFunc(loss.paths, func(a, b incident.Path) int {
		return cmp.Or(cmp.Compare(a.A, b.A), cmp.Compare(a.B, b.B), cmp.Compare(a.Link, b.Link))
	})

	return loss
}

// stallingNow returns the paths whose packet loss explains a countdown that runs.
func (f *Facts) stallingNow() []incident.Path {
	waitsForRing := func(n checker.HANode) bool { return n.Counting == checker.Yes && n.Cause.WaitsForRing() }
	if f.HA == nil || !slices.ContainsFunc(f.HA.Nodes, waitsForRing) {
		return nil
	}

	return f.lossInUse.paths
}

// readStalling returns the paths whose packet loss explains a countdown, or has done so. A renewal that gets through is no
// repair, so a path stays in the list until its packet loss has fallen by more than chance explains.
func readStalling(f *Facts, prev []incident.Path) []incident.Path {
	paths := slices.Clone(f.stallingNow())
	for _, p := range prev {
		if f.loses(p, stallingLoss/2) && !slices.Contains(paths, p) {
			paths = append(paths, p)
		}
	}

	return paths
}

// staysInUse reports whether Corosync's traffic stays on a path that is too unreliable for HA, although it has a backup link.
// before says that it did so in the last Step.
//
// With the default ping timers, knet leaves a lossy link so often that large packets get through on the backup link, and only a
// countdown proves the opposite. At a high packet loss knet leaves the link with any timers, but returns within seconds.
// So the traffic counts as moved only when the path has been down for policy.LinkStaysDown.
func (f *Facts) staysInUse(p incident.Path, before bool) bool {
	link, _ := f.In.Cluster.Link(p.Link)
	knetKeepsIt := link.Timers.KeepsLossyLink() || slices.Contains(f.stallingNow(), p)

	return f.isPreferred(p) && (before || (knetKeepsIt && f.isConnected(p)))
}
