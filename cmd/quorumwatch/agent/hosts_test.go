package agent_test

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/probe"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// names is a resolver with fixed names.
type names map[string][]netip.Addr

func (n names) LookupNetIP(_ context.Context, _, host string) ([]netip.Addr, error) {
	if addrs, ok := n[host]; ok {
		return slices.Clone(addrs), nil
	}
	return nil, errors.New("no such host")
}

// TestHosts: three hosts monitor each other without Corosync, one of them also over IPv6. Loss is reported within two
// seconds, a host without any connection is critical, there are no findings about quorum, and the trace continues after
// a restart.
func TestHosts(t *testing.T) {
	file := filepath.Join(t.TempDir(), "hosts.trace")
	synctest.Test(t, func(t *testing.T) {
		addrs := names{
			"a": {netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("fd00::1")},
			"b": {netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("fd00::2")},
			"c": {netip.MustParseAddr("10.0.0.3")},
		}
		network := simnet.New(1)
		hosts := map[string]*simnet.Host{}
		for name, own := range addrs {
			hosts[name] = network.Host(name, own...)
		}
		start := func(name string) (*agent.Agent, func()) {
			own := addrs[name]
			a := agent.New(agent.Config{
				Software: "test", Hostname: name, LocalAddrs: func() ([]netip.Addr, error) { return own, nil }, Resolver: addrs, Hosts: []string{"a", "b", "c", "nowhere"},
				Probe: agent.Probe{
					Network: hosts[name], NewPacer: hosts[name].NewPacer, Wall: hosts[name].Wall, Port: probe.DefaultPort,
					Route: func(to netip.Addr) (netip.Addr, error) {
						for _, x := range own {
							if x.Is4() == to.Is4() {
								return x, nil
							}
						}
						return netip.Addr{}, errors.New("no route")
					},
				},
				Settings: agent.Settings{Interval: interval, FullSize: 1472, FullSizeInterval: 500 * time.Millisecond},
				Trace:    agent.Trace{File: map[string]string{"a": file}[name]},
			})
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan error, 1)
			go func() { ended <- a.Run(ctx) }()
			return a, func() {
				stop()
				if err := <-ended; err != nil {
					t.Error(err)
				}
			}
		}
		a, stopA := start("a")
		_, stopB := start("b")
		_, stopC := start("c")
		defer func() { stopA(); stopB(); stopC() }()
		time.Sleep(20 * time.Second)
		r := a.Report()
		if r.Clustered() || r.Node.Name != "a" || len(r.Cluster.Nodes) != 4 || len(r.Paths) != 3 || len(r.Mesh) == 0 || r.Timeouts.Token != 0 || r.Quorum.Known {
			t.Fatalf("%+v", r)
		}
		for _, f := range r.Findings {
			if f.Code != checker.CodeConfigWarning && f.Code != checker.CodeUnauthenticated {
				t.Errorf("finding without a fault: %s: %s", f.Code, f.Title)
			}
		}

		network.SetBoth(addrs["a"][0], addrs["c"][0], simnet.Link{Delay: time.Millisecond, Loss: 0.3})
		time.Sleep(2 * time.Second)
		lost := uint64(0)
		for _, p := range a.Report().Paths {
			lost += p.Total.Lost
		}
		if lost == 0 {
			t.Error("no loss after two seconds")
		}
		network.SetBoth(addrs["a"][0], addrs["c"][0], simnet.Link{Down: true})
		time.Sleep(5 * time.Second)
		if r := a.Report(); r.Severity < checker.Warning || r.Outcome != nil || len(r.Incidents) != 1 {
			t.Errorf("%s, outcome %v, incidents %+v", r.Severity, r.Outcome, r.Incidents)
		}
		network.SetBoth(addrs["b"][0], addrs["c"][0], simnet.Link{Down: true})
		time.Sleep(5 * time.Second)
		if r := a.Report(); r.Severity != checker.Critical || len(r.Incidents) != 1 {
			t.Errorf("no node reaches c: %s, incidents %+v", r.Severity, r.Incidents)
		}

		stopA()
		time.Sleep(time.Minute)
		a, stopA = start("a")
		time.Sleep(20 * time.Second)
		x := a.Trace(t.Context())
		if first, next := x.Span(); x.At(next-first) < 100*time.Second || len(x.Paths) < 6 {
			t.Errorf("after a restart the trace has %v and %d paths", x.At(next-first), len(x.Paths))
		}
	})
}
