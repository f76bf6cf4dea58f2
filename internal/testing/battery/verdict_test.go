//go:build linux

package battery

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

const storedResults = "testdata/results.csv"

// TestStoredVerdicts: the stored results cover every run, and support what the manual concludes from them. With -v it lists
// the cases in which some settings do harm.
func TestStoredVerdicts(t *testing.T) {
	checkVerdicts(t, readResults(t, storedResults))
}

func TestStoredTolerance(t *testing.T) {
	tier.Long(t)
	checkTolerance(t, readResults(t, storedResults))
}

// runsOf returns the results of a case with some settings.
func runsOf(results []result, c trial, v variant) []result {
	return slices.DeleteFunc(slices.Clone(results), func(x result) bool { return x.Case != c.name() || x.Settings != v.name })
}

// checkVerdicts checks that no settings against packet loss pass. If some do, they may be worth recommending.
func checkVerdicts(t *testing.T, results []result) {
	fencesMore := map[string]bool{}

	for _, c := range trials() {
		baseline := runsOf(results, c, defaults)

		for _, v := range c.variants {
			runs := runsOf(results, c, v)
			if len(runs) == 0 {
				t.Errorf("%s, %s: there is no result", c.name(), v.name)
			}

			for _, x := range runs {
				// Chance decides much on a lossy link, so a run does harm only if it is worse than every run with the defaults.
				if len(baseline) == 0 || slices.ContainsFunc(baseline, func(d result) bool { return x.worseThan(d) == "" }) {
					continue
				}

				t.Logf("%s, %s: %s", c.name(), v.name, x.worseThan(baseline[0]))
				if !slices.ContainsFunc(baseline, func(d result) bool { return d.Fenced >= x.Fenced }) {
					fencesMore[v.name] = true
				}
			}
		}
	}

	for _, v := range []variant{candidate, slowReturn, oldTimers, oldNetMTU} {
		if !fencesMore[v.name] {
			t.Errorf("%s fences no more nodes than the defaults in any case, but docs/figures.md says so", v.name)
		}
	}
	if fencesMore[longToken.name] {
		t.Errorf("%s fences more nodes than the defaults, but advise proposes it", longToken.name)
	}
}

// checkTolerance checks that no watchdog has expired at or below the tolerance that quorumwatch states.
func checkTolerance(t *testing.T, results []result) {
	atTheLimit := 0

	for _, c := range trials() {
		for _, v := range c.variants {
			if c.onlyLinkLoss == 0 || c.onlyLinkLoss > 0.25 { // No tolerance is higher, and finding one takes a while.
				continue
			}

			stated := statedTolerance(t, c, v)
			for _, x := range runsOf(results, c, v) {
				t.Logf("%s, %s: %.0f %% are stated; %d nodes fenced, longest pause %v", c.name(), v.name, 100*stated, x.Fenced, x.Pause)

				if x.Fenced > 0 && c.onlyLinkLoss <= stated {
					t.Errorf("%s, %s: %d nodes were fenced within the stated tolerance", c.name(), v.name, x.Fenced)
				}
				if x.Fenced == 0 && c.onlyLinkLoss >= stated {
					atTheLimit++
				}
			}
		}
	}

	if atTheLimit < 5 {
		t.Errorf("only %d runs held at or above their stated tolerance", atTheLimit)
	}
}

func statedTolerance(t *testing.T, c trial, v variant) float64 {
	conf, err := c.spec().Conf()
	if err != nil {
		t.Fatal(err)
	}
	top, err := c.spec().Topology()
	if err != nil {
		t.Fatal(err)
	}

	sites, guests := map[string]string{}, map[string]int{}
	for _, n := range top.Nodes {
		sites[n.Name], guests[n.Name] = n.Site, c.guests/c.nodes()
	}

	cluster, err := whatif.ReadCluster("corosync.conf", []byte(conf), sites, "")
	if err == nil {
		cluster.Cluster = cluster.WithGuests(guests)
		cluster, err = cluster.With(whatif.Changes{Set: slices.Concat(c.file, v.set)})
	}
	if err != nil {
		t.Fatal(err)
	}

	in := whatif.Input{Cluster: cluster, Recommend: true}
	if strings.Contains(c.sites, "+") {
		in.Network.RTT = []string{c.rtt.String()}
	}
	r, err := whatif.Judge(in)
	if err != nil {
		t.Fatal(err)
	}
	return r.Last().Tolerance.Loss
}
