package record

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func TestBefore(t *testing.T) {
	noon := time.Date(2026, 11, 18, 12, 0, 0, 0, time.UTC)
	dir := t.TempDir()

	for _, start := range []time.Time{noon, noon.Add(time.Hour)} {
		record := &trace.Trace{Start: start, Slot: time.Second, Author: 1, Nodes: []trace.Node{{ID: 1, Name: "a-1"}}}
		if _, err := Write(Config{Dir: dir}, Job{record: record, to: 1}); err != nil {
			t.Fatal(err)
		}
	}

	if got := Before(dir, noon.Add(time.Minute)); got == nil || !got.Start.Equal(noon) {
		t.Errorf("got %v, want the trace of noon", got)
	}
	if got := Before(dir, noon.Add(-time.Minute)); got != nil {
		t.Errorf("got %v, want none", got)
	}
}
