package describe

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file describes the fencing in an outage.

// FenceClauses says which of the nodes that went down were fenced and when, and then what has become of the guests of all of them.
func FenceClauses(f *facts.Facts, down []outage.Reset) []format.Text {
	var fenced format.Text
	if fences := slices.DeleteFunc(slices.Clone(down), func(r outage.Reset) bool { return !r.Fenced() }); len(fences) > 0 {
		fenced = fenceClause(f, fences)
	}

	clauses := slices.DeleteFunc([]format.Text{fenced, guestsClause(f, down), uncountedClause(f, down)}, format.Text.IsZero)
	if len(clauses) == 0 {
		return nil
	}

	return clauses
}

func fenceClause(f *facts.Facts, fences []outage.Reset) format.Text {
	var nodes []checker.NodeRef
	first, last := fences[0].At, fences[0].At
	certain, observed := true, true

	for _, r := range fences {
		if node := (checker.NodeRef{ID: r.Node, Name: r.Name}); !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
		if r.At.Before(first) {
			first = r.At
		}
		if r.At.After(last) {
			last = r.At
		}
		certain, observed = certain && r.State == outage.ResetHappened, observed && r.Observed
	}

	when := "at " + first.Format(time.TimeOnly)
	if last.Sub(first) > policy.FencesTogether {
		when = "between " + first.Format(time.TimeOnly) + " and " + last.Format(time.TimeOnly)
	}

	who := facts.GroupOf(f, nodes)
	fenced := checker.Statement{Who: who.Subject(), Verb: checker.IsFenced, Hedge: checker.ProbablyIf(!certain)}
	if !observed && !certain {
		// The countdown was only inferred, and a node that had lost power would look the same.
		return format.Textf("%s %s, unless %s off", fenced, when, who.Verb("it was", "they were"))
	}

	return format.Textf("%s %s", fenced, when)
}

// uncountedClause names the fenced nodes whose guests are missing in guestsClause, if there are any.
func uncountedClause(f *facts.Facts, fences []outage.Reset) format.Text {
	var nodes []checker.NodeRef
	guests := "guests"
	for _, r := range fences {
		if node := (checker.NodeRef{ID: r.Node, Name: r.Name}); r.GuestsUnknown && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
		if r.GuestsUnknown && r.Guests > 0 {
			guests = "other guests"
		}
	}
	if len(nodes) == 0 {
		return format.Text{}
	}

	slices.SortFunc(nodes, func(a, b checker.NodeRef) int { return cmp.Compare(a.ID, b.ID) })

	return format.Textf("it is unknown which %s ran on %s", guests, checker.ListNodes(nodes))
}

// AwaitedClause says how many guests are down, and how many of them HA has yet to restart.
func AwaitedClause(down, awaited int) format.Text {
	which := format.Plural(down, "it", "them")
	if awaited < down {
		which = strconv.Itoa(awaited) + " of them"
	}

	return format.Textf("%s %s down, and HA has yet to restart %s", format.Count(down, "guest"), format.Plural(down, "is", "are"), which)
}

func guestsClause(f *facts.Facts, resets []outage.Reset) format.Text {
	again, stillDown := outage.DowntimesOf(resets).Latest()
	guests, down, awaited := len(again)+len(stillDown), len(stillDown), 0
	for _, r := range resets {
		awaited += r.Awaited
	}

	var hosts []checker.NodeRef
	for _, g := range again {
		if host := (checker.NodeRef{ID: f.NodeID(g.BackOn), Name: g.BackOn}); !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	slices.SortFunc(hosts, func(a, b checker.NodeRef) int { return cmp.Compare(a.ID, b.ID) })

	runs := format.Textf("%s %s running again", format.Count(len(again), "guest"), format.Plural(len(again), "is", "are"))
	switch where := facts.GroupOf(f, hosts); where.Kind {
	case incident.TargetAllNodes:
	case incident.TargetSite:
		runs = format.Textf("%s in %s", runs, where)
	default:
		runs = format.Textf("%s on %s", runs, where)
	}

	switch {
	case guests == 0:
		return format.Text{}
	case down <= 0:
		return runs
	case !f.Daemon.Quorate():
		return format.Textf("%s went down, and this side cannot see whether HA has restarted any", format.Count(guests, "guest"))
	case len(again) > 0:
		return format.Textf("%s, and %d %s still down", runs, down, format.Plural(down, "is", "are"))
	case awaited > 0:
		return AwaitedClause(down, awaited)
	}

	return format.Textf("%s %s still down", format.Count(down, "guest"), format.Plural(down, "is", "are"))
}
