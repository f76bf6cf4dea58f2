package agent_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestMap injects faults into the lines and ports of a cluster, and checks that each node's map has each fault where it is,
// and no other. A node whose own paths are affected must also show the direction.
func TestMap(t *testing.T) {
	tier.Nightly(t)

	for _, seed := range tier.Series(t, 2, 2, 30) {
		layout, f := generateMapFault(seed)

		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inWorld(t, layout, nil, func(w *world) {
				w.setWeather(f.weather)
				w.Sleep(15 * time.Second)

				for _, n := range layout.Nodes() {
					got := faultsOnMap(view.NewMap(w.Report(n.ID)))
					if want := f.pattern(n.ID); !regexp.MustCompile("^" + want + "$").MatchString(got) {
						t.Errorf("%v: %s shows %q, want %q", layout, n.Name, got, want)
					}
				}
			})
		})
	}
}

// mapFault is a fault of one link between two sets of nodes.
type mapFault struct {
	a, b []uint32
	link int
	loss float64
	both bool // If not, only packets from a to b are lost.

	where, direction string // are the words that the map should have
}

// generateMapFault returns a cluster with a fault of a line or a port. The seeds take the kinds of faults in turn.
func generateMapFault(seed uint64) (scenario.Cluster, mapFault) {
	r := rand.New(rand.NewPCG(seed, 0))
	layouts := [][]int{{2, 2}, {3, 2}, {2, 2, 1}, {4}}

	line := seed%2 == 0
	if line {
		layouts = layouts[:3]
	}

	c := scenario.Cluster{Sites: layouts[r.IntN(len(layouts))], Links: 2}
	f := mapFault{link: r.IntN(2), loss: []float64{0.15, 1, 0.15}[seed/2%3], both: seed/2%3 == 2 || r.IntN(3) == 0}

	sites := r.Perm(len(c.Sites))
	port := c.Nodes()[r.IntN(4)]

	for _, n := range c.Nodes() {
		switch {
		case line && n.Site == scenario.SiteName(sites[0]), !line && n == port:
			f.a = append(f.a, n.ID)
		case !line, n.Site == scenario.SiteName(sites[1]):
			f.b = append(f.b, n.ID)
		}
	}

	f.where, f.direction = "at "+port.Name, "outbound"
	if line {
		from, to := scenario.SiteName(sites[0]), scenario.SiteName(sites[1])
		f.where = fmt.Sprintf("between site %s and site %s", min(from, to), max(from, to))
		f.direction = fmt.Sprintf("from %s to %s", from, to)
	}

	return c, f
}

func (f mapFault) weather(d direction) simnet.Link {
	forward := slices.Contains(f.a, d.from) && slices.Contains(f.b, d.to)
	backward := slices.Contains(f.b, d.from) && slices.Contains(f.a, d.to)

	switch {
	case d.link != f.link || !forward && !(backward && f.both):
		return simnet.Link{Delay: oneWay}
	case f.loss == 1:
		return simnet.Link{Delay: oneWay, Down: true}
	}

	return simnet.Link{Delay: oneWay, Loss: f.loss}
}

// pattern returns what a node should show.
func (f mapFault) pattern(observer uint32) string {
	var direction string
	switch {
	case !slices.Contains(f.a, observer) && !slices.Contains(f.b, observer):
	case !f.both && f.loss == 1 && slices.Contains(f.b, observer): // It hears nothing, and may not know whether it is heard.
		direction = "( " + f.direction + ")?"
	case !f.both:
		direction = " " + f.direction
	case f.loss < 1:
		direction = " both ways"
	}

	// The figure is the share of the packets in one direction, as in the headline: 15 %.
	state := `has ([89]\.\d|1\d|2[0-2]) % packet loss` + direction
	if f.loss == 1 {
		state = "is down" + direction + ` for 1\d s`
	}

	return fmt.Sprintf("link %d %s %s", f.link, f.where, state)
}

