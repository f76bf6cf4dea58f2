package describe

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// aim chooses the paths that an instruction is about, and the trouble that it must end there. The paths of an incident are
// those that it has had so far. If a repair has left only others of its place broken, or has left them dead instead of
// lossy, the damage decides.
func aim(f *facts.Facts, i *checker.Incident, paths incident.Target) (incident.Target, checker.Cause) {
	cause := i.Cause
	if cause == incident.Knet && i.Verdict.Kind == policy.Flap && i.Verdict.ActiveLevel != policy.Urgent {
		cause = incident.Loss // A filter would keep the link down.
	}
	if silentAfterDelay(i) {
		cause = incident.Cut
	}
	if cause != incident.Cut && cause != incident.Loss && !Divides(f, i) || justBegan(f, i) || repairUnderWay(f) {
		return paths, cause
	}

	// A node that nobody hears may be off, and has an incident of its own.
	heard := func(node uint32) bool { return !f.Departed(node) && !allSilent(f, f.Refs([]uint32{node})) }
	left := f.Damage.Where(func(p incident.Path) bool { return i.Place.Concerns(p) && heard(p.A) && heard(p.B) })

	onlyLoss := cause == incident.Loss && !Divides(f, i)
	curable := func(t incident.Target) bool {
		return len(f.Damage.Where(func(p incident.Path) bool { return covers(t, p) && !(onlyLoss && f.Damage[p] == facts.CarriesNothing) })) > 0
	}
	if len(left) == 0 || curable(paths) {
		return paths, cause
	}

	if stillNamed := left.Where(func(p incident.Path) bool { return covers(paths, p) }); len(stillNamed) == 0 {
		paths = mostDamaged(f, left)
	}
	if !curable(paths) {
		cause = incident.Cut
	}

	return paths, cause
}

// repairUnderWay reports whether a path has recovered so recently that others may still seem broken.
func repairUnderWay(f *facts.Facts) bool {
	return slices.ContainsFunc(f.Peers, func(p *facts.Peer) bool { return facts.JustRecovered(f, p.Node.ID) })
}

// mostDamaged returns the damaged paths of the node that has most of them.
func mostDamaged(f *facts.Facts, d facts.Damage) incident.Target {
	pathsOf := map[uint32][]incident.Path{}
	for p := range d {
		pathsOf[p.A] = append(pathsOf[p.A], p)
		pathsOf[p.B] = append(pathsOf[p.B], p)
	}

	node := slices.MaxFunc(slices.Sorted(maps.Keys(pathsOf)), func(a, b uint32) int { return cmp.Compare(len(pathsOf[a]), len(pathsOf[b])) })

	var others []uint32
	link := pathsOf[node][0].Link
	for _, p := range pathsOf[node] {
		others = append(others, p.A+p.B-node)
		if p.Link != link || len(f.In.Cluster.Links) == 1 {
			link = incident.AllLinks
		}
	}
	slices.Sort(others)

	t := incident.Target{Kind: incident.TargetNetwork, Nodes: f.Refs(slices.Compact(others)), Across: f.Refs([]uint32{node}), Link: link}
	if len(t.Nodes) == 1 {
		t.Kind = incident.TargetPath
	}

	return t
}
