package whatif

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// TestOneLatencyLimit asks about the same latency as plan, replay, advise and check do.
func TestOneLatencyLimit(t *testing.T) {
	for rtt, exceeds := range map[time.Duration]bool{4 * time.Millisecond: false, 6 * time.Millisecond: true, 16 * time.Millisecond: true} {
		measured := measuredWorld{here: 2, away: 2, device: true, links: 2, totem: coefficient, ha: "armed", rtt: rtt}.input(t, 1)
		checked, err := Check(measured)
		if err != nil {
			t.Fatal(err)
		}
		answers := map[string]*Report{"check": checked}

		cluster := *checked.Last().cluster
		for name, in := range map[string]Input{
			"plan":   {Failures: true, Network: Network{RTT: []string{rtt.String()}}},
			"replay": {Trace: measured.Trace},
			"advise": {Trace: measured.Trace, Propose: true, repeat: true},
		} {
			in.Cluster, in.Runs = cluster, 1
			if answers[name], err = Judge(in); err != nil {
				t.Fatal(name, err)
			}
		}

		for name, r := range answers {
			if names := strings.Contains(r.Text, "Proxmox VE requires less than 5 ms"); names != exceeds || (r.Answer == Change) != exceeds {
				t.Errorf("%s with %v: %s: %s", name, rtt, r.Answer, r.Text)
			}
		}
	}
}

func TestAdviceOverAPartition(t *testing.T) {
	text, err := os.ReadFile("testdata/only-link-is-cut-once.trace")
	if err != nil {
		t.Fatal(err)
	}
	record, err := trace.Decode(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	c, err := ReadCluster("corosync.conf", record.Config, nil, "")
	if err != nil {
		t.Fatal(err)
	}

	r, err := Judge(Input{Cluster: c, Trace: record, Propose: true, Runs: 1})
	if err != nil {
		t.Fatal(err)
	}
	if r.Answer != Bad || r.Text != "the network was partitioned for 15.0 s: fir cut off from oak, elm" || len(r.Record.Outages()) != 1 {
		t.Errorf("%s: %s; %+v", r.Answer, r.Text, r.Record.Outages())
	}
	if !strings.Contains(strings.Join(r.Next, " "), "add a second link") {
		t.Errorf("the next steps are %q", r.Next)
	}
}

func TestPacketLossIsNotGood(t *testing.T) {
	c, err := NewCluster([]string{"a1", "a2", "a3"}, nil, 2, "")
	if err != nil {
		t.Fatal(err)
	}

	for loss, want := range map[string]Answer{"within=0.1%": Good, "within=0.3%": Change, "within/1=1%": Good, "within/1=5%": Change} {
		r, err := Judge(Input{Cluster: c, Failures: true, Propose: true, Runs: 1, Network: Network{Loss: []string{loss}}})
		if err != nil || r.Answer != want {
			t.Errorf("%s: %s: %s (%v)", loss, r.Answer, r.Text, err)
		}
	}
}

func TestAddedNodesAreFenced(t *testing.T) {
	c, err := NewCluster([]string{"a1", "a2", "a3"}, nil, 2, "")
	if err != nil {
		t.Fatal(err)
	}

	for _, test := range []struct {
		armed    []string
		observed bool
		want     string
	}{
		{[]string{"a1", "a2"}, true, "will be fenced"},
		{[]string{}, true, "will keep running"},
		{[]string{"a1", "a2"}, false, "will keep running"}, // --ha has named the nodes.
	} {
		r, err := Judge(Input{Cluster: c, Failures: true, Runs: 1, Armed: test.armed, ArmsNewNodes: test.observed, Changes: []Changes{{Add: []string{"a4"}}}})
		if err != nil {
			t.Fatal(err)
		}

		for name, want := range map[string]string{"node a4 cut off": test.want, "node a3 cut off": "will keep running"} {
			failures := r.Last().Failures
			if f := failures[slices.IndexFunc(failures, func(f Failure) bool { return f.Name == name })]; !strings.Contains(f.Text, want) {
				t.Errorf("%+v: %s: %s", test, name, f.Text)
			}
		}
	}
}

func TestCheckOfAnAgent(t *testing.T) {
	in := measuredWorld{here: 3, links: 2, totem: coefficient, ha: "armed"}.input(t, 1)
	in.OfAgent = true

	r, err := Check(in)
	if err != nil || r.Answer != Good || len(r.Next) != 1 || !strings.HasPrefix(r.Next[0], r.Check.Todo[0].Step) {
		t.Errorf("%s: the next steps are %q (%v)", r.Answer, r.Next, err)
	}

	in.Danger = "a1 will be fenced in 40 s"
	r, err = Check(in)
	passes := func(l Limit) bool { return l.Name == LimitFence && l.Status == Pass }
	if err != nil || r.Answer == Good || slices.ContainsFunc(r.Check.Limits, passes) {
		t.Errorf("during a countdown: %s: %+v (%v)", r.Answer, r.Check.Limits, err)
	}
}
