package agent_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// droppingLine is a line between two sites on which all links fall silent for some seconds, again and again.
type droppingLine struct {
	cluster  scenario.Cluster
	distance time.Duration
	loss     float64 // The line loses this share between its dropouts.
	oneWay   bool
	holds    bool // It delivers the packets of a dropout at its end.

	length, pause time.Duration // Both vary by a tenth.
	rng           *rand.Rand
}

func generateDropouts(seed uint64) droppingLine {
	rng := rand.New(rand.NewPCG(seed, 18))

	return droppingLine{
		cluster:  scenario.Cluster{Sites: []int{2, 1 + rng.IntN(4)/3}, Links: 1 + rng.IntN(3)/2},
		distance: oneWay + time.Duration(rng.IntN(8))*time.Millisecond,
		loss:     []float64{0, 0, 0.001}[rng.IntN(3)],
		oneWay:   rng.IntN(4) == 0,
		length:   time.Duration(2000+rng.IntN(1800)) * time.Millisecond,
		pause:    time.Duration(165+rng.IntN(30)) * time.Second,
		holds:    rng.IntN(2) == 0,
		rng:      rng,
	}
}

func (l droppingLine) String() string {
	return fmt.Sprintf("%v: %v every %v, one way %v, holds %v, loss %v", l.cluster, l.length, l.pause, l.oneWay, l.holds, l.loss)
}

// words returns how a message describes the line.
func (l droppingLine) words() string {
	if l.holds {
		return "delays packets by up to"
	}
	return "has gaps of up to"
}

func (l droppingLine) healthy(d direction) simnet.Link {
	if (d.from > 2) == (d.to > 2) {
		return calmWeather(d)
	}
	return simnet.Link{Delay: l.distance}
}

// silentFor returns the weather of a line that carries nothing for that long from now on.
func (l droppingLine) silentFor(length time.Duration) func(direction) simnet.Link {
	until := time.Now().Add(length)

	return func(d direction) simnet.Link {
		link := l.healthy(d)
		if (d.from > 2) == (d.to > 2) {
			return link
		}

		link.Loss = l.loss
		switch left := time.Until(until); {
		case left <= 0, l.oneWay && d.from <= 2:
		case l.holds:
			link.Delay += left
		default:
			link.Loss = 1
		}
		return link
	}
}

// dropOut plays that many dropouts, each with a pause after it, and returns what people have seen.
func (l droppingLine) dropOut(w *lineWorld, count int, pause time.Duration) (all toldOfFault) {
	about := func(d time.Duration) time.Duration { return time.Duration(float64(d) * (0.9 + l.rng.Float64()/5)) }

	for range count {
		time.Sleep(time.Duration(l.rng.Int64N(int64(time.Second))))
		w.setWeather(l.silentFor(about(l.length)))

		told := w.listen(about(pause))
		all.subjects = append(all.subjects, told.subjects...)
		all.changes = append(all.changes, told.changes...)
	}
	return all
}

// expectQuiet plays more dropouts. They must send no message, and leave the cluster in a state.
func (l droppingLine) expectQuiet(w *lineWorld, state checker.Safety) {
	w.t.Helper()

	told := l.dropOut(w, 3, 50*time.Second)
	if s := w.Report(1).Standing; len(told.subjects)+len(told.changes) > 0 || s.State != state {
		w.t.Fatalf("want no message and a steady state; now %s: %s\n%v", s.Word(), s.Headline, told)
	}
}

// TestDropouts: after its third dropout, a line gets a message with its cure. Later ones are quiet.
func TestDropouts(t *testing.T) {
	tier.Nightly(t)

	sequels := []func(droppingLine, *lineWorld){droppingLine.cure, droppingLine.cut, droppingLine.restart}

	for _, seed := range tier.Series(t, 0, 0, 24) {
		l, sequel := generateDropouts(seed), sequels[seed%uint64(len(sequels))]

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inLineWorld(t, l.cluster, l.healthy, func(w *lineWorld) {
				w.t.Logf("%v\n%s", l, strings.Join(l.dropOut(w, 3, l.pause).subjects, "\n"))

				hasCure := func(m scenario.Message) bool {
					return strings.Contains(m.Text, l.words()) && strings.Contains(m.Text, "corosync.conf, set")
				}
				if !slices.ContainsFunc(w.Messages(), hasCure) {
					w.t.Errorf("no message has the gaps and their cure\n%s", timelines(w.Report(1)))
				}

				l.expectQuiet(w, checker.AtRisk)
				sequel(l, w)
			})
		})
	}
}

// cure follows the instruction. The ring must then survive the dropouts.
func (l droppingLine) cure(w *lineWorld) {
	if err := slowfault.FollowInstruction(w); err != nil {
		w.t.Fatal(err)
	}
	w.expectMessage(150*time.Second, "Corosync now tolerates")

	ring := w.Ring()
	if l.expectQuiet(w, checker.Safe); w.Ring() != ring {
		w.t.Error("the ring has formed again")
	}
	l.expectCut(w)
}

// cut checks that a real cut is announced, and that the dropouts are still known after it.
func (l droppingLine) cut(w *lineWorld) {
	l.expectCut(w)

	if told := w.listen(4 * time.Minute); strings.Contains(told.String(), "Safe:") {
		w.t.Errorf("after the cut:\n%v", told)
	}
	l.expectQuiet(w, checker.AtRisk)
}

func (l droppingLine) expectCut(w *lineWorld) {
	l.holds = false
	w.setWeather(l.silentFor(30 * time.Second))
	w.expectMessage(6500*time.Millisecond, "lose quorum")
	w.expectMessage(23*time.Second, "quorum")
}

func (l droppingLine) restart(w *lineWorld) {
	for _, n := range l.cluster.Nodes() {
		w.halt(n.Name)
		w.revive(n.Name)
	}

	if told := w.listen(time.Minute); len(told.subjects) > 0 {
		w.t.Errorf("the restart has sent\n%v", told)
	}
	l.expectQuiet(w, checker.AtRisk)
}
