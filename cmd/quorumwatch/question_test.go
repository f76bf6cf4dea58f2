package main

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestEachNamesItsQuestion checks that the commands which can give one cluster different verdicts say what they answer.
func TestEachNamesItsQuestion(t *testing.T) {
	tier.Long(t)

	const conf, record = "../../examples/plan-corosync.conf", "../../examples/demo.trace"

	asked := map[string]string{}
	for _, args := range [][]string{{"lint", conf}, {"plan", "--config", conf}, {"check", "--trace", record}} {
		var out strings.Builder
		run(t.Context(), args, &process{out: &out, err: io.Discard})

		question := regexp.MustCompile(`(?m)^question +.*\?`).FindString(out.String())
		if other, same := asked[question]; question == "" || same {
			t.Errorf("%s has no question, or that of %q:\n%s", args[0], other, &out)
		}
		asked[question] = args[0]
	}
}
