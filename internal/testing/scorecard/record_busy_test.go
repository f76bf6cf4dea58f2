package scorecard

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/archive"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestRecordOnBusyHosts has a dead link, a lossy link and later a cut with a fence, while all hosts stall for about a second
// again and again. Every node lists the three faults, and has a provider report for each.
func TestRecordOnBusyHosts(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	const s = time.Second
	faults := []fault.Fault{
		{What: fault.Silent, Nodes: []uint32{2}, Link: 1, From: 20 * s, Until: 260 * s},
		{What: fault.Loses, Nodes: []uint32{2}, Link: 0, From: 80 * s, Until: 260 * s, Loss: 0.14},
		{What: fault.Silent, Nodes: []uint32{3}, Link: fault.AllLinks, From: 360 * s, Until: 480 * s},
		{What: fault.HostStalls, Nodes: []uint32{1, 2, 3}, Link: fault.AllLinks, From: 10 * s, Until: 600 * s, For: s, Every: 15 * s, Random: true},
	}
	c := Case{
		Name: "busy hosts", Seed: 1, Kind: "outage-line", Cluster: scenario.Cluster{Sites: []int{3}, Links: 2},
		Distance: 2 * time.Millisecond, Armed: true, BootAfter: 45 * s, Faults: faults,
	}

	direct(t, c, func(p *recorder, until func(time.Duration)) {
		until(620 * s)

		for _, n := range p.Nodes {
			list := ask[archive.Incidents](p, n, "incidents")

			for k, want := range []struct {
				key   string
				cause incident.Cause
				says  string
			}{{"2@1", incident.Cut, `2[34]\d(\.\d+)? s`}, {"2@0", incident.Loss, "% of the packets"}, {"3", incident.Cut, `at least \d\d(\.\d+)? s`}} {
				isFault := func(i incident.Incident) bool {
					const within = 10 * s
					from, to := incident.Span(&i)
					timed := (from.Sub(p.Start)-faults[k].From).Abs() <= within && (to.Sub(p.Start)-faults[k].Until).Abs() <= within

					return i.HasKey(want.key) && i.Place.Key() == want.key && i.Cause == want.cause && timed
				}
				if !slices.ContainsFunc(slices.Concat(list.Open, list.Past), isFault) {
					p.t.Errorf("%s does not list the %s at %s with its times", n.Name, want.cause, want.key)
				}

				at := p.Start.Add(faults[k].From + 30*s).UTC().Format(time.RFC3339)
				sheet := ask[archive.SheetAnswer](p, n, "sheet?incident="+want.key+"&at="+at)
				if !regexp.MustCompile(want.says).MatchString(sheet.Headline) {
					p.t.Errorf("%s reports about %s: %s %s", n.Name, want.key, sheet.Headline, sheet.Lead)
				}
			}
			for _, i := range slices.Concat(list.Open, list.Past) {
				from, to := incident.Span(&i)
				p.t.Logf("%s: %s from %v to %v: %s", n.Name, i.Key, from.Sub(p.Start), to.Sub(p.Start), i.Title)
			}
		}
	})
}
