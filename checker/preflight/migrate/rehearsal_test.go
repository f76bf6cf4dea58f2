package migrate

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/preflight"
)

func TestRehearsalNeedsSpareLink(t *testing.T) {
	oneLink := func(s scene) { s.Cluster.Links = s.Cluster.Links[:1] }
	arm := func(armed ...checker.Tri) func(scene) {
		return func(s scene) {
			for i := range s.HA.Nodes {
				s.HA.Nodes[i].Armed = armed[i]
			}
		}
	}

	networks := []struct {
		name   string
		change func(scene)
		spare  bool
	}{
		{"one link on the loaded port", func(s scene) { oneLink(s); s.sharePort() }, false},
		{"one link on its own port", oneLink, false},
		{"all links on the loaded port", func(s scene) { s.wire(on("eno0"), on("eno0.5", "eno0"), on("eno0.6", "eno0")) }, false},
		{"both links on one other port", func(s scene) { s.wire(on("eno9"), on("eno0.5", "eno0"), on("eno0.6", "eno0")) }, false},
		{"the other link is down", func(s scene) { s.sharePort(); s.Paths[3].State = checker.PathDown }, false},
		{"the other link is down to a third node", func(s scene) { s.sharePort(); s.Paths[1].State = checker.PathDown }, false},
		{"a link on another port", scene.sharePort, true},
	}
	states := []struct {
		name     string
		change   func(scene)
		mayFence bool
	}{
		{"armed", arm(checker.Yes, checker.Yes, checker.Yes), true},
		{"armed on a third node", arm(checker.No, checker.Yes, checker.No), true},
		{"unknown on a node", arm(checker.No, checker.No, checker.Unknown), true},
		{"unread", func(s scene) { s.HA = &checker.HA{} }, true},
		{"absent from the report", func(s scene) { s.HA = nil }, true},
		{"not armed", arm(checker.No, checker.No, checker.No), false},
		{"no watchdog", func(s scene) { s.HA, s.Standing.NoWatchdog = nil, true }, false},
	}

	for _, network := range networks {
		for _, ha := range states {
			s := newScene()
			network.change(s)
			ha.change(s)

			c := s.between(t, "a1", "b1")
			_, refusal := c.Plan()
			asked := c.Ask()
			text := textOf(t, asked)
			suggested := asked.Next != "" || strings.Contains(text, "--rehearse")

			switch refuse := ha.mayFence && !network.spare; {
			case refuse && (refusal == nil || refusal.Verdict != preflight.No || suggested):
				t.Errorf("%s, HA %s: the refusal is %+v, and the answer\n%s", network.name, ha.name, refusal, text)
			case refuse && !slices.ContainsFunc(asked.Tips(), func(a preflight.Tip) bool { return strings.Contains(a.Text, "disarm HA") }):
				t.Errorf("%s, HA %s: the answer has no other way\n%s", network.name, ha.name, text)
			case !refuse && !strings.Contains(network.name, "down") && (refusal != nil || !suggested):
				t.Errorf("%s, HA %s: the refusal is %+v, and the answer\n%s", network.name, ha.name, refusal, text)
			}
		}
	}
}
