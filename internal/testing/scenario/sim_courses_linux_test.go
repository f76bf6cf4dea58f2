package scenario_test

import (
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	labscenario "github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/scorecard"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// courseBegins is how long the simulated agents run before a course.
const courseBegins = 10 * time.Second

// TestSimulatedCourses plays all courses in simulated time. Real daemons get only a few of them in a night, so this is
// what shows at once that a change has outdated one.
func TestSimulatedCourses(t *testing.T) {
	tier.Nightly(t)

	for _, c := range slowCourses() {
		t.Run(c.name, func(t *testing.T) {
			record := scorecard.Play(t, c.simulated(tier.Seed(t, 1)))
			last := record.Reports[0]
			start := last.At.Add(courseBegins - record.Lasts)

			var sent []scenario.Message
			for _, m := range record.Messages {
				sent = append(sent, scenario.Message{At: start.Add(m.At - courseBegins), From: m.From, Key: m.Key, Text: m.Subject + "\n" + m.Text})
			}

			c.judge(t, sent, start)
			c.judgeEnd(t, last, start)
		})
	}
}

func (c course) simulated(seed uint64) scorecard.Case {
	cluster := scenario.Cluster{Sites: c.sites, Links: max(c.links, 1)}
	nodes, end := cluster.Nodes(), courseBegins+c.lasts

	played := scorecard.Case{Name: c.name, Seed: seed, Cluster: cluster, ScriptEnds: end}
	played.Script = func(l *simnet.Link, from, to uint32, link int, now time.Duration) {
		if now < courseBegins {
			return
		}
		for _, r := range c.rules(now - courseBegins) {
			if selects(r, nodes[from-1], nodes[to-1], link) {
				apply(r, l)
			}
		}
	}

	for _, w := range c.work {
		off := fault.Fault{What: fault.AgentOff, Nodes: []uint32{w.node}, From: courseBegins + w.after, Until: end}
		if w.verb == labscenario.Restart {
			off.Until = off.From + 2*time.Second
		}
		played.Faults = append(played.Faults, off)
	}
	return played
}

// selects reports whether a rule of a course lies on a path.
func selects(r impair.Rule, from, to scenario.Node, link int) bool {
	among := func(names []string, n scenario.Node) bool {
		return len(names) == 0 || slices.Contains(names, n.Name) || slices.Contains(names, n.Site)
	}

	onLink := len(r.Links) == 0 || slices.Contains(r.Links, link)
	between := among(r.From, from) && among(r.To, to) || r.Both && among(r.From, to) && among(r.To, from)

	return onLink && between && (r.Inside || from.Site != to.Site)
}

// apply adds those effects of a rule to a path that the courses use.
func apply(r impair.Rule, l *simnet.Link) {
	l.Delay += r.Delay
	l.Loss = 1 - (1-l.Loss)*(1-r.Loss)
	l.Down = l.Down || r.Blackout

	switch {
	case r.Flow != nil: // The member of the bond has Corosync's flow, and half of the others.
		l.Flow = func(from, to uint16) bool { return to == corosync.DefaultPort || (from+to)%2 == 1 }
	case slices.Contains(r.Kinds, impair.Corosync):
		l.Flow = func(_, to uint16) bool { return to == corosync.DefaultPort }
	}
}
