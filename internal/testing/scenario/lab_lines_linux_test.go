package scenario_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/ctl"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

var lineLasts = flag.Duration("line-lasts", 30*time.Minute, "how long each line of TestRealLines lasts; its cure comes halfway")

// TestRealLines plays a generated line that costs tokens beside real daemons, and applies the setting in the
// instruction halfway.
func TestRealLines(t *testing.T) {
	tier.Full(t)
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
	tier.Full(t)
	lab.Require(t)
	tier.RealTime(t)

	line := slowfault.Line{
		Cluster: scenario.Cluster{Sites: []int{2, 1}, Links: 1}, Links: 1, Distance: 2 * time.Millisecond,
		Loss: 0.06, Length: 3 * time.Second, Every: 7 * time.Second, Lasts: *lineLasts / 2,
	}

	playRealLine(t, build(t), line.WithEvenPulses())
}

// playRealLine checks what only real daemons can show: people are told about the line, the cure makes new rings ten times
// as rare, and the agents see that. The scorecard judges the number and the figures of the messages.
func playRealLine(t *testing.T, program string, line slowfault.Line) {
	w := &labLine{labWorld: newLabWorld(t, line.Cluster, program, lineRules(line, simnet.Link{})...)}

	start := time.Now()
	defer func() {
		for _, m := range w.Messages() {
			t.Logf("%.0f s: %s", m.At.Sub(start).Seconds(), m.Text)
		}
		t.Log(w.lab.Quality())
	}()

	w.SetLine(line)
	rings, told := w.ringsIn(line.Lasts), len(w.Messages())
	t.Logf("%d new rings in %v", rings, line.Lasts)
	if told == 0 {
		t.Errorf("no message in %v", line.Lasts)
	}

	incidents := w.Report(1).Incidents
	k := slices.IndexFunc(incidents, func(i checker.Incident) bool { return i.Steady })
	if k < 0 || incidents[k].Instruction.Mitigation == nil {
		t.Log("the agents propose no setting")
		return
	}

	set := incidents[k].Instruction.Mitigation.Set
	w.apply(set)
	if !w.confirmsCure(told) {
		t.Errorf("%v after %v the state is: %s", confirmWithin, set, w.Report(1).Standing.Reason)
	}

	cured := w.ringsIn(line.Lasts)
	t.Logf("%d new rings with %v", cured, set)
	if 10*cured > rings {
		t.Error("the cure has not made new rings ten times as rare")
	}
}

// ringsIn lets time pass while all agents must give reports, and counts the new rings of the first node.
// Several within a second count as one.
func (w *labLine) ringsIn(d time.Duration) (count int) {
	ring := w.Ring()
	for end := time.Now().Add(d); time.Now().Before(end); w.Sleep(time.Second) {
		for id := range uint32(len(w.lab.Nodes())) {
			w.Report(id + 1)
		}
		if now := w.Ring(); now != ring {
			ring = now
			count++
		}
	}
	return count
}

// The agents must confirm a cure within this time.
const confirmWithin = 3 * time.Minute

var helped = regexp.MustCompile(`^\[better\].*The new setting works|[Tt]he new setting has helped`)

// confirmsCure reports whether a message after the earlier ones says in time that the cure has helped. A line that still
// costs a token a week keeps its alert, and then only the state may say so.
func (w *labLine) confirmsCure(earlier int) bool {
	confirms := func(m scenario.Message) bool { return helped.MatchString(m.Text) }

	for end := time.Now().Add(confirmWithin); time.Now().Before(end); w.Sleep(time.Second) {
		if slices.ContainsFunc(w.Messages()[earlier:], confirms) {
			return true
		}
	}
	return helped.MatchString(w.Report(1).Standing.Headline.String())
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
		var set simnet.Link
		for ; w.t.Context().Err() == nil; time.Sleep(10 * time.Millisecond) {
			if now := l.At(time.Since(start)); now.Loss != set.Loss || now.Delay != set.Delay {
				set = now
				if err := w.lab.Hub().Set(lineRules(l, now)...); err != nil {
					w.t.Error(err)
				}
			}
		}
	})
}

// lineRules returns the rules with which the paths of a line are in a state.
func lineRules(l slowfault.Line, s simnet.Link) (all []impair.Rule) {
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

// followInstruction applies the cure in the first node's instruction.
func (w *labLine) followInstruction() {
	cure := w.Report(1).Standing.Instruction.Mitigation
	if cure == nil {
		w.t.Fatal("the instruction has no cure")
	}
	w.apply(cure.Set)
}

// apply edits corosync.conf, and does what pmxcfs does with the new one.
func (w *labLine) apply(set []string) {
	cluster, err := whatif.ReadCluster("corosync.conf", []byte(w.lab.Conf()), nil, ctl.Libknet(w.t.Context(), ctl.Exec{}))
	w.must(err)
	cluster, err = cluster.With(whatif.Changes{Set: set})
	w.must(err)

	for _, n := range w.lab.Nodes() {
		w.must(os.WriteFile(filepath.Join(n.Dir(), "etc/corosync.conf"), cluster.Text, 0o644))
	}

	_, err = w.node(1).Run(w.t.Context(), "corosync-cfgtool", "-R")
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
