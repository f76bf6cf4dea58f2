package agent_test

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
	"github.com/quorumwatch/quorumwatch/probe/counters"
	"github.com/quorumwatch/quorumwatch/probe/nic"
	"github.com/quorumwatch/quorumwatch/probe/nic/netdev"
	"github.com/quorumwatch/quorumwatch/probe/route"
	"github.com/quorumwatch/quorumwatch/probe/simnet"
)

// dropping is a host with a VLAN on a card that drops 30 packets every second.
func dropping(since time.Time) *agent.Host {
	return &agent.Host{
		Interfaces: func(ends []netdev.End) (out []nic.Interface, _ error) {
			for _, end := range ends {
				out = append(out, nic.Interface{Link: end.Link, Address: end.Addr, Name: "ens1.7", Below: []string{"ens1"}})
			}
			return out, nil
		},
		Route: func(_, _ netip.Addr) (route.Route, error) { return route.Route{Interface: "ens1.7"}, nil },
		Trace: func(context.Context, netip.AddrPort, netip.AddrPort, int) (route.Trace, error) {
			return route.Trace{}, errors.ErrUnsupported
		},
		ClockUnsynchronized: func() (bool, error) { return false, nil },
		Counters: func(interfaces map[string]uint8) []counters.Counter {
			return []counters.Counter{{Links: interfaces["ens1"], Owner: "ens1 (igb)", Name: "rx_missed_errors", Value: 7000 + 30*uint64(time.Since(since)/time.Second)}}
		},
	}
}

// TestCounters: while a path loses packets, the agents at both of its ends name the counter that rises at one of them.
func TestCounters(t *testing.T) {
	tier.Long(t)

	prepare := func(c *cluster) {
		c.nodes["b1"].config.Host = dropping(time.Now())
		c.nodes["b1"].rebuild()
	}
	inPreparedBubble(t, 1, prepare, func(c *cluster) {
		between("a1", "b1", simnet.Link{Loss: 0.2})(c)
		c.pass(15 * time.Second)
		missing := map[string]string{
			"a1 b1": "; ens1 (igb) on b1 dropped 300 packets in the same 10 s: rx_missed_errors",
			"b1 a1": "; ens1 (igb) on b1 dropped 300 packets in the same 10 s: rx_missed_errors",
		}
		c.watch(10*time.Second, func(name string, r *checker.Report) {
			for _, p := range r.Paths { // a lost probe is the reason at times
				key := name + " " + p.Peer.Name
				finding := slices.ContainsFunc(r.Findings, func(f checker.Finding) bool {
					return f.Key == "path-loss:"+p.Peer.Name+"/link0" && strings.HasSuffix(f.Title.String(), missing[key])
				})
				if finding && p.Reason == "packet loss"+missing[key] {
					delete(missing, key)
				}
			}
		})
		for key, text := range missing {
			t.Errorf("%s lacks %q%s", key, text, describe(c.nodes[key[:2]].Report()))
		}
	})
}
