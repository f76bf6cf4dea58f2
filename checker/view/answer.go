package view

import (
	"cmp"
	"fmt"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// Answer is the answer to "is my cluster safe?".
type Answer struct {
	Mark   Mark
	Title  string // a sentence or two
	Detail string // the time left to act, or what needs attention
}

// answer returns the first answer that fits.
func answer(r *checker.Report, v *View) Answer {
	o := r.Outcome
	switch n := own(r); {
	case n != nil && n.Counting == checker.Yes && n.Reset != nil:
		a := Answer{Critical, fmt.Sprintf("Not safe. %s has no quorum and resets in %s.", n.Name, countdown(n.Reset)), "The reset can no longer be prevented."}
		if n.NoReturn != nil && n.NoReturn.Earliest > 0 {
			a.Detail = fmt.Sprintf("To prevent that, restore its network within %s.", left(n.NoReturn.Earliest))
		}
		return a
	case o != nil && o.Happened:
		return Answer{Critical, "Not safe. The cluster has split.", consequence(o)}
	case o != nil && len(o.Loses) == 0:
		return Answer{Critical, "Not safe. The cluster is about to split.", consequence(o)}
	case o != nil:
		return Answer{Critical, "Not safe. " + Names(o.Loses) + units.Plural(len(o.Loses), " is", " are") + " about to lose quorum.", consequence(o)}
	case !r.Corosync.Fresh || !r.Quorum.Known:
		reason := cmp.Or(r.Corosync.Reason, "Corosync there: "+r.Corosync.State)
		return Answer{Unknown, fmt.Sprintf("Unknown. %s gets no answer from Corosync.", r.Node.Name), Sentence(reason)}
	case !r.Quorum.Quorate:
		return Answer{Critical, fmt.Sprintf("Not safe. %s has no quorum.", r.Node.Name), v.Sides[0].Text}
	case r.Severity >= checker.Critical && len(v.Troubles) > 0:
		t := v.Troubles[0]
		a := Answer{Critical, "Not safe. " + t.Title + ".", t.Advice}
		if len(t.More) > 0 {
			a.Detail = t.More[len(t.More)-1]
		}
		return a
	}
	a := Answer{Fine, "Safe.", units.Plural(len(r.Cluster.Nodes), "This is the only node.", fmt.Sprintf("All %d nodes reach each other.", len(r.Cluster.Nodes)))}
	if r.Quorum.SpareKnown {
		a.Title += " " + spare(r.Quorum.SpareNodes) + "."
		if r.Quorum.SpareNodes == 0 {
			a.Mark, a.Title = Warning, "Safe, but no node may fail."
		}
	}
	if n := len(v.Troubles); n > 0 {
		a.Mark, a.Detail = Warning, v.Troubles[0].Title+"."
		if n > 1 {
			a.Detail = fmt.Sprintf("%d problems need attention. None of them threatens quorum now.", n)
		}
	} else if lost := unreached(r); lost > 0 {
		a.Detail = fmt.Sprintf("The state of %d of %d nodes is unknown.", lost, len(r.Cluster.Nodes))
	}
	return a
}

// unreached counts the nodes that are unreachable, or whose state is unknown.
func unreached(r *checker.Report) int {
	n := 0
	for _, node := range r.Cluster.Nodes {
		if node.Reach == checker.ReachUnknown || node.Reach == checker.ReachDown {
			n++
		}
	}
	return n
}

// consequence describes what a cut does to which nodes, and when.
func consequence(o *checker.Outcome) string {
	if len(o.Loses) == 0 {
		return "Every part keeps quorum: only fencing keeps them apart."
	}
	text := Names(o.Loses) + units.Plural(len(o.Loses), " has", " have") + " no quorum"
	if !o.Happened {
		text = fmt.Sprintf("If this lasts another %s, %s%s quorum", left(o.MembershipIn), Names(o.Loses), units.Plural(len(o.Loses), " loses", " lose"))
	}
	switch t := o.ResetCost; {
	case t == nil:
	case len(t.Resets) == 0:
		text += "; no node resets itself"
	case t.In != nil:
		who := "" // the same nodes
		if len(t.Resets) != len(o.Loses) {
			who = Names(t.Resets) + " "
		}
		text += fmt.Sprintf(" and %s%s in %s", who, units.Plural(len(t.Resets), "resets", "reset"), countdown(t.In))
	}
	return text + "."
}

// countdown formats u, or returns "a moment" if the event is overdue.
func countdown(u *checker.Until) string {
	if u.Latest <= 0 {
		return "a moment"
	}
	return u.String()
}

// left formats the time that is left, rounded down.
func left(s checker.Seconds) string {
	d := max(0, s.Duration())
	if d >= 10*time.Second {
		return units.Round(d.Truncate(time.Second))
	}
	return fmt.Sprintf("%.1f s", d.Truncate(100*time.Millisecond).Seconds())
}

// hosts returns the view of a report about hosts without Corosync.
func hosts(r *checker.Report) View {
	v := View{}
	v.Troubles, v.Hints = troubles(r)
	down, unknown := 0, 0
	for _, n := range r.Cluster.Nodes {
		switch n.Reach {
		case checker.ReachDown:
			down++
		case checker.ReachUnknown:
			unknown++
		}
	}
	all := max(len(r.Cluster.Nodes)-1, 0)
	answering := fmt.Sprintf("%d of %d %s.", all-down-unknown, all, units.Plural(all, "host answers", "hosts answer"))
	switch {
	case down > 0:
		v.Answer = Answer{Critical, answering, ""}
	case unknown > 0:
		v.Answer = Answer{Unknown, answering, ""}
	case len(v.Troubles) > 0:
		v.Answer = Answer{v.Troubles[0].Mark, v.Troubles[0].Title + ".", answering}
	default:
		v.Answer = Answer{Fine, "Nothing is wrong.", answering}
	}
	return v
}
