package alerts

import (
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
)

// TestKeyOf: of the keys that an incident has had, the one with the most severe open message continues.
func TestKeyOf(t *testing.T) {
	warning, critical := Entry{Severity: checker.Warning}, Entry{Severity: checker.Critical}
	for _, tt := range []struct {
		name string
		sent map[string]Entry
		want string
	}{
		{"nothing was sent", nil, "3,4"},
		{"a former key is worse", map[string]Entry{"3,4": warning, "3": critical, "4": warning}, "3"},
		{"equally severe", map[string]Entry{"3,4": critical, "3": critical}, "3,4"},
		{"the worse one is over", map[string]Entry{"3": {Severity: checker.Critical, Over: true}, "4": warning}, "4"},
	} {
		l := ledger{Memory: Memory{Sent: tt.sent}, open: map[string]bool{}}
		if got := l.keyOf(&checker.Incident{Key: "3,4", Former: []string{"3", "4"}}); got != tt.want || len(l.open) != 3 {
			t.Errorf("%s: key %q, open %v; want %q, and all three open", tt.name, got, l.open, tt.want)
		}
	}
}
