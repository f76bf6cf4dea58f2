//go:build linux

package proof

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestCells: the model predicts what real daemons do, and the agents report it. -run 'TestCells/3.2 nodes, 2
// links/loss' selects cells by cluster and name.
func TestCells(t *testing.T) {
	lab.Require(t)
	tier.Full(t)
	tier.RealTime(t)
	seed := tier.Seed(t, 1)
	var clusters []cell
	for _, nodes := range [][2]int{{2, 1}, {3, 2}} {
		for _, links := range []int{1, 2} {
			clusters = append(clusters, cell{nodes: nodes, links: links, token: time.Second}, cell{nodes: nodes, links: links})
		}
	}

	program := build(t)
	for _, c := range clusters {
		t.Run(c.cluster(), func(t *testing.T) {
			cluster, err := c.model()
			if err != nil {
				t.Fatal(err)
			}
			b := start(t.Context(), t, c.tapped(seed), program)
			var p claims
			var results []result
			var rows [][]string
			for _, c := range c.cells(cluster.Timeouts.Token) {
				t.Run(c.name, func(t *testing.T) {
					r, err := b.runValid(t, c, cluster)
					if err != nil {
						t.Fatal(err)
					}
					rows = append(rows, r.row(c))
					if len(r.doubts) == 0 {
						r.judge(&p, c, cluster.Timeouts)
						results = append(results, r.result(c))
					}
				})
			}
			out := t.Output()
			head(out, "cell", "disruptions", "link downs", "token lost ms", "a node left", "longest without token, by the hub", "by the agents", "worst ring", "first finding after probe intervals",
				"severity")
			for _, row := range rows {
				line(out, row...)
			}
			if len(results) == 0 && len(rows) > 0 {
				t.Skip("the machine stalled in every run")
			}
			t.Logf("%d of %d cells are judged", len(results), len(rows))
			predict(t, &p, results)
			p.judgeSample(t)
			keep(t, results)
		})
	}
}

// runValid runs a cell, and up to two more times if the machine stalled.
func (b *bench) runValid(t *testing.T, c cell, cluster model.Cluster) (r run, err error) {
	t.Helper()
	for range 3 {
		ctx, cancel := context.WithTimeout(t.Context(), 2*patience+c.lasts)
		r, err = b.runOnce(ctx, c, cluster)
		cancel()
		if err != nil || len(r.doubts) == 0 {
			return r, err
		}
		t.Logf("%s: the machine stalled: %v", c.name, r.doubts)
	}
	return r, nil
}

// row returns the run as a row of a table.
func (r run) row(c cell) []string {
	ms := func(d time.Duration) string { return fmt.Sprint(d.Milliseconds()) }
	var gaps, worst, found, severity []string
	for _, a := range r.agents {
		gaps, worst = append(gaps, ms(a.gap)), append(worst, ms(a.worst))
		found, severity = append(found, fmt.Sprintf("%.1f", a.found)), append(severity, a.severity.String())
	}
	row := []string{c.name, fmt.Sprint(r.disruptions), fmt.Sprint(r.downs), ms(r.lost), ms(r.left), ms(r.token)}
	for _, list := range [][]string{gaps, worst, found, severity} {
		row = append(row, strings.Join(slices.Compact(list), " "))
	}
	return row
}

// result returns the run in the form of the record.
func (r run) result(c cell) result {
	out := result{
		Cell: c.name, Nodes: c.nodes, Links: c.links, Token: int(c.token.Milliseconds()), Seconds: c.lasts.Seconds(), Runs: 1,
		Disruptions: r.disruptions, LinkDowns: r.downs,
	}
	if c.cuts() && r.formed > 0 {
		out.Formed = []int{int(r.formed.Milliseconds())}
	}
	return out
}

// judge notes which claims about the agents were true.
func (r run) judge(p *claims, c cell, timeouts totem.Timeouts) {
	for _, a := range r.agents {
		about := fmt.Sprintf("%s on %s", c.name, a.node)
		if c.cuts() {
			p.note("there is a finding within 3 probe intervals and a round trip of the first lost probe", a.found > 0 && a.found <= 3, fmt.Sprintf("%s: %.1f", about, a.found))
		}
		if c.cuts() && r.lost > 0 {
			p.note("this is before Corosync loses its token", a.at > 0 && a.at < r.lost, about)
		}
		if c.cuts() && r.lost == 0 && r.warned == 0 {
			p.note("a cut without a token loss is not critical", a.severity < checker.Critical, about)
		}
		if r.left > 0 {
			p.note("the state is critical before a node leaves the membership", a.before != nil && a.before.Severity == checker.Critical, about)
		}
		if r.left > 0 && c.cuts() && r.left < c.lasts && r.staysSplit() {
			p.note("the partitions and their quorum are reported before they form", a.before != nil && named(a.before) == r.parts, fmt.Sprintf("%s: %s, not %s", about, named(a.before), r.parts))
		}
		if a.gap > 0 && r.left == 0 { // the hub does not see the token of a node that is alone in its ring
			token, retransmit := timeouts.Token, timeouts.TokenRetransmit
			real := min(r.token, token) // a longer time has the same margin: none
			slack := max(retransmit, real*15/100)
			p.note("the longest time without the token is reported within 15 % or a retransmit interval", (min(a.gap, token)-real).Abs() <= slack,
				fmt.Sprintf("%s: %v, not %v", about, a.gap, r.token))
			p.note("it does not exceed that of the worst ring", real-a.worst <= slack, fmt.Sprintf("%s: %v, not %v", about, a.worst, r.token))
		}
		if c.cuts() { // a short one ends before the first report
			continue
		}
		rate := func(what string, perHour float64) {
			expected := perHour * c.lasts.Hours()
			p.note(what+" of token losses is within a factor of two, as far as their number allows a decision", near(r.disruptions, expected),
				fmt.Sprintf("%s: %.1f, not %d", about, expected, r.disruptions))
		}
		if c.name == steadyLoss {
			rate("the forecast", cmp.Or(a.last.Forecast, &checker.Forecast{}).TokenLoss.PerHour)
		}
		for _, i := range a.last.Incidents {
			if i.Outlook != nil {
				rate("an incident's outlook", i.Outlook.TokenLoss.PerHour)
			}
		}
	}
}

// near reports whether the count is plausible for a rate within a factor of two of the expected one.
func near(count int, expected float64) bool {
	least, most := expected/2, expected*2
	return float64(count) >= least-2*math.Sqrt(least) && float64(count) <= most+2*math.Sqrt(most)+0.5
}

// named returns the partitions in a report, in the order of outcome.parts.
func named(r *checker.Report) string {
	if r == nil || r.Outcome == nil {
		return "none"
	}
	var nodes []string
	ring, quorate := map[string]string{}, map[string]bool{}
	for _, n := range r.Cluster.Nodes {
		nodes = append(nodes, n.Name)
	}
	for i, p := range r.Outcome.Partitions {
		for _, n := range p.Nodes {
			ring[n.Name], quorate[n.Name] = fmt.Sprint(i), p.Quorate
		}
	}
	return parts(nodes, ring, quorate)
}

// keep appends results to the file in -record, if there is one.
func keep(t *testing.T, results []result) {
	t.Helper()
	if *record == "" {
		return
	}
	f, err := os.OpenFile(*record, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, r := range results {
		if err := json.NewEncoder(f).Encode(r); err != nil {
			t.Fatal(err)
		}
	}
}
