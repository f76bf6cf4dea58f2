package model

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/totem"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// flawedTrace returns two minutes in which packets are lost, late or unknown, for a slot or for seconds.
func flawedTrace(c Cluster, random *rand.Rand) *trace.Trace {
	t := &trace.Trace{Slot: 50 * time.Millisecond, Paths: map[trace.Path]*trace.Series{}}
	slots, apart := t.SlotOf(2*time.Minute), 20<<random.IntN(8)
	kinds := 2 + random.IntN(2)

	for _, p := range c.Paths() {
		s := &trace.Series{}
		usual := trace.Sample{State: trace.Arrived, Delay: time.Duration(1+random.IntN(20)) * 100 * time.Microsecond}

		for s.Next() < slots {
			s.Append(1+random.IntN(apart), usual)
			for range 1 + random.IntN(3) {
				late := trace.Sample{State: trace.Arrived, Delay: time.Millisecond << random.IntN(11)}
				flaws := []trace.Sample{{State: trace.Lost}, late, {State: trace.Unknown}}
				s.Append([]int{1, 1, 3, 100}[random.IntN(4)], flaws[random.IntN(kinds)])
			}
		}
		t.Paths[p] = s
	}
	return t
}

// TestSkippingChangesNothing compares each ring with one that gets every packet.
func TestSkippingChangesNothing(t *testing.T) {
	c, _ := threeNodes()
	var packets [2]uint64
	disruptions := 0

	for _, seed := range tier.Series(t, 60, 150, 4000) {
		record := flawedTrace(c, rand.New(rand.NewPCG(seed, 0)))

		var outcomes [2]Outcome
		for i := range outcomes {
			recorded := NewRecorded(c, record)
			recorded.Begin = time.Duration(seed%10) * time.Second

			var net totem.Network = recorded
			if i == 1 {
				net = recorded.Skipping(CalmsOf(record))
			}

			var err error
			if outcomes[i], err = Run(c, net, Settings{Rand: rand.New(rand.NewPCG(seed, 1))}, 2*time.Minute); err != nil {
				t.Fatal(err)
			}
			packets[i] += recorded.Packets
		}

		if !reflect.DeepEqual(outcomes[0], outcomes[1]) {
			t.Errorf("seed %d: every packet gives %+v, and skipping %+v", seed, outcomes[0], outcomes[1])
		}
		disruptions += outcomes[0].Disruptions
	}

	if packets[1] > packets[0]*9/10 || disruptions == 0 {
		t.Errorf("the cases prove little: %d packets instead of %d, and %d disruptions", packets[1], packets[0], disruptions)
	}
}
