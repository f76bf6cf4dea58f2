package postmortem_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/history/evidence"
	"github.com/quorumwatch/quorumwatch/checker/history/postmortem"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/period"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

var begin = time.Date(2026, 11, 18, 2, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return begin.Add(time.Duration(seconds) * time.Second) }

// fence returns a cluster of four nodes, an hour after node 4 was cut off for 100 s and fenced with one guest.
func fence() (postmortem.Input, *checker.Incident) {
	i := &checker.Incident{
		Key: "4", Cause: incident.Cut, Place: incident.Place{Side: []uint32{4}, Link: incident.AllLinks},
		Fault: incident.Fault{Text: format.TextOf("b2 is cut off"), Past: format.TextOf("b2 was cut off")},
		Since: begin, Opened: begin, Ended: at(300), Period: incident.Period{To: at(100)},
	}
	i.Alarm = outage.Alarm{Starts: []time.Time{at(3)}, Last: at(105), Clear: at(110), Divided: true}
	i.Result.Stopped = []checker.NodeRef{{ID: 4, Name: "b2"}}
	i.Resets = []outage.Reset{{
		Node: 4, Name: "b2", State: outage.ResetHappened, Why: "it had no quorum", Silent: begin, Since: at(6), At: at(65), Guests: 1,
		Again: []outage.Restart{{ID: 101, Guest: "db", Node: "a1", At: at(135)}},
	}}

	return postmortem.Input{
		Report: checkertest.Report(at(3600), checkertest.Healthy, 4, 1), Evidence: &evidence.Report{Incident: i},
		Points: func(history.Series, time.Time, time.Time, time.Duration) ([]history.Point, error) { return nil, nil },
		Guests: []proxmox.Guest{{ID: 101, Name: "db", Node: "a2", Running: proxmox.Yes}},
	}, i
}

func TestGuests(t *testing.T) {
	stayDown := func(r *outage.Reset) { r.Again, r.Down = nil, []outage.Guest{{ID: 101, Name: "db"}} }

	for name, test := range map[string]struct {
		edit          func(*postmortem.Input, *checker.Incident)
		headline, row string
	}{
		"fenced": {
			func(*postmortem.Input, *checker.Incident) {},
			"b2 was fenced, and 1 guest was down for 70 s.", "db (101), 70 s, running on a2",
		},
		"power loss": {
			func(_ *postmortem.Input, i *checker.Incident) { i.Resets[0].State = outage.ResetOff },
			"b2 went down, and 1 guest was down for up to 2 min 15 s.", "db (101), up to 2 min 15 s, running on a2",
		},
		"the id has another guest": {
			func(in *postmortem.Input, _ *checker.Incident) { in.Guests[0].Name = "new" },
			"b2 was fenced, and 1 guest was down for 70 s.", "db (101), 70 s, last seen on a1",
		},
		"anonymous": {
			func(_ *postmortem.Input, i *checker.Incident) { *i = checker.WithoutGuestNames(*i) },
			"b2 was fenced, and 1 guest was down for 70 s.", "guest 101, 70 s, running on a2",
		},
		"never started": {
			func(in *postmortem.Input, i *checker.Incident) {
				stayDown(&i.Resets[0])
				in.Guests[0].Running = proxmox.No
			},
			"b2 was fenced with 1 guest, of which 1 had not been started again when the incident ended.", "db (101), 35 s or more, stopped on a2",
		},
		"open": {
			func(_ *postmortem.Input, i *checker.Incident) {
				stayDown(&i.Resets[0])
				i.Ended = time.Time{}
			},
			"b2 was fenced with 1 guest, of which 1 is still down.", "db (101), 58 min 55 s so far, down",
		},
		"stored by release 0.8": {
			func(_ *postmortem.Input, i *checker.Incident) {
				i.Resets[0].Again = []outage.Restart{{Guest: "db", Node: "a1"}}
			},
			"b2 was fenced with 1 guest.", "db, unknown, running on a2",
		},
	} {
		in, i := fence()
		test.edit(&in, i)

		r := postmortem.Make(in)
		if g := r.Guests[0]; r.Headline != test.headline || g.Title()+", "+g.Length+", "+g.Now != test.row {
			t.Errorf("%s: %q, %+v", name, r.Headline, g)
		}
	}
}

