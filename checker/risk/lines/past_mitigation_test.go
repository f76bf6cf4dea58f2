package lines

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestTooLossyThroughout checks that the search is skipped only for records in which it finds nothing.
func TestTooLossyThroughout(t *testing.T) {
	c, err := whatif.NewCluster([]string{"a", "b", "c"}, nil, 2, "")
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct {
		name         string
		first, later float64
		delay        time.Duration
		skipped      bool
	}{
		{"heavy loss", 0.3, 0.3, time.Millisecond, true},
		{"moderate loss", 0.08, 0.08, time.Millisecond, false},
		{"moderate loss that gets heavy", 0.04, 0.4, time.Millisecond, false},
		{"a full queue", 0.3, 0.3, 200 * time.Millisecond, false},
	} {
		rng := rand.New(rand.NewPCG(1, 1))
		record := &trace.Trace{Start: time.Unix(1e9, 0), Slot: 50 * time.Millisecond, Paths: map[trace.Path]*trace.Series{}}
		for _, p := range c.Paths() {
			record.Paths[p] = &trace.Series{}
			for slot := range 12_000 {
				v := trace.Sample{State: trace.Arrived, Delay: tt.delay}
				if p.Link == 0 && max(p.From, p.To) == 3 && rng.Float64() < []float64{tt.first, tt.later}[slot/6000] {
					v = trace.Sample{State: trace.Lost}
				}
				record.Paths[p].Append(1, v)
			}
		}

		const step = 600
		if got := tooLossyThroughout(record, c.Cluster, step); got != tt.skipped {
			t.Errorf("%s: skipped is %v", tt.name, got)
		} else if got && lastMitigation(record, c, step, func() bool { return true }) != nil {
			t.Errorf("%s: the search finds a mitigation", tt.name)
		}
	}
}
