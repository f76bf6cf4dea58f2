package topology_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/topology"
)

func TestSiteNames(t *testing.T) {
	for layout, want := range map[string]string{
		"n1 n2 | s1 s2 | w1":                    "n s w",
		"pve-fra-1 pve-fra-2 | pve-ams-1":       "fra ams",
		"dc1-pve1 dc1-pve2 | dc2-pve1 dc2-pve2": "dc1 dc2",
		"a.fra.example b.fra.example | c.ams":   "fra c",
		"pve1 pve2 pve3 | pve4 pve5 | pve6":     "pve1-3 pve4-5 pve6",
		"pve09 pve10 | pve11 pve12":             "pve09-10 pve11-12",
		"pve1 pve3 | pve2 pve4 pve6 pve8":       "pve1+pve3 pve2+3",
		"zeus hera | odin":                      "zeus+hera odin",
		"10.0.0.1 10.0.0.2 | 10.0.1.1":          "10.0.0.1-2 10.0.1.1",
		"1 2 | 1-2":                             "1-2 1-2+",
	} {
		var nodes []topology.Node
		var trips []topology.RoundTrip

		for site := range strings.SplitSeq(layout, "|") {
			first := len(nodes)
			for name := range strings.FieldsSeq(site) {
				id := uint32(len(nodes) + 1)
				for i, other := range nodes {
					rtt := 5 * time.Millisecond
					if i >= first {
						rtt = 200 * time.Microsecond
					}
					trips = append(trips, topology.RoundTrip{A: other.ID, B: id, RTT: rtt})
				}
				nodes = append(nodes, topology.Node{ID: id, Name: name})
			}
		}

		slices.Reverse(nodes) // The order must not matter.

		var got []string
		for _, s := range topology.FindSites(nodes, trips) {
			got = append(got, s.Name)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", layout, got, want)
		}
	}
}
