package whatif

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

func todoOf(t *testing.T, in Measured) (r *Report, names string) {
	t.Helper()

	r, err := Check(in)
	if err != nil {
		t.Fatal(err)
	}

	var all []string
	for _, todo := range r.Check.Todo {
		if all = append(all, todo.Name); todo.Step == "" {
			t.Errorf("no step: %+v", todo)
		}
	}
	return r, strings.Join(all, ", ")
}

func TestTodoOrder(t *testing.T) {
	tier.Long(t)

	in := measuredWorld{here: 2, away: 2, links: 1, totem: coefficient, ha: "armed", rtt: 7 * time.Millisecond}.input(t, 1)
	in.Recommend = true
	in.Findings = []finding.Finding{
		{Code: lint.CodeEvenSplit, Severity: incident.Warning, Title: format.TextOf("the votes say that, too")},
		{Code: lint.CodeBondLACPSlow, Severity: incident.Warning, Title: format.TextOf("slow"), Advice: "fast"},
		{Code: lint.CodeSharedWithGuests, Severity: incident.Warning, Title: format.TextOf("shared"), Acknowledged: "no other port"},
	}
	in.Advisories = []finding.Finding{{Code: "no-receiver", Title: format.TextOf("nobody is told"), Advice: "add one"}}
	in.Jobs = []JobLimit{
		{Load: proxmox.Replication, Step: "limit it"},
		{Load: proxmox.Backup, Limit: 900, Step: "limit it"},
		{Load: proxmox.Migration, Limit: 900, Set: true},
	}

	r, names := todoOf(t, in)
	if want := "backup, vote layout, links, replication, bond-lacp-slow, no-receiver, tail RTT"; names != want {
		t.Errorf("got  %s\nwant %s\n%+v", names, want, r.Check.Todo)
	}
	if got := r.Check.Accepted; len(got) != 1 || got[0].Acceptance.Reason != "no other port" {
		t.Errorf("the acknowledged finding is not listed as accepted: %+v", got)
	}
}

// TestSitesAreAsked: without sites, a good answer keeps its exit status, but reads as a question.
func TestSitesAreAsked(t *testing.T) {
	tier.Long(t)

	in := measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed"}.input(t, 1)
	if r, names := todoOf(t, in); r.Answer != Good || r.Label() != "SITES?" || names != TodoSites {
		t.Errorf("%v, %s: %s", r.Answer, r.Label(), names)
	}

	in.Cluster.Sites = map[string]string{}
	for _, n := range in.Cluster.Nodes {
		in.Cluster.Sites[n.Name] = "room"
	}
	in.Cluster, _ = in.Cluster.read(in.Cluster.Conf.File)

	if r, names := todoOf(t, in); r.Label() != "GOOD" || names != "" {
		t.Errorf("in one room: %s: %s", r.Label(), names)
	}
}

// TestNoProposalIsUndone follows each proposal of plan. No advice then takes a part of it back.
func TestNoProposalIsUndone(t *testing.T) {
	layouts := []string{"a:3,b:2", "a:2,b:1", "a:2,b:2", "a:1,b:1", "a:4,b:1", "a:3,b:3,c:1", "a:5,b:2,c:2", "a:2", "a:4"}

	for _, sites := range tier.Pick(t, layouts[:1], layouts[:4], layouts) {
		for links := 1; links <= 2; links++ {
			t.Run(fmt.Sprint(sites, " ", links), func(t *testing.T) {
				in := Input{Cluster: fileOf(t, sites, links), Failures: true, Propose: true}
				r, err := Judge(in)
				if err != nil {
					t.Fatal(err)
				}

				for _, p := range r.Proposals {
					in.Changes = []Changes{p.changes}
					then, err := Judge(in)
					if err != nil {
						t.Fatal(err)
					}

					removes := func(w WeakPoint) bool { return strings.Contains(w.Text, "remove the device") }
					takesBack := func(next Proposal) bool { return len(next.changes.Remove) > 0 }
					if slices.ContainsFunc(then.Last().Weak, removes) || slices.ContainsFunc(then.Proposals, takesBack) {
						t.Errorf("after %s: %+v; %+v", p.Change, then.Last().Weak, then.Proposals)
					}
				}
			})
		}
	}
}

// TestLimitBeforeTimers: a record in which a job has filled the line gets that job's limit, and no longer token.
func TestLimitBeforeTimers(t *testing.T) {
	w := world{sites: []int{2, 1}, links: 1, totem: proxmoxNow, length: 3 * time.Minute, loss: []float64{0.05}}
	c, err := ReadCluster("corosync.conf", w.conf(), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	record := w.record()
	in := Input{Cluster: c, Trace: record, Propose: true, Jobs: []JobLimit{{Load: proxmox.Backup, Limit: 900, Filled: record.Start.Add(time.Minute)}}}

	for _, want := range []Answer{Change, Unknown} {
		if r, err := Judge(in); err != nil || r.Answer != want || len(r.Proposals) > 0 || !strings.Contains(r.Text, "limit") {
			t.Errorf("%v: %v", err, r)
		}
		in.Jobs[0].Set = true
	}
}
