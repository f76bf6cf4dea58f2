package describe

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
)

// TestStallOfUnknownLength: a peer can name a stall before its length is known here.
func TestStallOfUnknownLength(t *testing.T) {
	f := &facts.Facts{In: &checker.Input{}}

	for gap, want := range map[time.Duration]string{0: " stalled", 2 * time.Second: " stalled for up to 2.00 s"} {
		i := &checker.Incident{Cause: incident.Stall, LongestStall: checker.Seconds(gap), WorstGap: checker.Seconds(time.Minute), Place: incident.Place{Side: []uint32{2}, Host: true}}

		if headline := nodeFault(f, i).Text.String(); !strings.HasSuffix(headline, want) {
			t.Errorf("%v: %q", gap, headline)
		}
	}
}
