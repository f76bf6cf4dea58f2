package main

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// paceCollector suits the garbage collector to large logs, which make garbage at a steady rate, until stop is called.
func paceCollector() (stop func()) {
	before := debug.SetGCPercent(leastGrowth)
	done, ended := make(chan struct{}), make(chan struct{})

	go func() {
		defer close(ended)
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for tick := time.Tick(100 * time.Millisecond); ; {
			select {
			case <-done:
				return
			case <-tick:
				metrics.Read(live)
				debug.SetGCPercent(growthOf(live[0].Value.Uint64()))
			}
		}
	}()

	return func() {
		close(done)
		<-ended
		debug.SetGCPercent(before)
	}
}

// The heap may grow by these percentages between two collections.
const leastGrowth, maxGrowth = 50, 300

// growthOf returns by how many percent a heap may grow. A small one may grow to a fixed size, or a third of the time
// would go into collecting it. A large one may grow only a little, to save memory.
func growthOf(live uint64) int {
	const enough = 36 << 20
	return min(max(int(100*enough/max(live, 1<<20))-100, leastGrowth), maxGrowth)
}
