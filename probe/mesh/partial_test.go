package mesh

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// TestEarlierPaths: a reader never has a path as Up that is down at the author. In a healthy cluster it soon has them all.
func TestEarlierPaths(t *testing.T) {
	const calmFrom, rounds = 20, 60

	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 1))
		peers, links := 40+random.IntN(24), 4+random.IntN(5)

		var read PeerStatus
		var truth []Path
		for round := range uint32(rounds) {
			down := []float64{0, 0.02, 0.9}[random.IntN(3)]

			truth = nil
			for k := range peers * links {
				p := Path{Node: uint32(2 + k/links), Link: k % links, State: Up, RTT: time.Millisecond}
				if round < calmFrom && random.Float64() < down {
					p.State, p.Gap = Down, time.Minute
				}
				truth = append(truth, p)
			}

			got, err := Decode(Encode(nil, PeerStatus{Node: 1, Sequence: round, Paths: truth}))
			if err != nil || !got.Partial {
				t.Fatalf("seed %d: %v, partial %v", seed, err, got.Partial)
			}

			read = got.WithEarlierPaths(&read)
			for _, p := range read.Paths {
				if k, _ := slices.BinarySearchFunc(truth, p, comparePaths); truth[k].State != p.State {
					t.Fatalf("seed %d, round %d: the reader has %+v, and the author %+v", seed, round, p, truth[k])
				}
			}
		}

		if len(read.Paths) != len(truth) {
			t.Errorf("seed %d: the reader has %d of %d healthy paths", seed, len(read.Paths), len(truth))
		}
	}
}
