package message

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

func TestMessage(t *testing.T) {
	worse := alertstest.Firing()
	worse.Reason, worse.Thread = alerts.Worse, "1"
	worse.Report.Outcome.Happened, worse.Report.Outcome.Text = true, format.TextOf("the cluster has split: s1, s2 have none (2 of 5, 3 needed); n1, n2, n3 have quorum with 3 of 5 votes")
	worse.Report.Quorum = checker.Quorum{Known: true, Total: 2, Needed: 3}
	worse.Side = []checker.NodeRef{{ID: 4, Name: "s1"}, {ID: 5, Name: "s2"}}
	loss := alertstest.Firing()
	loss.Severity, loss.Reason, loss.Report.Outcome = checker.Warning, alerts.NewCause, nil
	loss.Incident.Cause = incident.Loss
	loss.Incident.Fault.Text = format.TextOf(`the path between 192.0.2.1 and <b>2001:db8::1</b> loses up to 4.5 % of its packets`)
	loss.Incident.Effects = []incident.Effect{{Kind: incident.EffectOutlook, Text: format.TextOf("if this continues, the token is lost every 40 s (20 s to 1.5 min)")}}
	loss.Incident.Reason = "eno1 on n1 received 7 damaged frames"
	loss.Incident.Advice = format.TextOf("find the port that drops packets: `ip -s link` at both ends")
	late := alertstest.Resolved()
	late.Reason, late.At = alerts.New, late.At.Add(time.Hour)
	for name, n := range map[string]alerts.Notification{
		"new": alertstest.Firing(), "worse": worse, "cause": loss, "over": alertstest.Resolved(), "late": late, "bare": {},
	} {
		for _, full := range []bool{false, true} {
			m := New(n, full)
			if strings.ContainsAny(m.Subject, "\r\n") || len(m.Subject) > 130 {
				t.Errorf("%s: subject %q: not one short line", name, m.Subject)
			}
			file := name + ".txt"
			if full {
				file = name + "-full.txt"
			}
			golden.Check(t, "testdata/"+file, m.Subject+"\n\n"+m.Text()+"\n"+m.HTML())
		}
	}
}

// TestDocument checks that the example in the documentation matches the real message.
func TestDocument(t *testing.T) {
	doc, err := os.ReadFile("../../docs/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	if m := New(alertstest.ExampleWarning(), false); !strings.Contains(string(doc), "```\n"+m.Subject+"\n\n"+m.Text()+"```") {
		t.Errorf("docs/alerts.md does not show this message:\n%s\n\n%s", m.Subject, m.Text())
	}
}

// TestRemedies checks that the message for every cause has one instruction, and links to a runbook that exists.
func TestRemedies(t *testing.T) {
	runbooks, err := os.ReadFile("../../docs/runbooks.md")
	if err != nil {
		t.Fatal(err)
	}

	for number := uint8(0); incident.CauseOf(number) == incident.Cause(number); number++ {
		for _, quorate := range []bool{true, false} {
			n := alertstest.Firing()
			n.Incident.Cause = incident.Cause(number)
			n.Incident.Advice = format.Text{}
			n.Report.Quorum.Quorate = quorate

			m := New(n, true)
			section, found := strings.CutPrefix(m.Runbook, view.RunbookPage+"#")
			if strings.Count(m.Text(), view.Sentence(UsualFindingOf(&n.Incident).Advice)) != 1 || !found || !strings.Contains(string(runbooks), "\n## "+section+"\n") {
				t.Errorf("%v: no remedy in\n%s", n.Incident.Cause, m.Text())
			}
		}
	}
}

// TestTarget checks the message about a host that is in no cluster, and whose only name is its address.
func TestTarget(t *testing.T) {
	n := alertstest.Firing()
	n.Severity = checker.Warning
	n.Incident.Place = incident.Place{Side: []uint32{7}}
	n.Incident.Fault.Text, n.Incident.Effects = format.TextOf("the path between 198.51.100.7 and pve-a loses packets"), nil
	n.Report = &checker.Report{Node: checker.NodeRef{Name: "pve-a"}, Cluster: hosts("pve-a", "198.51.100.7")}

	m := New(n, false)
	if m.Subject != "[warning] pve-a: The path between x.x.100.7 and pve-a loses packets" || strings.Contains(m.Text(), "Corosync") {
		t.Errorf("%s\n%s", m.Subject, m.Text())
	}
}

func hosts(names ...string) (c checker.Cluster) {
	for _, name := range names {
		c.Nodes = append(c.Nodes, checker.Node{Name: name})
	}
	return c
}

// TestBrief checks that hosts that are named by their addresses can be told apart, and that no address is complete.
func TestBrief(t *testing.T) {
	r := &checker.Report{Cluster: hosts("10.1.0.7", "10.2.0.7", "10.2.0.8", "2001:db8::1:7", "2001:db8::8")}
	for text, want := range map[string]string{
		"10.1.0.7, 10.2.0.7 and 10.2.0.8.": "x.1.0.7, x.2.0.7 and x.x.0.8.",
		"2001:db8::1:7 and 2001:db8::8":    "x:x:1:7 and x:x:0:8",
		"10.2.0.8 behind 10.2.0.1":         "x.x.0.8 behind (address)",
	} {
		if got := Brief(text, r); got != want || Brief(got, r) != got {
			t.Errorf("%q: %q, want %q; a second time %q", text, got, want, Brief(got, r))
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

// TestSubjectOfAWarning checks that only a critical message has the loss of quorum as its subject.
func TestSubjectOfAWarning(t *testing.T) {
	const news = "has no quorum"

	for severity, want := range map[checker.Severity]bool{checker.Warning: false, checker.Critical: true} {
		n := alertstest.Firing()
		n.Severity = severity
		n.Report.Standing = &checker.ClusterStatus{Incident: n.Incident.Key, Summary: []format.Text{format.TextOf("site b " + news)}}

		if subject := New(n, false).Subject; strings.Contains(subject, news) != want {
			t.Errorf("%v: the subject is %q", severity, subject)
		}
	}
}
