package agent_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
	"github.com/quorumwatch/quorumwatch/internal/testing/fault"
	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestForgottenNode: a node that has left cleanly and taken the last spare vote with it is paged after an hour, and once.
func TestForgottenNode(t *testing.T) {
	tier.Nightly(t)

	for name, tt := range map[string]struct {
		usuallyOff []string
		want       int
	}{
		"forgotten":   {nil, 1},
		"usually off": {[]string{"a3"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			prepare := func(n *simulation.Node) {
				n.Config.Settings.UsuallyOff = tt.usuallyOff
				n.Config.Settings.Interval = 500 * time.Millisecond
				n.Config.Settings.Receivers[0].Repeat = 2 * time.Minute
			}

			inWorld(t, scenario.Cluster{Sites: []int{3}, Links: 1}, prepare, func(w *world) {
				stopped := scenario.Stoppage{What: fault.CorosyncStopped, Node: 3}
				w.Stop(stopped)
				w.Sleep(59 * time.Minute)
				if sent := w.Messages(); len(sent) > 0 {
					t.Fatalf("before the hour is over: %v", sent)
				}

				w.Sleep(8 * time.Minute)
				sent := w.Messages()
				if len(sent) != tt.want {
					t.Fatalf("%d messages, want %d: %v", len(sent), tt.want, sent)
				}
				if tt.want == 0 {
					return
				}
				if m := sent[0]; !m.Critical || !strings.Contains(m.Text, "no spare vote") || !strings.Contains(m.Text, "Bring a3 back") {
					t.Errorf("the message is %+v", m)
				}

				w.Start(stopped)
				w.Sleep(2 * time.Minute)
				if sent = w.Messages(); len(sent) != 2 || !sent[1].Resolved {
					t.Errorf("after its return: %v", sent)
				}
			})
		})
	}
}
