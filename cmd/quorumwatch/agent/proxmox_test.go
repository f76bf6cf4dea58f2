package agent_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/topology"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/proxmox"
	"github.com/quorumwatch/quorumwatch/proxmox/api"
	"github.com/quorumwatch/quorumwatch/proxmox/proxmoxtest"
)

// stuck is a Reader that does not answer until the end of the test, even if its context ends.
type stuck struct{ end chan struct{} }

func (s stuck) Read(context.Context) proxmox.Snapshot { <-s.end; return proxmox.Snapshot{} }
func (stuck) Source() proxmox.Source                  { return proxmox.FromAPI }
func (stuck) String() string                          { return "https://pve1:8006" }

// fixed is a Proxmox with the snapshot that a real Reader returned.
type fixed proxmox.Snapshot

func (s fixed) Run(ctx context.Context) error { <-ctx.Done(); return nil }
func (s fixed) Latest() proxmox.Snapshot      { return proxmox.Snapshot(s) }

// ask reads once from a server over TLS. None of these servers hangs, so the timeout only has to outlast a busy machine.
func ask(t *testing.T, edit func(*api.Config), prepare func(*proxmoxtest.Server)) fixed {
	t.Helper()
	server := proxmoxtest.NewServer(t, "healthy")
	cfg := api.Config{Endpoints: []string{server.URL}, TokenFile: server.TokenFile(t), CAFile: server.CAFile(t), Timeout: time.Minute}
	if edit != nil {
		edit(&cfg)
	}
	if prepare != nil {
		prepare(server)
	}
	r, err := api.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return fixed(r.Read(t.Context()))
}

// faultyAPIs returns snapshots of APIs with faults.
func faultyAPIs(t *testing.T) map[string]fixed {
	return map[string]fixed{
		"a1": ask(t, nil, func(s *proxmoxtest.Server) { s.Close() }),
		"a2": ask(t, func(c *api.Config) { c.Fingerprints = []string{strings.Repeat("AB:", 31) + "AB"} }, nil),
		"b1": ask(t, nil, func(s *proxmoxtest.Server) {
			s.Answer("*", proxmoxtest.Answer{Status: 401, Reason: "token 'quorumwatch@pve!agent' access expired"})
		}),
		"b2": ask(t, nil, func(s *proxmoxtest.Server) {
			s.Forbid("/cluster/ha/status/current", "/cluster/ha/status/manager_status", "/cluster/ha/resources", "/cluster/status")
		}),
	}
}

// with restarts a node's agent with a Proxmox.
func (c *cluster) with(n *node, p agent.Proxmox) {
	n.stop()
	if err := <-n.ended; err != nil {
		c.t.Error(err)
	}
	n.config.Proxmox = p
	n.Agent = agent.New(n.config)
	c.start(n)
}

// TestAPIFaults: an API that is dead, has another certificate, refuses the token, forbids half of the data or hangs
// causes a finding. Agents probe and judge as often as before, and report a cut as usual.
func TestAPIFaults(t *testing.T) {
	tier.Long(t)

	faulty := faultyAPIs(t)
	inBubble(t, 1, func(c *cluster) {
		end := make(chan struct{})
		defer close(end)
		for name, s := range faulty {
			c.with(c.nodes[name], s)
		}
		c.pass(time.Minute)
		reports, probes := c.pace(10 * time.Second)
		c.with(c.nodes["w1"], proxmox.NewFollower(proxmox.Feed{Reader: stuck{end}, Timeout: 5 * time.Second}))
		c.pass(time.Minute)
		after, probed := c.pace(10 * time.Second)
		for name := range c.nodes {
			if after[name] < reports[name]*9/10 || probed[name] < probes[name]*99/100 || probes[name] < 4*190 {
				t.Errorf("%s: %d reports and %d probes in 10 s, before %d and %d", name, after[name], probed[name], reports[name], probes[name])
			}
		}
		for name, kind := range map[string]proxmox.FaultKind{
			"a1": proxmox.Unreachable, "a2": proxmox.Certificate, "b1": proxmox.TokenExpired, "b2": proxmox.Forbidden, "w1": proxmox.Hanging,
		} {
			f, ok := has(c.nodes[name].Report(), checker.CodeProxmox)
			if !ok || f.Severity != checker.Warning || f.Evidence.Strings()["kind"] != string(kind) || f.Advice == "" {
				t.Errorf("%s, %s: %+v\n%s", name, kind, f, describe(c.nodes[name].Report()))
			}
		}
		c.calm(5*time.Second, checker.CodeProxmox, string(topology.ProxmoxNodes), string(topology.ProxmoxConfig)) // the server belongs to another cluster
		c.cut(notB, siteB, 0, true)
		c.pass(3*interval + 100*time.Millisecond)
		for _, name := range []string{"a1", "w1"} {
			if r := c.nodes[name].Report(); !hasAny(r, checker.CodePeerCut, checker.CodePathGap) {
				t.Errorf("%s: %s", name, describe(r))
			}
		}
	})
}

// pace counts the reports and probes of each node for a while.
func (c *cluster) pace(d time.Duration) (reports, probes map[string]uint64) {
	sent := func() map[string]uint64 {
		all := map[string]uint64{}
		for name, n := range c.nodes {
			for _, p := range n.Report().Paths {
				all[name] += p.Total.Sent
			}
		}
		return all
	}
	before, last := sent(), map[string]*checker.Report{}
	reports = map[string]uint64{}
	c.watch(d, func(name string, r *checker.Report) {
		if last[name] != r {
			last[name] = r
			reports[name]++
		}
	})
	probes = sent()
	for name := range probes {
		probes[name] -= before[name]
	}
	return reports, probes
}
