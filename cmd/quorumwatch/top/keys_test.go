package top

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// TestReadKeys: each key arrives once, however the reads divide the input.
func TestReadKeys(t *testing.T) {
	reads := []string{"\x1b[B\x1b[B", "j\x1bOA", "\x1b", "\x1b[", "1;5Aq\xc3", "\xbc", "\x1bq"}
	want := []string{"\x1b[B", "\x1b[B", "j", "\x1bOA", "\x1b", "\x1b[1;5A", "q", "ü", "\x1b", "q"}

	var readers []io.Reader
	for _, read := range reads {
		readers = append(readers, strings.NewReader(read))
	}
	keys := make(chan string, 100)
	readKeys(t.Context(), io.MultiReader(readers...), keys)
	close(keys)

	var got []string
	for key := range keys {
		got = append(got, key)
	}
	if !slices.Equal(got, want) {
		t.Errorf("keys %q, want %q", got, want)
	}
}

// FuzzSplitKeys: no input is lost, and little of it waits.
func FuzzSplitKeys(f *testing.F) {
	f.Add("\x1b[B\x1b[1;\xff\x1bO")
	f.Fuzz(func(t *testing.T, input string) {
		keys, rest := splitKeys(input)
		if strings.Join(keys, "")+rest != input || len(rest) > 18 || slices.Contains(keys, "") {
			t.Errorf("keys %q, rest %q", keys, rest)
		}
	})
}

// TestChangedKey: an incident whose key changes is printed once, and ends once.
func TestChangedKey(t *testing.T) {
	first := checker.Incident{Key: "3", Severity: checker.Critical, Title: format.TextOf("down")}
	renamed := first
	renamed.Key = "3,4"
	renamed.Former = []string{"3"}

	var out strings.Builder
	printed := map[string]printedAs{}
	for _, open := range [][]checker.Incident{{first}, {renamed}, {renamed}, nil} {
		changes(&out, &checker.Report{Incidents: open}, printed)
	}

	if got := out.String(); strings.Count(got, "down") != 1 || strings.Count(got, "over") != 1 {
		t.Errorf("output:\n%s", got)
	}
}
