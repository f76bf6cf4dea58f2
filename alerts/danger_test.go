package alerts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// dueAbout returns the message that is due about an incident whose page was sent a minute ago, or nil.
func dueAbout(key string, r *checker.Report) *due {
	page := Entry{Severity: checker.Critical, Title: format.TextOf("a fault"), By: 1, At: r.At.Add(-time.Minute), Phase: incident.PhaseDanger}
	l := ledger{Memory: Memory{Sent: map[string]Entry{key: page}}, config: Config{SendResolved: true}}

	r.Node.ID = 1
	l.update(r.At, Input{Report: r})

	return l.due[key]
}

// TestAllClearWaits has a dead link whose own alarm is over, beside each kind of danger.
func TestAllClearWaits(t *testing.T) {
	now := timeOf(100)
	counting := checker.HANode{Name: "pve2", Counting: checker.Yes, Reset: &checker.Until{Latest: checker.Seconds(16 * time.Second)}}
	fenced := checker.HANode{Name: "pve2", Counting: checker.Yes, Reset: &checker.Until{}}
	lossy := checker.Incident{Key: "3,4@0", Cause: incident.Loss, Verdict: policy.Assessment{ActiveLevel: policy.Urgent}}
	lastLink := checker.Incident{Key: "ha/link", Kind: incident.KindHALink, Severity: checker.Critical}
	lastLink.Instruction.Action = incident.ActionRelieveRing

	for name, c := range map[string]struct {
		report checker.Report
		clear  bool
	}{
		"no danger":                    {checker.Report{}, true},
		"a node was fenced long ago":   {checker.Report{HA: &checker.HA{Nodes: []checker.HANode{fenced}}}, true},
		"a countdown without incident": {checker.Report{HA: &checker.HA{Nodes: []checker.HANode{counting}}}, false},
		"a cut is coming":              {checker.Report{Outcome: &checker.Outcome{Transitive: true}}, false},
		"the sides cannot agree":       {checker.Report{Outcome: &checker.Outcome{Happened: true}}, false},
		"the last link is too bad":     {checker.Report{Incidents: []checker.Incident{lastLink}}, false},
		"the other link is urgent":     {checker.Report{Incidents: []checker.Incident{lossy}}, false},
	} {
		link := checker.Incident{Key: "3,4@1", Cause: incident.Cut, Silent: true, Severity: checker.Critical, Worst: checker.Critical}
		link.Alarm = incident.Alarm{Starts: []time.Time{timeOf(40)}, Last: timeOf(90), Clear: now, Summary: []format.Text{format.TextOf("the cluster did not split")}}

		r := c.report
		r.At, r.Incidents = now, append(r.Incidents, link)
		r.Outage = &incident.Outage{Key: link.Key, About: link.Key, Since: timeOf(40), Phase: incident.PhaseRecovered, At: now}
		if m := dueAbout(link.Key, &r); (m != nil && m.Clear()) != c.clear {
			t.Errorf("%s: an all-clear is due: %v", name, !c.clear)
		}
	}
}

// TestNoPageAfterAllClear: a node has booted at the end of an outage, and has a critical incident of its peers, without an alarm.
func TestNoPageAfterAllClear(t *testing.T) {
	for name, c := range map[string]struct {
		warned, paged time.Time
		pages         bool
	}{
		"it ended before the all-clear": {timeOf(80), timeOf(80), false},
		"the peers keep it critical":    {timeOf(80), timeOf(99), false},
		"the fault is back":             {timeOf(99), timeOf(99), true},
	} {
		l := ledger{Memory: Memory{Sent: map[string]Entry{}}}
		l.notePhase(Entry{Phase: incident.PhaseSplit, At: timeOf(20)})
		l.notePhase(Entry{Phase: incident.PhaseRecovered, At: timeOf(90)})

		i := checker.Incident{Key: "1-3", Cause: incident.Cut, Severity: checker.Critical, Since: timeOf(10), Warned: c.warned, Paged: c.paged}
		i.Worst, i.Verdict.Due = checker.Critical, true
		r := &checker.Report{At: timeOf(100), Node: checker.NodeRef{ID: 1}, Incidents: []checker.Incident{i}}

		if l.update(r.At, Input{Report: r}); (l.due[i.Key] != nil) != c.pages {
			t.Errorf("%s: a page is due: %v", name, !c.pages)
		}
	}
}

// TestEndAfterLaterFence: a node survived one countdown, and was fenced in another incident of the same outage.
func TestEndAfterLaterFence(t *testing.T) {
	survived := incident.Reset{Node: 1, Name: "pve1", State: incident.ResetPrevented, Why: "it had no quorum", Since: timeOf(10)}
	first := checker.Incident{Key: "2", Since: timeOf(10), Ended: timeOf(80), Resets: []incident.Reset{survived}}
	first.Result.Cost = []format.Text{format.TextOf("pve1 had no quorum for 9 s"), format.TextOf("no node was fenced")}

	fenced := incident.Reset{Node: 1, State: incident.ResetHappened, At: timeOf(90)}
	other := checker.Incident{Key: "1", Since: timeOf(30), Ended: timeOf(99), Resets: []incident.Reset{fenced}}

	o := &incident.Outage{Keys: []string{"2", "1"}, Since: timeOf(10), Phase: incident.PhaseEnded, Fences: other.Resets}
	m := dueAbout("2", &checker.Report{At: timeOf(100), Past: []checker.Incident{other, first}, Outage: o})

	if m == nil || m.Status != Resolved || m.Incident.Key != "1" || m.Outage != o {
		t.Errorf("the end is %+v", m)
	}
}
