package whatif

import (
	"strings"
	"testing"
	"time"
)

// recommended returns the answer of plan for the file of a cluster.
func recommended(t *testing.T, c Cluster, rtt time.Duration) *Report {
	t.Helper()

	in := Input{Cluster: c, Failures: true, Propose: true, Recommend: true}
	if len(c.sites()) > 1 {
		in.Network.RTT = []string{rtt.String()}
	}
	r, err := Judge(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func fileOf(t *testing.T, sites string, links int, set ...string) Cluster {
	t.Helper()

	siteOf, nodes, err := ReadSites([]string{sites})
	if err != nil {
		t.Fatal(err)
	}
	c, err := NewCluster(nodes, siteOf, links, "")
	if err == nil {
		c, err = ReadCluster("corosync.conf", c.Text, siteOf, "")
	}
	if err == nil {
		c, err = c.With(Changes{Set: set})
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestNoTolerance: the figure is stated only for the kinds of clusters that were measured.
func TestNoTolerance(t *testing.T) {
	withSBD := fileOf(t, "a:3", 2)
	withSBD.Watchdog = 5 * time.Second

	for name, c := range map[string]Cluster{"one node": fileOf(t, "a:1", 1), "SBD": withSBD} {
		if r := recommended(t, c, 0); r.Recommendation != nil || r.Last().Tolerance != nil {
			t.Errorf("%s: %+v", name, r.Recommendation)
		}
	}

	if r := recommended(t, fileOf(t, "a:17", 2), 0); r.Last().Tolerance != nil || !strings.Contains(r.Recommendation.Text, "not measured") {
		t.Errorf("17 nodes: %+v", r.Recommendation)
	}
}
