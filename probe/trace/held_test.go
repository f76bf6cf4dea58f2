package trace

import (
	"testing"
	"time"
)

func TestWithHeldPackets(t *testing.T) {
	const slot = 50 * time.Millisecond

	for name, c := range map[string]struct {
		lost        int
		next, later time.Duration
		want        Sample // for the first lost packet
	}{
		"packets that were held up":         {34, 900 * time.Millisecond, time.Millisecond, Sample{Arrived, 2600 * time.Millisecond}},
		"a gap":                             {34, time.Millisecond, time.Millisecond, Sample{State: Lost}},
		"a queue that a partition has left": {400, 900 * time.Millisecond, time.Millisecond, Sample{State: Lost}},
		"a full queue that drops packets":   {2, 900 * time.Millisecond, 900 * time.Millisecond, Sample{State: Lost}},
	} {
		path, s := Path{From: 1, To: 2}, &Series{}
		s.Append(10, Sample{Arrived, time.Millisecond})
		s.Append(c.lost, Sample{State: Lost})
		s.Append(1, Sample{Arrived, c.next})
		s.Append(40, Sample{Arrived, c.later})

		recorded := &Trace{Slot: slot, Paths: map[Path]*Series{path: s}}
		if got := recorded.WithHeldPackets(3 * time.Second).Paths[path].At(10); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
		if s.At(10).State != Lost {
			t.Errorf("%s: the recorded trace has changed", name)
		}
	}
}
