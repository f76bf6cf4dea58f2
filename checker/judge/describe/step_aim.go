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

// chooseTarget chooses the paths that an instruction names, and the cause that it must remove there. An incident keeps all paths that
// it has had so far. After a partial repair, other paths may be the broken ones, or lossy paths may now be down. The present damage
// then decides, or the instruction would point to paths that work.
func chooseTarget(f *facts.Facts, i *checker.Incident, paths incident.Target) (incident.Target, checker.Cause) {
	cause := i.Cause
	if cause == incident.Knet && i.Verdict.Kind == policy.Flap && i.Verdict.ActiveLevel != policy.Urgent {
		// The link flaps. A firewall would keep it down, so look for packet loss instead.
		cause = incident.Loss
	}
	if silentAfterDelay(i) {
		cause = incident.Cut
	}
	if (cause != incident.Cut && cause != incident.Loss && !Divides(f, i)) || justBegan(f, i) || repairUnderWay(f) {
		// The present damage does not cover other causes, and is unreliable just after a fault or a repair, while bulletins are
		// outdated.
		return paths, cause
	}

	// A node that nobody reaches may be off, and has its own incident.
	heard := func(node uint32) bool { return !f.Departed(node) && !allSilent(f, f.Refs([]uint32{node})) }
	left := f.Damage.Where(func(p incident.Path) bool { return i.Place.Concerns(p) && heard(p.A) && heard(p.B) })

	onlyLoss := cause == incident.Loss && !Divides(f, i)
	repairable := func(t incident.Target) bool {
		return len(f.Damage.Where(func(p incident.Path) bool { return covers(t, p) && !(onlyLoss && f.Damage[p] == facts.CarriesNothing) })) > 0
	}
	if len(left) == 0 || repairable(paths) {
		return paths, cause
	}

	if stillNamed := left.Where(func(p incident.Path) bool { return covers(paths, p) }); len(stillNamed) == 0 {
		paths = mostDamaged(f, left)
	}
	if !repairable(paths) {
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
