package incident

import (
	"slices"
	"testing"
	"time"
)

// A condition ends with its worst cause and all nodes that had it. While it is open, it has only the present ones.
func TestConditionEndsWithItsPeak(t *testing.T) {
	type state struct {
		cause Cause
		nodes []uint32
	}

	for name, tt := range map[string]struct {
		course []state
		want   state
	}{
		"nodes recover in turn": {[]state{{DeviceStopped, []uint32{1, 2, 3}}, {DeviceStopped, []uint32{3}}}, state{DeviceStopped, []uint32{1, 2, 3}}},
		"nodes take turns":      {[]state{{DeviceStopped, []uint32{2}}, {DeviceStopped, []uint32{1}}}, state{DeviceStopped, []uint32{1, 2}}},
		"loss around a cut": {
			[]state{{DeviceLoss, []uint32{3}}, {DeviceUnreachable, []uint32{1, 2}}, {DeviceLoss, []uint32{4}}}, state{DeviceUnreachable, []uint32{1, 2}},
		},
	} {
		var s Conditions
		now := time.Unix(1e9, 0)
		for _, step := range tt.course {
			now = now.Add(time.Second)
			s = s.Step(now, []Condition{{Key: "device", Cause: step.cause, Nodes: step.nodes, Severity: Warning, Since: now}})
			if got := s.Open[0].Place.Side; !slices.Equal(got, step.nodes) {
				t.Errorf("%s: the open incident has the nodes %v, want %v", name, got, step.nodes)
			}
		}
		for len(s.Open) > 0 {
			now = now.Add(time.Second)
			s = s.Step(now, nil)
		}

		if i := s.Past[0]; i.Cause != tt.want.cause || !slices.Equal(i.Place.Side, tt.want.nodes) {
			t.Errorf("%s: it ends as %v of %v, want %v", name, i.Cause, i.Place.Side, tt.want)
		}
	}
}
