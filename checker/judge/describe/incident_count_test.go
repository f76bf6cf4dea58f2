package describe

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/mesh"
)

// TestCountOfSeveralAgents draws the probes of eight agents, whose bulletins have different ages. It compares their count with the
// packets that were really sent since the loss began.
func TestCountOfSeveralAgents(t *testing.T) {
	now := time.Unix(1e9, 0)

	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 1))
		share, began := 0.03+0.05*rng.Float64(), now.Add(-time.Duration(3000+rng.IntN(6000))*time.Millisecond)

		var runs []facts.Stream
		var lost, sent uint64
		for range 8 {
			at := now.Add(-time.Duration(rng.IntN(1000)) * time.Millisecond)
			loss, packets := drawProbes(rng, share, at.Sub(began))

			runs = append(runs, streams(viewOfLoss(at, loss))...)
			lost, sent = lost+uint64(len(loss.Ages)), sent+packets
		}

		got := countSinceOnset(now, runs)
		if off := got.Ratio() * float64(sent) / float64(lost); off < 1/1.25 || off > 1.25 {
			t.Errorf("seed %d: counted %v, but %d of %d were lost", seed, counted(got), lost, sent)
		}
	}
}

// TestCountLeavesOlderAgentOut: its bulletin lists no lost probes, so its paths would seem clean.
func TestCountLeavesOlderAgentOut(t *testing.T) {
	if got := streams(viewOfLoss(time.Unix(1e9, 0))); got != nil {
		t.Errorf("got %v, want no streams", got)
	}
}

func drawProbes(rng *rand.Rand, share float64, over time.Duration) (loss mesh.Loss, packets uint64) {
	for age := over; age > 0; age -= probe.DefaultInterval {
		for range 2 { // The probe, and then its answer.
			packets++
			if rng.Float64() < share {
				loss.For, loss.Ages = max(loss.For, age), append(loss.Ages, age)
				break
			}
		}
	}
	return loss, packets
}

func viewOfLoss(at time.Time, losses ...mesh.Loss) *checker.PeerView {
	paths := []mesh.Path{{State: mesh.Degraded, LossRatio: 0.1}}

	return &checker.PeerView{At: at, PeerStatus: mesh.PeerStatus{Node: 2, Interval: probe.DefaultInterval, Paths: paths, Losses: losses}}
}
