package agent_test

import (
	"encoding/json"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/risk/margin"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestContinue: after a restart the history, the windows of paths and margin, and the record for the forecast go on.
func TestContinue(t *testing.T) {
	tier.Long(t)

	prepare := func(c *cluster) {
		n := c.nodes["a1"]
		n.config.StateDir = t.TempDir()
		n.rebuild()
	}
	inPreparedBubble(t, 2, prepare, func(c *cluster) {
		n := c.nodes["a1"]
		c.pass(80 * time.Second)
		c.cut("a1", "b1", 0, true)
		c.pass(5 * time.Second)
		c.cut("a1", "b1", 0, false)
		c.pass(45 * time.Second)
		n.stop()
		if err := <-n.ended; err != nil {
			t.Fatal(err)
		}
		c.pass(10 * time.Second)
		n.rebuild()
		c.start(n)
		c.pass(40 * time.Second)
		r := n.Report()
		for _, p := range r.Paths {
			ten := p.Windows[3]
			if ten.Covered.Duration() < 2*time.Minute || ten.Sent < 2*60*20 {
				t.Errorf("%s link %d: %v of ten minutes, %d probes", p.Peer.Name, p.Link, ten.Covered, ten.Sent)
			}
			if gap := ten.WorstGap.Duration(); p.Peer.Name == "b1" && p.Link == 0 && (gap < 4*time.Second || gap > 6*time.Second) {
				t.Errorf("the worst gap of ten minutes is %v, want 5 s", gap)
			}
		}
		if w := r.Margin.Windows[margin.Hour]; w.Covered.Duration() < 2*time.Minute {
			t.Errorf("the margin covers %v of an hour", w.Covered)
		}
		w := httptest.NewRecorder()
		n.Handler().ServeHTTP(w, httptest.NewRequest("GET", "/api/v1/history?last=5m&step=15s&peer=b1&link=0", nil))
		var past struct {
			Series []struct {
				Points []struct {
					WorstGap checker.Seconds `json:"worst_gap"`
				}
			}
		}
		if err := json.Unmarshal(w.Body.Bytes(), &past); err != nil {
			t.Fatalf("%v: %s", err, w.Body)
		}
		worst := time.Duration(0)
		for _, p := range past.Series[0].Points {
			worst = max(worst, p.WorstGap.Duration())
		}
		if n := len(past.Series[0].Points); n < 6 || worst < 4*time.Second || worst > 6*time.Second {
			t.Errorf("the history has %d points, worst gap %v", n, worst)
		}
		record := c.download("a1")
		first, next := record.Span()
		if span := record.At(next - first); span < 170*time.Second {
			t.Errorf("the record holds %v, want both runs", span)
		}
	})
}
