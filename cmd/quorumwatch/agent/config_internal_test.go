package agent

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/corosynctest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// names is a resolver with fixed names.
type names map[string]string

func (n names) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if a, ok := n[host]; ok {
		return []netip.Addr{netip.MustParseAddr(a)}, nil
	}
	return nil, errors.New("no such host")
}

// TestSamePlan: a name that does not resolve is tried again, but the plan in force stays until something changes.
func TestSamePlan(t *testing.T) {
	tier.NoRace(t)

	text := strings.Replace(corosynctest.StretchedConf(1), "10.50.2.4", "b2.example", 1)
	host := simnet.New(1).Host("a1")
	own := []netip.Addr{netip.MustParseAddr("10.50.1.1")}
	known := names{}
	a := New(Config{
		Hostname: "a1", Resolver: known, LocalAddrs: func() ([]netip.Addr, error) { return own, nil },
		ReadConf: func() (string, []byte, error) { return "corosync.conf", []byte(text), nil },
		Probe:    Probe{Network: host, NewPacer: host.NewPacer},
	})
	steps := []struct {
		name   string
		change func()
		force  bool
		other  bool // whether the plan must differ from the one before
		paths  int
	}{
		{"the first", func() {}, false, true, 3},
		{"again", func() {}, false, false, 3},
		{"an address of no ring", func() { own = append(own, netip.MustParseAddr("192.0.2.77")) }, false, false, 3},
		{"a reload", func() {}, true, true, 3},
		{"the name resolves", func() { known["b2.example"] = "10.50.2.4" }, false, true, 4},
		{"again", func() {}, false, false, 4},
		{"the own address is gone", func() { own = own[1:] }, false, true, 4},
		{"another file", func() { text += "\n# changed\n" }, false, true, 4},
	}
	for _, s := range steps {
		before := a.planner.Latest()
		s.change()
		a.planner.load(t.Context(), s.force)
		if p := a.planner.Latest(); p == nil || (p != before) != s.other || len(p.targets) != s.paths {
			t.Errorf("%s: another plan: %v, want %v: %+v", s.name, p != before, s.other, p)
		}
	}
}

// pveHere is a Proxmox VE without data.
type pveHere struct{}

func (pveHere) Run(context.Context) error { return nil }
func (pveHere) Latest() proxmox.Snapshot  { return proxmox.Snapshot{} }

// TestWarningsOfProxmox: warnings about Proxmox VE's tools appear only on Proxmox VE.
func TestWarningsOfProxmox(t *testing.T) {
	tier.NoRace(t)

	text := corosynctest.StretchedConf(1) + "\nlogging {\n  logger_subsys {\n    subsys: TOTEM\n  }\n  logger_subsys {\n    subsys: KNET\n  }\n}\n"
	for want, pve := range map[int]Proxmox{0: nil, 1: pveHere{}} {
		a := New(Config{Hostname: "a1", Proxmox: pve, LocalAddrs: func() ([]netip.Addr, error) { return nil, nil }})
		config, _ := parseConf("corosync.conf", []byte(text), nil)
		p, err := a.planner.makePlan(t.Context(), config, []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if len(p.warnings) != want || want > 0 && !strings.Contains(p.warnings[0].Reason, "Proxmox VE's tools") {
			t.Errorf("with Proxmox VE %v: %v", pve != nil, p.warnings)
		}
	}
}

// TestChanging: Corosync is polled more often while something changes, but not during a stable problem.
func TestChanging(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	incident := func(opened, quiet time.Duration) checker.Report {
		return checker.Report{Incidents: []checker.Incident{{Opened: now.Add(-opened), LastEvidence: now.Add(-quiet)}}}
	}
	gap := func(d time.Duration) checker.Report {
		return checker.Report{Paths: []checker.Path{{}, {Gap: checker.Seconds(d)}}}
	}
	for name, c := range map[string]struct {
		rep  checker.Report
		want bool
	}{
		"nothing":             {gap(0), false},
		"an outage":           {gap(60 * time.Millisecond), true},
		"a path that is dead": {gap(time.Hour), false},
		"a new incident":      {incident(time.Second, 0), true},
		"one that stands":     {incident(time.Hour, 0), false},
		"one that may end":    {incident(time.Hour, 10*time.Second), true},
	} {
		if got := changing(&c.rep, now); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestTaskHangs: the agent does not wait for a task that does not end.
func TestTaskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		back := make(chan struct{})
		defer close(back)
		hangs := task{"hangs", func(context.Context) error {
			<-back
			return nil
		}}
		ctx, stop := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, stop)
		started := time.Now()
		if err := runTasks(ctx, zerolog.Nop(), []task{hangs}); err == nil || time.Since(started) != time.Second+endWait {
			t.Errorf("%v after %v", err, time.Since(started))
		}
	})
}

// TestUnknownSites: a name in the setting 'sites' that no node has is reported.
func TestUnknownSites(t *testing.T) {
	config := &corosync.Config{Nodes: []corosync.Node{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}, {ID: 3, Name: "n3"}}}
	p := &plan{config: config, settings: &Settings{Sites: map[string]string{"n1": "a", "3": "b", "n22": "b"}}}
	if w := p.unknownSites(); len(w) != 1 || !strings.Contains(w[0].Reason, `"n22"`) || !strings.Contains(w[0].Hint, `"n2"`) {
		t.Errorf("%+v", w)
	}
}