// TestPrevention gives the cluster several weak points. Only those that have to do with the outage may be named.
func TestPrevention(t *testing.T) {
	halves := incident.Place{Side: []uint32{3, 4}, Link: incident.AllLinks}

	for name, test := range map[string]struct {
		edit func(*checker.Incident)
		want []string
	}{
		"a cable":       {func(*checker.Incident) {}, []string{lint.CodeSingleLink}},
		"a power loss":  {func(i *checker.Incident) { i.Resets[0].State = outage.ResetOff }, nil},
		"an even split": {func(i *checker.Incident) { i.Place = halves }, []string{lint.CodeSingleLink, whatif.LimitVotes}},
		"a dead switch": {func(i *checker.Incident) { i.Place.Side, i.Place.Inside = []uint32{1, 2, 3, 4}, true }, []string{lint.CodeSingleLink}},
		"congestion":    {func(i *checker.Incident) { i.Cause = incident.Delay }, []string{lint.CodeSingleLink, lint.CodeSharedWithMigration}},
		"a hung LRM":    {func(i *checker.Incident) { i.Cause = incident.Watchdog }, []string{lint.CodeCorosyncVersion}},
		"a stall":       {func(i *checker.Incident) { i.Cause = incident.Stall }, nil},
	} {
		in, i := fence()
		in.Report.Findings = []checker.Finding{{Key: "single-link:link0", Code: lint.CodeSingleLink}}
		in.Report.Improvements = &checker.Improvements{
			Open: []whatif.Todo{
				{Name: whatif.LimitLinks, Findings: []string{"single-link:link0"}}, {Name: whatif.LimitVotes}, {Name: lint.CodeCorosyncVersion},
			},
			Accepted: []whatif.Todo{{Name: lint.CodeSharedWithMigration}},
		}
		test.edit(i)

		p := postmortem.Make(in).Prevention
		var got []string
		for _, x := range p.Improvements {
			got = append(got, x.Code)
		}
		if !slices.Equal(got, test.want) || strings.HasPrefix(p.Summary, "None") != (len(got) == 0) {
			t.Errorf("%s: %q: %v, want %v", name, p.Summary, got, test.want)
		}
	}
}

// TestPreventionWithoutList: a list that has not been computed is not an empty one.
func TestPreventionWithoutList(t *testing.T) {
	in, _ := fence()
	in.Report.Improvements = nil

	if p := postmortem.Make(in).Prevention; !strings.Contains(p.Summary, "has not examined") {
		t.Error(p.Summary)
	}
}

// TestEarlyLoss: the timeline begins with the first of the lossy periods that lead up to the outage.
func TestEarlyLoss(t *testing.T) {
	for _, test := range []struct {
		minutesBefore []int
		want          int
	}{
		{nil, 0},
		{[]int{20}, 20},
		{[]int{130, 80, 30}, 130},
		{[]int{300, 30}, 30},
		{[]int{300}, 0},
	} {
		in, _ := fence()
		in.Points = func(history.Series, time.Time, time.Time, time.Duration) (all []history.Point, _ error) {
			for _, m := range test.minutesBefore {
				all = append(all, history.Point{At: at(-60 * m), Lossy: history.Lossy{From: at(-60 * m), Count: period.Count{Lost: 4, Sent: 2000}}})
			}
			return all, nil
		}

		if first := postmortem.Make(in).Timeline[0]; !first.At.Equal(at(-60*test.want)) || strings.Contains(first.What, "0.2 %") != (test.want > 0) {
			t.Errorf("loss %v min before: the timeline begins with %+v", test.minutesBefore, first)
		}
	}
}
