package slowfault

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

// TestMessagesAfterCure: a cure may be followed by an all-clear, by updates in their turn, and by the end of the alert.
func TestMessagesAfterCure(t *testing.T) {
	type message = scenario.Message

	const (
		hasHelped   = "[critical] lab: the new setting has helped, but the line still loses packets"
		works       = "[over] lab: the new setting works, but the line still loses packets"
		furtherCure = "[warning] lab: the line loses packets\nNext: set `token_retransmits_before_loss_const: 10`"
	)

	start := time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)
	early, due := start.Add(5*time.Minute), start.Add(10*time.Minute)

	warning, page := message{At: start}, message{At: start, Critical: true}
	allClear, end := message{At: early, Critical: true, Clear: true}, message{At: early, Resolved: true, Text: works}

	for name, c := range map[string]struct {
		last, next message
		want       bool
	}{
		"the end":                  {warning, end, true},
		"an all-clear":             {page, allClear, true},
		"a lower severity":         {page, message{At: due}, true},
		"the setting has helped":   {page, message{At: due, Critical: true, Text: hasHelped}, true},
		"a further cure":           {warning, message{At: due, Text: furtherCure}, true},
		"the same cure again":      {message{At: start, Text: furtherCure}, message{At: due, Text: furtherCure}, false},
		"a higher severity":        {warning, message{At: due, Critical: true, Text: furtherCure}, false},
		"an end without thanks":    {warning, message{At: early, Resolved: true, Text: "[over] lab: the line lost packets"}, false},
		"a second all-clear":       {allClear, allClear, false},
		"an update out of turn":    {page, message{At: early}, false},
		"another page":             {page, message{At: due, Critical: true}, false},
		"another warning":          {warning, message{At: due}, false},
		"any message after an end": {end, end, false},
	} {
		if got := mayFollowCure(c.last, c.next); got != c.want {
			t.Errorf("%s: allowed is %t, want %t", name, got, c.want)
		}
	}
}
