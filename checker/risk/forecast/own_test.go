package forecast

import (
	"math/rand/v2"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestOwn compares what remains of a path with the rule for each single slot.
func TestOwn(t *testing.T) {
	const slots = 200

	for _, seed := range tier.Series(t, 200, 200, 2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := &window{to: slots, scopes: make([]scopeState, 1)}
		s := &w.scopes[0]

		for i := range 2 + random.IntN(4) {
			deliveries := &trace.Series{}
			for deliveries.Next() < slots {
				deliveries.AppendTo(min(deliveries.Next()+1+random.IntN(20), slots), trace.Sample{State: trace.State(random.IntN(3))})
			}
			w.paths, s.members = append(w.paths, probedPath{deliveries: deliveries, scopes: []int{0}}), append(s.members, i)
		}

		from := random.IntN(slots)
		failed := failure{from: from, until: from + 10*random.IntN(3)}
		if failed.length() > 0 {
			s.failures = []failure{failed}
		}
		s.masks = w.masksOf(s)

		for i := range w.paths {
			own := w.own(&w.paths[i])
			for slot := range slots {
				alone := true
				for k := range w.paths {
					alone = alone && (k == i || w.paths[k].deliveries.At(slot).State == trace.Unknown)
				}

				want := w.paths[i].deliveries.At(slot)
				if failed.length() > 0 && (alone || failed.from <= slot && slot < failed.until) {
					want = trace.Sample{}
				}
				if got := own.At(slot); got != want {
					t.Fatalf("seed %d: path %d has %v in slot %d, want %v", seed, i, got, slot, want)
				}
			}
		}
	}
}
