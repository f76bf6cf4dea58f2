package top

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/testing/golden"
)

func printed(t *testing.T, r *checker.Report) string {
	t.Helper()

	var out strings.Builder
	if err := Print(&out, r, 80); err != nil {
		t.Fatal(err)
	}

	return out.String()
}

// TestPrintShowsFirewallRules uses a title and rules that are longer than a line.
func TestPrintShowsFirewallRules(t *testing.T) {
	const (
		title = "firewall drops probes from other source ports on 4 of 4 paths: faulty bond members cannot be detected"
		in    = "IN ACCEPT -source 10.20.1.1,10.20.1.2,10.20.2.1,10.20.2.2,10.20.3.1 -p udp -dport 5411:5412"
		out   = "OUT ACCEPT -dest 10.20.1.1,10.20.1.2,10.20.2.1,10.20.2.2,10.20.3.1 -p udp -dport 5411:5412"
	)

	for _, severity := range []checker.Severity{checker.Info, checker.Warning} {
		r := readReport(t, "healthy")
		r.Findings = []checker.Finding{{
			Code: checker.CodeFirewall, Severity: severity, Since: r.At, Title: format.TextOf("a " + title),
			Advice:   "on Proxmox VE, add to [RULES] in /etc/pve/firewall/cluster.fw: `" + in + "` and `" + out + "`",
			Evidence: format.Values{"rules": in + "; " + out},
		}}

		text := printed(t, r)
		for _, want := range []string{"cannot be detected\n", "[RULES] in /etc/pve/firewall/cluster.fw:\n", " " + in + "\n", " " + out + "\n"} {
			if !strings.Contains(text, want) {
				t.Errorf("%v: %q is missing:\n%s", severity, want, text)
			}
		}
	}
}

func TestPrintNamesANodeWithoutCluster(t *testing.T) {
	in := checker.Input{Now: readReport(t, "healthy").At, Hostname: "pve1.example.org", NoConfig: true}
	_, r := judge.Step(judge.State{}, in)

	if text := printed(t, &r); !strings.HasPrefix(text, "quorumwatch  seen by pve1 ") {
		t.Error(text)
	}
}

func TestPrintLeavesOutHintsInAnAlarm(t *testing.T) {
	for name, want := range map[string]bool{"healthy": true, "link-down": true, "fence": false} {
		r := readReport(t, name)
		r.Findings = append(r.Findings, checker.Finding{
			Code: checker.CodeFirewall, Key: "firewall", Severity: checker.Info, Since: r.At, Title: format.TextOf("a firewall drops probes"),
		})

		if text := printed(t, r); strings.Contains(text, "To improve") != want {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

// TestPrintPathAfterDowntime has a path that works, and had a long gap in the last minute.
func TestPrintPathAfterDowntime(t *testing.T) {
	r := readReport(t, "healthy")
	for i := range r.Paths[0].Windows {
		r.Paths[0].Windows[i].WorstGap = format.Seconds(7 * time.Second)
	}

	if text := printed(t, r); strings.Count(text, "is back") != 1 {
		t.Error(text)
	}
}

// TestPrintBrief keeps each situation as status prints it. All of them must fit the height, and have the whole headline.
func TestPrintBrief(t *testing.T) {
	var gallery strings.Builder
	for _, name := range []string{"healthy", "forecast", "link-down", "fence"} {
		r := readReport(t, name)

		var out strings.Builder
		if err := PrintBrief(&out, r, 100); err != nil {
			t.Fatal(err)
		}
		if lines := strings.Count(out.String(), "\n"); lines > briefLines+1 {
			t.Errorf("%s has %d lines:\n%s", name, lines, &out)
		}
		if flat := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(flat, view.NewHeadline(r).Title()) {
			t.Errorf("%s lacks its headline:\n%s", name, &out)
		}
		gallery.WriteString("# " + name + "\n" + out.String() + "\n")
	}

	golden.Check(t, "testdata/status.txt", gallery.String())
}
