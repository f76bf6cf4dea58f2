package preflight

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// confOf returns the corosync.conf of a report's cluster.
func confOf(t testing.TB, r *checker.Report, device bool) whatif.Cluster {
	t.Helper()

	file := conftext.Conf{
		Totem: fmt.Sprintf("cluster_name: %s;config_version: %d", r.Cluster.Name, r.Cluster.ConfigVersion),
		Links: len(r.Cluster.Links),
	}
	for _, n := range r.Cluster.Nodes {
		file.Nodes = append(file.Nodes, n.Name)
	}
	if device {
		file.Quorum = conftext.Device
	}

	c, err := whatif.ReadCluster("corosync.conf", file.Bytes(), nil, "")
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// answer asks a question, and returns the answer with its text. That must have at most 20 lines besides the migrations.
func answer(t testing.TB, s *State, q Question) (*Answer, string) {
	t.Helper()

	a, err := s.Ask(q)
	if err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	if err := a.Write(&text); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(text.String(), "\n") - len(a.Commands); lines > 20 {
		t.Errorf("%d lines:\n%s", lines, &text)
	}

	return a, text.String()
}

// movable lets a shutdown move all guests: HA manages them, and they fit anywhere.
func movable(r *checker.Report) *checker.Report {
	c := r.HA.Placement
	c.Policy = placement.Migrate
	for i := range c.Guests {
		c.Guests[i].State = placement.Started
	}
	checkertest.Equip(c)

	return r
}

// calm is the Judge of a ring that stands any migration.
func calm(Traffic) Passage { return Passage{Text: "No link shares a port."} }

func stop(nodes ...string) Question { return Question{Nodes: nodes} }

// TestAsk asks about the nodes a1, a2, b1 and b2, with two links and a quorum device.
func TestAsk(t *testing.T) {
	type report = checker.Report

	healthy := func(*report) {}
	path := []whatif.Pairs{{Link: 0, Node: 1, Peers: []uint32{2, 3, 4}}}
	down := func(r *report) { r.Standing.Present.Down = path }
	failing := func(r *report) { r.Standing.Present.Failing = path }
	absent := func(r *report) { r.Standing.Present.Absent = []uint32{4} }
	near := func(r *report) { r.Standing.Present.DeviceNear = "a" }
	unplaced := func(r *report) { r.Standing.Present.DeviceUnplaced = whatif.ElementNode }
	deviceGuest := func(r *report) { r.HA.Placement.DeviceGuest, r.Standing.Present.DeviceNode = "vm:100", 1 }
	noDevice := func(r *report) { r.Standing.Present.NoDevice = []uint32{1, 2, 3, 4} }
	both := func(first, second func(*report)) func(*report) { return func(r *report) { first(r); second(r) } }

	onePort := func(r *report) { r.Standing.Ports = []whatif.Port{{Name: "eno1", Node: 1, Links: []int{0, 1}}} }
	devicePort := func(r *report) { r.Standing.Cabling = &checker.Cabling{DeviceKnown: true, DeviceLinks: []int{0}} }
	oneSite := func(r *report) { r.Standing.Present.Absent = []uint32{3, 4} }
	ceph := func(r *report) {
		r.Standing.Ceph = &whatif.Ceph{Monitors: []whatif.Monitor{{Node: "a1"}, {Node: "a2"}, {Node: "b1"}}}
	}

	for _, test := range []struct {
		name     string
		change   func(*report)
		question Question
		want     Verdict
		text     string
	}{
		{"a node", healthy, stop("a2"), Yes, "Next: ha-manager crm-command node-maintenance enable a2"},
		{"a node by its id", healthy, stop("2"), Yes, "You can stop a2."},
		{"three nodes", healthy, stop("a1", "a2", "b1"), No, "no node will keep quorum"},
		{"all nodes", healthy, stop("a1", "a2", "b1", "b2"), No, "no node will be left"},
		{"a link", healthy, Question{Link: "1"}, Yes, "depend on: link 0"},
		{"the device", healthy, Question{Device: true}, Yes, "depend on: site a; site b"},
		{"a site", healthy, Question{Site: "a"}, Yes, "including the QDevice"},
		{"the site near the device", near, Question{Site: "a"}, Unknown, "only if the QDevice survives"},
		{"the nodes near the device", near, stop("a1", "a2"), Unknown, "only if the QDevice survives"},
		{"one node near the device", near, stop("a1"), Yes, "its server does not stop too"},
		{"a site, with the device at an unknown place", unplaced, Question{Site: "b"}, Conditional, "it is unknown where the QDevice runs"},
		{"a node, for which that device is not needed", unplaced, stop("a1"), Yes, "All members reach the QDevice."},
		{"the site far from the device", near, Question{Site: "b"}, Yes, "including the QDevice"},
		{"a site without the device", noDevice, Question{Site: "a"}, No, "Repair first: the QDevice"},
		{"a node without the device", noDevice, stop("a1"), Conditional, "The QDevice is not available to"},
		{"the last link", down, Question{Link: "1", At: "a1"}, No, "Repair first: link 0 (down"},
		{"the last good link", failing, Question{Link: "1"}, No, "Repair first: link 0 (failing"},
		{"a second node", absent, stop("a1"), Conditional, "Not in the membership: b2"},
		{"a third node", absent, stop("a1", "b1"), No, "Repair first: bring back b2"},
		{
			"a node is leaving", func(r *report) { r.Cluster.Nodes[3].Agent = checker.AgentStopped },
			stop("a1"), Conditional, "b2 may be shutting down",
		},
		{
			"a node is in maintenance", func(r *report) { r.HA.Placement.Nodes[3].Maintenance = true },
			stop("a1", "a2"), Conditional, "b2 is in maintenance, and may reboot. If so, no node will keep quorum",
		},
		{
			"the device is a guest", deviceGuest,
			Question{Site: "a"}, No, "the QDevice will fail together with a1",
		},
		{"its host alone", deviceGuest, stop("a1"), Conditional, "The QDevice server is vm:100 on a1. Move it first."},
		{"a guest of another node", deviceGuest, stop("a2"), Yes, "All members reach"},
		{"a link on the port of the other", onePort, Question{Link: "1"}, No, "link 0 and link 1 share a port"},
		{"the same at another node", onePort, Question{Link: "1", At: "b2"}, No, "b2 will lose quorum"},
		{"the port of the device", devicePort, Question{Link: "0"}, Yes, "link 0 and the path to the QDevice share"},
		{"that port, for one site", both(devicePort, oneSite), Question{Link: "0"}, No, "no node will keep quorum"},
		{"that port at a node of one site", both(devicePort, oneSite), Question{Link: "0", At: "a2"}, No, "a2 will lose quorum"},
		{"the other port, for one site", both(devicePort, oneSite), Question{Link: "1"}, Conditional, "no other Corosync traffic"},
		{
			"the port of the device is unknown", func(r *report) { r.Standing.Cabling = &checker.Cabling{} },
			Question{Link: "0"}, Conditional, "It is unknown whether the path",
		},
		{
			"the port of a link is unknown", func(r *report) { r.Standing.Cabling.UnknownLinks = []int{1} },
			Question{Link: "0", At: "a1"}, Conditional, "The port of link 1 is unknown on a1.",
		},
		{"one monitor of three", ceph, stop("b1"), Conditional, "node a1 (for Ceph)"},
		{"two monitors of three", ceph, Question{Site: "a"}, No, "leaves Ceph without quorum"},
		{"the device, with Ceph elsewhere", ceph, Question{Device: true}, Yes, "You can stop"},
		{
			"a cut", both(down, func(r *report) { r.Standing.Next, r.Standing.State = nil, checker.NotSafe }),
			stop("a1"), No, "Repair first: link 0 (down",
		},
		{"a low margin", func(r *report) { r.Margin.TenMin = 0.25 }, stop("a1"), Conditional, "(margin 25 %). This margin is too low"},
		{"no margin", func(r *report) { r.Margin.Known = false }, stop("a1"), Conditional, "not known yet"},
		{"recovering", func(r *report) { r.Standing.State = checker.Recovering }, stop("a1"), Conditional, "Recovering"},
		{"token loss", func(r *report) { r.Standing.Ground = checker.ReasonTokenLoss }, stop("a1"), No, "token timeout"},
		{"a countdown", func(r *report) { r.Standing.Ground = checker.ReasonReset }, stop("a1"), No, "not safe"},
		{"no present state", func(r *report) { r.Standing.Present = nil }, stop("a1"), Unknown, "is unknown:"},
		{"an old report", func(r *report) { r.At = now.Add(-time.Minute) }, stop("a1"), Unknown, "old"},
		{"a report from the future", func(r *report) { r.At = now.Add(time.Minute) }, stop("a1"), Unknown, "in the future"},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := movable(checkertest.Report(now, checkertest.Healthy, 4, 2))
			r.Standing.Cabling.DeviceKnown = true
			test.change(r)

			s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
			if err != nil {
				t.Fatal(err)
			}
			s.Judge = calm

			if a, text := answer(t, s, test.question); a.Verdict != test.want || !strings.Contains(text, test.text) {
				t.Errorf("want %v and %q, got:\n%s", test.want, test.text, text)
			}
		})
	}
}

