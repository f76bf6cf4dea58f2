package message

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func TestMessage(t *testing.T) {
	worse := alertstest.Firing()
	worse.Reason, worse.Thread = alerts.Worse, "1"
	worse.Report.Outcome.Happened, worse.Report.Outcome.Text = true, units.TextOf("the cluster has split: s1, s2 have none (2 of 5, 3 needed); n1, n2, n3 have quorum with 3 of 5 votes")
	worse.Report.Quorum = checker.Quorum{Known: true, Total: 2, Needed: 3}
	worse.Side = []checker.NodeRef{{ID: 4, Name: "s1"}, {ID: 5, Name: "s2"}}
	loss := alertstest.Firing()
	loss.Severity, loss.Reason, loss.Report.Outcome = checker.Warning, alerts.NewCause, nil
	loss.Incident.Cause = incident.Loss
	loss.Incident.Title = units.TextOf(`the path between 192.0.2.1 and <b>2001:db8::1</b> loses up to 4.5 % of its packets; if this continues, the token is lost every 40 s (20 s to 1.5 min)`)
	for name, n := range map[string]alerts.Notification{
		"new": alertstest.Firing(), "worse": worse, "cause": loss, "over": alertstest.Resolved(), "bare": {},
	} {
		for _, full := range []bool{false, true} {
			m := New(n, full)
			if strings.ContainsAny(m.Subject, "\r\n") || len(m.Subject) > 200 {
				t.Errorf("%s: subject %q: not one short line", name, m.Subject)
			}
			file := name + ".txt"
			if full {
				file = name + "-full.txt"
			}
			golden(t, file, m.Subject+"\n\n"+m.Text()+"\n"+m.HTML())
		}
	}
}

func golden(t *testing.T, name, got string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(string(want), got); d != "" {
		t.Errorf("%s (-want +got):\n%s", path, d)
	}
}

// TestDocument checks that the example in the documentation matches the real message.
func TestDocument(t *testing.T) {
	doc, err := os.ReadFile("../../docs/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	if m := New(alertstest.Firing(), false); !strings.Contains(string(doc), "```\n"+m.Subject+"\n\n"+m.Text()+"```") {
		t.Errorf("docs/alerts.md does not show this message:\n%s\n\n%s", m.Subject, m.Text())
	}
}

// TestRemedies checks that every cause has a command, and a page that describes the remedy.
func TestRemedies(t *testing.T) {
	n := alertstest.Firing()
	for c := incident.Unknown; c <= incident.Corosync; c++ {
		n.Incident.Cause = c
		m := New(n, true)
		if !strings.Contains(m.Text(), "Next: `") || !strings.Contains(m.Text(), "\nThen: ") || !strings.Contains(m.Runbook, "#") {
			t.Errorf("%v: no remedy in\n%s", c, m.Text())
		}
	}
}

func TestWithoutAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"to 192.0.2.1.":                             "to (address).",
		"192.0.2.1:5405, fe80::1":                   "(address), (address)",
		"[2001:db8::1]:22":                          "[(address)]:22",
		"1.4 s at 02:10:00, v3.1.7":                 "1.4 s at 02:10:00, v3.1.7",
		`{"at":"2026-03-01T02:10:01.4Z","n":1.975}`: `{"at":"2026-03-01T02:10:01.4Z","n":1.975}`,
		"links: a1":                                 "links: a1", "::1": "(address)",
	} {
		if got := WithoutAddresses(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
