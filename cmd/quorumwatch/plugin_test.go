package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestErrorsForMonitoring: no error looks like a warning, and a plug-in prints it where monitoring reads it.
func TestErrorsForMonitoring(t *testing.T) {
	refused := filepath.Join(t.TempDir(), "quorumwatch.yaml")
	if err := os.WriteFile(refused, []byte("alerts:\n  webhooks:\nprobe: {interval: 'a|b'}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const removedKey = "this key was removed"

	for _, c := range []struct {
		command, variable string
		status            int
		begins, reason    string
	}{
		{"status --nagios --config " + refused, "", 3, "UNKNOWN - ", removedKey},
		{"status --checkmk --config " + refused, "", 3, "3 quorumwatch - ", removedKey},
		{"status --nagios", "QUORUMWATCH_ALERTS_WEBHOOKS=x", 3, "UNKNOWN - ", "use alerts.receivers"},
		{"status --nagios=true --config missing", "", 3, "UNKNOWN - ", "no such file"},
		{"status --nonsense --nagios", "", 3, "UNKNOWN - ", "--nonsense"},
		{"status --checkmk --timeout -1s", "", 3, "3 quorumwatch - ", "negative"},
		{"status --nagios --json", "", 3, "UNKNOWN - ", "cannot be combined"},
		{"check --nagios --config " + refused, "", 3, "UNKNOWN - ", removedKey},
		{"check --for soon --nagios", "", 3, "UNKNOWN - ", "--for"},

		{"status --config " + refused, "", 3, "", removedKey},
		{"status --json --config " + refused, "", 3, "", removedKey},
		{"status --line --timeout 1m --config " + refused, "", 3, "", removedKey},
		{"status --nagios=false --nonsense", "", 2, "", "--nonsense"},
	} {
		var out, errs strings.Builder
		status := run(t.Context(), strings.Fields(c.command), &process{out: &out, err: &errs, environ: strings.Fields(c.variable)})

		if status != c.status || !strings.Contains(errs.String(), c.reason) {
			t.Errorf("%s: status %d, want %d with %q:\n%s", c.command, status, c.status, c.reason, &errs)
		}

		got := out.String()
		switch {
		case c.begins == "" && got != "":
			t.Errorf("%s prints %q", c.command, got)
		case c.begins == "":
		case !strings.HasPrefix(got, c.begins) || !strings.Contains(got, c.reason) || strings.Contains(got, "|"):
			t.Errorf("%s: want %q and %q, and no performance data:\n%s", c.command, c.begins, c.reason, got)
		case strings.Contains(c.command, "checkmk") && strings.Count(got, "\n") != 1:
			t.Errorf("%s: want one line:\n%s", c.command, got)
		}
	}
}
