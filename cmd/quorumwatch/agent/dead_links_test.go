package agent_test

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// Link 0 dies, and link 1 loses packets before it dies, too. No message has been sent about link 0 by then.
func TestMessagesNameTheLinkThatDiedFirst(t *testing.T) {
	tier.Nightly(t)

	for name, tt := range map[string]struct {
		armed []uint32
		loss  float64
		lasts time.Duration
		want  []string // in some message each
	}{
		"clean":          {allFour, 0, 5 * time.Second, []string{"lost contact"}},
		"lossy":          {nil, 0.03, 35 * time.Second, []string{"[warning]", "lost contact"}},
		"too bad for HA": {allFour, 0.15, 14 * time.Second, []string{"too unreliable for HA"}},
	} {
		t.Run(name, func(t *testing.T) {
			inBadLineWorld(t, 2, tt.armed, func(w badLineWorld) {
				since := "been down since " + time.Now().Format("2006-01-02 15:04 MST")
				w.lines(40*time.Second, linkDown)
				w.lines(tt.lasts, linkDown, simnet.Link{Loss: tt.loss})
				w.lines(10*time.Second, linkDown, linkDown)

				for _, words := range tt.want {
					if w.sent(words) == nil {
						t.Errorf("no message says %q", words)
					}
				}
				for _, m := range w.Messages() {
					wantWords(t, strings.ReplaceAll(m.Text, "Repair", "repair"), "repair link 0, which has "+since)
				}

				// The repair of that link alone brings the other site back.
				w.lines(16*time.Second, simnet.Link{}, linkDown)
				if s := w.Report(3).Standing; s.State == checker.NotSafe {
					t.Errorf("after the repair of link 0: %s", w.says(3))
				}
				wantWords(t, w.says(1), "!link 0, which")
			})
		})
	}
}
