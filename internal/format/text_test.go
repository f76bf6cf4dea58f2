package format_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// reads counts how often it is formatted.
type reads int

func (r *reads) String() string { *r++; return "b1" }

func TestTextIsMadeOnRead(t *testing.T) {
	var node reads
	text := format.Textf("%s stalled for %s", &node, 1250*time.Millisecond)
	text.Addf(", %s", format.Textf("%s of %s", format.Share(0.42), format.Seconds(3*time.Second)))
	if node != 0 {
		t.Error("formatted before it was read")
	}
	if got, want := text.String(), "b1 stalled for 1.25 s, 42 % of 3.00 s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTextCopies(t *testing.T) {
	a := format.Textf("%d%d", 1, 2)
	a.Addf("%d", 3) // leaves room in the arguments
	b := a
	a.Addf("%d", 4)
	b.Addf("%d", 5)
	if a.String() != "1234" || b.String() != "1235" {
		t.Errorf("got %q and %q", a, b)
	}
}

func TestTextJSON(t *testing.T) {
	type record struct {
		Title, Empty format.Text
		Evidence     format.Values
	}
	const want = `{"Title":"5 %s %","Empty":"","Evidence":{"gap":"1.00 s","lost":"3"}}`
	var read record
	if err := json.Unmarshal([]byte(want), &read); err != nil || !read.Empty.IsZero() {
		t.Fatalf("read %v, %v", read, err)
	}
	for _, r := range []record{read, {Title: format.TextOf("5 %s %"), Evidence: format.Values{"gap": time.Second, "lost": 3}}} {
		if got, err := json.Marshal(r); string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
	if json.Unmarshal([]byte(`{"Evidence":{"gap":[[]]}}`), &read) == nil {
		t.Error("a value that is not a string was accepted")
	}
}
