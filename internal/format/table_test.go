package format

import (
	"slices"
	"testing"
)

func TestLines(t *testing.T) {
	got := Table([][]string{{"a", "b"}, {"Köln", "", "c"}, {}, {"", "dd", "e"}}, 2)
	want := []string{"a     b", "Köln      c", "", "      dd  e"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
