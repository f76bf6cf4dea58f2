package agent_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/top"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// paste runs the line of the emergency step that the status of node 1 shows. It does not reach some nodes.
func (w *world) paste(unreachable ...uint32) {
	w.t.Helper()
	if status := w.status(1); !w.Paste(status, unreachable...) {
		w.t.Fatalf("no command in %s", status)
	}
}

// status returns what the command of that name prints on a node, in one line.
func (w *world) status(node uint32) string {
	var out strings.Builder
	if err := top.Print(&out, w.Report(node), 200); err != nil {
		w.t.Fatal(err)
	}

	return strings.Join(strings.Fields(out.String()), " ")
}

// expectStatus checks that the status of each node has some words, and lacks those that begin with "!".
func (w *world) expectStatus(words ...string) {
	w.t.Helper()

	for _, node := range allFour {
		status := w.status(node)
		for _, word := range words {
			if word, forbidden := strings.CutPrefix(word, "!"); strings.Contains(status, word) == forbidden {
				w.t.Fatalf("node %d, %q: %s", node, word, status)
			}
		}
	}
}

// TestEmergencyStep carries the step out as it is printed, first on three nodes of four, and undoes it after the repair.
func TestEmergencyStep(t *testing.T) {
	tier.Nightly(t)

	harmless := []string{"!cfgtool -R", "!systemctl restart", "!Nothing needs repair"}

	inBadLineWorld(t, 2, allFour, func(w badLineWorld) {
		w.lines(40*time.Second, jittery(0.15))
		w.lines(4*time.Second, jittery(0.15), dead)
		if w.sent("is too unreliable for HA") == nil {
			t.Fatal("there is no page")
		}

		w.paste(4)
		for range 6 {
			w.idle(time.Second)
			w.expectStatus("Not safe")
		}
		w.expectStatus("set emergency timers on b2.", "for n in b2=")

		w.paste()
		w.lines(6*time.Second, jittery(0.15), dead)
		set := time.Now()
		for range 12 {
			w.lines(4*time.Second, jittery(0.15), dead)
			w.expectStatus(append(harmless, "Not safe", "emergency timers are set", "As a last resort, disarm HA", "!cmapctl -s", "on link 0")...)
		}
		for _, m := range w.sentSince(set) {
			if m.Clear || strings.Contains(m.Text, "systemctl restart") {
				t.Errorf("after the step: %s", m.Text)
			}
		}

		w.lines(30 * time.Second)
		sent := w.Messages()
		last := sent[len(sent)-1]
		if !last.Clear || !strings.Contains(last.Text, "Undo the emergency step") {
			t.Fatalf("the all-clear does not ask to undo the step: %s", last.Text)
		}
		w.expectStatus("!cfgtool -R", "emergency timers are set", "cmapctl -d")

		// A cut takes longer with these timers, but its page does not wait for the ring.
		cut := time.Now()
		w.lines(5*time.Second, dead, dead)
		if sent := w.sentSince(cut); len(sent) == 0 || !sent[0].Critical || strings.Contains(sent[0].Text, "too bad") {
			t.Errorf("the messages about a cut are %v", sent)
		}
		w.lines(20 * time.Second)

		w.paste()
		w.lines(20 * time.Second)
		w.expectStatus("!cfgtool -R", "!emergency timers", "!cmapctl")
		if got := w.Report(1).Timeouts.Token.Duration(); got != w.Conf().Timeouts().Token {
			t.Errorf("the token timeout is %v", got)
		}
		if m := w.sent("cmapctl"); m != nil {
			t.Errorf("a message has the step: %s", m.Text)
		}
	})
}

// backingUp is a Proxmox VE on which a backup runs.
type backingUp struct {
	*proxmox.Follower
	backup proxmox.Task
}

func (b backingUp) Latest() proxmox.Snapshot {
	s := b.Follower.Latest()
	s.Tasks = []proxmox.Task{b.backup}

	return s
}

// TestFullLastLink: no timer helps against a queue, so the first step stays the one that empties it.
func TestFullLastLink(t *testing.T) {
	tier.Nightly(t)

	inBadLineWorld(t, 1, allFour, func(w badLineWorld) {
		backup := proxmox.Task{Node: "a1", Load: proxmox.Backup, Object: "100", Start: time.Now(), Running: proxmox.Yes}
		w.Node(1).Prepare = func(c *agent.Config) { c.Proxmox = backingUp{c.Proxmox.(*proxmox.Follower), backup} }
		w.StartAgent(1)
		w.lines(15 * time.Second)

		began, asked := time.Now(), 0
		w.setWeather(func(d direction) simnet.Link {
			if d.from <= 2 == (d.to <= 2) {
				return simnet.Link{Delay: oneWay}
			}
			return simnet.Link{Delay: oneWay + min(time.Since(began)/40, 1100*time.Millisecond)}
		})

		for range 70 {
			w.idle(time.Second)
			for _, node := range allFour {
				s := w.Report(node).Standing
				if steps := checker.WordingOf(s.Instruction, s.Advice.String()).Sentences(); s.Instruction.Action == incident.ActionRelieveRing {
					if asked++; !strings.HasPrefix(steps[0].Text, "1. Stop or limit the backup of guest 100") {
						t.Fatalf("node %d: %s", node, s.Advice)
					}
				}
			}
		}
		if asked == 0 {
			t.Error("the line was never too bad for HA")
		}
	})
}
