package main

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/probe/trace"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// TestKnownSites: the agent's sites come first, then the configured ones, then the locations in Proxmox VE.
func TestKnownSites(t *testing.T) {
	conf, err := corosync.Parse("corosync.conf", strings.NewReader(threeNodes))
	if err != nil {
		t.Fatal(err)
	}

	report := &checker.Report{}
	for id, site := range []string{"p", "p", "q"} {
		report.Cluster.Nodes = append(report.Cluster.Nodes, checker.Node{ID: uint32(id + 1), Site: site})
	}
	located := func(context.Context) proxmox.Snapshot {
		return proxmox.Snapshot{Locations: proxmox.Locations{"n1": "Graz", "n2": "Graz", "n3": "Linz"}}
	}
	configured := map[string]string{"n1": "x", "n2": "x", "3": "y"}

	for want, test := range map[string]struct {
		report     *checker.Report
		configured map[string]string
	}{"p p q": {report, configured}, "x x y": {nil, configured}, "Graz Graz Linz": {}} {
		m := source.Machine{Settings: config.Config{Sites: test.configured}, Proxmox: located}
		if got := slices.Sorted(maps.Values(m.KnownSites(t.Context(), conf, test.report))); strings.Join(got, " ") != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

// TestCheckKnowsTheAgentsSites has a node c that is far away. check names no other sites than the agent, and still asks for a
// long measurement.
func TestCheckKnowsTheAgentsSites(t *testing.T) {
	far := func(x *trace.Trace) {
		for p := range x.Paths {
			delay := 100 * time.Microsecond
			if p.From == 3 || p.To == 3 {
				delay = 3 * time.Millisecond
			}
			x.Paths[p] = &trace.Series{}
			x.Paths[p].Append(400, trace.Sample{State: trace.Arrived, Delay: delay})
		}
	}

	for want, sites := range map[string][]string{"site Graz: a b; site Linz: c": {"Graz", "Graz", "Linz"}, "cluster   a b c": {"", "", ""}} {
		url := anAgentWith(t, 0, far, func(r *checker.Report) {
			for i, site := range sites {
				r.Cluster.Nodes = append(r.Cluster.Nodes, checker.Node{ID: uint32(i + 1), Name: string(rune('a' + i)), Site: site})
			}
		})

		_, out, errs := runCommand(t, "check", "--agent", url, "--columns", "200")
		if !strings.Contains(out, want) || !strings.Contains(out, "but GOOD requires") {
			t.Errorf("want %q:\n%s%s", want, out, errs)
		}
	}
}

// TestCheckAfterRebootOfPeer: a gap in the record is no stall of this host.
func TestCheckAfterRebootOfPeer(t *testing.T) {
	url := anAgentWith(t, 0, func(x *trace.Trace) {
		for p, s := range x.Paths {
			if p.From == 3 || p.To == 3 {
				x.Paths[p] = s.With([]trace.Stretch{{From: 1000, Until: 19000}})
			}
		}
	}, func(*checker.Report) {})

	if text := answerTo(t, "check", "--agent", url).Text; !strings.Contains(text, "not measured for 25 % of the time") {
		t.Error(text)
	}
}

func TestLintNamesTheRunningCorosync(t *testing.T) {
	host := lint.Input{Proxmox: true, Package: "3.1.9-pve2", Status: corosync.Status{Software: "3.1.9"}}
	if f := whatif.Lint("corosync.conf", []byte(checkConf), host); !strings.Contains(f.Text, "the running Corosync lacks a fix") {
		t.Errorf("%s: %v", f.Text, f.Findings)
	}
}

func TestMeshRefusesBadHost(t *testing.T) {
	for _, bad := range []string{"127.0.0.3/24", "127.0.0.3\r", "127.0.0.3,", "[::1]", "127.0.0.3:5412", "127.0.0.300", ""} {
		var out bytes.Buffer
		status := run(t.Context(), []string{"mesh", "--for", "1s", "127.0.0.2", bad}, &process{out: &out, err: &out})
		if status != 2 || !strings.Contains(out.String(), "is not a host\nhint: use one name or address") {
			t.Errorf("%q: status %d: %s", bad, status, &out)
		}
	}
}
