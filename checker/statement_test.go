package checker

import (
	"testing"
	"time"
)

func TestStatement(t *testing.T) {
	one, two := Subject{Name: "a1"}, Subject{"a1 and a2", true}
	in := func(earliest, latest time.Duration) *Until {
		return &Until{Earliest: Seconds(earliest), Latest: Seconds(latest)}
	}

	for want, s := range map[string]Statement{
		"a1 has quorum":                     {Who: one, Verb: KeepsQuorum},
		"a1 and a2 probably have no quorum": {Who: two, Verb: LosesQuorum, Hedge: Probably},
		"a1 may have lost quorum":           {Who: one, Verb: LosesQuorum, Hedge: Possibly},
		"a1 will probably keep quorum":      {Who: one, Verb: KeepsQuorum, Hedge: Probably, Coming: true},
		"may lose quorum":                   {Verb: LosesQuorum, Hedge: Possibly, Coming: true},
		"a1 and a2 were probably fenced":    {Who: two, Verb: IsFenced, Hedge: Probably},
		"a1 will be fenced in 36 s":         Fence(one, in(36900*time.Millisecond, 46*time.Second), false),
		"a1 will be fenced at any moment":   Fence(one, in(-time.Second, 9*time.Second), false),
		"a1 was probably fenced":            Fence(one, in(-9*time.Second, -time.Second), false),
		"a1 will soon be fenced":            Fence(one, in(36*time.Second, 46*time.Second), true),
		"a1 and a2 will soon be fenced":     Fence(two, nil, false),
		"a1 and a2 probably keep running":   {Who: two, Verb: KeepsRunning, Hedge: Probably},
	} {
		if got := s.String(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