// TestLongestAnswer: an answer with every topic keeps to its 20 lines, whatever Ceph prints.
func TestLongestAnswer(t *testing.T) {
	r := checkertest.Report(now, checkertest.Degraded, 32, 3)

	s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}
	s.Ceph = &Ceph{Text: strings.Repeat("a line\n", 20)}
	s.Judge = func(Traffic) Passage {
		return Passage{Verdict: Conditional, Text: "A link shares the port.", First: "rehearse"}
	}

	if a, text := answer(t, s, stop("a1")); len(a.Checks) != 10 || len(a.MustHold) == 0 || a.Next == "" {
		t.Errorf("the answer is not the longest:\n%s", text)
	}
}

// BenchmarkAsk answers from the report of 32 nodes with three links and a quorum device. The no includes the search for
// a repair.
func BenchmarkAsk(b *testing.B) {
	for _, test := range []struct {
		state    checkertest.State
		question Question
		want     Verdict
	}{
		{checkertest.Healthy, stop("a1"), Conditional},
		{checkertest.Degraded, Question{Link: "1"}, No},
	} {
		b.Run(test.want.String(), func(b *testing.B) {
			r := checkertest.Report(now, test.state, 32, 3)
			c := confOf(b, r, true)

			for b.Loop() {
				s, err := FromReport(c, r, now)
				if err != nil {
					b.Fatal(err)
				}

				a, err := s.Ask(test.question)
				if err != nil || a.Verdict != test.want {
					b.Fatal(a, err)
				}
				_ = a.Write(io.Discard) // It does not fail.
			}
		})
	}
}

