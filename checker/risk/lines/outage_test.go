package lines_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// TestDowntimesAtAnyPhase: nine forecasts in ten hold the model's own rate for gaps and stalls that are just long enough to
// cost the token, although each path is probed at other moments.
func TestDowntimesAtAnyPhase(t *testing.T) {
	tier.Nightly(t)

	const every = 3*time.Minute + 13*time.Millisecond // Each downtime has another phase.

	seeds, missed := tier.Series(t, 0, 2, 40), 0
	for _, seed := range seeds {
		o := generateDowntime(seed)

		recurring := func(at time.Duration) simnet.Link { return o.stateAt((at + time.Minute) % every) }
		said := analysesOf(t, o.line, recurring)(o.line.Lasts).Line.TokenLoss
		truth := o.chanceOfTokenLoss(t) / every.Hours()

		held := said.Low <= truth && truth <= said.High
		if !held {
			missed++
		}
		t.Logf("%v: %.2g tokens an hour; forecast %.2g (%.2g to %.2g): %v", o.line, truth, said.PerHour, said.Low, said.High, held)
	}

	expectNineInTen(t, missed, len(seeds))
}

// TestJitterIsNoDistance: slight delays after each few seconds do not hide what the long stalls of a short line cost.
func TestJitterIsNoDistance(t *testing.T) {
	tier.Long(t)
	tier.NoRace(t)

	o := oneDowntime{line: slowfault.Line{
		Kind: slowfault.Jitter, Cluster: scenario.Cluster{Sites: []int{2, 2}, Links: 1}, Links: 1,
		Length: 1500 * time.Millisecond, Distance: time.Millisecond, Lasts: 20 * time.Minute,
	}}

	rateWith := func(slight time.Duration) float64 {
		analysisAt := analysesOf(t, o.line, func(at time.Duration) simnet.Link {
			s := o.stateAt((at + time.Minute) % (3 * time.Minute))
			if at%(3*time.Second) > 2500*time.Millisecond {
				s.Delay += slight
			}
			return s
		})
		return analysisAt(o.line.Lasts).Line.TokenLoss.PerHour
	}

	if with, without := rateWith(60*time.Millisecond), rateWith(0); with <= without/2 {
		t.Errorf("%.2g tokens an hour with them, and %.2g without", with, without)
	}
}

// oneDowntime is a network whose line has a single gap or stall.
type oneDowntime struct {
	line    slowfault.Line
	cluster model.Cluster
	begin   time.Duration
}

func generateDowntime(seed uint64) oneDowntime {
	rng := rand.New(rand.NewPCG(seed, 6))

	l := slowfault.Line{
		Seed: seed, Kind: slowfault.Reroutes, Cluster: scenario.Cluster{Sites: []int{2, 1 + rng.IntN(2)}, Links: 1}, Links: 1,
		Length: time.Duration(200+rng.IntN(200)) * time.Millisecond, Distance: time.Duration(rng.IntN(3000)) * time.Microsecond,
		Lasts: time.Hour,
	}
	if seed%2 == 0 {
		l.Kind, l.Length = slowfault.Jitter, time.Duration(1480+rng.IntN(120))*time.Millisecond
	}
	return oneDowntime{line: l}
}

func (o oneDowntime) stateAt(at time.Duration) simnet.Link {
	switch left := o.begin + o.line.Length - at; {
	case at < o.begin || left <= 0:
		return simnet.Link{}
	case o.line.Kind == slowfault.Jitter:
		return simnet.Link{Delay: left}
	}
	return simnet.Link{Loss: 1}
}

func (o oneDowntime) Deliver(p totem.Packet) (time.Duration, bool) {
	path := o.cluster.Path(p.From, p.To, p.Link)

	var s simnet.Link
	if o.line.Has(path.From, path.To, path.Link) {
		s = o.stateAt(p.At)
	}
	return o.line.Usual(path.From, path.To) + s.Delay, s.Loss == 0
}

// chanceOfTokenLoss runs many rings into the downtime, after they have had time to settle.
func (o oneDowntime) chanceOfTokenLoss(t *testing.T) float64 {
	const enough, maxRings, settled = 60, 8000, 10 * time.Second

	c, err := whatif.ReadCluster("corosync.conf", []byte(o.line.Cluster.Conf()), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	o.cluster = c.Cluster

	rng := rand.New(rand.NewPCG(o.line.Seed, 7))

	lost, rings := 0, 0
	for ; lost < enough && rings < maxRings; rings++ {
		o.begin = settled + time.Duration(rng.Int64N(int64(settled)))

		outcome, err := model.Run(o.cluster, o, model.Settings{Rand: rng}, o.begin+settled)
		if err != nil {
			t.Fatal(err)
		}
		lost += outcome.Disruptions
	}
	return float64(lost) / float64(rings)
}
