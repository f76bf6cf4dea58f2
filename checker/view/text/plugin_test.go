package text

import (
	"strings"
	"testing"
)

// TestCheckmkNames checks that the name of a value has no colon, for which Checkmk sets the service to WARN.
func TestCheckmkNames(t *testing.T) {
	p := PluginOutput{Checkmk: true, First: "fine"}
	p.Add("loss_fd00::2_link1", "%g%%;1;5", 0.5)

	var out strings.Builder
	if err := p.Write(&out); err != nil {
		t.Fatal(err)
	}
	if want := "0 quorumwatch loss_fd00__2_link1=0.5;1;5 fine\n"; out.String() != want {
		t.Errorf("%q, want %q", out.String(), want)
	}
}
