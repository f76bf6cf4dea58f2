package month

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestDuration checks the words after a title. That of a condition has its duration already.
func TestDuration(t *testing.T) {
	lasted := checker.Seconds(2 * time.Minute)

	for want, e := range map[string]Entry{
		"for 2 min.":               {Key: "3", Lasted: lasted},
		"for at least 2 min.":      {Key: "3", Lasted: lasted, AtLeast: true},
		"for 2 min so far (open).": {Key: "3", Lasted: lasted, Open: true},
		"":                         {Key: "ha/link", Lasted: lasted},
	} {
		if got := e.Duration(); got != want {
			t.Errorf("%+v: %q, want %q", e, got, want)
		}
	}
}
