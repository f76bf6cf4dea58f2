package scenario_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

var lineLasts = flag.Duration("line-lasts", 30*time.Minute, "how long each line of TestRealLines lasts; its cure comes halfway")

// TestRealLines plays a generated line that costs tokens beside real daemons, and applies the setting in the
// instruction halfway.
func TestRealLines(t *testing.T) {
	tier.Weekly(t, time.Thursday)
	lab.Require(t)
	tier.RealTime(t)

	program := build(t)
	for _, line := range slowfault.Costly(tier.Seed(t, 0), tier.Count(t, 0, 0, 1), *lineLasts/2) {
		t.Run(line.String(), func(t *testing.T) { playRealLine(t, program, line) })
	}
}

// TestRealPulses does the same with a line that loses packets in pulses. One comes every 10 s, so each count of
// ten seconds holds a whole pulse. Much heavier pulses split the cluster, and are no slow fault.
func TestRealPulses(t *testing.T) {
	tier.Weekly(t, time.Friday)
	lab.Require(t)
	tier.RealTime(t)

	line := slowfault.Line{
		Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Distance: 2 * time.Millisecond,
		Loss: 0.06, Length: 3 * time.Second, Every: 7 * time.Second, Lasts: *lineLasts / 2,
	}

	playRealLine(t, build(t), line.WithEvenPulses())
}

func playRealLine(t *testing.T, program string, line slowfault.Line) {
	w := &labLine{labWorld: newLabWorld(t, line.Cluster, program, lineRules(line, slowfault.State{})...)}

	r := slowfault.Play(w, line, time.Hour)
	r.Linger(w, line.Lasts)

	t.Logf("%v\n%d new rings after the cure; %v", r, r.CuredRings, w.lab.Quality())
	for _, v := range r.Violations {
		t.Errorf("%s: %s", v.Rule, v.Detail)
	}
}

// labLine is a cluster of real daemons in which a line is played.
type labLine struct {
	*labWorld
	read  int // lines of the first node's log
	rings uint64
}

func (w *labLine) SetLine(l slowfault.Line) {
	var playing sync.WaitGroup
	w.t.Cleanup(playing.Wait)

	start := time.Now()
	playing.Go(func() {
		var set slowfault.State
		for ; w.t.Context().Err() == nil; time.Sleep(10 * time.Millisecond) {
			if now := l.At(time.Since(start)); now != set {
				set = now
				if err := w.lab.Hub().Set(lineRules(l, now)...); err != nil {
					w.t.Error(err)
				}
			}
		}
	})
}

// lineRules returns the rules with which the paths of a line are in a state.
func lineRules(l slowfault.Line, s slowfault.State) (all []impair.Rule) {
	for _, from := range l.Cluster.Nodes() {
		for _, to := range l.Cluster.Nodes() {
			if from.ID == to.ID {
				continue
			}

			for link := range l.Cluster.Links {
				r := impair.Rule{
					Name: fmt.Sprint(from.Name, " to ", to.Name, " on ", link), From: []string{from.Name}, To: []string{to.Name},
					Links: []int{link}, Inside: true, Delay: l.Usual(from.ID, to.ID),
				}
				if l.Has(from.ID, to.ID, link) {
					r.Loss, r.Delay = s.Loss, r.Delay+s.Delay
				}
				all = append(all, r)
			}
		}
	}
	return all
}

// Report ends the test if an agent gives none: a line stops no agent, and a node that is not watched proves nothing.
func (w *labLine) Report(node uint32) *checker.Report {
	r := w.labWorld.Report(node)
	if r == nil {
		w.t.Fatalf("the agent of %s gives no report", w.node(node).Name())
	}
	return r
}

func (w *labLine) Conf() string { return w.lab.Conf() }

func (w *labLine) Libknet() string { return ctl.Libknet(w.t.Context(), ctl.Exec{}) }

// Reload does what pmxcfs does with a new corosync.conf.
func (w *labLine) Reload(conf string) {
	for _, n := range w.lab.Nodes() {
		w.must(os.WriteFile(filepath.Join(n.Dir(), "etc/corosync.conf"), []byte(conf), 0o644))
	}

	_, err := w.node(1).Run(w.t.Context(), "corosync-cfgtool", "-R")
	w.must(err)
}

func (w *labLine) Ring() uint64 {
	for _, line := range w.node(1).Log().Lines(w.read) {
		if w.read++; strings.Contains(line.Text, "A new membership") {
			w.rings++
		}
	}
	return w.rings
}
