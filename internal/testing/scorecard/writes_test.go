package scorecard

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// realPoints were measured beside Corosync, pmxcfs and the HA manager of Proxmox VE 9: two sites of two nodes with a QDevice,
// one link with a round trip of 3 ms, and a token of 3,250 ms. Each is one run, which ended when a watchdog expired.
var realPoints = []realPoint{
	{0, 140, 20, 10.5},
	{0, 400, 45, 11.0},
	{3, 140, 60, 11.4},
	{6, 0, 60, 13.0},
	{6, 140, 90, 19.2},
	{6, 400, 75, 30.5},
	{9, 140, 58, 61.5},
	{12, 0, 70, 53.3},
	{12, 140, 56, 61.5},
	{20, 0, 55, 61.5},
}

type realPoint struct {
	loss      float64 // percent, in each direction
	jitter    int     // ms, in each direction
	lasts     int     // s
	unrenewed float64 // It is the longest time between two renewals of a watchdog, in s.
}

// play returns the longest time for which a simulated watchdog waits on the line of a point.
func (x realPoint) play(t *testing.T, seed uint64) float64 {
	const begin = 20 * time.Second
	until := begin + time.Duration(x.lasts)*time.Second

	// The laboratory draws a uniform delay at each step, goes from one to the next in a straight line, and keeps the order.
	rng := rand.New(rand.NewPCG(seed, 1))
	var arrivals [2][]time.Duration // by direction, and by millisecond
	for way := range arrivals {
		last, from, to := time.Duration(0), 0.0, rng.Float64()
		for at := begin; at <= until; at += time.Millisecond {
			rest := float64(at%totem.JitterStep) / float64(totem.JitterStep)
			if rest == 0 {
				from, to = to, rng.Float64()
			}
			last = max(last, at+fault.Scaled(time.Millisecond, float64(x.jitter)*(from+(to-from)*rest)))
			arrivals[way] = append(arrivals[way], last)
		}
	}

	return Play(t, Case{
		Seed: seed, Kind: HarmlessTwin, Armed: true, withoutAgents: true, Distance: 1500 * time.Microsecond,
		Cluster: scenario.Cluster{Sites: []int{2, 2}, Links: 1, Device: &scenario.Device{Algorithm: "ffsplit", TieBreaker: "lowest"}},
		Faults:  []fault.Fault{{What: fault.Loses, Nodes: []uint32{3, 4}, From: begin, Until: until, Loss: x.loss / 100}},
		Script: func(l *simnet.Link, from, to uint32, _ int, now time.Duration) {
			if way := (from - 1) / 2; way != (to-1)/2 && now >= begin && now < until {
				l.Delay += arrivals[way][(now-begin)/time.Millisecond] - now.Truncate(time.Millisecond)
			}
		},
	}).Unrenewed.Seconds()
}

// TestSimulatedHA compares the simulated watchdogs with real ones. With -v it prints the comparison.
func TestSimulatedHA(t *testing.T) {
	const expires, slack = 60, 1.25
	runs := tier.Pick(t, 20, 20, 100)

	for _, x := range realPoints {
		var waits []float64
		for seed := range uint64(runs) {
			waits = append(waits, min(x.play(t, seed), expires))
		}
		slices.Sort(waits)

		survived, _ := slices.BinarySearch(waits, expires)
		t.Logf("%2g %%, %3d ms, %3d s: really %4.1f s; simulated %4.1f s (%4.1f to %4.1f), expired in %d of %d",
			x.loss, x.jitter, x.lasts, x.unrenewed, waits[runs/2], waits[0], waits[runs-1], runs-survived, runs)

		if real := min(x.unrenewed, expires); real > slack*waits[runs-1] || slack*real < waits[0] {
			t.Errorf("%+v is outside of the simulated runs", x)
		}
	}
}
