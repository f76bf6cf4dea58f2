package flaghelp_test

import (
	"testing"

	"github.com/spf13/pflag"

	"github.com/quorumwatch/quorumwatch/internal/flaghelp"
)

func TestList(t *testing.T) {
	var flags pflag.FlagSet
	flags.Bool("json", false, "print JSON")
	flags.Bool("color", true, "use colors")
	flags.Int("count", 0, "`number` of probes")

	const want = "" +
		"      --json           print JSON\n" +
		"      --color          use colors (default true)\n" +
		"      --count number   number of probes\n"
	if got := flaghelp.List(&flags); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
