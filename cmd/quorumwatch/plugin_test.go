package main

import (
	"cmp"
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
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

// storedReport returns a Report from the test data of package checker.
func storedReport(t *testing.T, name string) *checker.Report {
	t.Helper()

	var r checker.Report
	data, err := os.ReadFile("../../checker/testdata/" + name + ".json")
	if err := cmp.Or(err, json.Unmarshal(data, &r)); err != nil {
		t.Fatal(err)
	}

	return &r
}

// TestCriticalFindingIsStatus2 checks every format of status, for a finding of each code and in each state of the cluster.
func TestCriticalFindingIsStatus2(t *testing.T) {
	var latest atomic.Pointer[checker.Report]
	agent := httptest.NewServer(web.New(web.Config{Report: latest.Load}))
	defer agent.Close()

	for _, code := range []string{checker.CodeCorosyncHanging, checker.CodeKnetDown, checker.CodeFence} {
		for state := checker.SafetyUnknown; state <= checker.NotSafe; state++ {
			for _, flag := range []string{"", "--all", "--json", "--line", "--nagios", "--checkmk"} {
				r := storedReport(t, "healthy")
				r.At, r.Standing.State, r.Severity = time.Now(), state, checker.Critical
				r.Findings = []checker.Finding{{Code: code, Severity: checker.Critical, Path: incident.Path{A: 1, B: 1}, Title: format.TextOf("it is broken")}}
				latest.Store(r)

				var out strings.Builder
				command := "status --timeout 1m --agent " + agent.URL + " " + flag
				if status := run(t.Context(), strings.Fields(command), &process{out: &out, err: &out}); status != 2 || strings.Contains(out.String(), "does not answer") {
					t.Errorf("%s while %s: status %s gives %d:\n%s", code, state, flag, status, &out)
				}
			}
		}
	}
}

// TestPluginWithoutData checks that what was not measured is neither OK nor a figure in the performance data.
func TestPluginWithoutData(t *testing.T) {
	old := storedReport(t, "healthy")

	hosts := storedReport(t, "healthy")
	hosts.Corosync.State, hosts.Standing = checker.WithoutCorosync, nil
	for k := range hosts.Paths {
		hosts.Paths[k].State, hosts.Paths[k].Windows = checker.PathUnknown, nil
	}

	for r, now := range map[*checker.Report]time.Time{old: old.At.Add(time.Hour), hosts: hosts.At} {
		var out strings.Builder
		if status, err := text.Status(&out, r, now, false); status != whatif.Unknown || err != nil || strings.Contains(out.String(), "|") {
			t.Errorf("status %d, error %v:\n%s", status, err, &out)
		}
	}
}
