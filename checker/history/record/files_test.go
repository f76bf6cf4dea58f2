package record

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

func TestAround(t *testing.T) {
	noon := time.Date(2026, 11, 18, 12, 0, 0, 0, time.UTC)
	c := Config{Dir: t.TempDir(), Files: 3}

	// Each trace lasts ten minutes. The last is written twice, which must not cost the first.
	for _, start := range []time.Duration{0, 8 * time.Minute, time.Hour, time.Hour} {
		s := &trace.Series{}
		s.Append(600, trace.Sample{State: trace.Lost})
		record := &trace.Trace{
			Start: noon.Add(start), Slot: time.Second, Author: 1, Nodes: []trace.Node{{ID: 1, Name: "a-1"}},
			Paths: map[trace.Path]*trace.Series{{From: 1, To: 2}: s},
		}
		if _, err := Write(c, Job{record: record, to: 600}); err != nil {
			t.Fatal(err)
		}
	}

	for at, want := range map[string]string{
		"11:59:00": "none", "12:01:00": "12:00", "12:10:20": "12:00", "12:12:00": "12:08", "12:30:00": "none", "13:05:00": "13:00",
	} {
		when, _ := time.Parse(time.DateTime, "2026-11-18 "+at)
		got := "none"
		if found := Around(c.Dir, when); found != nil {
			got = found.Start.UTC().Format("15:04")
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", at, got, want)
		}
	}
}
