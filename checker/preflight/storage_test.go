package preflight

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// TestStorages asks about a1, a2, b1 and b2, whose guests all have their disks on one shared storage.
func TestStorages(t *testing.T) {
	type where = placement.Whereabouts

	onNode := where{Hosts: []placement.Server{{Node: "a1"}}}
	inGuest := where{Hosts: []placement.Server{{Node: "a1", Guest: "vm:100"}}}
	siteA := Question{Site: "a"}

	for _, test := range []struct {
		name     string
		where    where
		question Question
		want     Verdict
		text     string
	}{
		{"the server", onNode, stop("a1"), No, "Storage shared would stop too, and 12 guests on other nodes would hang"},
		{"its site", onNode, siteA, No, "a1 is a server of storage shared"},
		{"another node", onNode, stop("a2"), Yes, "HA will migrate 4 live"},
		{"the other site", onNode, Question{Site: "b"}, Yes, "HA will migrate 8 live"},
		{"the node of its guest", inGuest, stop("a1"), No, "The server of storage shared is vm:100 on a1"},
		{"one of two servers", where{Hosts: onNode.Hosts, Beyond: true}, stop("a1"), Conditional, "a1 is a server of storage shared"},
		{"a machine of its own", where{Beyond: true}, stop("a1"), Yes, "HA will migrate 4 live"},
		{"at an unknown site", where{Beyond: true}, siteA, Conditional, "It is unknown where storage shared is"},
		{"behind a router", where{Beyond: true, Unsure: true}, stop("a1"), Conditional, "It is unknown where storage shared is"},
		{"at the site", where{Site: "a"}, siteA, No, "Storage shared is at this site"},
		{"a node beside it", where{Site: "a", Unsure: true}, stop("a1"), Yes, "HA will migrate 4 live"},
		{"at a third site", where{Site: "c", Unsure: true}, siteA, Yes, "HA will migrate 8 live"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := movable(checkertest.Report(now, checkertest.Healthy, 4, 2))
			r.Standing.Cabling.DeviceKnown = true
			r.HA.Placement.Storages = []placement.SharedStorage{{Name: "shared", Kind: "nfs", Whereabouts: test.where}}

			s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
			if err != nil {
				t.Fatal(err)
			}
			s.Judge = calm

			a, text := answer(t, s, test.question)
			promises := strings.Contains(text, "server of storage") && strings.Contains(text, " live")
			if a.Verdict != test.want || !strings.Contains(text, test.text) || promises {
				t.Errorf("want %v and %q, got:\n%s", test.want, test.text, text)
			}

			// Who accepts that the guests of a node go down has not accepted that all others hang.
			s.IgnoreGuests = true
			if a, text := answer(t, s, test.question); (a.Verdict == No) != (test.want == No) {
				t.Errorf("with --ignore-guests:\n%s", text)
			}
		})
	}
}
