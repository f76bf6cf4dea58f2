package main

import "testing"

// TestReplacementsWork follows the hint for each removed flag.
func TestReplacementsWork(t *testing.T) {
	for name, settings := range removedFlags {
		_, out, errs := runCommand(t, "replay", "../../examples/demo.trace", "--passes", "1", "--json", "--compare", settings)
		if out == "" || errs != "" {
			t.Errorf("--%s: %s", name, errs)
		}
	}
}
