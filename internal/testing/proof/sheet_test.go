//go:build linux

package proof

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumlab/agents"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/corosync/lab/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// probeEvery is the default interval of the probes.
const probeEvery = 50 * time.Millisecond

// window is a time in which link 0 between the sites carries nothing: to the site that is named, or else in both directions.
type window struct {
	from, length time.Duration
	to           string
}

// sheetFault returns three downtimes, and between them short windows that lose 8 % of the packets to site b. A window's length
// says how many probes it loses. The hub's own count would include replies and other kinds of probes.
func sheetFault(seed uint64) (downtimes, losses []window) {
	random := rand.New(rand.NewPCG(seed, 0))
	at := func(seconds time.Duration) time.Duration {
		return seconds*time.Second + time.Duration(random.IntN(1000))*time.Millisecond
	}
	downtimes = []window{{at(10), 12 * time.Second, ""}, {at(36), 2500 * time.Millisecond, "a"}, {at(48), 1200 * time.Millisecond, "b"}}

	for second := range time.Duration(56) {
		w := window{second*time.Second + time.Duration(random.IntN(700))*time.Millisecond, time.Duration(1+random.IntN(2)) * probeEvery, "b"}
		near := func(o window) bool { return w.from > o.from-time.Second/2 && w.from < o.from+o.length+time.Second/2 }
		if !slices.ContainsFunc(downtimes, near) {
			losses = append(losses, w)
		}
	}
	return downtimes, losses
}

// sheetFigures is the part of 'report --incident --json' that the page shows as figures.
type sheetFigures struct {
	Pairs []struct {
		To struct{ Site string }
	}
	Figures struct {
		Out, Back struct{ Lost int }
		Downtimes []struct {
			From, To  time.Time
			Direction checker.Direction
			Presumed  bool
		} `json:"outages"`
	}
}

// TestSheet injects downtimes and loss between real agents beside real daemons. The sheet of the incident must have the injected
// figures on every node, also after a restart of its agent. With -artifacts the test keeps the sheets.
func TestSheet(t *testing.T) {
	lab.Require(t)
	tier.Nightly(t)
	tier.RealTime(t)
	seed := tier.Seed(t, 1)
	program := build(t)

	for _, links := range tier.InTurn(1, []int{1, 2}) {
		t.Run(fmt.Sprint(links, " links"), func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
			defer cancel()

			l, err := lab.New(ctx, lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}}, Links: links})
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			if err := l.Start(ctx); err != nil {
				t.Fatal(err)
			}

			running, err := agents.Start(l, program)
			if err != nil {
				t.Fatal(err)
			}
			awaitPaths(ctx, t, running, 2*links, func(p checker.Path) bool {
				return p.State == checker.PathUp && p.Knet == checker.KnetConnected
			})

			downtimes, losses := sheetFault(seed + uint64(links))
			begin := time.Now().Add(8 * time.Second)
			injectWindows(t, l.Hub(), begin, slices.Concat(downtimes, losses))
			if err := sleep(ctx, time.Until(begin)+72*time.Second); err != nil {
				t.Fatal(err)
			}

			if err := running[0].Do(scenario.Restart); err != nil {
				t.Fatal(err)
			}
			awaitPaths(ctx, t, running[:1], 2*links, func(p checker.Path) bool { return p.State == checker.PathUp })

			for _, a := range running {
				checkSheet(t, a.Node.Name(), sheetOf(ctx, t, a.Node, program), begin, downtimes, losses)
			}
			t.Log(l.Quality())
		})
	}
}

func injectWindows(t *testing.T, hub *lab.Hub, begin time.Time, windows []window) {
	var rules []impair.Rule
	for n, w := range windows {
		r := impair.Rule{Name: fmt.Sprint("window ", n), From: []string{"a"}, To: []string{"b"}, Both: w.to == "", Links: []int{0}, Blackout: true}
		if w.to == "a" {
			r.From, r.To = r.To, r.From
		}
		r.Start = hub.Instant(begin.Add(w.from))
		r.End = r.Start + impair.Instant(w.length)
		rules = append(rules, r)
	}

	if err := hub.Add(rules...); err != nil {
		t.Fatal(err)
	}
}

// sheetOf asks a node for the sheet of its incident as a user would, and keeps the page and the text as artifacts.
func sheetOf(ctx context.Context, t *testing.T, n *lab.Node, program string) (s sheetFigures) {
	run := func(args ...string) []byte {
		out, err := n.Run(ctx, append([]string{program}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}

	for name, content := range map[string][]byte{
		".html":       run("report", "--incident", "last", "--all"),
		"-month.html": run("report", "--month"),
		".txt":        run("incidents", "last"),
	} {
		if err := os.WriteFile(filepath.Join(t.ArtifactDir(), n.Name()+name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if err := json.Unmarshal(run("report", "--incident", "last", "--json"), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func checkSheet(t *testing.T, node string, s sheetFigures, begin time.Time, downtimes, losses []window) {
	f := s.Figures
	if len(s.Pairs) == 0 || len(f.Downtimes) != len(downtimes) {
		t.Errorf("%s: %+v, want the outages %v after %v", node, s, downtimes, begin)
		return
	}

	// The way out leads to the second end of the pair.
	out, back := "b", "a"
	if s.Pairs[0].To.Site == "a" {
		out, back = back, out
	}
	directions := map[string]checker.Direction{"": checker.DirectionBoth, out: checker.DirectionForward, back: checker.DirectionBackward}

	var worst time.Duration
	for n, want := range downtimes {
		got, from := f.Downtimes[n], begin.Add(want.from)
		off := max(got.From.Sub(from).Abs(), got.To.Sub(from.Add(want.length)).Abs(), (got.To.Sub(got.From) - want.length).Abs())
		if off > 100*time.Millisecond || got.Direction != directions[want.to] || got.Presumed {
			t.Errorf("%s: outage %+v, want %v for %v, %v", node, got, from, want.length, directions[want.to])
		}
		worst = max(worst, off)
	}
	t.Logf("%s: the outages are off by at most %v", node, worst.Round(time.Millisecond))

	for site, got := range map[string]int{out: f.Out.Lost, back: f.Back.Lost} {
		want := 0
		for _, w := range slices.Concat(downtimes, losses) {
			if w.to == site || w.to == "" {
				want += int(w.length / probeEvery)
			}
		}

		t.Logf("%s: %d packets lost to site %s, of %d injected", node, got, site, want)
		if math.Abs(float64(got-want)) > 0.02*float64(want) {
			t.Errorf("%s: that is off by more than 2 %%", node)
		}
	}
}
