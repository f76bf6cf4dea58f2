package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/checker/whatif/present"
)

// TestAcceptLine: the line that check prints for a point is valid in the shared file, once it is filled in.
func TestAcceptLine(t *testing.T) {
	for _, name := range present.Acceptable() {
		line := strings.NewReplacer("YYYY-MM-DD", "2020-02-29", "TEXT", "ticket 7: a, b").Replace(whatif.Todo{Name: name, Level: 5}.AcceptLine())
		c, err := Local{}.With(Shared{SharedPath: []byte("accepted:\n" + line)})

		want := []whatif.Acceptance{{Point: name, Level: 5, Until: "2020-02-29", Reason: "ticket 7: a, b"}}
		if err != nil || !slices.Equal(c.Accepted, want) {
			t.Errorf("%s: %v, %v", line, c.Accepted, err)
		}
	}
}

func TestAcceptedMistakes(t *testing.T) {
	const good = "{point: links, level: 5, until: 2030-06-30, reason: x}"

	for _, c := range []struct{ old, new, want string }{
		{"links", "link", `"link" is not a point that can be accepted`},
		{"links", "fault", `"fault" is not a point that can be accepted`},
		{"links", "loss burst", "is not a point that can be accepted"},
		{"level: 5, ", "", "needs the level"},
		{"level: 5", "level: -1", "needs the level"},
		{"until: 2030-06-30, ", "", "needs an expiry"},
		{"2030-06-30", "YYYY-MM-DD", `"YYYY-MM-DD" is not a date`},
		{"2030-06-30", "2030-02-30", "is not a date"},
		{"reason: x", `reason: " "`, "needs a reason"},
		{"reason: x", "reason: " + strings.Repeat("x", 201), "at most 200 bytes"},
		{"}", "}, " + good, "accepted twice"},
	} {
		text := "accepted: [" + strings.Replace(good, c.old, c.new, 1) + "]"
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), ":1: accepted[") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
