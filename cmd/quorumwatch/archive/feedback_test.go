package archive_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestFeedback follows the link on the page of an incident, after a restart.
func TestFeedback(t *testing.T) {
	w := newWorld(t, t.TempDir(), time.Date(2026, 11, 18, 14, 0, 0, 0, time.UTC))
	w.pass(time.Minute)

	w.open = []checker.Incident{{
		Key: "3,4", Title: format.TextOf("b1 is cut off"), Place: incident.Place{Side: []uint32{3, 4}}, Severity: checker.Warning,
		Since: w.now, Opened: w.now, LastEvidence: w.now,
	}}
	w.keeper.Told(feedback.Message{At: w.now, By: 1, Receiver: 1, Key: "3,4", Subject: "a1 has lost b1"})
	w.pass(10 * time.Second)
	w.restart()
	w.pass(10 * time.Second)

	_, page, _ := strings.Cut(w.get(http.StatusOK, "incident/3,4"), "Was this wrong?")
	_, link, _ := strings.Cut(page, `href="../`)
	link, _, _ = strings.Cut(strings.ReplaceAll(link, "&amp;", "&"), `"`)

	f, packets, err := feedback.Decode(strings.NewReader(w.get(http.StatusOK, link)))
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Messages) != 1 || f.Messages[0].Subject != "host-1 has lost host-3" || len(f.Levels) != 1 || packets == nil {
		t.Errorf("messages %v, levels %v, trace: %v; want one of each", f.Messages, f.Levels, packets != nil)
	}
}
