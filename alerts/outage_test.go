package alerts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestNoPageAfterAllClear: a node has booted at the end of an outage, and has a critical incident of its peers, without an alarm.
func TestNoPageAfterAllClear(t *testing.T) {
	for name, c := range map[string]struct {
		since, warned, paged time.Time
		closed, pages        bool
	}{
		"it ended before the all-clear":      {timeOf(10), timeOf(80), timeOf(80), false, false},
		"the peers keep it critical":         {timeOf(10), timeOf(80), timeOf(99), false, false},
		"they do so after the end":           {timeOf(10), timeOf(80), timeOf(99), true, false},
		"a fault begins after the all-clear": {timeOf(97), timeOf(99), timeOf(99), false, true},
		"the fault is back after the end":    {timeOf(10), timeOf(99), timeOf(99), true, true},
	} {
		var l ledger
		l.keep("2", Entry{Phase: outage.PhaseSplit, Severity: checker.Critical, By: 2, At: timeOf(20)})
		l.keep("2", Entry{Phase: outage.PhaseRecovered, Severity: checker.Critical, By: 2, At: timeOf(90), Over: c.closed})

		i := checker.Incident{Key: "1-3", Cause: incident.Cut, Severity: checker.Critical, Since: c.since, LastEvidence: c.warned, Paged: c.paged}
		i.Worst, i.Verdict.Due = checker.Critical, true
		r := listed(&checker.Report{At: timeOf(100), Node: checker.NodeRef{ID: 1}, Incidents: []checker.Incident{i}})

		if l.update(r.At, Input{Report: r}); (l.due[i.Key] != nil) != c.pages {
			t.Errorf("%s: a page is due: %v", name, !c.pages)
		}
	}
}

// TestEndHasItsOwnFences: the end of an outage is told by its entry, under the key that the other side has used. It has
// the fences of that outage, and never those of the one before.
func TestEndHasItsOwnFences(t *testing.T) {
	entry := func(key string, from, to int) checker.Incident {
		i := checker.Incident{Key: key, Since: timeOf(from), Ended: timeOf(to), Worst: checker.Critical}
		i.Alarm.Starts = []time.Time{timeOf(from)}
		return i
	}
	earlier, part := entry("3,4", 10, 300), checker.Incident{Key: "2", PartOf: "1", Since: timeOf(400), Ended: timeOf(499)}

	for _, o := range []*outage.Outage{{Key: "1", Since: timeOf(400)}, {Key: "3,4", Since: timeOf(10)}} {
		o.Phase = outage.PhaseEnded
		page := Entry{Severity: checker.Critical, Title: format.TextOf("a fault"), By: 1, At: timeOf(440), Since: timeOf(400), Phase: outage.PhaseRecovered}
		l := ledger{Sent: map[string]Entry{"2": page}, config: Config{SendResolved: true}}

		r := &checker.Report{At: timeOf(500), Node: checker.NodeRef{ID: 1}, Past: []checker.Incident{part, entry("1", 400, 498), earlier}, Outage: o}
		l.update(r.At, Input{Report: r})

		if m := l.due["2"]; m == nil || m.Status != Resolved || m.Incident.Key != "1" || (m.Outage == o) != (o.Key == "1") {
			t.Errorf("with the outage of %s, the end is %+v", o.Key, m)
		}
	}
}

// TestOneAllClear: an outage was paged under one key. Its all-clear went out under another, which a new fault may have taken since.
func TestOneAllClear(t *testing.T) {
	page := Entry{Phase: outage.PhaseSplit, Severity: checker.Critical, By: 1, At: timeOf(20)}
	recovered := &checker.Alert{Phase: outage.PhaseRecovered, Updates: []checker.AlertUpdate{{Phase: outage.PhaseRecovered, At: timeOf(89)}}}

	for name, c := range map[string]struct {
		other Entry
		due   bool
	}{
		"the all-clear follows the page":  {Entry{Phase: outage.PhaseRecovered, At: timeOf(90)}, false},
		"it is that of an earlier outage": {Entry{Phase: outage.PhaseRecovered, At: timeOf(10)}, true},
		"the other message is a page":     {Entry{Phase: outage.PhaseSplit, At: timeOf(90)}, true},
	} {
		l := ledger{Sent: map[string]Entry{"2": page, "3": c.other}, config: Config{SendResolved: true}, node: 1}

		if due := l.unsentUpdate(recovered, "2", page) != nil; due != c.due {
			t.Errorf("%s: an all-clear is due: %v", name, due)
		}
	}
}
