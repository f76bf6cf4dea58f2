package alerts

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/base/onset"
)

// TestWarningBeforeTokenLoss checks that a new warning is due at once only if the token is expected to be lost before it
// would be sent.
func TestWarningBeforeTokenLoss(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for _, test := range []struct {
		every, most time.Duration
		want        bool
	}{
		{150 * time.Second, 20 * time.Minute, true},
		{150 * time.Second, 0, false},
		{time.Hour, 2 * time.Hour, false},
	} {
		loss := checker.Rate{Every: checker.Seconds(test.every), Most: checker.Seconds(test.most)}
		i := checker.Incident{
			Key: "1", Severity: checker.Warning, Worst: checker.Warning, Since: now.Add(-10 * time.Second),
			Outlook: &incident.Outlook{TokenLoss: loss},
		}

		var l ledger
		l.update(now, Input{Report: &checker.Report{At: now, Incidents: []checker.Incident{i}}})
		if due := len(l.due) == 1; due != test.want {
			t.Errorf("%s: due is %v", loss.Text(), due)
		}
	}
}

// TestCureAfterAlarm checks that a line which has divided the cluster sends one message after its cure, and no all-clear
// before that.
func TestCureAfterAlarm(t *testing.T) {
	paged := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	cured := paged.Add(10 * time.Minute)

	i := checker.Incident{
		Key: "1", Cause: incident.Loss, Steady: true, Severity: checker.Critical, Worst: checker.Critical,
		Since: paged, Opened: paged, Paged: cured, Helped: cured, Calm: checker.Seconds(time.Minute),
		Alarm: incident.Alarm{
			Starts: []time.Time{paged}, Last: cured, Clear: cured.Add(4 * time.Second),
			Summary: []units.Text{units.TextOf("the cluster is whole again")},
		},
	}
	l := ledger{config: Config{SendResolved: true}}
	l.keep("1", Entry{Severity: checker.Critical, Cause: i.Cause, Since: paged, At: paged, By: 1})

	dueAt := func(now time.Time) bool {
		r := checker.Report{At: now, Incidents: []checker.Incident{i}}
		r.Node.ID = 1

		l.update(now, Input{Report: &r})
		return len(l.due) > 0
	}

	if dueAt(cured.Add(5 * time.Second)) {
		t.Error("an all-clear is due")
	}
	if dueAt(cured.Add(61 * time.Second)) {
		t.Error("the good news is a page")
	}
	if i.Severity = checker.Warning; !dueAt(cured.Add(61 * time.Second)) {
		t.Error("no message says that the setting has helped")
	}
}

// TestLateCure checks that a cure that is found after the message about its line is sent, and only once.
func TestLateCure(t *testing.T) {
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	cure := &incident.Cure{Set: []string{"totem.token=5000"}}

	i := checker.Incident{
		Key: "1", Cause: incident.Loss, Steady: true, Severity: checker.Critical, Worst: checker.Critical, Since: began, Opened: began,
	}

	var l ledger
	for minute, step := range []struct {
		cure *incident.Cure
		sent bool
	}{{nil, true}, {nil, false}, {cure, true}, {cure, false}, {nil, false}, {cure, false}} {
		now := began.Add(time.Duration(minute) * time.Minute)
		i.Instruction.Cure = step.cure

		r := checker.Report{At: now, Incidents: []checker.Incident{i}}
		r.Node.ID = 1
		l.update(now, Input{Report: &r})

		m := l.due["1"]
		if (m != nil) != step.sent {
			t.Fatalf("minute %d: due is %+v", minute, m)
		}
		if m != nil {
			l.delivered(now, *m, Receipt{})
		}
	}
}

// TestLossOnFirstPath checks that light loss on one of several paths has time to show on the others.
func TestLossOnFirstPath(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for name, x := range map[string]struct {
		change func(*checker.Incident, *checker.Report)
		want   bool
	}{
		"it has just begun":     {func(*checker.Incident, *checker.Report) {}, false},
		"it stays on that path": {func(i *checker.Incident, _ *checker.Report) { i.Opened = now.Add(-time.Minute) }, true},
		"it shows on the line":  {func(i *checker.Incident, _ *checker.Report) { i.Fault.Where.Kind = incident.TargetLine }, true},
		"only a peer has counted": {func(i *checker.Incident, _ *checker.Report) {
			i.Fault.Where.Kind, i.Probes.Lost = incident.TargetLine, 0
		}, false},
		"it is heavy":           {func(i *checker.Incident, _ *checker.Report) { i.Loss = 0.15 }, true},
		"it has cost the token": {func(i *checker.Incident, _ *checker.Report) { i.TokenLosses = 1 }, true},
		"the node has one path": {func(_ *checker.Incident, r *checker.Report) { r.Paths = r.Paths[:1] }, true},
	} {
		r := &checker.Report{Paths: make([]checker.Path, 2)}
		r.Cluster.Links = make([]checker.Link, 1)

		i := &checker.Incident{Cause: incident.Loss, Loss: 0.04, Since: now.Add(-time.Minute), Opened: now.Add(-5 * time.Second)}
		i.Fault.Where.Kind, i.Probes.Lost = incident.TargetPath, 4

		x.change(i, r)
		if due := warningIsDue(now, i, r); due != x.want {
			t.Errorf("%s: due is %v", name, due)
		}
	}
}

// TestWarningOfOneLossyLink checks when steady loss beside a sound link is worth a message.
func TestWarningOfOneLossyLink(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for _, x := range []struct {
		perThousand uint64
		aWeek       float64
		within      float64 // The interval of that rate spans this factor on each side.
		want        bool
	}{
		{15, 0.5, 1.9, false},
		{15, 2, 1.9, true},
		{15, 1.2, 1.9, false},
		{15, 2, 5, false},
		{40, 0, 1.9, true},
	} {
		rate := x.aWeek * onset.Weekly
		line := &incident.Line{
			Loss:      incident.Count{Lost: x.perThousand, Sent: 1000},
			TokenLoss: &checker.Rate{Low: rate / x.within, PerHour: rate, High: rate * x.within},
		}
		i := &checker.Incident{Cause: incident.Loss, Place: incident.Place{Link: 1}, Steady: true, Line: line, Since: now.Add(-time.Hour)}

		if due := warningIsDue(now, i, &checker.Report{}); due != x.want {
			t.Errorf("%+v: due is %v", x, due)
		}
	}
}
