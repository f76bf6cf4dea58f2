package text_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/internal/testing/caps"
)

func TestFold(t *testing.T) {
	for content, want := range map[string][]string{
		"":                {""},
		"12 µs  or\tmore": {"12 µs", "or", "more"},
		"corosync is up":  {"corosync", "is up"},
	} {
		if got := text.Fold(content, 5); !slices.Equal(got, want) {
			t.Errorf("Fold(%q) = %q, want %q", content, got, want)
		}
	}
}

// TestFoldCopiesTextOnce matters for top, which folds its texts again for each frame.
func TestFoldCopiesTextOnce(t *testing.T) {
	content := strings.Repeat("a ", 1<<19)
	caps.Run(t, "Fold", 4*uint64(len(content)), func() { text.Fold(content, 100) })
}

func TestFoldKeepsCommandsOfAList(t *testing.T) {
	got := text.Fold("run `set a 1; set b 2; set the long one 3`. Then `look at it`; wait", 12)
	if want := []string{"run", "`set a 1;", "set b 2; set", "the long one", "3`. Then", "`look at", "it`; wait"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
