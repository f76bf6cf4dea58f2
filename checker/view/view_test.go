package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/outage"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

var at = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestHeadline(t *testing.T) {
	report := func(state checkertest.State, nodes int, edit func(*checker.Report)) *checker.Report {
		r := checkertest.Report(at, state, nodes, 2)
		edit(r)
		return r
	}
	none := func(*checker.Report) {}
	older := func(r *checker.Report) { r.Standing = nil }
	stand := func(state checker.Safety, diagnosis checker.Diagnosis, reason string) func(*checker.Report) {
		return func(r *checker.Report) {
			r.Standing = &checker.ClusterStatus{State: state, Diagnosis: diagnosis, Headline: format.TextOf(reason)}
		}
	}
	for _, test := range []struct {
		name   string
		report *checker.Report
		mark   view.Mark
		want   string
	}{
		{"healthy", report(checkertest.Healthy, 5, none), view.Fine, "Safe. Any 2 nodes may fail, but not site a. All 5 nodes reach each other."},
		{"two nodes", report(checkertest.Healthy, 2, none), view.Fine, "Safe. No node may fail. All 2 nodes reach each other."},
		{"degraded", report(checkertest.Degraded, 5, none), view.Warning, "At risk. The network between sites a and b loses packets."},
		{"recovering", report(checkertest.Degraded, 5, stand(checker.Recovering, checker.DiagnosisEnded, "the fault ended 19 s ago")),
			view.Recovering, "Recovering. The fault ended 19 s ago."},
		{"a harmless problem", report(checkertest.Degraded, 5, stand(checker.Safe, checker.DiagnosisSafe, "any one site may fail")),
			view.Fine, "Safe. Any one site may fail. 2 incidents need attention."},
		{"a node whose name is a word", report(checkertest.Healthy, 5, func(r *checker.Report) {
			r.Cluster.Nodes[1].Name = "atlas"
			stand(checker.NotSafe, checker.DiagnosisNoQuorum, "atlas has no quorum")(r)
		}), view.Critical, "Not safe. atlas has no quorum."},
		{"a cut", report(checkertest.Split, 5, func(r *checker.Report) {
			r.Standing.Summary = []format.Text{format.TextOf("site b is down or cut off"), format.TextOf("a1 keeps running")}
			r.Standing.Detail = format.TextOf("if this lasts, b1 will be fenced")
		}), view.Critical, "Not safe. Site b is down or cut off. a1 keeps running. If this lasts, b1 will be fenced."},
		{"no standing: split", report(checkertest.Split, 5, older), view.Critical, "Not safe. The network between sites a and b is down"},
		{"no standing: healthy", report(checkertest.Healthy, 5, older), view.Unknown, "Unknown. This report is too old"},
		{"nothing", &checker.Report{}, view.Unknown, "Unknown."},
	} {
		a := view.NewHeadline(test.report)
		if got := a.Title() + " " + a.Detail(); a.Mark() != test.mark || !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: %s %q, want %s %q", test.name, a.Mark(), got, test.mark, test.want)
		}
	}
}

func TestNextFailures(t *testing.T) {
	var got []string
	for _, row := range view.New(checkertest.Report(at, checkertest.Degraded, 5, 2)).Next {
		got = append(got, strings.Join([]string{string(row.Mark), row.Name, row.Note, row.Now, row.Guests, row.Healthy}, "|"))
	}

	want := []string{
		"critical|Link 1|failing now|Site b will lose quorum and be fenced; site a will keep quorum with 3 of 5 votes." +
			"|8 guests will go down; HA manages 6 of them.|All nodes will keep quorum with 5 of 5 votes.",
		"warning|Link 0|",
		"warning|Any one node||The other nodes will keep quorum, but only over a link that loses or delays packets.|4 guests will go down; HA manages 3 of them.|",
		"|Site a||No node will keep quorum (2 of 5 votes, 3 needed), which will get site b fenced.|20 guests will go down, and none will restart.|",
		"|Site b||The other nodes will keep quorum with 3 of 5 votes.|8 guests will go down; HA manages 6 of them.|",
	}
	for _, row := range want {
		if !slices.ContainsFunc(got, func(text string) bool { return strings.HasPrefix(text, row) }) {
			t.Errorf("no row %q in\n%s", row, strings.Join(got, "\n"))
		}
	}
	if len(got) != len(want) || !strings.HasPrefix(got[0], want[0]) {
		t.Errorf("want %d rows, link 1 first:\n%s", len(want), strings.Join(got, "\n"))
	}
}

