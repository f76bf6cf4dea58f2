package whatif

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

func TestPlaceMonitors(t *testing.T) {
	hosts := []Host{
		{Name: "n1", Rings: map[int]string{0: "10.0.0.1", 1: "10.1.0.1"}, Other: "192.0.2.1"},
		{Name: "n2", Rings: map[int]string{0: "10.0.0.2", 1: "10.1.0.2"}, Other: "192.0.2.2"},
	}

	for conf, want := range map[string]string{
		"[mon.n1]\n[mon.N2]":                                "monitors on n1 and n2",
		"[global]\nmon_host = n1.example.org 192.0.2.2":     "monitors on n1 and n2",
		"[global]\nmon_host = 10.1.0.1 10.1.0.2":            "monitors on n1 and n2, in the network of link 1",
		"[global]\nmon_host = 10.1.0.1 10.0.0.2":            "monitors on n1 and n2",
		"[global]\nmon_host = n1 n2 10.9.0.1":               "monitors on n1, n2 and the QDevice's server",
		"[global]\nmon_host = n1 n2 10.9.0.2":               "monitors on n1, n2 and 10.9.0.2 (assumed to be at a separate site)",
		"[global]\nmon_host = n1 n2 10.8.0.1 10.8.0.2 10.8": "Ceph's quorum was not checked, because no node is known for monitors 10.8.0.1, 10.8.0.2 and 10.8",
		"[global]\nmon_host = n1 10.8.0.2":                  "Ceph's quorum was not checked, because no node is known for monitor 10.8.0.2",
	} {
		if got := PlaceMonitors(proxmox.ParseCephMonitors(conf), hosts, "10.9.0.1").String(); got != want {
			t.Errorf("%q: got %q, want %q", conf, got, want)
		}
	}
}

// TestCephInTheStanding has the nodes a1, a2, b1 and b2, with two links and a quorum device.
func TestCephInTheStanding(t *testing.T) {
	on := func(nodes string, more ...Monitor) Ceph {
		for name := range strings.FieldsSeq(nodes) {
			more = append(more, Monitor{Name: name, Node: name})
		}
		return Ceph{Monitors: more}
	}

	three := on("a1 a2 b1")
	stretched := on("a1 a2 b1 b2", Monitor{Name: "t"})
	withDevice := on("a1 a2 b1 b2", Monitor{Name: "t", WithDevice: true})
	noTieBreaker := on("a1 a2 b1 b2", Monitor{Name: "t", Down: true})
	onLink := stretched
	onLink.Link = new(0)
	onLink.TieBreaker = "t"

	for _, test := range []struct {
		name    string
		ceph    Ceph
		present Present
		failure string
		want    CephQuorum
		worse   bool
		text    string
	}{
		{"the site with two of three", three, Present{}, "site a", CephLost, false, "but that leaves Ceph without quorum (1 of 3 monitors, 2 needed)"},
		{"the site with one of three", three, Present{}, "site b", CephKept, false, ""},
		{"a second of three", three, Present{Absent: []uint32{3}}, "node a1", CephLost, true, ""},
		{"a link that Ceph does not use", three, Present{}, "link 0", CephKept, false, ""},
		{"a site with a tie breaker", stretched, Present{}, "site a", CephKept, false, ""},
		{"a site without it", noTieBreaker, Present{}, "site a", CephLost, true, "(2 of 5 monitors, 3 needed)"},
		{"the device with the tie breaker", withDevice, Present{}, "the quorum device", CephKept, false, ""},
		{"the site near both", withDevice, Present{DeviceNear: "a"}, "site a", CephUndecided, false, "seems to be at this site"},
		{"the link that Ceph uses", onLink, Present{}, "link 0", CephLost, false, "leaves Ceph without quorum (2 of 5"},
		{"the line that Ceph uses", onLink, Present{}, "link 0 between a and b", CephUndecided, false, "its tie breaker chooses"},
		{"the other link", onLink, Present{}, "link 1", CephKept, false, ""},
		{"monitors at unknown places", Ceph{Monitors: three.Monitors, Unplaced: []string{"x"}}, Present{}, "site a", "", false, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, _ := trip{sites: []string{"a", "a", "b", "b"}, votes: []int{1, 1, 1, 1}, links: 2, device: "lowest", off: -1}.question(t)
			for i, name := range []string{"a1", "a2", "b1", "b2"} {
				c.Nodes[i].Name = name
			}
			c.Ceph = &test.ceph
			c.Present = &test.present

			p, err := Stand(c, nil)
			if err != nil {
				t.Fatal(err)
			}

			f := p.Next[slices.IndexFunc(p.Next, func(f NextFailure) bool { return f.Name == test.failure })]
			if f.Now.Ceph != test.want || f.Worse != test.worse || !strings.Contains(f.Now.Text, test.text) {
				t.Errorf("Ceph: %q, worse: %v, %s", f.Now.Ceph, f.Worse, f.Now.Text)
			}
			if strings.Contains(f.Now.Text, "Ceph") != test.want.AtStake() {
				t.Errorf("the text is %q", f.Now.Text)
			}
		})
	}
}

// TestSiteCutOffFromTieBreaker: the larger site keeps Corosync's quorum alone, but not Ceph's.
func TestSiteCutOffFromTieBreaker(t *testing.T) {
	c, _ := trip{
		sites: []string{"a", "a", "a", "b", "b"}, votes: []int{1, 1, 1, 1, 1}, links: 2, off: -1, monitors: []int{0, 1, 3, 4, outside},
	}.question(t)

	var s Setting
	if err := s.failAll(&c, nil, false); err != nil {
		t.Fatal(err)
	}

	if !slices.ContainsFunc(s.Failures, func(f Failure) bool { return f.Name == "site a cut off" && f.Ceph == CephLost }) {
		t.Errorf("the failures are %+v", s.Failures)
	}
}
