package whatif

import (
	"slices"
	"strings"
	"testing"
)

// TestDeparture checks the votes that failures start from after some nodes have left.
func TestDeparture(t *testing.T) {
	lastMan := []string{"quorum.last_man_standing=1", "quorum.wait_for_all=1"}
	tie := []string{"quorum.auto_tie_breaker=1"}

	for _, c := range []struct {
		name, site       string
		set              []string
		present          *Present
		down             string
		expected, needed int
		survives         string // the nodes that may fail next
		note             string
	}{
		{name: "no option", site: "a:5", down: "a5 a4", expected: 5, needed: 3},
		{name: "two of five", site: "a:5", set: lastMan, down: "a5 a4", expected: 3, needed: 2, survives: "a1 a2 a3"},
		{name: "three of five", site: "a:5", set: lastMan, down: "a5 a4 a3", expected: 2, needed: 2, note: "at the same time, there would be no quorum"},
		{name: "never one", site: "a:3", set: lastMan, down: "a3 a2", expected: 2, needed: 2},
		{name: "one node twice", site: "a:5", set: lastMan, down: "a5 5", expected: 4, needed: 3, survives: "a1 a2 a3 a4"},
		{name: "the lowest of the rest", site: "a:4", set: tie, down: "a1", expected: 4, needed: 3, survives: "a3 a4"},
		{name: "last two", site: "a:3", set: slices.Concat(lastMan, tie), down: "a1", expected: 2, needed: 2, survives: "a3"},
		{
			name: "the daemon's votes count", site: "a:5", set: lastMan,
			present: &Present{Absent: []uint32{4, 5}, Expected: 5, Needed: 3}, down: "a5", expected: 5, needed: 3,
		},
		{
			name: "after the daemon's votes", site: "a:5", set: lastMan,
			present: &Present{Absent: []uint32{5}, Expected: 4, Needed: 3}, down: "a4", expected: 3, needed: 2, survives: "a1 a2 a3",
		},
	} {
		cluster := planned(t, c.site, 2, Changes{Set: c.set})
		cluster.Present = c.present
		for node := range strings.FieldsSeq(c.down) {
			if err := cluster.TakeDown(node); err != nil {
				t.Fatal(err)
			}
		}

		s := failed(t, cluster)
		var survives []string
		for _, f := range s.Failures {
			if f.Kind == NodeDown && f.Impact == Freeze {
				survives = append(survives, strings.TrimPrefix(f.Name, "node "))
			}
		}

		if l := s.Layout; l.Expected != c.expected || l.Needed != c.needed || strings.Join(survives, " ") != c.survives {
			t.Errorf("%s: %d votes, %d needed; %q may fail", c.name, l.Expected, l.Needed, survives)
		}
		if notes := strings.Join(s.Notes, "\n"); !strings.Contains(notes, c.note) || strings.Contains(notes, "If they had") != (c.note != "") {
			t.Errorf("%s: %s", c.name, notes)
		}
	}
}

// TestChangeKeepsFault: no change makes the answer deny a fault that was observed.
func TestChangeKeepsFault(t *testing.T) {
	all := []uint32{1, 2, 3, 4}

	for _, c := range []struct {
		present Present
		change  Changes
		want    string
		remains bool // The changed cluster has the fault, too.
	}{
		{Present{NoDevice: all}, Changes{Device: "other"}, "no node gets the vote of the QDevice", true},
		{Present{HeuristicsFail: all[:1]}, Changes{Device: "other"}, "a1 fails the heuristics", true},
		{Present{NoDevice: all}, Changes{Device: NoDevice}, "no node gets the vote of the QDevice", false},
		{Present{Absent: all[3:]}, Changes{Remove: []string{"b2"}}, "b2 is down", false},
		{Present{Slow: []string{"link 0 is slow"}}, Changes{Set: []string{"totem.token=5000"}}, "link 0 is slow", false},
	} {
		cluster := planned(t, "a:2,b:2", 2, Changes{Device: "w"})
		cluster.Present = &c.present

		r, err := Judge(Input{Cluster: cluster, Changes: []Changes{c.change}, Failures: true, Observer: "an agent"})
		if err != nil {
			t.Fatal(err)
		}
		if faults := strings.Join(r.Last().Layout.Faults, "; "); !strings.Contains(r.State, c.want) || strings.Contains(faults, c.want) != c.remains {
			t.Errorf("%s: the state is %s; the changed cluster has %q", c.change, r.State, faults)
		}
	}
}
