package preflight

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

// TestLinkUsers asks about link 1. Only the ports of a2 may have other users.
func TestLinkUsers(t *testing.T) {
	type users = checker.LinkUsers

	one := []int{1}
	for _, test := range []struct {
		users *users
		at    string
		want  Verdict
		text  string
	}{
		{&users{StorageKnown: true, Guests: []int{0}, Storage: []int{0}, Switch: []int{0}}, "", Yes, "Neither guests nor their storage"},
		{&users{StorageKnown: true, Guests: one}, "", Conditional, "the guests on a2 may lose their network"},
		{&users{StorageKnown: true, Storage: one}, "a2", Conditional, "the disks that a2 reaches over it may hang"},
		{&users{StorageKnown: true, Guests: one, Storage: one}, "a1", Yes, "Neither"},
		{&users{StorageKnown: true, Switch: one}, "", Conditional, "use the switch of link 1"},
		{&users{StorageKnown: true, Switch: one}, "a2", Yes, "Neither"},
		{&users{}, "", Conditional, "On a2, the route to a guest storage is unknown"},
		{nil, "", Yes, "?   guests   On a2, it is unknown whether guests or their storage use this port."},
	} {
		r := checkertest.Report(now, checkertest.Healthy, 3, 2)
		for _, n := range r.Cluster.Nodes {
			r.Standing.Machines = append(r.Standing.Machines, checker.Machine{Node: n.NodeRef, Cabling: checker.Cabling{Users: &users{StorageKnown: true}}})
		}
		r.Standing.Machines[1].Cabling.Users = test.users

		s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
		if err != nil {
			t.Fatal(err)
		}
		if a, text := answer(t, s, Question{Link: "1", At: test.at}); a.Verdict != test.want || !strings.Contains(text, test.text) {
			t.Errorf("%+v: want %v and %q:\n%s", test.users, test.want, test.text, text)
		}
	}
}
