package whatif

import "testing"

func TestComparison(t *testing.T) {
	sites := func(name string, harm Impact, failures ...string) WeakPoint {
		return WeakPoint{Name: name, harm: float64(harm), failures: failures}
	}
	both, one := sites("any site", Stopped, "site a", "site b"), sites("site a", Stopped, "site a")
	freeze := func(seconds float64) WeakPoint { return WeakPoint{Name: longFreeze, harm: seconds} }

	for _, c := range []struct {
		before, after []WeakPoint
		want          string
	}{
		{nil, nil, "neither adds nor fixes a weak point"},
		{[]WeakPoint{both}, []WeakPoint{both}, "neither adds nor fixes a weak point"},
		{[]WeakPoint{both}, []WeakPoint{one}, "fixes a weak point: site b"},
		{[]WeakPoint{one}, []WeakPoint{both}, "adds a weak point: any site"},
		{[]WeakPoint{both}, []WeakPoint{freeze(50)}, "adds a weak point: a long stall after a failure; it fixes a weak point: any site"},
		{[]WeakPoint{freeze(50)}, []WeakPoint{freeze(70)}, "worsens a weak point: a long stall after a failure"},
		{[]WeakPoint{one}, []WeakPoint{sites("site a", SplitBrain, "site a")}, "worsens a weak point: site a"},
	} {
		r := Report{Settings: []Setting{{Weak: c.before}, {Weak: c.after}}}
		if got := r.Comparison(); got != "the change "+c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
