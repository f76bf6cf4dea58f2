package migrate

import (
	"math/rand/v2"
	"regexp"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/placement"
)

// inputs is all that the answer about a migration can lack. names matches the words for that.
var inputs = []struct {
	name  string
	lose  func(scene)
	names string
}{
	{"a current report", func(s scene) { s.At = now.Add(-time.Minute) }, "the report is old"},
	{"the standing", func(s scene) { s.Standing.State = checker.SafetyUnknown }, "Unknown:"},
	{"the sites", func(s scene) { s.Cluster.Nodes[0].Site = "" }, "but may share an uplink"},
	{"the paths", func(s scene) { s.Paths, s.Mesh = nil, nil }, "not measured"},
	{"datacenter.cfg", func(s scene) { s.Settings = Settings{Origin: Unread} }, "cannot read the migration network"},
	{"the routes", func(s scene) { s.Ways = nil }, "may share a port or an uplink"},
	{"the ports", func(s scene) { s.wire(Carrier{Name: "ovs9"}, Carrier{Name: "ovs0"}, on("eno1")) }, "may share a port or an uplink"},
	{"earlier jobs", func(s scene) { s.Jobs = nil }, "earlier jobs cannot be read"},
	{"running jobs", func(s scene) { s.Running, s.RunningUnknown = nil, true }, "unknown whether a1 is already running"},
	{"a guest's configuration", loseConfiguration, "Not checked: the configuration"},
	{"what nodes offer", func(s scene) { s.HA.Placement.Offers = nil }, "Not checked: memory"},
	{"the targets' addresses, for ssh", func(s scene) { clear(s.Hosts) }, "login to .* was not tested"},
	{"the placement", func(s scene) { s.HA.Placement = nil }, "guests were not checked"},
	{"all of Proxmox VE", loseProxmox, "guests were not checked"},
}

func loseConfiguration(s scene) {
	s.HA.Placement.Guests[0].Needs = &placement.Needs{Move: placement.Reach{Doubt: placement.Unread}}
}

func loseProxmox(s scene) {
	s.HA, s.Proxmox.Missing = nil, []proxmox.Missing{{Topic: proxmox.TopicHA, Text: "HA's status was not read"}}
}

// troubled returns a scene with some faults that only one input shows.
func troubled(seed uint64) scene {
	random := rand.New(rand.NewPCG(seed, 0))
	s := newScene()

	for _, change := range []func(){
		s.sharePort,
		func() { s.migrated(60*MiB, 60*MiB, 0.9, 0); s.Settings.Limit = 15 * MiB },
		func() { s.migrated(112*MiB, 0, 0.2, time.Second) },
		func() { s.migrated(112*MiB, 0, 0.9, 0) },
		func() { s.Paths[random.IntN(len(s.Paths))].State = checker.PathDegraded },
		func() { s.Running = []string{"backup of guest 104"} },
		func() { s.HA.Placement.Guests[0].Needs = &placement.Needs{Unthrottled: true} },
		func() { s.HA.Placement.Rebalance = true },
		func() { s.HA.Placement.Demands[0].Memory = 100 * checkertest.GiB },
	} {
		if random.IntN(3) == 0 {
			change()
		}
	}

	return s
}

// TestWithoutInput takes each input away from generated scenes. The answer never allows more, and names what it lacks.
func TestWithoutInput(t *testing.T) {
	first := tier.Seed(t, 49)

	for seed := first; seed < first+uint64(tier.Pick(t, 24, 100, 5000)); seed++ {
		target := []string{"a2", "b1"}[seed%2]
		whole := troubled(seed).between(t, "a1", target).Ask()

		for _, input := range inputs {
			s := troubled(seed)
			input.lose(s)
			partial := s.between(t, "a1", target).Ask()

			looser := partial.Verdict == preflight.Yes && whole.Verdict != preflight.Yes ||
				whole.Limit > 0 && (partial.Limit > whole.Limit || partial.DatacenterLimit > whole.DatacenterLimit)
			named := regexp.MustCompile(input.names).MatchString(textOf(t, partial))

			if looser || partial.Verdict != whole.Verdict && !named {
				t.Errorf("seed %d, without %s:\n%s\nin place of:\n%s", seed, input.name, textOf(t, partial), textOf(t, whole))
			}
		}
	}
}
