package describe

import (
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/topology"
)

// These actions send somebody to the cables, ports or switches of their target's link.
var (
	restoresPaths = []incident.Action{incident.ActionRepair, incident.ActionRepairOrDevice, incident.ActionStartOrRepair}
	touchesLink   = slices.Concat(restoresPaths, []incident.Action{
		incident.ActionStopLoss, incident.ActionRemoveFilter, incident.ActionAlignMTU, incident.ActionRemoveBondMember,
	})
)

// workOn returns the instruction to work on some paths. It names the other links that are down there, and the unreachable nodes that
// are known to be running.
func workOn(f *facts.Facts, action incident.Action, paths incident.Target, open []checker.Incident) incident.Instruction {
	in := incident.Instruction{Action: action, Target: paths}
	in.Down, in.DownSince = deadLinksAt(f, paths, open)
	if slices.Contains(restoresPaths, action) {
		in.Running, _ = byRunning(f, slices.Concat(paths.Nodes, paths.Across))
	}

	return in
}

// otherLinksFirst returns the instruction to repair the dead links first, because the link of the paths is the only one that still
// works.
func otherLinksFirst(f *facts.Facts, paths incident.Target, down []int, open []checker.Incident) incident.Instruction {
	in := incident.Instruction{Action: incident.ActionRepairOtherLinks, Target: paths}
	in.Down, in.DownSince = deadLinksOr(f, paths, down, open)

	return in
}

// deadLinkFirst returns the instruction to repair a dead link, if the given action would touch the only working link on some paths and
// so could partition the cluster. That can happen because an incident keeps its link for a while after the link has recovered, and may
// cover all links although only one is down.
func deadLinkFirst(f *facts.Facts, action incident.Action, paths incident.Target, open []checker.Incident) (in incident.Instruction, found bool) {
	if len(f.In.Cluster.Links) < 2 || !slices.Contains(touchesLink, action) {
		return in, false
	}

	at, ofCut := linksAt(f, paths, action == incident.ActionStopLoss && paths.Link == incident.AllLinks), slices.Contains(restoresPaths, action)
	if at.last == incident.AllLinks || at.dead[paths.Link] > 0 || (at.cut && ofCut) {
		// The action is safe: every pair has two working links, the target link is already down, or the action restores a pair that
		// has no link left.
		return in, false
	}

	if k := slices.IndexFunc(f.In.Cluster.Links, func(l topology.Link) bool { return at.dead[l.Number] == at.pairs }); k >= 0 && ofCut {
		paths.Link = f.In.Cluster.Links[k].Number
		in = workOn(f, incident.ActionRepair, paths, open)
		in.Avoid = incident.AvoidOtherLinks

		return in, true
	}

	paths.Link = at.last

	return otherLinksFirst(f, paths, linksWhere(f, func(link int) bool { return link != at.last && at.dead[link] > 0 }), open), true
}

// linksWhere returns the numbers of the links that meet a condition.
func linksWhere(f *facts.Facts, condition func(link int) bool) (numbers []int) {
	for _, l := range f.In.Cluster.Links {
		if condition(l.Number) {
			numbers = append(numbers, l.Number)
		}
	}

	return numbers
}

// targetLinks is the present state of all links between the nodes of a target.
type targetLinks struct {
	cut   bool // Some pair has no link left. The other fields leave such pairs out.
	pairs int
	dead  map[int]int // For each link, the number of pairs between which it is dead.
	last  int         // It is the only link left for some pair. AllLinks: there is no such pair.
}

// linksAt returns the state of the links of a target. allLossy says that all of them lose packets. knet then takes one or the other
// down for a moment, and such a link needs no repair of its own.
func linksAt(f *facts.Facts, t incident.Target, allLossy bool) targetLinks {
	at := targetLinks{dead: map[int]int{}, last: incident.AllLinks}
	t.Link = incident.AllLinks

	graded, down := map[facts.Pair]bool{}, map[incident.Path]bool{}
	for _, g := range f.Grades {
		if p := g.Path; covers(t, p) && !f.Departed(p.A) && !f.Departed(p.B) {
			graded[facts.PairOf(p.A, p.B)] = true

			flaps := allLossy && (f.Damage[p] == facts.LosesSome || f.Damage[p] == facts.LosesMuch)
			down[p] = down[p] || (g.Health == facts.LinkDown && !flaps && !facts.LinkReturns(f, p.Link))
		}
	}
	silent := func(p incident.Path) bool { return f.Damage[p] == facts.CarriesNothing && (down[p] || !allLossy) }

	for p := range graded {
		// knet and the bulletins report a repair late. If they suggest that no link is left, trust only the recent probes.
		dead, left := splitLinks(f, p, func(x incident.Path) bool { return down[x] || silent(x) })
		if len(left) == 0 {
			dead, left = splitLinks(f, p, silent)
		}

		switch len(left) {
		case 0:
			at.cut = true
			continue
		case 1:
			at.last = max(at.last, left[0])
		}

		at.pairs++
		for _, link := range dead {
			at.dead[link]++
		}
	}

	return at
}

// splitLinks divides the links between two nodes.
func splitLinks(f *facts.Facts, p facts.Pair, isDead func(incident.Path) bool) (dead, left []int) {
	for _, link := range f.In.Cluster.Links {
		if isDead(incident.PathOf(p[0], p[1], link.Number)) {
			dead = append(dead, link.Number)
		} else {
			left = append(left, link.Number)
		}
	}

	return dead, left
}
