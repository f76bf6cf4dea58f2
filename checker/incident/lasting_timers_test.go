package incident

import (
	"slices"
	"testing"
	"time"
)

// TestTimersHaveTheirOwnTime: the analysis reports a change of corosync.conf 40 s late, after another event.
func TestTimersHaveTheirOwnTime(t *testing.T) {
	begin := time.Unix(1e9, 0)
	changed := begin.Add(time.Minute)
	s := State{Open: []Incident{{Worst: Warning, Timeline: []Event{{At: begin}, {At: changed.Add(time.Second)}}}}}

	s.followLasting(&Evidence{Now: changed.Add(40 * time.Second), LossAnalysis: &LossAnalysis{Tuned: changed}}, true)

	timeline := s.Open[0].Timeline
	if k := slices.IndexFunc(timeline, func(e Event) bool { return e.Kind == EventTimers }); k != 1 || !timeline[k].At.Equal(changed) {
		t.Errorf("the timeline is %v, want the change at %v in its middle", timeline, changed)
	}
}