// faultsOnMap returns all that a map does not show as fine.
func faultsOnMap(m *view.Map) string {
	var all []string
	for i := range m.Sites {
		for _, f := range m.Sites[i].Faults() {
			all = append(all, f.Text)
		}
		if s := &m.Sites[i]; s.Unheard != "" {
			all = append(all, s.Title+": "+s.Unheard)
		}
	}

	for _, line := range m.Lines {
		for _, w := range line.Wires {
			if w.Mark != view.Fine {
				all = append(all, m.Sentence(line, w))
			}
		}
	}

	return strings.Join(all, "; ")
}

// TestMapOfAbsentNodes checks that a node that is gone is not mistaken for a fault of a line, nor the reverse.
func TestMapOfAbsentNodes(t *testing.T) {
	tier.Long(t)

	c := scenario.Cluster{Sites: []int{3, 2}, Links: 1}
	siteB := []uint32{4, 5}

	for _, test := range []struct {
		fault scenario.Failure
		want  string
	}{
		{c.PowerOff([]uint32{5}), `b2 has not answered for 1\d s`},
		{c.Stop(fault.CorosyncStopped, 5), "b2 has stopped Corosync"},
		{c.Isolate(siteB), `site b: no answer for 1\d s; link 0 between site a and site b is down for 1\d s`},
	} {
		t.Run(test.fault.Name, func(t *testing.T) {
			inWorld(t, c, nil, func(w *world) {
				w.SetNetwork([]scenario.Failure{test.fault})
				for _, f := range test.fault.Parts {
					if f.What.Stops() {
						w.Begin(f, 0)
					}
				}
				w.Sleep(15 * time.Second)

				if got := faultsOnMap(view.NewMap(w.Report(1))); !regexp.MustCompile("^" + test.want + "$").MatchString(got) {
					t.Errorf("a1 shows %q, want %q", got, test.want)
				}
			})
		})
	}
}

// TestMapFollowsIncidents checks that a node whose port is dead draws the fault where its incident has it, and blames no
// line. The map must be the same before the incident opens.
func TestMapFollowsIncidents(t *testing.T) {
	tier.NoRace(t)

	c := scenario.Cluster{Sites: []int{2, 2}, Links: 1}

	inWorld(t, c, nil, func(w *world) {
		w.SetNetwork([]scenario.Failure{c.Isolate([]uint32{1})})
		w.Sleep(15 * time.Second)

		report := *w.Report(1)
		if len(report.Incidents) != 1 || !slices.Equal(report.Incidents[0].Place.Side, []uint32{1}) {
			t.Fatalf("incidents: %+v", report.Incidents)
		}

		got := faultsOnMap(view.NewMap(&report))
		if !strings.Contains(got, "link 0 at a1 is down") || strings.Contains(got, "site b is down") {
			t.Errorf("a1 shows %q, but its incident is at a1", got)
		}

		report.Incidents = nil
		if early := faultsOnMap(view.NewMap(&report)); early != got {
			t.Errorf("before the incident a1 shows %q, and then %q", early, got)
		}
	})
}

// TestMapOfDroppedPath checks that a lossy port keeps its direction while knet has dropped the only path that shows it.
func TestMapOfDroppedPath(t *testing.T) {
	tier.Long(t)

	c := scenario.Cluster{Sites: []int{2, 2}, Links: 2}
	f := mapFault{a: []uint32{1}, b: []uint32{2, 3, 4}, loss: 0.15}

	inWorld(t, c, nil, func(w *world) {
		w.setWeather(f.weather)
		w.Sleep(15 * time.Second)

		report := *w.Report(3)
		standing, present := *report.Standing, *report.Standing.Present
		present.Down = []whatif.Pairs{{Node: 1, Peers: []uint32{3}}}
		standing.Present, report.Standing = &present, &standing

		if got := faultsOnMap(view.NewMap(&report)); !regexp.MustCompile(`^link 0 at a1 has \S+ % packet loss outbound$`).MatchString(got) {
			t.Errorf("b1 shows %q", got)
		}
	})
}