func TestSteps(t *testing.T) {
	for state, want := range map[checkertest.State]string{
		checkertest.Healthy: "The token is lost after 3.00 s; Membership changes after 6.60 s; Quorum is decided after 6.60 s; Nodes are fenced after 60 to 70 s",
		checkertest.Split:   "", // The timeline has the cut.
	} {
		var got []string
		for _, s := range view.New(checkertest.Report(at, state, 5, 2)).Steps {
			got = append(got, s.Title+" "+s.When)
		}
		if text := strings.Join(got, "; "); text != want {
			t.Errorf("%s:\n%s\nwant\n%s", state, text, want)
		}
	}
}

// TestMatrix checks that own paths come from the report and others from their nodes, and that outdated figures are unknown.
func TestMatrix(t *testing.T) {
	m := view.NewMatrix(checkertest.Report(at, checkertest.Split, 5, 2))
	for _, test := range []struct {
		from, to int
		want     string
	}{
		{0, 1, "200 µs"}, {0, 3, "✕ 10 s"}, {1, 3, "✕ 10 s"}, {3, 0, "?"}, {3, 4, "?"},
	} {
		if got := m.Between(test.from, test.to)[0].Short(); got != test.want {
			t.Errorf("%s to %s: %s, want %s", m.Nodes[test.from].Name, m.Nodes[test.to].Name, got, test.want)
		}
	}
	if worst := m.From(1)[0]; worst.State != checker.PathDown || worst.To.Name != "b1" {
		t.Errorf("the worst path of a1 is %+v", worst)
	}
}

func TestSentence(t *testing.T) {
	for clause, want := range map[string]string{"": "", "the line is down": "The line is down.", "a1 is fenced": "a1 is fenced.", "Done.": "Done."} {
		if got := view.Sentence(clause); got != want {
			t.Errorf("%q: %q, want %q", clause, got, want)
		}
	}
}

// TestMapAfterFence checks that the map shows a fence, and not what HA knew of the node before it.
func TestMapAfterFence(t *testing.T) {
	r := checkertest.Report(at, checkertest.Split, 5, 2)
	lost := r.Outcome.Loses[0]
	r.Outage = &outage.Outage{Phase: outage.PhaseFenced, Fences: []outage.Reset{{
		Node: lost.ID, Name: lost.Name, State: outage.ResetHappened, At: at, Guests: 2, Names: []string{"db", "mail"},
		Again: []outage.Restart{{Guest: "mail", Node: "a1"}},
	}}}

	site := view.NewMap(r).Sites[1]
	if n := site.Nodes[0]; n.Guests >= 0 || n.Armed || n.Reset != "" {
		t.Errorf("the fenced node is shown as it was: %+v", n)
	}

	faults := fmt.Sprint(site.Faults())
	for _, want := range []string{"b1 was fenced at " + at.Format(time.TimeOnly), "down with b1: db}"} {
		if !strings.Contains(faults, want) {
			t.Errorf("the site lacks %q: %s", want, faults)
		}
	}

	r.Outage.Phase = outage.PhaseEnded
	if n := view.NewMap(r).Sites[1].Nodes[0]; n.Fenced != "" {
		t.Errorf("the map keeps the fence of an outage that has ended: %+v", n)
	}
}
