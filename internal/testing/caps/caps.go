// Package caps fails a test whose work takes too much time or memory.
package caps

import (
	"fmt"
	"runtime/metrics"
	"testing"
	"time"
)

const (
	// longest is far above what any input may take, because the machine may be busy.
	longest = time.Minute

	// largestGrowth protects the machine from work that does not stop allocating.
	largestGrowth = 1 << 30
)

// Run calls work, and fails the test if that allocates more than most bytes, including garbage. No other test may run at
// the same time. Work that runs away cannot be stopped, so Run then ends the process with a panic.
func Run(t testing.TB, name string, most uint64, work func()) {
	t.Helper()

	done := make(chan struct{})
	defer close(done)
	go watch(name, done)

	const allocated = "/gc/heap/allocs:bytes"
	before := read(allocated)
	work()

	if used := read(allocated) - before; used > most {
		t.Errorf("%.200s: allocates %d MiB, want at most %d", name, used>>20, most>>20)
	}
}

// watch panics if the heap grows too much, or if done is not closed in time.
func watch(name string, done <-chan struct{}) {
	const inUse = "/memory/classes/heap/objects:bytes"
	began, heap := time.Now(), read(inUse)

	for time.Since(began) < longest && read(inUse) < heap+largestGrowth {
		select {
		case <-done:
			return
		case <-time.After(20 * time.Millisecond):
		}
	}

	panic(fmt.Sprintf("%.200s: still runs after %v, with %d MiB", name, time.Since(began), read(inUse)>>20))
}

func read(metric string) uint64 {
	sample := []metrics.Sample{{Name: metric}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
