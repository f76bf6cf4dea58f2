package report_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/report"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
)

func TestFold(t *testing.T) {
	for text, want := range map[string][]string{
		"":                {""},
		"12 µs  or\tmore": {"12 µs", "or", "more"},
		"corosync is up":  {"corosync", "is up"},
	} {
		if got := report.Fold(text, 5); !slices.Equal(got, want) {
			t.Errorf("Fold(%q) = %q, want %q", text, got, want)
		}
	}
}

// TestFoldCopiesTextOnce matters for top, which folds its texts again for each frame.
func TestFoldCopiesTextOnce(t *testing.T) {
	text := strings.Repeat("a ", 1<<19)
	caps.Run(t, "Fold", 4*uint64(len(text)), func() { report.Fold(text, 100) })
}
