package main

import (
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnAllCPUs(t *testing.T) {
	for _, tt := range []struct{ n, wanted int }{{0, 0}, {1, 1}, {500, 500}, {500, 7}} {
		synctest.Test(t, func(t *testing.T) {
			var started, ended atomic.Int64
			var taken []int
			onAllCPUs(tt.n, func(i int) func() bool {
				started.Add(1)
				time.Sleep(time.Duration(tt.n-i) * time.Second) // The later pieces end first.
				ended.Add(1)

				return func() bool { taken = append(taken, i); return len(taken) < tt.wanted }
			})

			want := int64(min(tt.n, tt.wanted+runtime.GOMAXPROCS(0)-1))
			if len(taken) != tt.wanted || !slices.IsSorted(taken) || started.Load() != want || ended.Load() != want {
				t.Errorf("%+v: took %v; %d pieces have started and %d ended, want %d", tt, taken, started.Load(), ended.Load(), want)
			}
		})
	}
}
