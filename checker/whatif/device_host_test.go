package whatif

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/proxmox"
)

// nextOf returns the next failure of that name.
func nextOf(t *testing.T, p Prospect, name string) NextFailure {
	t.Helper()

	i := slices.IndexFunc(p.Next, func(f NextFailure) bool { return f.Name == name })
	if i < 0 {
		t.Fatalf("no failure is named %q", name)
	}

	return p.Next[i]
}

func TestDeviceFailsWithItsHost(t *testing.T) {
	for _, test := range []struct {
		nodes   string
		host    uint32
		armed   proxmox.Tri
		failure string
		want    proxmox.Tri
		text    string
	}{
		{"a1 a2 b1 b2", 1, proxmox.Yes, "site a", proxmox.No, "no node will keep quorum (2 of 5 votes, 3 needed); the QDevice will fail together with a1"},
		{"a1 a2 b1 b2", 1, proxmox.Yes, "site b", proxmox.Yes, "including the QDevice"},
		{"a1 a2 b1 b2", 1, proxmox.Yes, "node a1", proxmox.Yes, "with 3 of 5 votes"},
		{"a1 a2", 2, proxmox.Yes, "node a2", proxmox.No, "the QDevice will fail together with a2"},
		{"a1 a2", 2, proxmox.Yes, "node a1", proxmox.Yes, "including the QDevice"},

		// The device chooses a1. Then a2 is fenced, and takes the device along.
		{"a1 a2", 2, proxmox.Yes, "link 0", proxmox.No, "no node will keep quorum"},
		{"a1 a2", 2, proxmox.No, "link 0", proxmox.No, "a1 will keep quorum"},
		{"a1 a2", 1, proxmox.Yes, "link 0", proxmox.No, "a1 will keep quorum"},
	} {
		c := clusterOf(test.nodes, 1, "ffsplit")
		c.Present = &Present{DeviceNode: test.host}

		p, err := Stand(c, map[uint32]Stake{test.host: {Armed: test.armed}})
		if err != nil {
			t.Fatal(err)
		}
		if f := nextOf(t, p, test.failure); f.Now.MayFail != test.want || f.Worse || !strings.Contains(f.Now.Text, test.text) {
			t.Errorf("%+v: may fail is %v, worse %v: %s", test, f.Now.MayFail, f.Worse, f.Now.Text)
		}
	}
}

// TestSpareNodesWithDeviceHost: four nodes and a device can spare two, but not if one of these has the device.
func TestSpareNodesWithDeviceHost(t *testing.T) {
	for host, want := range []int{2, 1} {
		c := clusterOf("a1 a2 a3 a4", 1, "ffsplit")
		c.Present = &Present{DeviceNode: uint32(host)}

		if p, err := Stand(c, nil); err != nil || p.SpareNodes != want {
			t.Errorf("with the host %d: %d spare nodes, %v; want %d", host, p.SpareNodes, err, want)
		}
	}
}

// TestDeviceStaysDownWithItsHost: while the host is off for an action, no other node may fail.
func TestDeviceStaysDownWithItsHost(t *testing.T) {
	c := clusterOf("a1 a2 a3 a4", 1, "ffsplit")
	c.Present = &Present{DeviceNode: 1}

	cost, meanwhile, err := Try(c, nil, Action{Stop: []uint32{1}})
	if f := nextOf(t, Prospect{Next: meanwhile}, "node a2"); err != nil || !cost.Harmless() || f.Now.MayFail != proxmox.No {
		t.Errorf("%s, and without a2 %s; %v", cost.Text, f.Now.Text, err)
	}
}

// TestPlanWithDeviceHost: the host is a weak point, and the device at a separate site cures it.
func TestPlanWithDeviceHost(t *testing.T) {
	c, err := NewCluster([]string{"a1", "a2"}, nil, 2, "")
	if err == nil {
		c, err = c.With(Changes{Device: "192.0.2.9"})
	}
	if err != nil {
		t.Fatal(err)
	}
	c.Present = &Present{DeviceNode: 1}

	r, err := Judge(Input{Cluster: c, Failures: true, Changes: []Changes{{DeviceApart: true}}})
	if err != nil {
		t.Fatal(err)
	}

	onHost := func(w WeakPoint) bool { return strings.Contains(w.Text, "the QDevice will fail together with a1") }
	if before, after := r.Settings[0].Weak, r.Last().Weak; !slices.ContainsFunc(before, onHost) || slices.ContainsFunc(after, onHost) {
		t.Errorf("the weak points are %+v, and afterwards %+v", before, after)
	}
}

// TestUnplacedDevice: a server that was not found may be a guest of any node. One that is a machine of its own fails only with a site.
func TestUnplacedDevice(t *testing.T) {
	for _, test := range []struct {
		sites   map[string]string
		present Present
		want    Answer
	}{
		{nil, Present{DeviceUnplaced: ElementNode}, Unknown},
		{nil, Present{DeviceUnplaced: ElementSite}, Good},
		{nil, Present{DeviceSite: "basement"}, Good},
		{map[string]string{"a1": "a", "a2": "b"}, Present{DeviceUnplaced: ElementSite}, Unknown},
		{map[string]string{"a1": "a", "a2": "b"}, Present{DeviceSite: "a"}, Bad},
	} {
		c, err := NewCluster([]string{"a1", "a2"}, test.sites, 2, "")
		if err == nil {
			c, err = c.With(Changes{Device: "192.0.2.9"})
		}
		if err != nil {
			t.Fatal(err)
		}
		c.Present = &test.present

		if r, err := Judge(Input{Cluster: c, Failures: true, Runs: 1}); err != nil || r.Answer != test.want {
			t.Errorf("%v, %+v: %+v (%v)", test.sites, test.present, r, err)
		}
		if cost, _, err := Try(c, nil, Action{Stop: []uint32{1}}); err != nil || cost.DeviceUnplaced != (test.want == Unknown) {
			t.Errorf("%v, %+v: %+v (%v)", test.sites, test.present, cost, err)
		}
	}
}
