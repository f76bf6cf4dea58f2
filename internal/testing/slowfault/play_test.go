package slowfault

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// TestMessagesAfterCure: only the update of a page may follow a cure, and only in its turn.
func TestMessagesAfterCure(t *testing.T) {
	const hasHelped = "[critical] lab: the new setting has helped, but the line still loses packets"

	start := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	early, due := start.Add(5*time.Minute), start.Add(10*time.Minute)
	page, warning := scenario.Message{At: start, Critical: true}, scenario.Message{At: start}

	for name, c := range map[string]struct {
		last, next scenario.Message
		want       bool
	}{
		"a lower severity":        {page, scenario.Message{At: due}, true},
		"the setting has helped":  {page, scenario.Message{At: due, Critical: true, Text: hasHelped}, true},
		"before its turn":         {page, scenario.Message{At: early}, false},
		"another page":            {page, scenario.Message{At: due, Critical: true}, false},
		"an update of a warning":  {warning, scenario.Message{At: due}, false},
		"a warning after the end": {scenario.Message{At: start, Critical: true, Resolved: true}, scenario.Message{At: due}, false},
	} {
		if got := calms(c.last, c.next); got != c.want {
			t.Errorf("%s: allowed is %t, want %t", name, got, c.want)
		}
	}
}
