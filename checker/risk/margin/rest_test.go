package margin

import (
	"testing"
	"time"
)

// TestRest compares rings that may rest with rings that may not, in a calm time and in the downtime after it.
func TestRest(t *testing.T) {
	const seeds = 4
	const calmFor = 70 * time.Second

	downtime := func(from, to uint32, _ int, at time.Duration) (time.Duration, float64) {
		if between(from, to) && at >= calmFor && at < calmFor+1500*time.Millisecond {
			return 0, 1
		}
		return 2 * time.Millisecond, 0
	}

	// These are sums over the seeds.
	type result struct{ packets, calmGap, calmWorst, linkDowns, worst float64 }
	play := func(rest bool) (sum result) {
		for seed := range uint64(seeds) {
			w := newWorld(t, stretched(t, 1, 0), seed, "1.32", downtime)
			if rest {
				w.live.AllowRest()
			}

			w.run(calmFor - time.Second)
			sum.packets += float64(w.live.free.record.Packets)
			sum.calmGap += float64(w.window(TenSeconds).Gap)
			sum.calmWorst += float64(w.window(TenSeconds).WorstGap)

			w.run(20 * time.Second)
			sum.linkDowns += w.window(Minute).LinkDowns
			sum.worst += float64(w.window(Minute).WorstGap)
			if w.live.resting {
				t.Errorf("seed %d: the rings rest soon after an outage", seed)
			}
		}
		return sum
	}

	all := play(false)
	rested := play(true)
	if rested.packets > all.packets/2 || all.worst < 2*all.calmWorst {
		t.Fatalf("resting saves too little, or the outage has no effect: %+v against %+v", rested, all)
	}

	for name, ratio := range map[string]float64{
		"gap while calm":          rested.calmGap / all.calmGap,
		"worst gap while calm":    rested.calmWorst / all.calmWorst,
		"links that go down":      rested.linkDowns / all.linkDowns,
		"worst gap in the outage": rested.worst / all.worst,
	} {
		if !(ratio > 0.9 && ratio < 1.1) {
			t.Errorf("%s: %.2f times that of rings that never rest", name, ratio)
		}
	}
}