// TestEveryOfferHasAnAnswer asks all that the page offers.
func TestEveryOfferHasAnAnswer(t *testing.T) {
	r := checkertest.Cluster{Nodes: 4, Sites: 2, Links: 2, Device: true}.Report(now, checkertest.Healthy)

	s, err := FromReport(confOf(t, r, true), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}

	for _, kind := range Kinds() {
		if kind.Migration {
			continue
		}

		offers, _ := kind.Offers(r)
		for _, o := range offers {
			if a, text := answer(t, s, o.Question); a.Cost == nil {
				t.Errorf("%s has no cost:\n%s", Command(o.Question), text)
			}
		}
	}
}

// TestCostIsThatOfTheReport compares the guests in an answer with those in the report's cost of the same failure.
func TestCostIsThatOfTheReport(t *testing.T) {
	r := checkertest.Report(now, checkertest.Healthy, 3, 2)

	s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}

	if a, _ := answer(t, s, stop("b1")); a.Cost.Guests != 4 || a.Cost.Managed != 3 {
		t.Errorf("HA manages %d of %d guests, want 3 of 4", a.Cost.Managed, a.Cost.Guests)
	}
}

// TestPmxcfsHasNotConnected checks the seconds after a boot in which Corosync has quorum, and /etc/pve shows no cluster.
func TestPmxcfsHasNotConnected(t *testing.T) {
	r := checkertest.Report(now, checkertest.Healthy, 3, 2)
	r.HA = &checker.HA{Known: true, Mux: checker.Yes}

	s, err := FromReport(confOf(t, r, false), checkertest.WithOwnMachine(r), now)
	if err != nil {
		t.Fatal(err)
	}

	if a, text := answer(t, s, stop("a1")); a.Verdict != Unknown || !strings.Contains(text, "/etc/pve of a1 is not ready") {
		t.Error(text)
	}
}
